//! What the manual promises about likes and deletions. The model knows no versions, floors or nodes.

use std::collections::{BTreeMap, BTreeSet};

/// Seconds since 1970.
pub(super) type Time = u64;

/// Likes with their times.
pub(super) type Likes = BTreeMap<Like, Time>;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Like {
    pub(super) post: String,
    pub(super) kind: String,
    pub(super) user: String,
}

impl Like {
    pub(super) fn new(post: &str, kind: &str, user: &str) -> Self {
        Self { post: post.to_owned(), kind: kind.to_owned(), user: user.to_owned() }
    }

    pub(super) fn of_kind(&self) -> Scope {
        Scope::Kind { post: self.post.clone(), kind: self.kind.clone() }
    }

    pub(super) fn of_post(&self) -> Scope {
        Scope::Post(self.post.clone())
    }

    pub(super) fn of_user(&self) -> Scope {
        Scope::User(self.user.clone())
    }
}

/// The likes that a request is about.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Scope {
    One(Like),
    Kind { post: String, kind: String },
    Post(String),
    User(String),
    All,
}

impl Scope {
    pub(super) fn covers(&self, like: &Like) -> bool {
        match self {
            Self::One(one) => one == like,
            Self::Kind { post, kind } => *post == like.post && *kind == like.kind,
            Self::Post(post) => *post == like.post,
            Self::User(user) => *user == like.user,
            Self::All => true,
        }
    }
}

/// A position in the history of a model. The default is its start.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Moment {
    given: usize,
    removed: usize,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Model {
    pub(super) likes: Likes,
    /// Deleted posts and erased users.
    pub(super) closed: BTreeSet<Scope>,
    given: Vec<Like>,
    removed: Vec<Scope>,
    /// The unlikes of the present step that have found no like.
    pub(super) early_unlikes: BTreeSet<Like>,
    /// The early unlikes that the nodes have stored.
    pub(super) stored_unlikes: BTreeSet<Like>,
}

impl Model {
    /// A node has accepted a like. It does not count if another node has deleted the post or the user.
    pub(super) fn give(&mut self, like: &Like, at: Time) {
        self.given.push(like.clone());
        if self.accepts(like) {
            self.likes.insert(like.clone(), at);
        }
    }

    pub(super) fn unlike(&mut self, like: &Like) {
        if self.has(like) {
            self.clear(&Scope::One(like.clone()));
        } else {
            self.early_unlikes.insert(like.clone());
        }
    }

    /// Removes likes, and neither closes nor opens anything.
    pub(super) fn clear(&mut self, scope: &Scope) {
        self.removed.push(scope.clone());
        self.likes.retain(|like, _| !scope.covers(like));
    }

    /// Deletes a post or erases a user. Returns whether that is a change.
    pub(super) fn close(&mut self, owner: &Scope) -> bool {
        self.clear(owner);
        self.closed.insert(owner.clone())
    }

    /// Lets a post or a user start again without likes. Returns whether that is a change.
    pub(super) fn reopen(&mut self, owner: &Scope) -> bool {
        self.closed.remove(owner)
    }

    pub(super) fn accepts(&self, like: &Like) -> bool {
        !self.closed.contains(&like.of_post()) && !self.closed.contains(&like.of_user())
    }

    pub(super) fn has(&self, like: &Like) -> bool {
        self.likes.contains_key(like)
    }

    pub(super) fn within(&self, scope: &Scope) -> Likes {
        let likes = self.likes.iter().filter(|(like, _)| scope.covers(like));
        likes.map(|(like, at)| (like.clone(), *at)).collect()
    }

    /// Whether a request with `seen=0` is up to date.
    pub(super) fn is_untouched(&self, like: &Like) -> bool {
        !self.was_given(like, Moment::default())
            && !self.was_removed(like, Moment::default())
            && !self.stored_unlikes.contains(like)
    }

    pub(super) fn now(&self) -> Moment {
        Moment { given: self.given.len(), removed: self.removed.len() }
    }

    pub(super) fn was_given(&self, like: &Like, since: Moment) -> bool {
        self.given[since.given..].contains(like)
    }

    pub(super) fn was_removed(&self, like: &Like, since: Moment) -> bool {
        self.removed[since.removed..].iter().any(|scope| scope.covers(like))
    }
}
