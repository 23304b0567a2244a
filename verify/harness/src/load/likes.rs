//! Hands out the likes that the clients of a load change next. A like is known by its number.

use crate::random::Random;
use crate::stock::Stock;

/// The number of users whose requests are shuffled together.
const BATCH: usize = 64;

/// The first posts of a stock get no unlikes, so their counts only rise.
pub(super) const RISING_POSTS: usize = 16;

#[derive(Debug)]
pub(super) struct Likes {
    /// Counts the likes that were handed out, apart from those of rising posts.
    next: usize,
    /// Counts the likes of rising posts.
    risen: usize,
    /// The rest of the current batch, as likes with the versions that they are raised to.
    shuffled: Vec<(usize, u32)>,
}

/// The version at which a new like ends. Of twenty users one unlikes, and one unlikes and likes again.
pub(super) const fn last_version(like: usize) -> u32 {
    match like % 20 {
        3 => 2,
        13 => 3,
        _ => 1,
    }
}

impl Likes {
    pub(super) const fn new(first: usize) -> Self {
        Self { next: first, risen: 0, shuffled: Vec::new() }
    }

    /// A like that no client has had.
    pub(super) const fn next_new(&mut self) -> usize {
        self.next += 1;
        self.next - 1
    }

    /// A like and one of its versions. Each such pair is handed out twice, in random order within its batch.
    pub(super) fn next_shuffled(&mut self) -> (usize, u32) {
        if self.shuffled.is_empty() {
            let mut random = Random::new(self.next as u64);
            for _ in 0..BATCH {
                let like = self.next_new();
                self.shuffled.extend((1..=last_version(like)).flat_map(|it| [(like, it); 2]));
            }
            random.shuffle(&mut self.shuffled);
        }
        self.shuffled.pop().expect("a batch is never empty")
    }

    /// A like that no client has had, of a post that is not rising. Likes of the stock and new likes take turns, until the
    /// stock is used up.
    pub(super) fn next_toggled(&mut self, stock: Stock) -> usize {
        let posts = stock.posts() as usize;
        let other_posts = posts - RISING_POSTS;
        loop {
            let turn = self.next_new();
            let index = turn / 2;
            let like = index / other_posts * posts + RISING_POSTS + index % other_posts;
            if turn % 2 == 1 {
                return first_new(stock) + like;
            }
            if like < stock.likes as usize {
                return like;
            }
        }
    }

    /// A new like of a rising post.
    pub(super) const fn next_rising(&mut self, stock: Stock) -> usize {
        let turn = self.risen;
        self.risen += 1;
        first_new(stock) + turn / RISING_POSTS * stock.posts() as usize + turn % RISING_POSTS
    }
}

/// The first like after the stock that belongs to the first post.
const fn first_new(stock: Stock) -> usize {
    stock.likes.next_multiple_of(stock.posts()) as usize
}
