//! Requests with consistency `quorum` or `linearizable`, and the errors if the voters don't agree.
//!
//! ```text
//! PUT /v1/posts/p/likes/u?consistency=linearizable&timeout=500ms
//! ```
//!
//! The replica enforces the timeout, from when it receives the request. Nothing in this file times
//! out earlier, because only the replica knows what each voter did.

use std::collections::BTreeMap;
use std::time::Duration;

use likewise_node::node::RequestError;
use likewise_replica::request::majority::{Agreed, Level, NoMajority, Operation, ReplyStatus};
use likewise_state::digest::Digest;
use likewise_state::id::{Kinds, PostId, UserId};
use likewise_state::kinds::PostKinds;

use crate::api::Api;
use crate::consistency::Consistency;
use crate::http::limits::{QUORUM_TIMEOUT_DEFAULT, QUORUM_TIMEOUT_MAX, QUORUM_TIMEOUT_MIN};
use crate::http::request::parameter::{CONSISTENCY, TIMEOUT};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::problem::{self, Problem};

/// The consistency and the timeout of a request to the voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct QuorumOptions {
    /// The consistency level.
    pub(crate) level: Level,
    /// The timeout.
    pub(crate) timeout: Duration,
}

impl<const N: usize> Parameters<'_, N> {
    /// Returns the options of a request about one like; `None` if it needs no voters. `default` is
    /// the node's consistency.
    pub(crate) fn quorum_options(
        &self,
        default: Consistency,
    ) -> Result<Option<QuorumOptions>, ApiError> {
        let requested = self.text(&CONSISTENCY).map(|text| {
            Consistency::parse(text).ok_or_else(|| CONSISTENCY.invalid(text, Consistency::NAMES))
        });
        let level = requested.transpose()?.unwrap_or(default).level();
        let timeout = self.text(&TIMEOUT).map(timeout).transpose()?;
        match (level, timeout) {
            (Some(level), timeout) => Ok(Some(QuorumOptions {
                level,
                timeout: timeout.unwrap_or(QUORUM_TIMEOUT_DEFAULT),
            })),
            // A client that always sends a timeout must also work with nodes whose default is local.
            (None, Some(_)) if self.text(&CONSISTENCY).is_some() => Err(TIMEOUT.error("can't be used with consistency local, which has no timeout; omit it, or use quorum or linearizable")),
            (None, _) => Ok(None),
        }
    }

    /// Returns the timeout of a request about whole posts; `None` if it needs no voters.
    pub(crate) fn quorum_timeout(
        &self,
        default: Consistency,
    ) -> Result<Option<Duration>, ApiError> {
        match self.quorum_options(default)? {
            None => Ok(None),
            Some(QuorumOptions { level: Level::Linearizable, timeout }) => Ok(Some(timeout)),
            Some(QuorumOptions { level: Level::Quorum, .. }) => {
                Err(ConsistencyError::NotOffered { is_default: self.text(&CONSISTENCY).is_none() }
                    .into())
            }
        }
    }
}

/// The error for a read that asks for more than voters agree on.
pub(crate) fn only_local(what: &str) -> ApiError {
    CONSISTENCY
        .error(format!("is linearizable, with which {what} is not offered; add consistency=local"))
}

fn timeout(text: &str) -> Result<Duration, ApiError> {
    let timeout = humantime::parse_duration(text).ok();
    let fits = |timeout: &Duration| (QUORUM_TIMEOUT_MIN..=QUORUM_TIMEOUT_MAX).contains(timeout);
    timeout.filter(fits).ok_or_else(|| {
        let range = format!("from {QUORUM_TIMEOUT_MIN:?} to {QUORUM_TIMEOUT_MAX:?}");
        TIMEOUT.invalid(text, format!("a duration {range} with a unit, such as 500ms or 2s"))
    })
}

impl Api {
    /// Reads the choices of a group from a majority of the voters. They can't agree on all kinds of a post.
    pub(crate) async fn agree_on_group(
        &self,
        post: PostId<'_>,
        kinds: Kinds<'_>,
        user: Option<UserId<'_>>,
        timeout: Duration,
    ) -> Result<(PostKinds, Digest), ApiError> {
        let group = kinds.named().ok_or_else(|| only_local("kind=*"))?;
        let agreed = self.agree(Operation::group(post, group, user), timeout).await?;
        Ok((agreed.kinds.expect("the read of a group returns its choices"), agreed.digest))
    }

    /// Reads from a majority of the voters.
    pub(crate) async fn agree(
        &self,
        read: Operation,
        timeout: Duration,
    ) -> Result<Agreed, ApiError> {
        let agreed = self.node.coordinate(read, timeout).await;
        agreed.map_err(|error| Retry::ReadFirst.advise(error, timeout))
    }
}

impl Retry {
    /// Adds the timeout and this advice to an error of the voters.
    pub(crate) fn advise(self, error: RequestError, timeout: Duration) -> ApiError {
        let RequestError::NoMajority(failure) = error else { return error.into() };
        ConsistencyError::NoMajority { failure, timeout, retry: self }.into()
    }
}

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
    use axum::http::Uri;

    use super::*;

    fn options(query: &str, default: Consistency) -> Result<Option<QuorumOptions>, String> {
        let uri: Uri = format!("/x?{query}").parse().unwrap();
        let parameters = Parameters::parse(&uri, &[CONSISTENCY, TIMEOUT]);
        let options = parameters.and_then(|parsed| parsed.quorum_options(default));
        options.map_err(|error| error.to_string())
    }

    #[test]
    fn the_request_overrides_the_default_consistency() {
        let (local, linearizable) = (Consistency::Local, Consistency::Linearizable);
        let some = |level, timeout| Ok(Some(QuorumOptions { level, timeout }));
        assert_eq!(options("", local), Ok(None));
        assert_eq!(options("timeout=1s", local), Ok(None));
        assert_eq!(options("consistency=local", linearizable), Ok(None));
        assert_eq!(options("", linearizable), some(Level::Linearizable, QUORUM_TIMEOUT_DEFAULT));
        let quorum = some(Level::Quorum, Duration::from_millis(1_500));
        assert_eq!(options("consistency=quorum&timeout=1500ms", local), quorum);
        assert_eq!(options("consistency=quorum&timeout=1s+500ms", linearizable), quorum);
        for timeout in ["1ms", "30s", "30000ms", "0.5s"] {
            assert!(options(&format!("timeout={timeout}"), linearizable).is_ok(), "{timeout}");
        }
    }

    #[test]
    fn invalid_timeouts_are_refused() {
        for timeout in ["", "0s", "999us", "30001ms", "1h", "2", "-1s", "soon"] {
            let problem = options(&format!("timeout={timeout}"), Consistency::Quorum).unwrap_err();
            let expected =
                format!("parameter \"timeout\" is {timeout:?}; use a duration from 1ms to 30s");
            assert!(problem.starts_with(&expected), "{problem}");
        }
        let problem = options("consistency=local&timeout=1s", Consistency::Quorum).unwrap_err();
        assert!(problem.contains("omit it"), "{problem}");
        let problem = options("consistency=strong", Consistency::Local).unwrap_err();
        assert!(problem.contains("\"strong\"; use local, quorum or linearizable"), "{problem}");
    }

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
