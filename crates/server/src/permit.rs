//! Whether a write may add a like. Both ports ask here, for every like that a client writes.

use likewise_access::denial::Denial;
use likewise_access::kinds::UnlistedKind;
use likewise_access::permission::Caller;
use likewise_replica::request::write::Writes;
use likewise_state::id::{IdError, Like};
use likewise_state::length::{Action, CausalLength};
use likewise_state::value::Time;

use crate::api::Api;
use crate::budgets::Exceeded;

/// Why a client can't write a like.
#[derive(Debug)]
pub(crate) enum Refused {
    Denied(Denial),
    Unlisted(UnlistedKind),
    Kind(IdError),
}

/// A like or an unlike in the form in which a client may write it.
#[derive(Clone, Copy)]
pub(crate) struct Click {
    pub(crate) action: Action,
    pub(crate) seen: Option<CausalLength>,
    /// Whether this is a [stored unlike](Writes::push_stored_unlike).
    pub(crate) is_stored: bool,
}

impl Click {
    /// An unlike that removes a like if there is one, and never adds an entry.
    pub(crate) const REMOVAL: Self = Self { action: Action::Unlike, seen: None, is_stored: false };

    /// The click that is left if a budget has this verdict on a new entry. An unlike needs no new entry.
    pub(crate) const fn within(self, verdict: Result<(), Exceeded>) -> Result<Self, Exceeded> {
        match (verdict, self.action) {
            (Ok(()), _) => Ok(self),
            (Err(_), Action::Unlike) => Ok(Self::REMOVAL),
            (Err(exceeded), Action::Like) => Err(exceeded),
        }
    }

    /// Appends the write. `at` is when the user liked the post, if that is not now.
    #[inline]
    pub(crate) fn push(self, writes: &mut Writes, like: Like<'_>, at: Option<Time>) {
        if self.is_stored {
            writes.push_stored_unlike(like, self.seen);
        } else {
            writes.push(like, self.action, self.seen, at);
        }
    }
}

impl Api {
    /// Checks a write, and returns how to write it. `caller` is `None` without access control.
    ///
    /// A user can always remove a like, even if its kind or its post takes no new ones. Such an unlike loses its `seen`,
    /// and is not stored. Otherwise it would leave an entry even where there was no like, so a client could fill the memory
    /// with forbidden posts or kinds. A retry is safe without `seen`, because the like can't come back in between.
    ///
    /// A like with an odd `seen` counts as the repeat of an earlier like, and gets no time. The even number below has the same
    /// effect otherwise, so a visitor gets that number.
    pub(crate) fn permit(
        &self,
        caller: Option<&Caller>,
        like: Like<'_>,
        action: Action,
        seen: Option<CausalLength>,
    ) -> Result<Click, Refused> {
        let user = like.user.as_str();
        if caller.is_some_and(|caller| !caller.may_like_as(user)) {
            return Err(Refused::Denied(Denial::User { user: user.to_owned() }));
        }
        let may_add = self.may_add(caller, like);
        if action == Action::Unlike {
            // With `seen`, an unlike leaves an entry in any cluster.
            let is_stored = seen.is_some() || self.write_path.finds_each_click();
            return Ok(may_add.map_or(Click::REMOVAL, |()| Click { action, seen, is_stored }));
        }
        may_add?;
        let seen = match seen {
            Some(seen) if caller.is_some_and(Caller::is_visitor) => {
                CausalLength::new(seen.value() - seen.value() % 2)
            }
            seen => seen,
        };
        // An export, a merge and an undo repeat earlier likes, which keep the kinds that they have.
        if !seen.is_some_and(CausalLength::liked) {
            like.kind.check_for_new_like().map_err(Refused::Kind)?;
        }
        Ok(Click { action, seen, is_stored: false })
    }

    fn may_add(&self, caller: Option<&Caller>, like: Like<'_>) -> Result<(), Refused> {
        if let Some(caller) = caller {
            self.access.visitors().check_post(caller, like.post).map_err(Refused::Denied)?;
        }
        self.kinds.check(like.kind).map_err(Refused::Unlisted)
    }
}
