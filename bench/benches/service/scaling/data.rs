//! The likes of a node in the scaling benchmark.
//!
//! | part | share of the likes | at ten times the data |
//! |---|---|---|
//! | the giant post | 10% | ten times the likes |
//! | 20 popular posts | 1% each | ten times the likes |
//! | the heavy user | 1% | ten times the likes |
//! | 100 regulars, who all like the posts that get deleted | 0.1% each | ten times the likes |
//! | the small scope, the rare kind, and the likes of the last day | | the same |
//! | the tail: posts with about three likes, in ten scopes | the rest | ten times the posts |

use crate::http::{bulk, line};
use crate::likes::{DAY, END, Random, YEAR, scattered};
use crate::load::in_bulk;
use crate::protocol::Endpoint;

pub(super) const GIANT: &str = "giant";
pub(super) const HEAVY_USER: &str = "heavy";
pub(super) const POPULAR_POSTS: u32 = 20;
pub(super) const RARE_KIND: &str = "rare";

/// The scope with the same posts at each size.
pub(super) const SMALL_SCOPE: &str = "small/";

/// The scope with a tenth of the tail.
pub(super) const GROWING_SCOPE: &str = "blog-0/";

/// The users who like each post that gets deleted.
const REGULARS: u32 = 100;

/// The sizes of the parts.
#[derive(Clone, Copy)]
pub(super) struct Data {
    likes: u32,
    /// The likes in each of the parts that don't grow.
    fixed_likes: u32,
    /// The number of posts that get deleted.
    doomed_posts: u32,
}

impl Data {
    /// `base_likes` are the likes of the smaller size.
    pub(super) const fn new(likes: u32, base_likes: u32, doomed_posts: u32) -> Self {
        Self { likes, fixed_likes: base_likes / 200, doomed_posts }
    }

    /// The number of ordinary users, all of whom like the giant post.
    const fn users(self) -> u32 {
        self.likes / 10
    }

    const fn heavy_likes(self) -> u32 {
        self.likes / 100
    }

    const fn tail_posts(self) -> u32 {
        self.likes / 5
    }

    pub(super) fn write(self, http: Endpoint) {
        in_bulk(http, 0..self.likes, move |numbers, to| {
            let mut lines = Vec::new();
            for number in numbers {
                self.append_line(&mut lines, number);
            }
            bulk(to, &lines)
        });
    }

    /// Appends the like that arrives as number `number`. The parts are mixed, and likes arrive in the order of their
    /// times, during a year that ended two days ago.
    fn append_line(self, to: &mut Vec<u8>, number: u32) {
        let age =
            u64::from(self.likes - number) * u64::from(YEAR - 3 * DAY) / u64::from(self.likes);
        let at = *END - 2 * DAY - age as u32;
        let (part, index) = self.locate(scattered(number, self.likes));
        let mut random = Random::new(u64::from(index) << 8 | part as u64);
        let anyone = user(random.below(self.users()));
        // The posts of the parts that don't grow have a long tail too.
        let few_posts = random.zipf(self.fixed_likes);
        match part {
            DataPart::Giant => line(to, GIANT, user(index), at, None),
            DataPart::Popular => {
                let liker = user(scattered(index / POPULAR_POSTS, self.users()));
                line(to, popular_post(index), liker, at, None);
            }
            DataPart::Heavy => {
                line(to, tail_post(scattered(index, self.tail_posts())), HEAVY_USER, at, None)
            }
            DataPart::Regulars => {
                let post = match index / REGULARS {
                    post if post < self.doomed_posts => doomed_post(post),
                    _ => tail_post(random.below(self.tail_posts())),
                };
                line(to, post, format_args!("regular-{}", index % REGULARS), at, None);
            }
            DataPart::SmallScope => line(to, scoped_post(few_posts), anyone, at, None),
            DataPart::RareKind => line(to, tail_post(few_posts), anyone, at, Some(RARE_KIND)),
            DataPart::Recent => {
                line(to, tail_post(few_posts), anyone, *END - random.below(DAY / 2), None)
            }
            DataPart::Tail => line(to, tail_post(index % self.tail_posts()), anyone, at, None),
        }
    }

    /// The part at a position, and the position within that part.
    fn locate(self, mut position: u32) -> (DataPart, u32) {
        let sizes = [
            (DataPart::Giant, self.users()),
            (DataPart::Popular, self.likes / 100 * POPULAR_POSTS),
            (DataPart::Heavy, self.heavy_likes()),
            (DataPart::Regulars, (self.likes / 1_000).max(self.doomed_posts) * REGULARS),
            (DataPart::SmallScope, self.fixed_likes),
            (DataPart::RareKind, self.fixed_likes),
            (DataPart::Recent, self.fixed_likes),
        ];
        for (part, size) in sizes {
            if position < size {
                return (part, position);
            }
            position -= size;
        }
        (DataPart::Tail, position)
    }
}

pub(super) fn user(number: u32) -> String {
    format!("user-{number:07}")
}

pub(super) fn tail_post(number: u32) -> String {
    format!("blog-{}/post-{number:07}", number % 10)
}

/// The popular posts in turn.
pub(super) fn popular_post(number: u32) -> String {
    format!("popular-{:02}", number % POPULAR_POSTS)
}

pub(super) fn scoped_post(number: u32) -> String {
    format!("{SMALL_SCOPE}post-{number:07}")
}

pub(super) fn doomed_post(number: u32) -> String {
    format!("doomed-{number}")
}

/// The path of a like.
pub(super) fn like_path(post: &str, user: &str) -> String {
    format!("/v1/posts/{}/likes/{user}", post.replace('/', "%2F"))
}

#[derive(Clone, Copy)]
enum DataPart {
    Giant,
    Popular,
    Heavy,
    Regulars,
    SmallScope,
    RareKind,
    Recent,
    Tail,
}
