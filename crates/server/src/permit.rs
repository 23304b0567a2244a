//! Whether a write may add a like. Both ports ask here, for every like that a client writes.

use likewise_access::denial::Denial;
use likewise_access::kinds::UnlistedKind;
use likewise_access::permission::Caller;
use likewise_state::id::Like;
use likewise_state::length::{Action, CausalLength};

use crate::api::Api;

/// Why a client can't write a like.
#[derive(Debug)]
pub(crate) enum Refused {
    Denied(Denial),
    Unlisted(UnlistedKind),
}

impl Api {
    /// Checks a write, and returns the `seen` to write it with. `caller` is `None` without access control.
    ///
    /// A user can always remove a like, even if its kind or its post takes no new ones. Such an unlike loses its `seen`.
    /// With a `seen`, an unlike leaves an entry even where there was no like, so a client could fill the memory with
    /// forbidden posts or kinds. A retry is safe without `seen`, because the like can't come back in between.
    ///
    /// A like with an odd `seen` counts as the repeat of an earlier like, and gets no time. The even number below has the same
    /// effect otherwise, so a visitor gets that number.
    pub(crate) fn permit(
        &self,
        caller: Option<&Caller>,
        like: Like<'_>,
        action: Action,
        seen: Option<CausalLength>,
    ) -> Result<Option<CausalLength>, Refused> {
        let user = like.user.as_str();
        if caller.is_some_and(|caller| !caller.may_like_as(user)) {
            return Err(Refused::Denied(Denial::User { user: user.to_owned() }));
        }
        match self.may_add(caller, like) {
            Ok(()) if action == Action::Like && caller.is_some_and(Caller::is_visitor) => {
                Ok(seen.and_then(|seen| CausalLength::new(seen.value() - seen.value() % 2)))
            }
            Ok(()) => Ok(seen),
            Err(_) if action == Action::Unlike => Ok(None),
            Err(refused) => Err(refused),
        }
    }

    fn may_add(&self, caller: Option<&Caller>, like: Like<'_>) -> Result<(), Refused> {
        if let Some(caller) = caller {
            self.access.visitors().check_post(caller, like.post).map_err(Refused::Denied)?;
        }
        self.kinds.check(like.kind).map_err(Refused::Unlisted)
    }
}
