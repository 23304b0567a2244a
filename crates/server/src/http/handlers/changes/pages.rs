//! Reads a page of the change feed, for `GET /v1/changes` and `GET /v1/backup?after=`.

use std::hash::{BuildHasher, RandomState};
use std::time::Duration;

use axum::response::AppendHeaders;
use likewise_api::headers::ALONE;
use likewise_changes::cursor::Cursor;
use likewise_changes::limits::{LIMIT_DEFAULT, LIMIT_MAX, PATIENCE_DEFAULT, WAIT_MAX};
use likewise_changes::page::FeedPage;
use likewise_changes::question::WantedItems;
use likewise_changes::request::Request;
use likewise_node::node::RequestError;
use likewise_replica::cluster::directory::Layout;
use tokio::sync::SemaphorePermit;
use tokio::time::{Instant, sleep_until};

use crate::api::Api;
use crate::http::request::parameter::{Form, Parameter, query};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::limits::CONSUMERS_MAX;
use crate::timestamp;

/// A request that has to wait is answered no sooner than this after it came. A follower asks again at once, so at a steady
/// trickle each like would otherwise get a page of its own, which costs more than the like. A change after a pause is not delayed.
const WAIT_MIN: Duration = Duration::from_millis(50);

/// The times between which a request that has found no change is answered.
struct Wait {
    earliest: Instant,
    end: Instant,
}

impl Wait {
    fn begin(time: Duration) -> Self {
        let now = Instant::now();
        Self { earliest: now + time.min(WAIT_MIN), end: now + time }
    }

    /// Waits for a change, and then for the rest of [`WAIT_MIN`].
    async fn until(&self, change: impl Future<Output = ()>) {
        change.await;
        sleep_until(self.earliest).await;
    }
}

pub(crate) const AFTER: Parameter = query(
    "after",
    Form::Text,
    "The `next` of the previous page. For the first page, `start` (the default) begins with a replay of all likes, and `now` begins with the next change",
);
pub(crate) const ENTRIES: Parameter = query(
    "limit",
    Form::Count(LIMIT_MAX),
    "The approximate number of items on a page, 1,000 by default. A page can have fewer items or more",
);
pub(crate) const WAIT: Parameter =
    query("wait", Form::Example("10s"), "How long to wait for a change: 0 by default, at most 30s");
pub(crate) const PATIENCE: Parameter = query(
    "patience",
    Form::Example("5m"),
    "How long a node may be unavailable before another one replays its shard, 5m by default",
);

/// Returns the next page of a consumer, and the names of the shards that have not answered. The caller keeps the permit
/// while it encodes the page, because the permits limit how many pages are in memory.
///
/// The cursor of the request must be for one of the `wanted` sorts of items. A new cursor is for the first sort.
pub(crate) async fn read<'a, const N: usize>(
    api: &'a Api,
    parameters: &Parameters<'_, N>,
    wanted: &[WantedItems],
) -> Result<(FeedPage, Vec<String>, SemaphorePermit<'a>), ApiError> {
    let limit = parameters.limit_up_to(LIMIT_DEFAULT as usize, LIMIT_MAX as usize)? as u32;
    let wait = duration(parameters, &WAIT, WAIT_MAX, "a time of at most 30s, such as 10s")?;
    let patience = duration(parameters, &PATIENCE, Duration::MAX, "a time such as 30s or 5m")?;
    let patience = patience.unwrap_or(PATIENCE_DEFAULT);
    let wait = Wait::begin(wait.unwrap_or_default());
    let after = parameters.text(&AFTER).unwrap_or("start");
    let mut layout = api.node.layout();
    let mut cursor = cursor(api, &layout, after, wanted)?;
    let permit = api.consumers.try_acquire();
    let mut permit = permit
        .map_err(|_| ApiError::TooMany { what: "requests for changes", max: CONSUMERS_MAX })?;
    loop {
        let status = api.node.status();
        // The feed reads the journal. It needs no copies, so it goes on while the node reaches too few zones.
        if !(status.readable && status.writable) {
            return Err(ApiError::NotReady(format!("{}; use another node", status.detail)));
        }
        let now = timestamp::now();
        let random = RandomState::new().hash_one(());
        let request = Request { cursor, limit, patience, now, random };
        let page = api.node.read_page(&layout, request, api.cluster.address().is_none()).await;
        let names = layout.shards.names();
        let mut unavailable: Vec<_> =
            page.unavailable.iter().map(|&shard| names[shard].to_owned()).collect();
        if !api.node.has_layout(&layout) {
            // Slots have moved during the read, so the page belongs to the old shards. Drop the page, and open the
            // cursor of the request again for the new shards.
            layout = api.node.layout();
            cursor = self::cursor(api, &layout, after, wanted)?;
            continue;
        }
        if let Some(shard) = unavailable.pop_if(|_| after == "now") {
            // The cursor has no position in that shard yet. The consumer would miss all changes until the shard answers.
            return Err(RequestError::ShardUnreachable(shard).into());
        }
        let left = wait.end.saturating_duration_since(Instant::now());
        // A request with `after=now` never waits, because its consumer has no cursor yet. If this node failed during the
        // wait, the consumer would begin at a later `now`, and miss the changes in between.
        if !page.is_idle() || left.is_zero() || after == "now" {
            return Ok((page, unavailable, permit));
        }
        let Ok(_waiting) = api.waiting_consumers.try_acquire() else {
            return Ok((page, unavailable, permit));
        };
        // A request that only waits must not keep other consumers from reading their pages.
        drop(permit);
        wait.until(api.node.wait_after(&layout, &page, left)).await;
        permit = api.consumers.acquire().await.expect("the semaphore is never closed");
        if api.node.is_draining() {
            return Ok((page, unavailable, permit));
        }
        cursor = page.cursor;
    }
}

/// The header that tells a consumer to try another node, because this one may be cut off from the latest likes.
pub(crate) fn alone(api: &Api) -> AppendHeaders<Option<(&'static str, &'static str)>> {
    let has_no_link = api.cluster.address().is_some() && !api.node.has_links();
    let is_alone = has_no_link || api.node.is_stale();
    AppendHeaders(is_alone.then_some((ALONE, "true")))
}

fn cursor(
    api: &Api,
    layout: &Layout,
    after: &str,
    wanted: &[WantedItems],
) -> Result<Cursor, ApiError> {
    let shards: Vec<_> = layout.labels.iter().map(String::as_str).collect();
    let invalid = |problem: &str| ApiError::Cursor(problem.to_owned());
    let cursor = match after {
        "start" => Cursor::start(wanted[0], &shards),
        "now" => Cursor::now(wanted[0], &shards),
        text => Cursor::open(text, &shards, api.node.state())
            .map_err(|error| invalid(&error.to_string()))?,
    };
    match cursor.wanted() {
        found if wanted.contains(&found) => Ok(cursor),
        WantedItems::Entries => Err(invalid("is a cursor of /v1/backup")),
        _ if wanted == [WantedItems::Entries] => Err(invalid("is a cursor of /v1/changes")),
        _ => Err(invalid("is a cursor that began without only=counts")),
    }
}

fn duration<const N: usize>(
    parameters: &Parameters<'_, N>,
    parameter: &Parameter,
    max: Duration,
    valid: &str,
) -> Result<Option<Duration>, ApiError> {
    let parse = |text| {
        let time = humantime::parse_duration(text).ok().filter(|&time| time <= max);
        time.ok_or_else(|| parameter.invalid(text, valid))
    };
    parameters.text(parameter).map(parse).transpose()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_a_change_right_after_the_request_waits_for_further_changes() {
        for millis in [[30_000, 5, 50], [30_000, 51, 51], [30_000, 900, 900], [20, 5, 20]] {
            let [wait, change, answer] = millis.map(Duration::from_millis);
            let began = Instant::now();
            Wait::begin(wait).until(tokio::time::sleep(change)).await;
            assert_eq!(began.elapsed(), answer, "{millis:?}");
        }
    }
}
