//! `GET /v1/backup`: a blocking thread produces the backup as fast as the client reads it.

use axum::body::Body;
use axum::http::Method;
use axum::response::{AppendHeaders, IntoResponse, Response};
use likewise_api::headers::{MORE, NEXT, REPLAYING, TEMPORARY, UNAVAILABLE};
use likewise_backup::format::{Header, MEDIA_TYPE};
use likewise_backup::writer::Writer;
use likewise_changes::question;
use likewise_node::node::{PAGE_WORK, RequestError};
use likewise_replica::shards::query::entries::{CountAll, WantedEntries};
use likewise_state::state::Totals;
use tokio::runtime::Handle;
use tokio::sync::OwnedSemaphorePermit;
use tokio::time::timeout;

use crate::api::Api;
use crate::http::handlers::changes::pages::{self, AFTER, ENTRIES, PATIENCE, WAIT};
use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, Parameter, parameters, query};
use crate::http::request::parameters::Parameters;
use crate::http::response::download::Download;
use crate::http::response::error::ApiError;
use crate::limits::BACKUPS_MAX;
use crate::timestamp::now_millis;

const RESCUE: Parameter = query(
    "rescue",
    Form::Boolean,
    "`true` to get what this node has, even if the node knows that it lacks likes",
);

parameters!(ToRead: AFTER.about("`start`, or the last `Likewise-Next`, for one page of a continuous backup"), ENTRIES, WAIT, PATIENCE, RESCUE);

/// Downloads a backup of all likes and unlikes.
///
/// The backup is a compressed and checksummed file for `likewise restore` and `POST /v1/restore`.
/// It contains every like that this node had acknowledged or received before the request. Likes
/// that arrive during the download may be missing. If the download is interrupted, the file has no
/// footer and is incomplete: check it with `likewise restore --check`. With shards, it contains the
/// likes of all of them, and breaks off if one can't be reached.
///
/// With `after`, the backup is one page of the change feed, with unlikes and deletions. The headers `Likewise-Next`,
/// `Likewise-More`, `Likewise-Replaying` and `Likewise-Unavailable` have the fields of `GET /v1/changes`. All pages from
/// `start` to one that has caught up are together a backup of that moment.
///
/// `likewise check` counts the download as a backup, unless the request has `rescue=true` or the header
/// `Likewise-Temporary: true`. To have a backup counted only once you have stored it, download it with that header, and
/// then request `after=now` with `Likewise-Temporary: false`. That request gets an empty backup without a cursor, and
/// works at a read-only node too.
#[utoipa::path(
    get, path = "/v1/backup", operation_id = "createBackup", tag = "operation",
    params(ToRead),
    responses((status = 200, description = "The backup", body = [u8], content_type = "application/vnd.likewise.backup")),
)]
pub(crate) async fn read(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, method, uri, headers, .. } = call;
    let parameters = ToRead::parse(uri)?;
    let is_temporary = headers.get(TEMPORARY).is_some_and(|value| value == "true");
    let is_stored = headers.get(TEMPORARY).is_some_and(|value| value == "false");
    // A page ignores an invalid value of `rescue`.
    let is_rescue = parameters.is_set(&RESCUE).unwrap_or(false);
    // The answer to a HEAD has no body. A rescue may lack any number of likes, and is made only once.
    let is_kept = method == Method::GET && !is_temporary && !is_rescue;
    if is_kept && is_stored && parameters.text(&AFTER) == Some("now") {
        return confirm(api);
    }
    if parameters.text(&AFTER).is_some() {
        return page(api, &parameters, is_kept).await;
    }
    let for_pages = [ENTRIES, WAIT, PATIENCE];
    if let Some(other) = for_pages.iter().find(|option| parameters.text(option).is_some()) {
        return Err(other.error("is only for pages; add after=start, or omit it"));
    }
    if !parameters.is_set(&RESCUE)? {
        check_complete(api)?;
    }
    let Ok(permit) = api.backups.clone().try_acquire_owned() else {
        return Err(ApiError::TooMany { what: "backups", max: BACKUPS_MAX });
    };
    let totals = api.node.read_all(&CountAll).await?;
    let (download, response) = Download::new(MEDIA_TYPE);
    let api = api.clone();
    tokio::task::spawn_blocking(move || match produce(&api, totals, &download, permit) {
        Ok(()) => {
            if is_kept {
                api.cluster.note_served_backup();
            }
            Handle::current().block_on(download.finish());
        }
        Err(Stopped::Missing(error)) => tracing::warn!("backup aborted: {error}"),
        Err(Stopped::Disconnected) => {}
    });
    Ok(response)
}

/// Counts a backup that the client has stored. Reads no change feed, because a read-only node has none.
fn confirm(api: &Api) -> Result<Response, ApiError> {
    check_complete(api)?;
    api.cluster.note_served_backup();
    let (writer, mut bytes) = Writer::begin(&header_without_totals(api));
    bytes.extend(writer.finish(now_millis()));
    Ok(([("content-type", MEDIA_TYPE)], Body::from(bytes)).into_response())
}

fn header_without_totals(api: &Api) -> Header {
    let cluster = api.cluster.name().to_owned();
    let node = api.node.name().to_owned();
    Header { cluster, node, begun: now_millis(), ..Header::default() }
}

/// A page of the change feed as a backup. Its header has no totals.
async fn page<const N: usize>(
    api: &Api,
    parameters: &Parameters<'_, N>,
    is_kept: bool,
) -> Result<Response, ApiError> {
    let header = header_without_totals(api);
    let (page, unavailable, _permit) =
        pages::read(api, parameters, &[question::WantedItems::Entries]).await?;
    // A follower that fails before it has caught up has no backup.
    if is_kept && !page.more && !page.is_replaying() && unavailable.is_empty() {
        api.cluster.note_served_backup();
    }
    let unavailable = Some(unavailable.join(",")).filter(|names| !names.is_empty());
    let fields = [
        ("content-type", Some(MEDIA_TYPE.to_owned())),
        (NEXT, Some(page.cursor.seal(api.node.state()))),
        (MORE, Some(page.more.to_string())),
        (REPLAYING, Some(page.is_replaying().to_string())),
        (UNAVAILABLE, unavailable),
    ];
    let fields = fields.map(|(name, value)| Some((name, value?)));
    let write = move |_: &_| {
        let (mut writer, mut bytes) = Writer::begin(&header);
        page.entries()
            .filter_map(|(entry, value)| writer.push(entry, value))
            .for_each(|block| bytes.extend(block));
        bytes.extend(writer.finish(now_millis()));
        bytes
    };
    let bytes = api.node.scan(PAGE_WORK, write).await;
    Ok((AppendHeaders(fields.into_iter().flatten()), pages::alone(api), Body::from(bytes))
        .into_response())
}

/// Fails if this node may lack many likes, because a backup or an export would still look complete.
pub(super) fn check_complete(api: &Api) -> Result<(), ApiError> {
    let report = api.node.health_report();
    if report.health.is_readable() {
        return Ok(());
    }
    let why = api.node.explain(report).unwrap_or_default();
    Err(ApiError::NotReady(format!(
        "this node may lack likes ({why}); retry when it is ready, use another node, or get what it has \
         from /v1/backup?rescue=true"
    )))
}

/// Why a backup ends early.
enum Stopped {
    /// The client has disconnected, or takes too long to read a block.
    Disconnected,
    /// A shard does not answer.
    Missing(RequestError),
}

/// Produces the backup. Holds one page of entries and one block in memory.
fn produce(
    api: &Api,
    totals: Totals,
    to: &Download,
    _permit: OwnedSemaphorePermit,
) -> Result<(), Stopped> {
    let Totals { posts, likes, users } = totals;
    let header = Header { posts, likes, users, ..header_without_totals(api) };
    let send = |block: Vec<u8>| {
        let sent = timeout(api.limits.backup_block_time, to.send(block.into()));
        Handle::current().block_on(sent).ok().and_then(Result::ok).ok_or(Stopped::Disconnected)
    };
    let (mut writer, first) = Writer::begin(&header);
    send(first)?;
    // The floors are written a second time, at the end. A post or a user may have been deleted after the first pass has
    // written their likes, and without the floor a restore would bring these likes back.
    for wanted in [WantedEntries::Everything, WantedEntries::Floors] {
        for floors in api.node.state().pages_of_user_floors() {
            writer.push_all(&floors).try_for_each(send)?;
        }
        let mut pages = api.node.entries(wanted);
        while let Some(page) = Handle::current().block_on(pages.next()).map_err(Stopped::Missing)? {
            writer.push_all(&page).try_for_each(send)?;
        }
    }
    send(writer.finish(now_millis()))
}
