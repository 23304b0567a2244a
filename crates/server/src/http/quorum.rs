//! Requests with consistency `quorum` or `linearizable`.
//!
//! ```text
//! PUT /v1/posts/p/likes/u?consistency=linearizable&timeout=500ms
//! ```
//!
//! The replica enforces the timeout, from when it receives the request. Nothing in this file times
//! out earlier, because only the replica knows what each voter did.

use std::time::Duration;

use likewise_replica::request::majority::{Agreed, Level, Operation};

use crate::api::Api;
use crate::consistency::Consistency;
use crate::http::limits::{QUORUM_TIMEOUT_DEFAULT, QUORUM_TIMEOUT_MAX, QUORUM_TIMEOUT_MIN};
use crate::http::request::parameter::{CONSISTENCY, TIMEOUT};
use crate::http::request::parameters::Parameters;
use crate::http::response::consistency::{ConsistencyError, Retry};
use crate::http::response::error::ApiError;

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
}
