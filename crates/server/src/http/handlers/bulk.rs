//! `POST /v1/likes`: reads, parses and persists likes concurrently, so that one request can write millions.
//!
//! ```text
//! body ──> lines ──> chunk 1 ──> node: being persisted
//!                    chunk 2 ──> node: queued
//!                    chunk 3     being filled; reading pauses while too much is in flight
//! ```

use axum::body::Body;
use axum::response::Response;
use likewise_api::writes::BulkAnswer;
use likewise_replica::request::write::{Anew, Writes};
use likewise_state::id::Like;
use likewise_state::value::Time;

use crate::api::Api;
use crate::budgets::pool::{Resource, SMALL_BYTES_MAX};
use crate::budgets::visitor::Visitor;
use crate::http::chunks::{ChunkSize, Chunks};
use crate::http::handlers::bulk::items::Items;
use crate::http::handlers::bulk::lines::{NumberedLine, WriteLine};
use crate::http::handlers::bulk::tally::{Rejection, Tally};
use crate::http::handlers::bulk::visitor::UncheckedLines;
use crate::http::limits::{CHUNK_BYTES_MAX, LINE_BYTES_MAX};
use crate::http::request::body::BulkBody;
use crate::http::request::call::Call;
use crate::http::request::parameter::{Form, Parameter, parameters, query};
use crate::http::request::requester::Requester;
use crate::http::response::error::ApiError;
use crate::http::response::json;
use crate::permit::Click;

pub(crate) mod lines;
mod items;
mod tally;
mod visitor;

const ANEW: Parameter = query(
    "anew",
    Form::Pattern("^(all|post|user)$"),
    "Brings back likes that a clear or a deletion has removed. Reopen a deleted post or an erased user first. `all` is for \
     imports: it overrules all removals, and `seen` starts at 0 again after the latest removal. `post` and `user` are for \
     restores: `seen` is the like's version in the backup. `post` overrules only the clears and deletions of the post, \
     and `user` only those of the user",
);

const LIST: Parameter = query(
    "list",
    Form::Pattern("^unchanged$"),
    "With `unchanged`, the response lists the lines that have changed nothing",
);

parameters!(ToWrite: ANEW, LIST);

/// Writes many likes.
///
/// The body is NDJSON with one like per line, or a JSON array of the same objects. The response arrives once all likes
/// are durable. An invalid line is rejected without affecting the others; if all lines are invalid, the response is a 400
/// that also describes them. A like of a deleted post or of an erased user is rejected too, but never fails the request.
/// A valid line that can't be written at the moment, such as one whose `seen` the node is `behind`, ends
/// the request with a 503.
///
/// Repeating the request is safe if each line has `seen`. A line without it means "like now" or "unlike now": repeated
/// after an unlike, it likes the post again.
///
/// With the token of a visitor, lines for any other user are rejected, and `at` is ignored. Each line counts
/// towards the user's budget of changes; beyond it, the request ends with `over-budget` (429).
#[utoipa::path(
    post, path = "/v1/likes", operation_id = "writeLikes", tag = "likes",
    params(ToWrite),
    request_body(
        content((Vec<WriteLine<'static>> = "application/json"), (WriteLine<'static> = "application/x-ndjson")),
        description = "One object per line, or an array of them; at most 8 KiB each and 1 GiB in total. Send at least 1 KiB every 30 seconds"),
    responses((status = 200, description = "All valid lines are durable", body = BulkAnswer)),
)]
pub(crate) async fn write(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, body, .. } = call;
    let parameters = ToWrite::parse(uri)?;
    let lists_unchanged = match parameters.text(&LIST) {
        None => false,
        Some("unchanged") => true,
        Some(text) => return Err(LIST.invalid(text, "unchanged")),
    };
    let anew = match parameters.text(&ANEW) {
        None => None,
        Some("all") => Some(Anew::All),
        Some("post") => Some(Anew::Post),
        Some("user") => Some(Anew::User),
        Some(text) => return Err(ANEW.invalid(text, "all, post or user")),
    };
    // Only trusted clients take one of the few slots for bulk requests, so visitors can't keep back ends from writing.
    let _permit = visitor.is_none().then(|| api.bulk_permit(body)).transpose()?;
    let lease =
        |visitor| api.budgets.lease(Resource::Bytes, Some(visitor), visitor::bytes_of(body));
    let _lease = visitor.map(lease).transpose()?;
    let mut bulk = Bulk::new(api, requester, visitor, anew, Tally::new(lists_unchanged), body);
    let read = bulk.read(body).await;
    // Always wait for the chunks in flight, so that the response counts them.
    let persisted = bulk.wait_for_all().await;
    match read.and(persisted) {
        Ok(()) if bulk.tally.has_only_invalid_lines() => {
            Err(ApiError::NothingAccepted(Box::new(bulk.tally.answer())))
        }
        Ok(()) => Ok(json(&bulk.tally.answer())),
        Err(error) => Err(error.after_accepting("lines", bulk.tally.accepted())),
    }
}

/// The state of one bulk request.
struct Bulk<'a> {
    api: &'a Api,
    requester: &'a Requester,
    visitor: Option<&'a Visitor>,
    anew: Option<Anew>,
    unchecked: UncheckedLines,
    writes: Writes,
    sources: Vec<Source>,
    size_max: ChunkSize,
    in_flight: Chunks<'a, Vec<Source>>,
    tally: Tally,
}

/// The line that a write came from.
#[derive(Clone, Copy)]
struct Source {
    line: u64,
    click: Click,
    /// Whether the line may replace the user's other choice.
    replaces: bool,
}

impl<'a> Bulk<'a> {
    fn new(
        api: &'a Api,
        requester: &'a Requester,
        visitor: Option<&'a Visitor>,
        anew: Option<Anew>,
        tally: Tally,
        body: &Body,
    ) -> Self {
        let in_flight = Chunks::new(api, body);
        Self {
            api,
            requester,
            visitor,
            anew,
            unchecked: UncheckedLines::default(),
            writes: Writes::default(),
            sources: Vec::new(),
            size_max: in_flight.size_max(),
            in_flight,
            tally,
        }
    }

    /// Reads the whole body and sends its lines to the node in chunks.
    async fn read(&mut self, body: &mut Body) -> Result<(), ApiError> {
        let mut items = Items::default();
        let mut body = BulkBody::new(body, self.api.limits.bulk_pace_time);
        while let Some(data) = body.next().await? {
            if let Some(visitor) = self.visitor
                && body.bytes > SMALL_BYTES_MAX as u64
            {
                visitor.pace(data.len()).await?;
            }
            let data = items.begin(data);
            let mut rest: &[u8] = &data;
            while let Some(line) = items.next(&mut rest) {
                self.add_line(&line);
                if self.chunk_is_full() {
                    self.send().await?;
                }
            }
        }
        if let Some(line) = items.last() {
            self.add_line(&line);
        }
        if let Some((number, problem)) = items.problem() {
            self.tally.reject(number, Rejection::malformed(problem.to_owned()));
        }
        self.send().await
    }

    /// Adds a line to the chunk, or rejects it.
    fn add_line(&mut self, line: &NumberedLine<'_>) {
        if line.bytes.is_some_and(|bytes| bytes.trim_ascii().is_empty()) {
            return;
        }
        if self.visitor.is_some() {
            return self.unchecked.push(line);
        }
        let pushed = parse(line.bytes).and_then(|write| {
            // `likewise restore --anew` brings back what was there, whatever `--kinds` lists now.
            let is_restore = matches!(self.anew, Some(Anew::Post | Anew::User));
            let (like, source) = if is_restore && self.requester.may_write() {
                let click = Click { action: write.action(), seen: write.seen(), is_stored: false };
                (write.like()?, Source { line: line.number, click, replaces: write.replaces() })
            } else {
                permit(self.requester, line.number, &write)?
            };
            self.push(like, source, write.at());
            Ok(())
        });
        if let Err(rejection) = pushed {
            self.tally.reject(line.number, rejection);
        }
    }

    fn push(&mut self, like: Like<'_>, source: Source, at: Option<Time>) {
        let Click { action, seen, .. } = source.click;
        match (seen, self.anew) {
            (Some(seen), Some(anew)) => self.writes.push_anew(anew, like, action, seen, at),
            (Some(seen), None) if !source.replaces => {
                self.writes.push_yielding(like, action, seen, at);
            }
            _ => source.click.push(&mut self.writes, like, at),
        }
        self.sources.push(source);
    }

    fn chunk_size(&self) -> ChunkSize {
        ChunkSize { writes: self.writes.len(), bytes: self.writes.bytes() }
    }

    fn chunk_is_full(&self) -> bool {
        self.unchecked.is_full()
            || self.chunk_size().reaches(self.size_max)
            || self.writes.bytes() + LINE_BYTES_MAX > CHUNK_BYTES_MAX
    }

    async fn send(&mut self) -> Result<(), ApiError> {
        match self.visitor {
            Some(visitor) => self.send_as(visitor).await,
            None => self.submit().await,
        }
    }

    /// Sends the chunk to the node. Waits while too many chunks are in flight.
    async fn submit(&mut self) -> Result<(), ApiError> {
        if self.writes.is_empty() {
            return Ok(());
        }
        let size = self.chunk_size();
        let count = |outcomes, sources| self.tally.count(self.api, self.anew, outcomes, sources);
        self.in_flight.wait_for_turn(size, count).await?;
        let writes = std::mem::take(&mut self.writes);
        let outcome = self.api.submit(writes, self.requester.presence.clone()).await;
        let sources = std::mem::take(&mut self.sources);
        self.in_flight.push(outcome, size.bytes, sources);
        self.size_max = self.in_flight.size_max();
        Ok(())
    }

    /// Waits for all chunks in flight, and returns the first error.
    async fn wait_for_all(&mut self) -> Result<(), ApiError> {
        let count = |outcomes, sources| self.tally.count(self.api, self.anew, outcomes, sources);
        self.in_flight.wait_for_all(count).await
    }
}

/// Parses a line, which is `None` if it is too long.
fn parse(line: Option<&[u8]>) -> Result<WriteLine<'_>, Rejection> {
    let too_long = || format!("the line is longer than {LINE_BYTES_MAX} bytes; shorten it");
    line.ok_or_else(too_long).and_then(WriteLine::parse).map_err(Rejection::malformed)
}

/// The write of a line, if the requester has the permission for that write.
fn permit<'a>(
    requester: &'a Requester,
    line: u64,
    write: &'a WriteLine<'_>,
) -> Result<(Like<'a>, Source), Rejection> {
    let (like, click) = requester.permit(write.like()?, write.action(), write.seen())?;
    // With `seen`, a line is an entry from a file or a queue. Storing that entry counts as a change, and needs memory.
    let click = Click { is_stored: click.is_stored && click.seen.is_none(), ..click };
    Ok((like, Source { line, click, replaces: write.replaces() }))
}
