//! A year of likes. Posts follow Zipf's law, which matters here: a few changes then touch posts that hold half of all likes.

use std::io::Write;
use std::ops::Range;

use crate::ids::Ids;
use crate::likes::{Like, Random, arrival};
use crate::load::in_bulk;
use crate::protocol::{Endpoint, Protocol};
use crate::{http, load, resp, restore};

/// One in this many likes is taken back, so that one change in twenty is an unlike.
const UNLIKED_ONE_IN: u32 = 19;

/// About this many likes that were not taken back. A user has ten on average, and a few users have thousands.
#[derive(Clone, Copy)]
pub(super) struct Data {
    size: u32,
}

impl Data {
    pub(super) const fn new(size: u32) -> Self {
        Self { size }
    }

    /// The likes that were ever given. Some are repeats, and some were taken back.
    const fn given(self) -> u32 {
        self.size / 100 * 109
    }

    fn like(self, number: u32) -> Like {
        let mut random = Random::new(number.into());
        let post = random.zipf(self.size);
        let users = u64::from(self.size / 10);
        let user = u64::from(random.below(users as u32)).pow(2) / users;
        Like { post, user: user as u32, at: arrival(number.min(self.given()), self.given()) }
    }

    /// A like that follows the history. No two series share a like.
    pub(super) fn later(self, series: u32, number: u64) -> Like {
        self.like(self.given() + (series << 22) + number as u32)
    }

    /// Writes the history.
    pub(super) fn fill(self, endpoint: Endpoint) {
        match endpoint.protocol {
            Protocol::Http => {
                restore::write_all(endpoint, 0..self.given(), move |number| self.like(number))
            }
            _ => load::write_all(endpoint, Ids::Short, 0..self.given(), move |number| {
                self.like(number)
            }),
        }
        in_bulk(endpoint, 0..self.given() / UNLIKED_ONE_IN, move |numbers, to| {
            self.unlike(endpoint.protocol, numbers, to)
        });
    }

    /// Appends unlikes, and returns the number of their responses.
    fn unlike(self, protocol: Protocol, numbers: Range<u32>, to: &mut Vec<u8>) -> usize {
        let likes = numbers.map(|number| self.like(number * UNLIKED_ONE_IN));
        let ids = likes.map(|like| (Ids::Short.post(like.post), Ids::Short.user(like.user)));
        if protocol == Protocol::Valkey {
            let remove = |(post, user)| {
                resp::command(to, &[&"ZREM", &post, &user])
                    + resp::command(to, &[&"ZREM", &user, &post])
            };
            return ids.map(remove).sum();
        }
        let mut lines = Vec::new();
        for (post, user) in ids {
            let written = writeln!(lines, r#"{{"post":"{post}","user":"{user}","liked":false}}"#);
            written.expect("writing to a vector can't fail");
        }
        http::bulk(to, &lines)
    }
}
