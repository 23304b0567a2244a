//! Leaves out of the answer to a query what a visitor must not see: the users of private kinds, and another user's unlikes.

use likewise_access::visitors::Disclosure;
use likewise_api::query::{QueriedKind, QueriedPost};
use likewise_state::id::{ID_BYTES_MAX, Kinds};
use likewise_state::query::kinds::{ANSWER_BYTES_MAX, ITEM_BYTES, PostBatchKinds};
use likewise_state::query::post_batch::PostBatch;

use super::too_large;
use crate::http::request::requester::Requester;
use crate::http::response::error::ApiError;

/// Removes `newest` and `among` from the kinds whose users the requester must not see.
///
/// The hidden users have counted towards the size limit of the answer. A visitor could fill a query up to that limit, and
/// learn from the error whether a user in `among` has voted. So this applies the limit again, with as many users of the
/// longest ids as the counts allow.
pub(super) fn hide_users(
    posts: &mut [QueriedPost<'_>],
    batch: &PostBatch<'_, PostBatchKinds<'_>>,
    requester: &Requester,
) -> Result<(), ApiError> {
    let among_max = batch.among.as_ref().map_or(0, |among| among.len().min(batch.names_max));
    let mut bytes = 0;
    for (name, kind) in posts.iter_mut().flat_map(|post| post.kinds.iter_mut().flatten()) {
        bytes += name.len() + ITEM_BYTES;
        if Kinds::new(name).is_ok_and(|kinds| requester.sees(kinds, Disclosure::Likers)) {
            bytes += bytes_of_users(kind);
            continue;
        }
        kind.newest = None;
        kind.among = None;
        let likes = usize::try_from(kind.likes).unwrap_or(usize::MAX);
        bytes +=
            (likes.min(batch.kind.newest) + likes.min(among_max)) * (ID_BYTES_MAX + ITEM_BYTES);
    }
    if bytes > ANSWER_BYTES_MAX { Err(too_large()) } else { Ok(()) }
}

/// Gives the likes of the query's user the versions of a first like, and removes the kinds that only an unlike has added.
pub(super) fn hide_versions(posts: &mut [QueriedPost<'_>], kinds: Kinds<'_>) {
    for post in posts {
        let liked = u64::from(post.liked == Some(true));
        post.version = Some(match kinds.named() {
            Some(group) if group.is_group() => 2 * liked,
            Some(_) => liked,
            None => 0,
        });
        let Some(kinds) = &mut post.kinds else { continue };
        kinds.retain(|(_, kind)| kind.likes > 0);
        for (_, kind) in kinds {
            kind.version = kind.liked.map(u64::from);
        }
    }
}

fn bytes_of_users(kind: &QueriedKind) -> usize {
    let newest = kind.newest.iter().flatten().map(|like| &like.user);
    let among = kind.among.iter().flat_map(|among| &among.users);
    newest.chain(among).map(|user| user.len() + ITEM_BYTES).sum()
}
