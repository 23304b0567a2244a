//! What the client of a stream asks for, and what it may see of that.

use std::borrow::Cow;

use likewise_access::visitors::Disclosure;
use likewise_node::node::Selection;
use likewise_replica::shards::query::streams::EventData;
use likewise_state::id::{Kind, PostId, UserId};

use super::{CHANGES, POSTS, VIEWER};
use crate::api::Api;
use crate::http::limits::STREAM_POSTS_MAX;
use crate::http::request::parameters::Parameters;
use crate::http::request::requester::Requester;
use crate::http::response::error::ApiError;
use crate::readers::StreamMemory;

/// The filter of a stream.
pub(super) struct Filter {
    /// The posts and kinds.
    pub(super) selection: Selection,
    /// Whether the stream has counts only.
    pub(super) counts_only: bool,
    /// The client, if it must not see the changes of some of the kinds.
    restricted: Option<Requester>,
    /// The memory of a stream of counts, which depends on its posts.
    _memory: Option<StreamMemory>,
}

impl Filter {
    /// Builds the filter of a request. An empty `named` selects all posts.
    pub(super) fn of<const N: usize>(
        parameters: &Parameters<'_, N>,
        named: &[Cow<'_, str>],
        api: &Api,
        requester: &Requester,
    ) -> Result<Self, ApiError> {
        let counts_only = counts_only(parameters)?;
        let disclosure = if counts_only { Disclosure::Counts } else { Disclosure::LikersByKind };
        let kinds = parameters.kinds(requester, disclosure)?;
        let user = parameters.text(&VIEWER);
        if let Some(user) = user {
            requester.read(kinds, Disclosure::User(user))?;
        }
        let user = user.map(UserId::new).transpose()?;
        let posts = named.iter().map(|post| PostId::new(post)).collect::<Result<Vec<_>, _>>()?;
        if posts.is_empty() && counts_only {
            return Err(CHANGES.error("can only be \"false\" if posts are named; add post=ID"));
        }
        if posts.len() > STREAM_POSTS_MAX {
            let many = posts.len();
            return Err(POSTS.error(format!(
                "is given {many} times; name at most {STREAM_POSTS_MAX} posts, and open another stream for the rest"
            )));
        }
        let is_restricted = !counts_only && !requester.sees(kinds, Disclosure::Likers);
        Ok(Self {
            selection: Selection::new(api.node.state(), &posts, kinds, user),
            counts_only,
            restricted: is_restricted.then(|| requester.clone()),
            _memory: counts_only.then(|| StreamMemory::of(api, named)),
        })
    }

    /// Whether the client may see an event. It must not see the changes that other users make to private kinds.
    ///
    /// The node that has read the event knows nothing about the client, so this is the only check.
    pub(super) fn shows(&self, event: &EventData) -> bool {
        let (Some(requester), EventData::Change { kind, user, .. }) = (&self.restricted, event)
        else {
            return true;
        };
        Kind::new(kind).is_ok_and(|kind| requester.sees(kind.into(), Disclosure::User(user)))
    }
}

fn counts_only<const N: usize>(parameters: &Parameters<'_, N>) -> Result<bool, ApiError> {
    match parameters.text(&CHANGES) {
        None | Some("true") => Ok(false),
        Some("false") => Ok(true),
        Some(other) => Err(CHANGES.error(format!("must be true or false, not {other:?}"))),
    }
}
