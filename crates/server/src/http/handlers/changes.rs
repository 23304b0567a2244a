//! `GET /v1/changes`: the change feed as JSON. [`pages`] is what it shares with the pages of a backup.

use axum::response::{IntoResponse, Response};
use likewise_api::changes::Change;
use likewise_changes::page::FeedPage;
use likewise_changes::question::WantedItems;
use likewise_node::node::PAGE_WORK;
use likewise_state::state::State as Likes;
use serde::Serialize;
use utoipa::ToSchema;

use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, Parameter, parameters, query};
use crate::http::response::error::ApiError;
use crate::http::response::json_writer::JsonWriter;
use crate::http::response::written_json;

pub(super) mod pages;
mod items;

use pages::{AFTER, ENTRIES, PATIENCE, WAIT};

/// The usual size of an item in JSON. A buffer that has to grow is copied.
const ITEM_BYTES: usize = 160;

const ONLY: Parameter = query(
    "only",
    Form::Pattern("^counts$"),
    "`counts` for only counts and sweeps. The first request fixes this for its cursor",
);

parameters!(ToRead: AFTER, ENTRIES, WAIT, ONLY, PATIENCE);

/// A page of the change feed.
#[derive(Serialize, ToSchema)]
#[schema(as = ChangesPage)]
pub(crate) struct ChangesAnswer<'a> {
    /// What to do. Each like and count is there at most once. A sweep is the last item; the order of the others is irrelevant.
    changes: Vec<Change<'a>>,
    /// The cursor for the next request. Save it with the changes, also if there are none.
    next: String,
    /// Whether another page is ready.
    more: bool,
    /// Whether a replay has begun whose sweep is still to come.
    replaying: bool,
    /// The shards that the feed waits for. A cluster without shards has one, named `0`.
    unavailable: Vec<String>,
}

/// Reads the next page of the change feed.
///
/// The feed delivers the latest value of every like and every count at least once. It may skip the values in between.
/// Any node accepts a cursor, and a cursor never expires.
///
/// Apply the items of a page in order, save `next` in the same transaction, and send `next` as `after` in the following
/// request. Do so even if the page is empty. When `more` is false you have caught up, so add `wait` to wait for a change.
/// The timeout of your HTTP library must be longer than `wait`.
///
/// Without `after`, the feed begins with a *replay* of all existing likes, which ends with a `sweep` item. The feed also
/// replays likes if the node that a cursor follows is lost, or no longer has the changes.
///
/// A node of a cluster adds the header `Likewise-Alone: true` if it has no link to any other node, or if its answers may be
/// old. Prefer a node without it.
#[utoipa::path(
    get, path = "/v1/changes", operation_id = "listChanges", tag = "likes",
    params(ToRead),
    responses((status = 200, description = "A page of changes", body = ChangesAnswer<'static>)),
)]
pub(crate) async fn read(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, .. } = call;
    let parameters = ToRead::parse(uri)?;
    let wanted: &[WantedItems] = match parameters.text(&ONLY) {
        None => &[WantedItems::Likes, WantedItems::Counts],
        Some("counts") => &[WantedItems::Counts],
        Some(other) => return Err(ONLY.invalid(other, "counts, or omit it")),
    };
    let (page, unavailable, _permit) = pages::read(api, &parameters, wanted).await?;
    let work = if page.is_idle() { 0 } else { PAGE_WORK };
    let json = api.node.scan(work, move |state| answer(&page, unavailable, state)).await;
    Ok((pages::alone(api), written_json(json)).into_response())
}

/// The JSON of a page.
fn answer(page: &FeedPage, unavailable: Vec<String>, state: &Likes) -> Vec<u8> {
    let without_items = ChangesAnswer {
        changes: Vec::new(),
        next: page.cursor.seal(state),
        more: page.more,
        replaying: page.is_replaying(),
        unavailable,
    };
    let frame = serde_json::to_vec(&without_items).expect("response types serialize to JSON");
    let (start, end) = frame.split_at(r#"{"changes":["#.len());
    let mut json = JsonWriter::with_capacity(frame.len() + page.items_len() * ITEM_BYTES);
    json.0.extend_from_slice(start);
    items::write(&mut json, page.items(), state);
    json.0.extend_from_slice(end);
    json.0
}
