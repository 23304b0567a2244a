//! The bulk write of a visitor: small chunks, one at a time, each checked against the visitor's budgets.
//!
//! It takes none of the few slots for bulk requests, but a part of the visitor's bytes.

use axum::body::{Body, HttpBody};
use likewise_state::id::Like;
use likewise_state::value::Time;

use super::{Bulk, Source, permit};
use crate::budgets::pool::SMALL_BYTES_MAX;
use crate::budgets::visitor::{LINE_WORK, Visitor};
use crate::http::handlers::bulk::lines::NumberedLine;
use crate::http::limits::{LINE_BYTES_MAX, VISITOR_BULK_BYTES, VISITOR_CHUNK_BYTES_MAX};
use crate::http::response::error::ApiError;
use crate::limits::VISITOR_CHUNK_LINES_MAX;
use crate::timestamp;

/// The bytes that a request with this body holds at a time. A click that switches between two kinds is a small request.
pub(super) fn bytes_of(body: &Body) -> usize {
    let is_small = body.size_hint().exact().is_some_and(|bytes| bytes <= SMALL_BYTES_MAX as u64);
    if is_small { SMALL_BYTES_MAX } else { VISITOR_BULK_BYTES }
}

/// Lines that are not parsed yet, with their numbers.
#[derive(Default)]
pub(super) struct UncheckedLines {
    lines: Vec<(u64, Option<Vec<u8>>)>,
    bytes: usize,
}

impl UncheckedLines {
    pub(super) fn push(&mut self, line: &NumberedLine<'_>) {
        self.bytes += line.bytes.map_or(0, <[u8]>::len);
        self.lines.push((line.number, line.bytes.map(<[u8]>::to_vec)));
    }

    pub(super) const fn is_full(&self) -> bool {
        self.lines.len() >= VISITOR_CHUNK_LINES_MAX
            || self.bytes + LINE_BYTES_MAX > VISITOR_CHUNK_BYTES_MAX
    }
}

impl Bulk<'_> {
    /// Checks the lines, writes those that pass, and waits until they are durable.
    pub(super) async fn send_as(&mut self, visitor: &Visitor) -> Result<(), ApiError> {
        if self.unchecked.is_full() {
            visitor.take_work(LINE_WORK * self.unchecked.lines.len() as u32).await?;
        }
        let UncheckedLines { lines, .. } = std::mem::take(&mut self.unchecked);
        let parsed: Vec<_> =
            lines.iter().map(|(_, bytes)| super::parse(bytes.as_deref())).collect();
        let mut likes: Vec<Like<'_>> = Vec::new();
        let mut sources = Vec::new();
        for (&(line, _), write) in lines.iter().zip(&parsed) {
            let write = write.as_ref().map_err(Clone::clone);
            match write.and_then(|write| permit(self.requester, line, write)) {
                Ok((like, source)) => {
                    likes.push(like);
                    sources.push(source);
                }
                Err(rejection) => self.tally.reject(line, rejection),
            }
        }
        let written: Vec<_> = likes.iter().map(|like| (like.post, like.kind)).collect();
        let for_new_posts = visitor.changes_for_new_posts(&self.api.node, &written).await?;
        // Invalid lines count too: rejecting them is work.
        visitor.take_changes(lines.len() + for_new_posts)?;
        let checked = visitor.check_kinds(&self.api.node, &likes).await?;
        // A visitor's like has the time of the node. A like that is given anew would have no time by itself.
        let at = self.anew.and_then(|_| Time::new(timestamp::now()));
        for ((like, source), &verdict) in likes.into_iter().zip(sources).zip(&checked.verdicts) {
            match source.click.within(verdict) {
                Ok(click) => self.push(like, Source { click, ..source }, at),
                Err(exceeded) => self.tally.reject(source.line, ApiError::from(exceeded).into()),
            }
        }
        self.submit().await?;
        // If no line passed, nothing else would let other clients use this thread.
        tokio::task::yield_now().await;
        self.wait_for_all().await
    }
}
