//! Writes the items of a page as JSON, in the form of [`Change`](super::Change).
//!
//! Most bytes of an item are keys and digits. `serde_json` would search all of them for characters to escape, which takes
//! as long as all other work for a page.

use std::io::Write;

use likewise_api::time::At;
use likewise_changes::page::Item;
use likewise_changes::question::Source;
use likewise_state::id::{Kind, PostId};
use likewise_state::removals::{LikeId, Removal};
use likewise_state::state::State;
use likewise_state::value::Time;

use crate::http::response::json_writer::JsonWriter;

/// Appends items, with commas between them.
pub(super) fn write<'a>(
    json: &mut JsonWriter,
    items: impl Iterator<Item = Item<'a>>,
    state: &State,
) {
    let mut writer = Writer { source: Last::default(), at: Last::default() };
    for (index, item) in items.enumerate() {
        if index > 0 {
            json.syntax(",");
        }
        writer.item(json, item, state);
    }
}

struct Writer {
    source: Last<Source>,
    at: Last<Time>,
}

impl Writer {
    fn item(&mut self, json: &mut JsonWriter, item: Item<'_>, state: &State) {
        match item {
            Item::Like { like, value, is_replay, source } => {
                write_id(json.syntax(r#"{"type":"like","id":"#), Some(state.like_id(like)));
                write_post_and_kind(json, like.post, like.kind);
                json.syntax(r#","user":"#).text(like.user.as_str());
                json.syntax(r#","liked":"#).value(&value.liked());
                json.syntax(r#","version":"#).value(&value.length().value());
                if let Some(time) = value.at() {
                    json.syntax(r#","at":"#).0.extend_from_slice(self.at.quoted(time, At));
                }
                json.syntax(r#","replay":"#).value(&is_replay);
                self.source(json.syntax(r#","source":"#), source);
            }
            Item::Removed(Removal { post, kind, id, length }) => {
                write_id(json.syntax(r#"{"type":"removed","id":"#), id);
                write_post_and_kind(json, post, kind);
                json.syntax(r#","version":"#).value(&length.value());
            }
            Item::Count { post, kind, likes, source } => {
                write_post_and_kind(json.syntax(r#"{"type":"count""#), post, kind);
                json.syntax(r#","likes":"#).value(&likes);
                self.source(json.syntax(r#","source":"#), source);
            }
            Item::Sweep(keep) => {
                json.syntax(r#"{"type":"sweep","keep":"#);
                json.array(keep, |json, &source| self.source(json, source));
            }
        }
        json.syntax("}");
    }

    fn source(&mut self, json: &mut JsonWriter, source: Source) {
        json.0.extend_from_slice(self.source.quoted(source, |source| source));
    }
}

fn write_post_and_kind(json: &mut JsonWriter, post: PostId<'_>, kind: Kind<'_>) {
    json.syntax(r#","post":"#).text(post.as_str());
    json.syntax(r#","kind":"#).text(kind.as_str());
}

fn write_id(json: &mut JsonWriter, id: Option<LikeId>) {
    if let Some(id) = id {
        json.syntax("\"").0.extend_from_slice(&id.digits());
        json.syntax("\"");
    } else {
        json.syntax("null");
    }
}

/// The last value of a field with its JSON, because the next item often has the same.
struct Last<T> {
    value: Option<T>,
    json: Vec<u8>,
}

impl<T> Default for Last<T> {
    fn default() -> Self {
        Self { value: None, json: Vec::new() }
    }
}

impl<T: Copy + PartialEq> Last<T> {
    /// The value in quotes. Its text must need no escapes.
    fn quoted<D: std::fmt::Display>(&mut self, value: T, shown: fn(T) -> D) -> &[u8] {
        if self.value.replace(value) != Some(value) {
            self.json.clear();
            write!(self.json, "\"{}\"", shown(value)).expect("a vector takes any text");
        }
        &self.json
    }
}

#[cfg(test)]
mod tests {
    use likewise_state::id::Like;
    use likewise_state::length::CausalLength;
    use likewise_state::state::Keys;
    use likewise_state::value::Value;

    use super::super::Change;
    use super::*;

    #[test]
    fn items_have_the_bytes_of_the_documented_type() {
        let state = State::new(Keys::for_tests());
        let like @ Like { post, kind, .. } = Like::new("a \"b\"\\", "👍", "c\u{2028}").unwrap();
        let sources @ [source, other] = [1, u64::MAX].map(Source);
        let length = CausalLength::LIKED_ONCE;
        let at = |seconds| Value::new(length, Time::new(seconds));
        let items = [
            Item::Like { like, value: at(1_709_280_900), is_replay: true, source },
            Item::Like { like, value: at(1_709_280_901), is_replay: false, source: other },
            Item::Like { like, value: Value::default(), is_replay: false, source },
            Item::Removed(Removal { post, kind, id: None, length }),
            Item::Removed(Removal { post, kind, id: Some(state.like_id(like)), length }),
            Item::Count { post, kind, likes: 7, source },
            Item::Sweep(&sources),
        ];
        let mut json = JsonWriter(b"[".to_vec());
        write(&mut json, items.into_iter(), &state);
        let json = String::from_utf8(json.0).unwrap() + "]";
        let parsed: Vec<Change<'_>> = serde_json::from_str(&json).unwrap();
        assert_eq!((parsed.len(), &serde_json::to_string(&parsed).unwrap()), (7, &json));
        for part in [
            r#""at":"2024-03-01T08:15:00Z","replay":true,"source":"0000000000000001"}"#,
            r#""at":"2024-03-01T08:15:01Z","replay":false,"source":"ffffffffffffffff"}"#,
            r#""liked":false,"version":0,"replay":false"#,
        ] {
            assert!(json.contains(part), "{part} in {json}");
        }
    }
}
