//! The checks that depend on the parameters of a request: its users, its kinds and its posts.
//!
//! A handler gets the kind of a request only together with its [`Disclosure`], from [`Requester::read`], or for a write
//! from [`Requester::permit`]. So no route can skip `--public`, `--private-kinds`, `--jwt-posts` or `--kinds`.

use std::sync::OnceLock;

use likewise_access::denial::Denial;
use likewise_access::permission::{Caller, Permission, RequiredPermission};
use likewise_access::visitors::Disclosure;
use likewise_state::id::{Kind, Kinds, Like, PostId, UserId};
use likewise_state::length::{Action, CausalLength};
use likewise_state::scope::Scope;

use crate::api::Api;
use crate::budgets::visitor::{Visitor, in_turn};
use crate::http::response::error::ApiError;
use crate::permit::{Click, Refused};
use crate::presence::Presence;

/// The sender of a request.
#[derive(Clone)]
pub(crate) struct Requester {
    api: Api,
    /// `None` without access control.
    caller: Option<Caller>,
    pub(crate) presence: Presence,
    /// The kinds that the request has read although `--kinds` does not list them. A ranking with `minus` names two.
    unlisted: [OnceLock<String>; 2],
}

impl Requester {
    /// `caller` is what [`authorize`](crate::http::middleware::access::authorize) has returned.
    pub(crate) fn new(api: &Api, caller: Option<Caller>, presence: Presence) -> Self {
        Self { api: api.clone(), caller, presence, unlisted: Default::default() }
    }

    /// Returns the kinds to read, in their listed spelling, if the caller may learn this much about them. `post` is `None`
    /// for a read of many posts.
    pub(crate) fn read<'a>(
        &'a self,
        post: Option<&str>,
        kinds: Kinds<'a>,
        disclosure: Disclosure<'_>,
    ) -> Result<Kinds<'a>, ApiError> {
        self.check_claim(post, disclosure).map_err(|denial| self.api.denied(denial))?;
        self.read_list(&mut Vec::new(), kinds, disclosure)
    }

    /// Like [`Self::read`], for a feed or a stream. Removes the posts about which the caller's JWT must not learn this much.
    pub(crate) fn read_list<'a>(
        &'a self,
        posts: &mut Vec<PostId<'_>>,
        kinds: Kinds<'a>,
        disclosure: Disclosure<'_>,
    ) -> Result<Kinds<'a>, ApiError> {
        let kinds = kinds.one().map_or(kinds, |kind| self.api.kinds.spelling(kind).into());
        self.check_read(kinds, disclosure).map_err(|denial| self.api.denied(denial))?;
        if let Some(name) = kinds.named().filter(|&name| !self.api.kinds.expects_read(name)) {
            // The name takes the first free place, unless an earlier place has it.
            let name = name.as_str();
            self.unlisted.iter().find(|place| place.get_or_init(|| name.to_owned()) == name);
        }
        if self.caller.as_ref().is_some_and(|caller| self.api.access.visitors().limits(caller)) {
            posts.retain(|&post| self.sees_post(post, disclosure));
        }
        Ok(kinds)
    }

    /// Fails if the request has read a kind that is neither listed nor stored, because such a kind is a typo.
    ///
    /// Only all shards together know whether a kind has likes. If one of them does not answer, the read stands.
    pub(crate) async fn check_unlisted(&self, visitor: Option<&Visitor>) -> Result<(), ApiError> {
        if self.unlisted[0].get().is_none() {
            return Ok(());
        }
        // A node keeps this one total up to date, however many kinds its clients make up.
        let all = Scope::everywhere(Kinds::ALL);
        let read = async { Ok::<_, ApiError>(self.api.node.read_all(&all).await) };
        let Ok(total) = Box::pin(in_turn(visitor, read)).await? else { return Ok(()) };
        for name in self.unlisted.iter().filter_map(OnceLock::get) {
            let name = Kind::new_or_group(name)?;
            let is_stored = |stored: &String| {
                Kind::new(stored).is_ok_and(|stored| Kinds::from(name).contains(stored))
            };
            if !total.kinds.keys().any(is_stored) {
                return self.api.kinds.check(name).map_err(ApiError::UnlistedKind);
            }
        }
        Ok(())
    }

    /// Whether the caller's JWT allows to learn this much about a post.
    pub(crate) fn sees_post(&self, post: PostId<'_>, disclosure: Disclosure<'_>) -> bool {
        self.check_claim(Some(post.as_str()), disclosure).is_ok()
    }

    /// Whether the caller may see the versions of this user's likes. A version tells that the user has taken a like back.
    pub(crate) fn sees_versions_of(&self, user: &str) -> bool {
        self.caller.as_ref().is_none_or(|caller| caller.may_read_user(user))
    }

    /// Whether the caller has no token from the tokens file.
    pub(crate) fn is_visitor(&self) -> bool {
        self.caller.as_ref().is_some_and(Caller::is_visitor)
    }

    /// Whether the caller may learn this much about these kinds. For the parts of an answer that are left out if not.
    pub(crate) fn sees(&self, kinds: Kinds<'_>, disclosure: Disclosure<'_>) -> bool {
        self.check_read(kinds, disclosure).is_ok()
    }

    /// Returns the like to write, with the listed spelling of its kind, and how to write it: see [`Api::permit`].
    pub(crate) fn permit<'a>(
        &'a self,
        like: Like<'a>,
        action: Action,
        seen: Option<CausalLength>,
    ) -> Result<(Like<'a>, Click), ApiError> {
        let like = Like { kind: self.api.kinds.spelling(like.kind), ..like };
        match self.api.permit(self.caller.as_ref(), like, action, seen) {
            Ok(click) => Ok((like, click)),
            Err(Refused::Denied(denial)) => Err(self.api.denied(denial)),
            Err(Refused::Unlisted(unlisted)) => Err(ApiError::UnlistedKind(unlisted)),
            Err(Refused::Kind(error)) => Err(error.into()),
        }
    }

    /// Returns an error unless the caller may remove likes of this user.
    pub(crate) fn may_like_as(&self, user: UserId<'_>) -> Result<(), ApiError> {
        self.check_user(Caller::may_like_as, user)
    }

    /// Returns an error unless the caller may see what this user likes.
    pub(crate) fn may_read_user(&self, user: UserId<'_>) -> Result<(), ApiError> {
        self.check_user(Caller::may_read_user, user)
    }

    /// Returns an error unless the caller may see the likes of all posts.
    pub(crate) fn may_read_all(&self) -> Result<(), ApiError> {
        let Some(caller) = &self.caller else { return Ok(()) };
        require(caller, RequiredPermission::Read).map_err(|denial| self.api.denied(denial))
    }

    /// Whether the caller may write likes of all users, and delete posts.
    pub(crate) fn may_write(&self) -> bool {
        self.caller.as_ref().is_none_or(|caller| caller.has(RequiredPermission::Write))
    }

    fn check_read(&self, kinds: Kinds<'_>, disclosure: Disclosure<'_>) -> Result<(), Denial> {
        let Some(caller) = &self.caller else { return Ok(()) };
        self.api.access.visitors().check_read(caller, kinds, disclosure)
    }

    fn check_claim(&self, post: Option<&str>, disclosure: Disclosure<'_>) -> Result<(), Denial> {
        let Some(caller) = &self.caller else { return Ok(()) };
        self.api.access.visitors().check_claim(caller, post, disclosure)
    }

    fn check_user(
        &self,
        is_permitted: fn(&Caller, &str) -> bool,
        user: UserId<'_>,
    ) -> Result<(), ApiError> {
        let user = user.as_str();
        if self.caller.as_ref().is_some_and(|caller| !is_permitted(caller, user)) {
            return Err(self.api.denied(Denial::User { user: user.to_owned() }));
        }
        Ok(())
    }
}

/// Returns an error unless the caller has a permission. Without a token, the remedy is to send one.
pub(crate) fn require(caller: &Caller, required: RequiredPermission) -> Result<(), Denial> {
    match required.permission().filter(|_| !caller.has(required)) {
        None => Ok(()),
        Some(_) if *caller == Caller::Public => Err(Denial::Missing),
        Some(_) if matches!(caller, Caller::Guest(_)) => Err(Denial::Guest),
        // Every token of the file can read, so only an export can be what it lacks.
        Some(Permission::Read) if matches!(caller, Caller::Token { .. }) => Err(Denial::Export),
        Some(permission) => Err(Denial::Permission(permission)),
    }
}

impl Api {
    /// The error for a denied request, which is counted.
    pub(crate) fn denied(&self, denial: Denial) -> ApiError {
        self.metrics.count_denied(denial.reason());
        ApiError::Denied(denial)
    }
}
