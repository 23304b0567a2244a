//! `GET /v1/export`: all likes as lines that `POST /v1/likes` accepts.

use std::ops::ControlFlow;

use axum::http::HeaderMap;
use axum::http::header::ACCEPT;
use axum::response::Response;
use bytes::Bytes;
use likewise_api::export::{END_MARK, PLAIN, WITH_END_MARK};
use likewise_api::time::At;
use likewise_replica::limits::SEEN_AHEAD_MAX;
use likewise_replica::shards::query::entries::{CountAll, WantedEntries};
use likewise_state::id::Like;
use likewise_state::value::Value;
use serde::Serialize;
use tokio::runtime::Handle;
use tokio::sync::OwnedSemaphorePermit;
use utoipa::ToSchema;

use crate::api::Api;
use crate::http::handlers::backup::check_complete;
use crate::http::limits::EXPORT_PIECE_BYTES;
use crate::http::request::call::Call;
use crate::http::request::parameters::Parameters;
use crate::http::response::download::Download;
use crate::http::response::error::ApiError;
use crate::http::response::non_default;
use crate::limits::EXPORTS_MAX;

/// One line of an export.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ExportedLike)]
pub(crate) struct ExportLine<'a> {
    /// The post.
    post: &'a str,
    /// The kind of the like. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    kind: Option<&'a str>,
    /// The user.
    user: &'a str,
    /// Whether the user likes the post.
    liked: bool,
    /// The version of the like.
    #[schema(minimum = 1, maximum = 9_007_199_254_740_991i64)]
    seen: u64,
    /// When the user liked the post, if that is known.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    at: Option<At>,
}

/// Exports all likes and unlikes.
///
/// The response is NDJSON with one like per line, in the format of `POST /v1/likes`. Importing it
/// on any node sets each like to at least its exported version, so an import merges and can be
/// repeated. A like with a version above 1,000 takes one line per thousand. Likes that arrive
/// during the export may be missing. With shards, it contains the likes of all of them, and breaks
/// off if one can't be reached.
///
/// A proxy can make an export that broke off look complete. To notice that, send
/// `Accept: application/x-ndjson;end-mark=true`. The response then has this `Content-Type`, and its
/// last line is `{"end":true}`.
#[utoipa::path(
    get, path = "/v1/export", operation_id = "exportLikes", tag = "operation",
    responses((status = 200, description = "All likes", body = ExportLine<'static>, content_type = "application/x-ndjson")),
)]
pub(crate) async fn export(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, headers, .. } = call;
    Parameters::parse(uri, &[])?;
    check_complete(api)?;
    let Ok(permit) = api.exports.clone().try_acquire_owned() else {
        return Err(ApiError::TooMany { what: "exports", max: EXPORTS_MAX });
    };
    // If a shard is missing, this says so before anything is sent.
    api.node.read_all(&CountAll).await?;
    let has_end_mark = wants_end_mark(headers);
    let (download, response) = Download::new(if has_end_mark { WITH_END_MARK } else { PLAIN });
    let api = api.clone();
    tokio::task::spawn_blocking(move || send(&api, download, has_end_mark, permit));
    Ok(response)
}

fn wants_end_mark(headers: &HeaderMap) -> bool {
    let mut lists = headers.get_all(ACCEPT).iter().filter_map(|list| list.to_str().ok());
    lists.any(|list| list.replace(' ', "").contains(WITH_END_MARK))
}

/// Sends the lines piece by piece, and waits for the client in between: the text of one popular post can be larger than
/// the whole state. Breaks when the client disconnects.
fn send(
    api: &Api,
    to: Download,
    has_end_mark: bool,
    _permit: OwnedSemaphorePermit,
) -> ControlFlow<()> {
    let runtime = Handle::current();
    let mut pieces = Pieces::new(|piece| runtime.block_on(to.send(piece)).is_ok());
    let mut pages = api.node.entries(WantedEntries::Exported);
    loop {
        pieces.flush()?;
        match runtime.block_on(pages.next()) {
            Ok(Some(page)) => {
                page.likes().try_for_each(|(like, value)| pieces.push(like, value))?
            }
            Ok(None) => break,
            Err(error) => {
                tracing::warn!("export aborted: {error}");
                return ControlFlow::Break(());
            }
        }
    }
    if has_end_mark {
        pieces.lines.extend(END_MARK.as_bytes());
        pieces.flush()?;
    }
    runtime.block_on(to.finish());
    ControlFlow::Continue(())
}

/// Groups lines into pieces of a suitable size for the network.
struct Pieces<F> {
    /// Sends a piece. Returns false if the client has disconnected.
    send: F,
    lines: Vec<u8>,
}

impl<F: FnMut(Bytes) -> bool> Pieces<F> {
    const fn new(send: F) -> Self {
        Self { send, lines: Vec::new() }
    }

    /// Adds a like.
    ///
    /// A node rejects a `seen` that is too far ahead of its own version. So a high version is
    /// reached in steps, each of which raises the like to its own `seen`.
    fn push(&mut self, like: Like<'_>, value: Value) -> ControlFlow<()> {
        let length = value.length().value();
        let (post, kind, user) = (like.post.as_str(), non_default(like.kind), like.user.as_str());
        let steps = (1..).map(|step| SEEN_AHEAD_MAX * step).take_while(|&step| step < length);
        for seen in steps.chain([length]) {
            let at = value.at().filter(|_| seen == length).map(At);
            let line = ExportLine { post, kind, user, liked: seen % 2 == 1, seen, at };
            serde_json::to_writer(&mut self.lines, &line).expect("lines serialize to JSON");
            self.lines.push(b'\n');
            if self.lines.len() >= EXPORT_PIECE_BYTES {
                self.flush()?;
            }
        }
        ControlFlow::Continue(())
    }

    fn flush(&mut self) -> ControlFlow<()> {
        let is_sent = self.lines.is_empty() || (self.send)(std::mem::take(&mut self.lines).into());
        if is_sent { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
    }
}

#[cfg(test)]
mod tests {
    use likewise_state::length::{Action, CausalLength};

    use super::*;
    use crate::http::handlers::bulk::lines::WriteLine;

    /// The causal length of a like after its export is imported.
    fn imported(length: u64) -> (usize, CausalLength) {
        let mut text = Vec::new();
        let mut pieces = Pieces::new(|piece| {
            text.extend(piece);
            true
        });
        let like = Like::new("p", "heart", "u").unwrap();
        assert!(pieces.push(like, CausalLength::new(length).unwrap().into()).is_continue());
        assert!(pieces.flush().is_continue());
        let mut length = CausalLength::UNTOUCHED;
        let mut lines = 0;
        for line in text.split(|&byte| byte == b'\n').filter(|line| !line.is_empty()) {
            let line = WriteLine::parse(line).unwrap();
            let seen = line.seen().unwrap();
            assert!(
                seen.value() - length.value() <= SEEN_AHEAD_MAX,
                "a node would reject the line"
            );
            assert_eq!(line.action() == Action::Like, seen.liked());
            length = seen.target(line.action()).unwrap();
            lines += 1;
        }
        (lines, length)
    }

    #[test]
    fn importing_an_export_restores_the_version() {
        for (length, lines) in [(1, 1), (2, 1), (999, 1), (1_000, 1), (1_001, 2), (12_345, 13)] {
            assert_eq!(imported(length), (lines, CausalLength::new(length).unwrap()));
        }
    }
}
