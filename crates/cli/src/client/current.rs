//! A backup or an export comes from a node whose likes are current, if one of the client's nodes is.

use std::io::Read;
use std::sync::atomic::Ordering;
use std::time::Duration;

use likewise_api::headers::STALE;
use ureq::Body;
use ureq::http::{Response, StatusCode};

use super::Client;
use crate::error::ClientError;
use crate::output::note;

/// How long a further node may take to start its answer. The answer of the first node waits meanwhile.
const OTHER_NODE_TIMEOUT: Duration = Duration::from_secs(10);

impl Client {
    /// GET of a long answer, which is read as it arrives. It does not wait for a node that is not ready: such a node may give
    /// up on its peers, and would then answer without their likes.
    ///
    /// If only nodes answer whose likes may be old, it warns, and takes the first of them. That may be the last survivor.
    ///
    /// # Errors
    /// If no node can be reached, or all refuse the request.
    pub fn stream(&self, path: &str) -> Result<impl Read + use<>, ClientError> {
        let mut best = self.retry_unless("/problems/not-ready", || self.reading(path).call())?;
        let first = self.failures.load(Ordering::Relaxed);
        let mut chosen = first;
        for other in first + 1..first + self.bases.len() {
            if !is_stale(&best) && best.status() != StatusCode::SERVICE_UNAVAILABLE {
                break;
            }
            self.failures.store(other, Ordering::Relaxed);
            let request =
                self.reading(path).config().timeout_recv_response(Some(OTHER_NODE_TIMEOUT));
            if let Ok(response) = request.build().call()
                && response.status().is_success()
                && !(is_stale(&response) && best.status().is_success())
            {
                (best, chosen) = (response, other);
            }
        }
        self.failures.store(chosen, Ordering::Relaxed);
        let response = self.accepted(best)?;
        if is_stale(&response) {
            note(&stale_warning(self.url()));
        }
        Ok(response.into_body().into_reader())
    }
}

/// The warning of a command that goes on with the answers of a node although they may be old.
pub(crate) fn stale_warning(url: &str) -> String {
    format!(
        "warning: recent likes may be missing, because the answers of {url} may be old; `likewise members` says why, \
         and --url takes further nodes, separated by commas"
    )
}

fn is_stale(response: &Response<Body>) -> bool {
    response.headers().contains_key(STALE)
}
