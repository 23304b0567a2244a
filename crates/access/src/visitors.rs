//! What visitors may see of each other, and which posts they may like.
//!
//! A *visitor* is any caller without a token from the tokens file. Every read of posts states its [`Disclosure`], and
//! [`VisitorRules::check_read`] and [`VisitorRules::check_claim`] alone decide on it, for both ports.
//!
//! | visitor | counts | own likes | likes of other users, unless the kind is private |
//! |---|---|---|---|
//! | with a JWT | yes | yes | yes |
//! | with a guest's JWT | yes | has none | with `--public likers` |
//! | anonymous | yes | yes | with `--public likers` |
//! | without a token | with `--public` | has none | with `--public likers` |
//!
//! With `--jwt-posts`, that holds only for the posts in a JWT's claim `posts`, and for an anonymous visitor only within
//! `--visitor-prefixes`. Of other posts, visitors see their own likes, what `--public` shows, and the counts of the posts in
//! the claim `counts`.

use likewise_state::id::{Kinds, PostId};

use crate::denial::Denial;
use crate::kinds::PrivateKinds;
use crate::permission::Caller;

/// What callers without a token may read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PublicReads {
    /// How many users like a post.
    Counts,
    /// Also who they are.
    Likers,
}

/// What the answer to a read reveals about users.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Disclosure<'a> {
    /// Nothing.
    Counts,
    /// The likes of this user.
    User(&'a str),
    /// The likes of any user.
    Likers,
    /// The same, separately for each kind. The handler leaves out the kinds for which [`Self::Likers`] is denied.
    LikersByKind,
}

/// The rules for visitors. By default a visitor needs a token, and has no further limits.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct VisitorRules {
    /// What callers without a token may read, if anything.
    pub public: Option<PublicReads>,
    /// The kinds of which visitors see only counts and their own likes.
    pub private: PrivateKinds,
    /// The id of a post that a visitor likes must begin with one of these, unless there are none.
    pub prefixes: Vec<String>,
    /// Whether the site decides which posts a visitor may see, as `--jwt-posts` says.
    pub limits_posts: bool,
}

impl PublicReads {
    /// The name in the settings.
    #[must_use]
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Counts => "counts",
            Self::Likers => "likers",
        }
    }

    /// Finds a level by its name.
    #[must_use]
    pub fn from_name(name: &str) -> Option<Self> {
        [Self::Counts, Self::Likers].into_iter().find(|level| level.as_str() == name)
    }
}

impl VisitorRules {
    /// Checks that a caller who may read posts may also learn this much about these kinds.
    ///
    /// # Errors
    /// If the answer would reveal likes that the caller must not see.
    pub fn check_read(
        &self,
        caller: &Caller,
        kinds: Kinds<'_>,
        disclosure: Disclosure<'_>,
    ) -> Result<(), Denial> {
        let are_likers_public = self.public == Some(PublicReads::Likers);
        let is_private = match (caller, disclosure) {
            (Caller::Token { .. }, _) | (_, Disclosure::Counts) => false,
            (_, Disclosure::User(user)) if caller.user() == Some(user) => false,
            (Caller::Public, _) if !are_likers_public => return Err(Denial::NotPublic),
            (Caller::Guest(_), _) if !are_likers_public => return Err(Denial::Guest),
            // Anyone can get an anonymous token, so it must not reveal more about other users than no token does.
            (Caller::Anonymous(_), _) if !are_likers_public => return Err(Denial::OthersHidden),
            (_, Disclosure::LikersByKind) => self.private.has_all(kinds),
            (_, Disclosure::User(_) | Disclosure::Likers) => self.private.has_any(kinds),
        };
        if is_private { Err(Denial::Private { kinds: kinds.as_str().to_owned() }) } else { Ok(()) }
    }

    /// Whether [`Self::check_claim`] can deny anything to this caller.
    #[must_use]
    pub fn limits(&self, caller: &Caller) -> bool {
        match caller {
            // Anyone can get an anonymous token, so it must not reveal the posts that the site keeps from its guests.
            Caller::Anonymous(_) => self.limits_posts && !self.prefixes.is_empty(),
            _ => caller.claimed_posts().is_some(),
        }
    }

    /// Checks what [`Self::check_read`] leaves out: whether the caller's token is for the post. `post` is `None` for a read
    /// of many posts. Of other posts, a token shows its user's own likes, and what no token shows.
    ///
    /// # Errors
    /// If the answer would reveal more.
    pub fn check_claim(
        &self,
        caller: &Caller,
        post: Option<&str>,
        disclosure: Disclosure<'_>,
    ) -> Result<(), Denial> {
        let is_shown = match disclosure {
            Disclosure::User(user) if caller.user() == Some(user) => true,
            Disclosure::Counts => self.public.is_some(),
            _ => self.public == Some(PublicReads::Likers),
        };
        if is_shown || !self.limits(caller) {
            return Ok(());
        }
        let is_count = disclosure == Disclosure::Counts;
        match (caller.claimed_posts(), post) {
            (Some(claimed), Some(post)) if claimed.open.contains(post) => Ok(()),
            (Some(claimed), Some(post)) if is_count && claimed.closed.contains(post) => Ok(()),
            (Some(_), Some(post)) => Err(Denial::NotInClaim { post: post.to_owned() }),
            (Some(_), None) => Err(Denial::LimitedToPosts),
            (None, Some(post)) if self.has_allowed_prefix(post) => Ok(()),
            (None, _) => Err(Denial::LimitedToPrefixes),
        }
    }

    /// Checks that a caller who may write likes may add one to this post.
    ///
    /// # Errors
    /// If the caller is a visitor, and the post has none of the prefixes, or the caller's JWT is for other posts.
    pub fn check_post(&self, caller: &Caller, post: PostId<'_>) -> Result<(), Denial> {
        let post = post.as_str();
        if caller.is_visitor() && !self.has_allowed_prefix(post) {
            return Err(Denial::Post { post: post.to_owned() });
        }
        if caller.claimed_posts().is_some_and(|claimed| !claimed.open.contains(post)) {
            return Err(Denial::NotInClaim { post: post.to_owned() });
        }
        Ok(())
    }

    fn has_allowed_prefix(&self, post: &str) -> bool {
        self.prefixes.is_empty() || self.prefixes.iter().any(|prefix| post.starts_with(prefix))
    }
}
