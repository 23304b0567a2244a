//! Asks a node which kinds it takes.

use std::time::Duration;

use likewise_access::kinds::KindList;
use serde::Deserialize;

use crate::client::Client;

/// How long a node may take to name its kinds. A dry run must not wait long for a node that is down.
const SETTINGS_TIMEOUT: Duration = Duration::from_secs(5);

/// The node's `--kinds`, or `None` if the node does not answer.
pub(crate) fn listed_kinds(client: &Client) -> Option<KindList> {
    #[derive(Deserialize)]
    struct Settings {
        kinds: Vec<String>,
    }
    let answer = client.within(SETTINGS_TIMEOUT, "/v1/settings").ok()?;
    KindList::new(&serde_json::from_str::<Settings>(&answer).ok()?.kinds).ok()
}
