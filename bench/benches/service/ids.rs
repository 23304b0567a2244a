//! The ids of numbered posts and users.

use std::fmt::{self, Display};

use crate::likes::Random;

/// Posts of each author.
const POSTS_PER_AUTHOR: u32 = 10;

/// A style of ids.
#[derive(Clone, Copy)]
pub(crate) enum Ids {
    /// `post-123456` and `user-123456`.
    Short,
    /// Those of the AT Protocol: 70 bytes for a post, which has the 32 bytes of its author in it, and 32 for a user.
    At,
}

impl Ids {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Short => "short",
            Self::At => "at://",
        }
    }

    pub(crate) fn post(self, post: u32) -> impl Display {
        self.post_with("/", post)
    }

    /// The id of a post as a segment of a path.
    pub(crate) fn post_in_path(self, post: u32) -> impl Display {
        self.post_with("%2F", post)
    }

    pub(crate) fn user(self, user: u32) -> impl Display {
        fmt::from_fn(move |f| match self {
            Self::Short => write!(f, "user-{user:06}"),
            Self::At => write!(f, "did:plc:{}", Letters::<24>(user)),
        })
    }

    fn post_with(self, slash: &'static str, post: u32) -> impl Display {
        let author = post / POSTS_PER_AUTHOR;
        fmt::from_fn(move |f| match self {
            Self::Short => write!(f, "post-{post:06}"),
            Self::At => {
                let (author, key) = (self.user(author), Letters::<13>(post));
                write!(f, "at:{slash}{slash}{author}{slash}app.bsky.feed.post{slash}{key}")
            }
        })
    }
}

/// `N` random characters of base 32, which depend only on a number.
struct Letters<const N: usize>(u32);

impl<const N: usize> Display for Letters<N> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut random = Random::new((N as u64) << 32 | u64::from(self.0));
        let mut letters = [0; N];
        for chunk in letters.chunks_mut(8) {
            for (letter, byte) in chunk.iter_mut().zip(random.next().to_le_bytes()) {
                *letter = b"abcdefghijklmnopqrstuvwxyz234567"[usize::from(byte % 32)];
            }
        }
        f.write_str(str::from_utf8(&letters).expect("the letters are ASCII"))
    }
}
