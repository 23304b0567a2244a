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

/// Appends items, with commas between them.
pub(super) fn write<'a>(to: &mut Vec<u8>, items: impl Iterator<Item = Item<'a>>, state: &State) {
    let mut writer = Writer { to, source: Last::default(), at: Last::default() };
    for (index, item) in items.enumerate() {
        if index > 0 {
            writer.raw(",");
        }
        writer.item(item, state);
    }
}

struct Writer<'a> {
    to: &'a mut Vec<u8>,
    source: Last<Source>,
    at: Last<Time>,
}

impl Writer<'_> {
    fn item(&mut self, item: Item<'_>, state: &State) {
        match item {
            Item::Like { like, value, is_replay, source } => {
                self.raw(r#"{"type":"like","id":"#).id(Some(state.like_id(like)));
                self.post_and_kind(like.post, like.kind);
                self.raw(r#","user":"#).text(like.user.as_str());
                self.raw(r#","liked":"#).flag(value.liked());
                self.raw(r#","version":"#).number(value.length().value());
                if let Some(time) = value.at() {
                    self.raw(r#","at":"#).at(time);
                }
                self.raw(r#","replay":"#).flag(is_replay);
                self.raw(r#","source":"#).source(source);
            }
            Item::Removed(Removal { post, kind, id, length }) => {
                self.raw(r#"{"type":"removed","id":"#).id(id);
                self.post_and_kind(post, kind);
                self.raw(r#","version":"#).number(length.value());
            }
            Item::Count { post, kind, likes, source } => {
                self.raw(r#"{"type":"count""#).post_and_kind(post, kind);
                self.raw(r#","likes":"#).number(likes);
                self.raw(r#","source":"#).source(source);
            }
            Item::Sweep(keep) => {
                self.raw(r#"{"type":"sweep","keep":["#);
                for (index, &source) in keep.iter().enumerate() {
                    self.raw(if index > 0 { "," } else { "" }).source(source);
                }
                self.raw("]");
            }
        }
        self.raw("}");
    }

    #[inline]
    fn raw(&mut self, json: &str) -> &mut Self {
        self.to.extend_from_slice(json.as_bytes());
        self
    }

    fn post_and_kind(&mut self, post: PostId<'_>, kind: Kind<'_>) {
        self.raw(r#","post":"#).text(post.as_str());
        self.raw(r#","kind":"#).text(kind.as_str());
    }

    fn text(&mut self, text: &str) {
        serde_json::to_writer(&mut *self.to, text).expect("a vector takes any text");
    }

    fn flag(&mut self, flag: bool) {
        self.raw(if flag { "true" } else { "false" });
    }

    fn number(&mut self, number: u64) {
        self.raw(itoa::Buffer::new().format(number));
    }

    fn id(&mut self, id: Option<LikeId>) {
        if let Some(id) = id {
            self.raw("\"").to.extend_from_slice(&id.digits());
            self.raw("\"");
        } else {
            self.raw("null");
        }
    }

    fn source(&mut self, source: Source) {
        self.to.extend_from_slice(self.source.quoted(source, |source| source));
    }

    fn at(&mut self, time: Time) {
        self.to.extend_from_slice(self.at.quoted(time, At));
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
        let mut json = b"[".to_vec();
        write(&mut json, items.into_iter(), &state);
        let json = String::from_utf8(json).unwrap() + "]";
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
