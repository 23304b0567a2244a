//! The errors of requests to the voters, and their advice.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_node::node::RequestError;
use likewise_replica::request::majority::{NoMajority, ReplyStatus};

use crate::http::response::error::ApiError;
use crate::http::response::problem::{self, Problem};

/// Why a request to the voters failed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConsistencyError {
    /// Consistency `quorum` covers single likes, and the request reads several.
    #[error("consistency quorum{} covers single likes, and this request reads several; add consistency=linearizable, or consistency=local to ask only this node", if *is_default { ", the default of this node," } else { "" })]
    NotOffered {
        /// Whether the level comes from the node's settings rather than from the client.
        is_default: bool,
    },
    /// Too few voters replied, or they never agreed.
    #[error("{}", detail(failure, *timeout, *retry))]
    NoMajority {
        /// What each voter did.
        failure: NoMajority,
        /// The timeout of the request.
        timeout: Duration,
        /// The advice if a write may still take effect.
        retry: Retry,
    },
}

impl ConsistencyError {
    /// The problem type.
    pub(crate) fn problem(&self) -> &'static Problem {
        match self {
            Self::NotOffered { .. } => &problem::CONSISTENCY_NOT_OFFERED,
            Self::NoMajority { failure, .. } if failure.is_contended => &problem::CONTENDED,
            Self::NoMajority { .. } => &problem::NO_MAJORITY,
        }
    }
}

/// How to retry a write whose outcome is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Retry {
    /// The write had `seen`, so retrying it unchanged is safe.
    Unchanged,
    /// The write had no `seen`: a retry could undo another client's change that came in between.
    ReadFirst,
    /// The write is a deletion, which has been done on this node.
    Deletion,
}

impl Retry {
    /// Adds the timeout and this advice to an error of the voters.
    pub(crate) fn advise(self, error: RequestError, timeout: Duration) -> ApiError {
        let RequestError::NoMajority(failure) = error else { return error.into() };
        ConsistencyError::NoMajority { failure, timeout, retry: self }.into()
    }
}

/// Describes what each voter did.
fn detail(failure: &NoMajority, timeout: Duration, retry: Retry) -> String {
    let describe = |(name, status): &(String, ReplyStatus)| format!("{name} {}", status.as_str());
    let voters: Vec<String> = failure.voters.iter().map(describe).collect();
    let (count, majority) = (failure.voters.len(), failure.majority);
    if failure.is_contended {
        return format!(
            "concurrent writes to the post kept a majority of the {count} voters from agreeing; retry ({})",
            voters.join(", ")
        );
    }
    let after = match (failure.may_take_effect, retry) {
        (false, _) => "retry, or use consistency local",
        (true, Retry::Unchanged) => {
            "the write may still take effect; retry it with the same `seen`, which is safe"
        }
        (true, Retry::Deletion) => {
            "the node has deleted the likes and tells the others as usual; to wait for a majority, retry"
        }
        (true, Retry::ReadFirst) => {
            "the write may still take effect; read the version, then write with it as `seen`, which is safe to \
             retry"
        }
    };
    format!(
        "{} of {count} voters answered within {timeout:?}, and {majority} are needed ({}); {after}",
        answered(failure),
        voters.join(", ")
    )
}

/// The number of voters that replied.
pub(crate) fn answered(failure: &NoMajority) -> usize {
    failure.voters.iter().filter(|(_, status)| *status == ReplyStatus::Replied).count()
}

/// What each voter did, by name.
pub(crate) fn voter_statuses(failure: &NoMajority) -> BTreeMap<String, String> {
    let voters = failure.voters.iter();
    voters.map(|(name, status)| (name.clone(), status.as_str().to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_say_what_each_voter_did_and_how_to_retry() {
        let voters = [
            ("a", ReplyStatus::Replied),
            ("b", ReplyStatus::Unreachable),
            ("c", ReplyStatus::Syncing),
        ];
        let voters = voters.map(|(name, status)| (name.to_owned(), status)).to_vec();
        let timeout = Duration::from_millis(500);
        let mut failure =
            NoMajority { majority: 2, voters, may_take_effect: true, is_contended: false };
        let expected = "1 of 3 voters answered within 500ms, and 2 are needed (a answered, b not reached, \
                        c catching up, without a vote); the write may still take effect; ";
        for (retry, advice) in [
            (Retry::Unchanged, "retry it with the same `seen`"),
            (Retry::ReadFirst, "read the version, then write with it as `seen`"),
        ] {
            let detail = detail(&failure, timeout, retry);
            assert!(detail.starts_with(&format!("{expected}{advice}")), "{detail}");
        }
        failure.may_take_effect = false;
        let detail = detail(&failure, timeout, Retry::ReadFirst);
        assert!(!detail.contains("effect") && detail.ends_with("consistency local"), "{detail}");
        failure.is_contended = true;
        let detail = super::detail(&failure, timeout, Retry::ReadFirst);
        assert!(detail.contains("concurrent writes to the post"), "{detail}");
    }
}
