//! Adds up what has become of the lines of a bulk write.

use std::collections::{BTreeMap, BTreeSet};

use likewise_api::writes::{BulkAnswer, LineError, UNCHANGED_LINES_MAX};
use likewise_replica::request::write::{Anew, Outcome, Refusal};
use likewise_state::id::IdError;

use super::Source;
use crate::api::Api;
use crate::http::limits::{LINE_ERROR_BYTES_MAX, LINE_ERRORS_MAX};
use crate::http::response::error::ApiError;
use crate::http::response::problem::{self, Problem};

/// Why a line is not written.
#[derive(Clone)]
pub(super) struct Rejection {
    /// The problem that a single click would get.
    problem: &'static Problem,
    detail: String,
}

impl Rejection {
    /// The rejection of a line that can't be parsed.
    pub(super) const fn malformed(detail: String) -> Self {
        Self { problem: &problem::INVALID_BODY, detail }
    }
}

impl From<ApiError> for Rejection {
    fn from(error: ApiError) -> Self {
        Self { problem: error.problem(), detail: error.to_string() }
    }
}

impl From<IdError> for Rejection {
    fn from(error: IdError) -> Self {
        ApiError::from(error).into()
    }
}

/// The results of the lines so far. The lines are kept sorted, because the node can refuse a line after a later one has
/// failed to parse.
#[derive(Default)]
pub(super) struct Tally {
    accepted: u64,
    changed: u64,
    void: u64,
    rejected: u64,
    /// The rejected lines that are valid, and have only come after the deletion of their post or the erasure of their user.
    late: u64,
    errors: BTreeMap<u64, Rejection>,
    /// `None` unless the client has asked for this list.
    unchanged: Option<BTreeSet<u64>>,
}

impl Tally {
    pub(super) fn new(lists_unchanged: bool) -> Self {
        Self { unchanged: lists_unchanged.then(BTreeSet::new), ..Self::default() }
    }

    pub(super) const fn accepted(&self) -> u64 {
        self.accepted
    }

    /// Whether there are lines, and none of them is valid.
    pub(super) const fn has_only_invalid_lines(&self) -> bool {
        self.rejected > 0 && self.accepted == 0 && self.late == 0
    }

    /// Adds the outcomes of a chunk.
    pub(super) fn count(
        &mut self,
        api: &Api,
        anew: Option<Anew>,
        outcomes: Vec<Outcome>,
        sources: Vec<Source>,
    ) -> Result<(), ApiError> {
        let mut result = Ok(());
        for (outcome, Source { line, click, .. }) in outcomes.into_iter().zip(sources) {
            match outcome {
                Ok(written) => {
                    self.accepted += 1;
                    if written.changed {
                        self.changed += 1;
                    } else {
                        let is_void = click.seen.is_some_and(|seen| written.is_void(seen));
                        self.void += u64::from(is_void && anew != Some(Anew::All));
                        if !written.was_resent {
                            self.list_as_unchanged(line);
                        }
                    }
                    api.metrics.count_operation(click.action, Some(written.changed));
                }
                // The line is valid, so the client must send it again. A client does not retry a rejected line, so the
                // whole request fails instead.
                Err(refusal) if refusal.is_temporary() => {
                    result = result.and_then(|()| Err(ApiError::from(refusal)));
                }
                Err(refusal) => {
                    let is_late = matches!(refusal, Refusal::PostDeleted | Refusal::UserErased);
                    self.late += u64::from(is_late);
                    self.reject(line, ApiError::from(refusal).into());
                }
            }
        }
        result
    }

    pub(super) fn reject(&mut self, line: u64, mut rejection: Rejection) {
        let detail = &mut rejection.detail;
        detail.truncate(detail.floor_char_boundary(LINE_ERROR_BYTES_MAX));
        detail.shrink_to_fit();
        self.rejected += 1;
        self.errors.insert(line, rejection);
        if self.errors.len() > LINE_ERRORS_MAX {
            self.errors.pop_last();
        }
        self.list_as_unchanged(line);
    }

    fn list_as_unchanged(&mut self, line: u64) {
        let Some(unchanged) = &mut self.unchanged else { return };
        unchanged.insert(line);
        if unchanged.len() > UNCHANGED_LINES_MAX {
            unchanged.pop_last();
        }
    }

    pub(super) fn answer(self) -> BulkAnswer {
        let describe = |(line, Rejection { problem, detail })| LineError {
            line,
            r#type: problem.path(),
            detail,
        };
        BulkAnswer {
            accepted: self.accepted,
            changed: self.changed,
            void: self.void,
            rejected: self.rejected,
            errors: self.errors.into_iter().map(describe).collect(),
            unchanged: self.unchanged.map(Vec::from_iter),
        }
    }
}
