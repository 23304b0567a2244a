//! What the client of a stream asks for, and what it may see of that.

use std::borrow::Cow;

use likewise_access::visitors::Disclosure;
use likewise_node::node::Selection;
use likewise_replica::shards::query::streams::EventData;
use likewise_state::id::{Kind, PostId, UserId};
use likewise_state::value::Value;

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
    /// The client of a stream of changes, if it may not see all of them.
    visitor: Option<Requester>,
    /// Whether the stream names another user than its visitor.
    hides_versions: bool,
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
        let user = parameters.text(&VIEWER).map(UserId::new).transpose()?;
        let mut posts =
            named.iter().map(|post| PostId::new(post)).collect::<Result<Vec<_>, _>>()?;
        if posts.is_empty() && counts_only {
            return Err(CHANGES.error("can only be \"false\" if posts are named; add post=ID"));
        }
        if posts.len() > STREAM_POSTS_MAX {
            let many = posts.len();
            return Err(POSTS.error(format!(
                "is given {many} times; name at most {STREAM_POSTS_MAX} posts, and open another stream for the rest"
            )));
        }
        let mut kinds = parameters.unchecked_kinds()?;
        let of_user = user.map(|user| Disclosure::User(user.as_str()));
        for disclosure in [disclosure].into_iter().chain(of_user) {
            let first = posts.first().copied();
            kinds = requester.read_list(&mut posts, kinds, disclosure)?;
            // An empty list would select all posts, so the stream is denied if none of its posts is left.
            if let Some(first) = first.filter(|_| posts.is_empty()) {
                requester.read(Some(first.as_str()), kinds, disclosure)?;
            }
        }
        let hides_versions = user.is_some_and(|user| !requester.sees_versions_of(user.as_str()));
        Ok(Self {
            selection: Selection::new(api.node.state(), &posts, kinds, user),
            counts_only,
            visitor: (!counts_only && requester.is_visitor()).then(|| requester.clone()),
            hides_versions,
            _memory: counts_only.then(|| StreamMemory::of(api, named)),
        })
    }

    /// What the client may see of an event. It sees neither the changes that other users make to private kinds, nor the
    /// versions of other users.
    ///
    /// The node that has read the event knows nothing about the client, so this is the only check.
    pub(super) fn shown(&self, mut event: EventData) -> Option<EventData> {
        match (&mut event, &self.visitor) {
            (EventData::Change { kind, user, value, .. }, Some(visitor))
                if !visitor.sees_versions_of(user) =>
            {
                Kind::new(kind)
                    .ok()
                    .filter(|&kind| visitor.sees(kind.into(), Disclosure::Likers))?;
                *value = value.without_history();
            }
            (EventData::Count { length: Some(length), .. }, _) if self.hides_versions => {
                *length = Value::from(*length).without_history().length();
            }
            _ => {}
        }
        Some(event)
    }
}

fn counts_only<const N: usize>(parameters: &Parameters<'_, N>) -> Result<bool, ApiError> {
    match parameters.text(&CHANGES) {
        None | Some("true") => Ok(false),
        Some("false") => Ok(true),
        Some(other) => Err(CHANGES.error(format!("must be true or false, not {other:?}"))),
    }
}
