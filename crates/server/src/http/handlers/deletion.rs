//! Clears, deletes and opens posts.

use axum::extract::State;
use axum::http::Uri;
use axum::response::Response;
use likewise_replica::query::posts::Count;
use likewise_replica::quorum::request::Operation;
use likewise_replica::write::{Writes, Written};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, PostId};

use crate::api::Api;
use crate::http::quorum::{QuorumOptions, Retry};
use crate::http::request::body::NoBody;
use crate::http::request::parameters::{Parameters, segment};
use crate::http::response::answers::{ClearedAnswer, DeletedAnswer, non_default};
use crate::http::response::error::ApiError;
use crate::http::response::json;
use crate::timestamp::now_micros;

/// Removes all likes of a post.
///
/// New likes are welcome at once. The likes from before stay gone on all nodes, whatever lagging node, late request or
/// old backup brings them again. Retrying is safe, but also removes the likes that were given in between.
#[utoipa::path(
    delete, path = "/v1/posts/{post}/likes", operation_id = "clearPost", tag = "posts",
    params(
        ("post" = String, Path, description = "The post: 1 to 512 bytes of UTF-8, percent-encoded"),
        ("kind" = Option<String>, Query, pattern = "^[a-z0-9_-]{1,32}$", description = "The kind of like, `like` by default"),
        ("consistency" = Option<String>, Query, pattern = "^(local|quorum|linearizable)$", description = "`local` asks this node only, and `quorum` or `linearizable` also a majority of the voters. Defaults to the node's setting"),
        ("timeout" = Option<String>, Query, example = "500ms", description = "How long to wait for the voters: 1ms to 30s, 2s by default. Not allowed with `consistency=local`"),
    ),
    responses((status = 200, description = "The removal is durable on this node", body = ClearedAnswer<'static>)),
)]
pub(crate) async fn clear(
    State(api): State<Api>,
    uri: Uri,
    _: NoBody,
) -> Result<Response, ApiError> {
    let parameters = Parameters::parse(&uri, &["kind", "consistency", "timeout"])?;
    let post = segment(&uri, 2, "post")?;
    let (post, kind) = (PostId::new(&post)?, parameters.kind()?);
    let likes = api.node.read(&Count { post, kind }).await?;
    let voters = parameters.quorum_options(api.consistency)?;
    change(&api, Floor::Kind(post, kind), FloorChange::Clear, voters).await?;
    Ok(json(&ClearedAnswer { post: post.as_str(), kind: non_default(kind), removed: likes }))
}

/// Deletes a post with its likes of all kinds.
///
/// Later likes are refused with `post-deleted` (410) until the post is opened again. Retrying is safe.
#[utoipa::path(
    delete, path = "/v1/posts/{post}", operation_id = "deletePost", tag = "posts",
    params(
        ("post" = String, Path, description = "The post: 1 to 512 bytes of UTF-8, percent-encoded"),
        ("consistency" = Option<String>, Query, pattern = "^(local|quorum|linearizable)$", description = "`local` asks this node only, and `quorum` or `linearizable` also a majority of the voters. Defaults to the node's setting"),
        ("timeout" = Option<String>, Query, example = "500ms", description = "How long to wait for the voters: 1ms to 30s, 2s by default. Not allowed with `consistency=local`"),
    ),
    responses((status = 200, description = "The deletion is durable on this node", body = DeletedAnswer<'static>)),
)]
pub(crate) async fn delete(
    State(api): State<Api>,
    uri: Uri,
    _: NoBody,
) -> Result<Response, ApiError> {
    open_or_close(&api, &uri, FloorChange::Close).await
}

/// Opens a deleted post again.
///
/// It begins without likes. A post that is not deleted stays as it is.
#[utoipa::path(
    put, path = "/v1/posts/{post}", operation_id = "reopenPost", tag = "posts",
    params(
        ("post" = String, Path, description = "The post: 1 to 512 bytes of UTF-8, percent-encoded"),
        ("consistency" = Option<String>, Query, pattern = "^(local|quorum|linearizable)$", description = "`local` asks this node only, and `quorum` or `linearizable` also a majority of the voters. Defaults to the node's setting"),
        ("timeout" = Option<String>, Query, example = "500ms", description = "How long to wait for the voters: 1ms to 30s, 2s by default. Not allowed with `consistency=local`"),
    ),
    responses((status = 200, description = "The post takes likes", body = DeletedAnswer<'static>)),
)]
pub(crate) async fn open(
    State(api): State<Api>,
    uri: Uri,
    _: NoBody,
) -> Result<Response, ApiError> {
    open_or_close(&api, &uri, FloorChange::Open).await
}

async fn open_or_close(api: &Api, uri: &Uri, to: FloorChange) -> Result<Response, ApiError> {
    let voters =
        Parameters::parse(uri, &["consistency", "timeout"])?.quorum_options(api.consistency)?;
    let post = segment(uri, 2, "post")?;
    let post = PostId::new(&post)?;
    let changed = change(api, Floor::Post(post), to, voters).await?.changed;
    let deleted = to == FloorChange::Close;
    Ok(json(&DeletedAnswer { post: post.as_str(), deleted, changed }))
}

/// Changes a floor, on this node and then on a majority of the voters if the client wants that.
pub(crate) async fn change(
    api: &Api,
    floor: Floor<'_>,
    change: FloorChange,
    voters: Option<QuorumOptions>,
) -> Result<Written, ApiError> {
    if let Some(QuorumOptions { timeout, .. }) = voters {
        // A floor is above everything that this node knows of the post. So it must know what a majority has.
        let post = floor.post().unwrap_or(PostId::ALL);
        api.agree(Operation::list(post, Kind::LIKE), timeout, Retry::Deletion).await?;
    }
    let mut writes = Writes::default();
    writes.push_floor(floor, change, now_micros());
    let outcomes = api.write(writes).await?;
    let written = (*outcomes.first().expect("one write has one outcome"))?;
    if let Some(QuorumOptions { timeout, .. }) = voters {
        let entries = api.node.state().floor_entries(floor);
        api.agree(Operation::confirm(entries), timeout, Retry::Deletion).await?;
    }
    Ok(written)
}
