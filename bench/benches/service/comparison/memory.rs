//! Bytes of memory per like. The shapes vary the ids, the posts and the users separately, so they yield the cost of each.

use super::Comparison;
use crate::figures::{grouped, print_head, print_row};
use crate::ids::Ids;
use crate::likes::{Like, arrival, scattered};
use crate::load::write_all;
use crate::protocol::Protocol;
use crate::service::Durability;

/// How likes are spread over posts.
#[derive(Clone, Copy)]
enum PerPost {
    Exactly(u32),
    /// 1, 2 and 3 likes in turn.
    OneToThree,
}

/// A data set in which all users have about the same number of likes.
#[derive(Clone, Copy)]
struct Shape {
    ids: Ids,
    likes: u32,
    per_post: PerPost,
    users: u32,
}

impl Shape {
    fn all(size: u32) -> [Self; 4] {
        let shape = |ids, likes, per_post, users| Self { ids, likes, per_post, users };
        let tenth = size / 10;
        [
            shape(Ids::Short, size, PerPost::Exactly(100), 3 * tenth),
            shape(Ids::At, size, PerPost::Exactly(100), size),
            shape(Ids::At, size, PerPost::Exactly(100), tenth),
            shape(Ids::At, size, PerPost::OneToThree, tenth),
        ]
    }

    /// The like that arrives as number `number`. The likes of a post have consecutive positions, and so distinct users.
    fn like(self, number: u32) -> Like {
        let position = scattered(number, self.likes);
        let user = scattered(position, self.users);
        Like { post: self.post(position), user, at: arrival(number, self.likes) }
    }

    const fn post(self, position: u32) -> u32 {
        match self.per_post {
            PerPost::Exactly(likes) => position / likes,
            PerPost::OneToThree => position / 6 * 3 + [0, 1, 1, 2, 2, 2][position as usize % 6],
        }
    }
}

pub(super) fn run(comparison: &Comparison<'_>) {
    let mut columns = vec!["ids", "likes", "posts", "users", "Likewise"];
    if let Some((name, _)) = &comparison.competitors.valkey {
        columns.extend([name, "ratio"]);
    }
    print_head(
        "Bytes a like: resident memory of Likewise, `used_memory` of Valkey; ten posts an author",
        &columns,
    );
    for shape in Shape::all(comparison.scale.likes) {
        let servers = comparison.start(Durability::InMemory, &[Protocol::Http, Protocol::Valkey]);
        let bytes = Vec::from_iter(servers.all.iter().map(|server| {
            write_all(server.service.endpoint(), shape.ids, 0..shape.likes, move |number| {
                shape.like(number)
            });
            server.wait_until_idle();
            server.bytes_per_like(shape.likes as usize)
        }));
        let posts = shape.post(shape.likes - 1) + 1;
        let mut cells = Vec::from([shape.likes, posts, shape.users].map(grouped));
        cells.extend(bytes.iter().map(|bytes| format!("{bytes:.1}")));
        if let [ours, theirs] = bytes[..] {
            cells.push(format!("{:.2}", ours / theirs));
        }
        print_row(shape.ids.name(), &cells);
    }
}
