//! `likewise watch`: prints likes and unlikes as they happen, one per line.

use std::io::{BufRead, BufReader, Read};
use std::time::{Duration, Instant};

use likewise_api::events::{ChangeData, CountData, GapData};
use likewise_api::wording::{counted, sanitized};
use likewise_args::reads::WatchArgs;
use serde::Deserialize;
use serde_json::Value;

use crate::client::retries::Retries;
use crate::client::{Client, encoded};
use crate::error::ClientError;
use crate::output::print;

/// The shortest time between two streams.
const STREAM_INTERVAL: Duration = Duration::from_secs(1);

/// The longest line of a stream, in bytes. Nodes send shorter ones; a longer one closes the stream.
const LINE_BYTES_MAX: u64 = 64 << 10;

/// Runs until it is stopped, or until the reader of its output stops.
pub(super) fn run(args: &WatchArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let path = path(args);
    let mut watch = Watch { as_json: args.json, id: None };
    let mut stream = client.events(&path, None)?;
    loop {
        let begun = Instant::now();
        watch.read(stream)?;
        std::thread::sleep(STREAM_INTERVAL.saturating_sub(begun.elapsed()));
        // Only a refusal that retries would not change ends the command.
        stream = Retries::new(true).ask(|| client.events(&path, watch.id.as_deref()))?;
    }
}

fn path(args: &WatchArgs) -> String {
    let mut path = format!("/v1/events?kind={}", encoded(&args.kind));
    args.posts.iter().for_each(|post| path += &format!("&post={}", encoded(post)));
    if args.counts {
        path += "&changes=false";
    }
    path
}

/// The state of a watch across reconnects.
struct Watch {
    as_json: bool,
    /// The id of the last event.
    id: Option<String>,
}

impl Watch {
    /// Prints events until the stream ends.
    fn read(&mut self, stream: impl Read) -> Result<(), ClientError> {
        let mut stream = BufReader::new(stream);
        let mut name = String::new();
        let mut data = Value::Null;
        let mut id = None;
        loop {
            let mut line = String::new();
            // A broken stream is resumed like one that has ended.
            match stream.by_ref().take(LINE_BYTES_MAX).read_line(&mut line) {
                Ok(1..) if line.ends_with('\n') => {}
                _ => return Ok(()),
            }
            match line.trim_end().split_once(": ") {
                Some(("event", text)) => text.clone_into(&mut name),
                Some(("data", text)) => data = serde_json::from_str(text).unwrap_or_default(),
                Some(("id", text)) => id = Some(text.to_owned()),
                // An empty line completes an event, and only then its id counts.
                None if line.trim_end().is_empty() => {
                    if !name.is_empty() {
                        print(self.shown(&name, &data))?;
                    }
                    name.clear();
                    data = Value::Null;
                    self.id = id.take().or_else(|| self.id.take());
                }
                _ => {}
            }
        }
    }

    /// The line of an event.
    fn shown(&self, name: &str, data: &Value) -> String {
        if self.as_json {
            let mut object = data.as_object().cloned().unwrap_or_default();
            object.insert("event".to_owned(), name.into());
            return format!("{}\n", Value::Object(object));
        }
        let sentence = sentence(name, data).unwrap_or_else(|| format!("{name} {data}"));
        sanitized(&sentence) + "\n"
    }
}

/// An event in words; `None` for an unknown event.
fn sentence(name: &str, data: &Value) -> Option<String> {
    let of_kind = |kind: Option<&str>| kind.map(|kind| format!(" ({kind})")).unwrap_or_default();
    match name {
        "change" => {
            let ChangeData { post, kind, user, liked, .. } = ChangeData::deserialize(data).ok()?;
            let does = if liked { "likes" } else { "no longer likes" };
            Some(format!("{user} {does} {post}{}", of_kind(kind)))
        }
        "count" => {
            let CountData { post, kind, likes, .. } = CountData::deserialize(data).ok()?;
            Some(format!("{post}{}: {likes}", of_kind(kind)))
        }
        "gap" => {
            let GapData { missed, reason } = GapData::deserialize(data).ok()?;
            let missed = missed.map_or_else(|| "some changes".into(), |n| counted(n, "change"));
            Some(format!("(missed {missed}: {reason})"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn events_are_printed_as_sentences_or_json() {
        let mut watch = Watch { as_json: false, id: None };
        for (name, data, expected) in [
            (
                "change",
                json!({"post": "p", "user": "ann", "liked": true, "version": 1, "new": 7}),
                "ann likes p\n",
            ),
            (
                "change",
                json!({"post": "p", "kind": "heart", "user": "ann", "liked": false, "version": 2}),
                "ann no longer likes p (heart)\n",
            ),
            ("count", json!({"post": "p", "likes": 3, "changes": 1}), "p: 3\n"),
            (
                "change",
                json!({"post": "p\n", "user": "\u{1b}[2J", "liked": false, "version": 2}),
                "\u{fffd}[2J no longer likes p\u{fffd}\n",
            ),
            ("gap", json!({"missed": 7, "reason": "why"}), "(missed 7 changes: why)\n"),
            ("gap", json!({"missed": null, "reason": "why"}), "(missed some changes: why)\n"),
        ] {
            assert_eq!(watch.shown(name, &data), expected);
        }
        watch.as_json = true;
        let line = watch.shown("count", &json!({"post": "p", "likes": 3}));
        assert_eq!(line, "{\"event\":\"count\",\"likes\":3,\"post\":\"p\"}\n");
        assert_eq!(watch.shown("count", &json!([1])), "{\"event\":\"count\"}\n");
    }
}
