//! Clicks, deletions and erasures, and a plain model of the likes that they leave.

use std::collections::BTreeSet;
use std::ops::Range;

/// Pairs of a post and a user.
pub type Likes = BTreeSet<(String, String)>;

/// One request of a client. A post comes before a user.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Write {
    /// Likes a post.
    Like(String, String),
    /// Removes a like.
    Unlike(String, String),
    /// Removes the likes of a post.
    Clear(String),
    /// Deletes a post.
    Delete(String),
    /// Reopens a deleted post.
    Reopen(String),
    /// Erases a user.
    Erase(String),
}

impl Write {
    /// The method and the path.
    pub fn request(&self) -> (&'static str, String) {
        match self {
            Self::Like(post, user) => ("PUT", format!("/v1/posts/{post}/likes/{user}")),
            Self::Unlike(post, user) => ("DELETE", format!("/v1/posts/{post}/likes/{user}")),
            Self::Clear(post) => ("DELETE", format!("/v1/posts/{post}/likes")),
            Self::Delete(post) => ("DELETE", format!("/v1/posts/{post}")),
            Self::Reopen(post) => ("PUT", format!("/v1/posts/{post}")),
            Self::Erase(user) => ("DELETE", format!("/v1/users/{user}")),
        }
    }

    /// Changes the likes as a node does that acknowledges the write.
    pub fn apply(&self, likes: &mut Likes) {
        match self {
            Self::Like(post, user) => {
                likes.insert((post.clone(), user.clone()));
            }
            Self::Unlike(post, user) => {
                likes.remove(&(post.clone(), user.clone()));
            }
            Self::Clear(post) | Self::Delete(post) => likes.retain(|like| like.0 != *post),
            Self::Erase(user) => likes.retain(|like| like.1 != *user),
            Self::Reopen(_) => {}
        }
    }
}

/// The likes that these writes leave in an empty node.
pub fn likes_after(writes: &[Write]) -> Likes {
    let mut likes = Likes::new();
    for write in writes {
        write.apply(&mut likes);
    }
    likes
}

/// Likes of a post by the users with these numbers.
pub fn likes(post: &str, users: Range<u32>) -> Vec<Write> {
    users.map(|user| Write::Like(post.to_owned(), format!("u{user}"))).collect()
}

/// Unlikes of a post by the users with these numbers.
pub fn unlikes(post: &str, users: Range<u32>) -> Vec<Write> {
    users.map(|user| Write::Unlike(post.to_owned(), format!("u{user}"))).collect()
}

/// The first of three days. It has every sort of write, and leaves versions above 1.
pub fn monday() -> Vec<Write> {
    let mut writes = Vec::new();
    for post in ["news", "photo", "poll", "spam", "video"] {
        writes.extend(likes(post, 0..5));
    }
    writes.extend(unlikes("news", 0..3));
    writes.extend(likes("news", 0..1));
    writes.push(Write::Clear("poll".into()));
    writes.push(Write::Delete("spam".into()));
    writes.push(Write::Reopen("spam".into()));
    writes.extend(likes("spam", 0..2));
    writes.push(Write::Erase("u4".into()));
    writes
}

/// The second day. A node that lacks it has too few likes, and also too many.
pub fn tuesday() -> Vec<Write> {
    let removals = vec![Write::Delete("video".into()), Write::Erase("u3".into())];
    [likes("blog", 0..4), unlikes("photo", 0..3), likes("photo", 0..1), removals].concat()
}

/// The third day. Its clicks reverse earlier ones, so they go wrong at a node that counts versions from too low a number.
pub fn wednesday() -> Vec<Write> {
    let reversed = [unlikes("news", 0..1), likes("news", 1..3), likes("photo", 1..3)].concat();
    let deletion = vec![Write::Delete("spam".into())];
    [reversed, unlikes("blog", 0..2), likes("poll", 0..2), deletion].concat()
}
