//! Reads pages of the change feed, at any node that answers.

use std::time::{Duration, Instant};

use likewise_api::wording::sanitized;
use likewise_args::consumers::FeedArgs;
use serde::Deserialize;
use serde_json::value::RawValue;

use crate::client::downloads::stale_warning;
use crate::client::retries::{RETRY_TIME_MAX, Retries};
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::error::consumer::ConsumerError;
use crate::output::note;

/// The entries of a page. For larger ones, a node takes fresh memory from the kernel each time.
const PAGE_ENTRIES: u32 = 2_500;

/// How long a node may wait for a change. An idle consumer gets an empty page this often.
const WAIT: Duration = Duration::from_secs(5);

/// The time between two requests that only wait for a shard, if the node itself does not wait.
const UNAVAILABLE_INTERVAL: Duration = Duration::from_millis(200);

/// A reader of the feed.
pub(super) struct Feed {
    nodes: Client,
    /// The parameters that all requests have.
    parameters: String,
    follows: bool,
    patience: Duration,
    retries: Retries,
    /// The shards that the last page waited for, and since when there have been any.
    unavailable: Option<(Vec<String>, Instant)>,
    /// Whether the last page may have been old.
    was_stale: bool,
}

/// A place in the feed.
pub(super) struct Position {
    /// `None` is the beginning of a replay.
    pub(super) cursor: Option<String>,
    /// Whether the node had nothing more at this place, so that the next request should wait.
    is_idle: bool,
}

/// A page. Its items are parsed on demand, so that the request for the next page need not wait for that.
#[derive(Deserialize)]
pub(super) struct FetchedPage {
    /// The node that has answered.
    #[serde(skip)]
    pub(super) url: String,
    /// Whether the node has said that the page may be old.
    #[serde(skip)]
    pub(super) is_stale: bool,
    #[serde(skip)]
    json: String,
    pub(super) next: String,
    more: bool,
    pub(super) replaying: bool,
    unavailable: Vec<String>,
}

impl Feed {
    /// A reader that either `follows` the feed permanently, or is meant to end when it has caught up.
    pub(super) fn of(
        args: &FeedArgs,
        only_counts: bool,
        follows: bool,
    ) -> Result<Self, ClientError> {
        let only = if only_counts { "&only=counts" } else { "" };
        let patience = args.patience;
        Ok(Self {
            nodes: Client::of(&args.nodes)?,
            parameters: format!("limit={PAGE_ENTRIES}&patience={}ms{only}", patience.as_millis()),
            follows,
            patience,
            retries: Retries::new(follows),
            unavailable: None,
            was_stale: false,
        })
    }

    /// Fetches the page after `position`.
    pub(super) fn fetch(&mut self, position: &Position) -> Result<FetchedPage, ClientError> {
        let mut path = format!("/v1/changes?{}", self.parameters);
        if let Some(cursor) = &position.cursor {
            path += &format!("&after={}", encoded(cursor));
        }
        if position.is_idle {
            path += &format!("&wait={}s", WAIT.as_secs());
        }
        let begun = Instant::now();
        let fetched = self.retries.ask(|| self.nodes.fetch(&path, WAIT))?;
        let is_stale = fetched.is_stale();
        let page = FetchedPage { is_stale, ..FetchedPage::parse(fetched.url, fetched.body)? };
        if is_stale && !self.was_stale {
            note(&stale_warning(&page.url));
        }
        self.was_stale = is_stale;
        self.track_unavailable(&page.unavailable)?;
        if !page.unavailable.is_empty() && !page.more && page.changes()?.is_empty() {
            std::thread::sleep(UNAVAILABLE_INTERVAL.saturating_sub(begun.elapsed()));
        }
        Ok(page)
    }

    /// Reports changes of the unavailable shards. Fails if the command is meant to end, and no other node has taken over.
    fn track_unavailable(&mut self, shards: &[String]) -> Result<(), ConsumerError> {
        let (before, since) = self.unavailable.take().unwrap_or_else(|| (vec![], Instant::now()));
        let names = |shards: &[String]| sanitized(&shards.join(", "));
        if shards.is_empty() {
            if !before.is_empty() {
                note(&format!("shard {} is available again", names(&before)));
            }
            return Ok(());
        }
        if shards != before {
            let patience = humantime::format_duration(self.patience);
            let shards = names(shards);
            note(&format!(
                "waiting for shard {shards}; after {patience} (--patience), another node replays it"
            ));
        }
        if !self.follows && since.elapsed() > self.patience.saturating_add(RETRY_TIME_MAX) {
            return Err(ConsumerError::Unavailable { shards: names(shards) });
        }
        self.unavailable = Some((shards.to_vec(), since));
        Ok(())
    }
}

impl Position {
    pub(super) fn at(cursor: Option<String>) -> Self {
        Self { cursor, is_idle: false }
    }
}

impl FetchedPage {
    /// Reads the fields other than the items.
    pub(super) fn parse(url: String, body: Vec<u8>) -> Result<Self, ClientError> {
        let json = String::from_utf8(body);
        let json = json.unwrap_or_else(|error| String::from_utf8_lossy(error.as_bytes()).into());
        // A node writes these fields last. A quote within a text has a backslash, so no id can imitate them.
        let end = json.rsplit_once(r#"],"next":"#).map(|(_, end)| format!(r#"{{"next":{end}"#));
        match serde_json::from_str(end.as_ref().unwrap_or(&json)) {
            Ok(page) => Ok(Self { url, json, ..page }),
            Err(_) => Err(ClientError::Answer { url, answer: json }),
        }
    }

    /// The items. They stay JSON, so that they keep the fields of a newer release.
    pub(super) fn changes(&self) -> Result<Vec<&RawValue>, ClientError> {
        #[derive(Deserialize)]
        struct Items<'a> {
            #[serde(borrow)]
            changes: Vec<&'a RawValue>,
        }
        let invalid = |_| ClientError::Answer { url: self.url.clone(), answer: self.json.clone() };
        serde_json::from_str(&self.json).map(|Items { changes }| changes).map_err(invalid)
    }

    /// The position after this page.
    pub(super) fn end(&self) -> Position {
        Position { cursor: Some(self.next.clone()), is_idle: !self.more }
    }

    pub(super) fn has_caught_up(&self) -> bool {
        !self.more && !self.replaying && self.unavailable.is_empty()
    }
}
