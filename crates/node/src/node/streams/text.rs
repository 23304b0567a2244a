//! The text of an event, as its client gets it.

use std::fmt::Display;

use likewise_api::events::{ChangeData, CountData, GapData, append_event};
use likewise_api::time::At;
use likewise_replica::shards::query::streams::EventData;
use likewise_state::id::Kind;
use likewise_state::length::CausalLength;

/// Appends an event to the text of a stream, with an id if the client can resume after the event.
pub fn write_event(text: &mut String, event: &EventData, id: Option<&dyn Display>) {
    match *event {
        EventData::Change { ref post, ref kind, ref user, value } => {
            let data = ChangeData {
                post,
                kind: unless_default(kind),
                user,
                liked: value.liked(),
                version: value.length().value(),
                at: value.at().map(At),
            };
            append_event(text, "change", &data, id);
        }
        EventData::Count { ref post, ref kind, likes, length, changes } => {
            let data = CountData {
                post,
                kind: unless_default(kind),
                likes,
                changes: (changes > 0).then_some(changes),
                liked: length.map(CausalLength::liked),
                version: length.map(CausalLength::value),
            };
            append_event(text, "count", &data, id);
        }
        EventData::Gap { missed, ref reason } => {
            append_event(text, "gap", &GapData { missed, reason }, id);
        }
    }
}

/// Events omit the default kind.
fn unless_default(kind: &str) -> Option<&str> {
    (kind != Kind::LIKE.as_str()).then_some(kind)
}
