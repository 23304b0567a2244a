//! The items of a page as columns, which statements take as arrays.

use std::borrow::Cow;

use likewise_api::changes::Change;
use likewise_state::hex;
use serde_json::Value;

use crate::consumers::feed::FetchedPage;
use crate::error::ClientError;

/// The beginning of an id that is stored as the hexadecimal digits of its UTF-8.
pub(super) const HEX_PREFIX: &str = "likewise-hex:";

/// The characters that a database can store, apart from NUL.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Charset {
    Unicode,
    Latin1,
    Ascii,
}

/// The items of a page.
#[derive(Default)]
pub(super) struct Batch {
    /// How many items the page has.
    pub(super) items: usize,
    /// Counts above zero.
    pub(super) counted: Columns,
    /// Counts of zero.
    pub(super) zeroed: Columns,
    pub(super) liked: Columns,
    /// Rows to delete by id, up to a version.
    pub(super) removed: Columns,
    /// Rows to delete by post and kind, up to a version.
    pub(super) cleared: Columns,
    /// The sources that a sweep keeps.
    pub(super) sweep: Option<Vec<String>>,
}

/// Items of one sort. The columns that this sort lacks are empty.
#[derive(Default)]
pub(super) struct Columns {
    pub(super) ids: Vec<String>,
    pub(super) posts: Vec<String>,
    pub(super) kinds: Vec<String>,
    pub(super) users: Vec<String>,
    /// Counts or versions.
    pub(super) numbers: Vec<i64>,
    /// Seconds since 1970.
    pub(super) times: Vec<Option<i64>>,
    pub(super) sources: Vec<String>,
}

impl Charset {
    /// The characters of an encoding of PostgreSQL. All encodings have ASCII, and `SQL_ASCII` stores any bytes.
    pub(super) fn of(encoding: &str) -> Self {
        match encoding {
            "UTF8" | "SQL_ASCII" => Self::Unicode,
            "LATIN1" => Self::Latin1,
            _ => Self::Ascii,
        }
    }

    /// An id as the database stores it. Different ids stay different, because an id with the prefix is encoded too.
    ///
    /// The longest post and the longest kind then take 1,560 bytes together, and an index allows 2,704.
    fn stored(self, id: Cow<'_, str>) -> String {
        let last = match self {
            Self::Unicode => char::MAX,
            Self::Latin1 => '\u{ff}',
            Self::Ascii => '\u{7f}',
        };
        if id.chars().all(|c| c != '\0' && c <= last) && !id.starts_with(HEX_PREFIX) {
            return id.into_owned();
        }
        format!("{HEX_PREFIX}{}", hex::encode(id.as_bytes()))
    }
}

impl Batch {
    /// Converts a page. It skips items of the types that a newer release has added.
    pub(super) fn of(page: &FetchedPage, charset: Charset) -> Result<Self, ClientError> {
        let changes = page.changes()?;
        let mut batch = Self { items: changes.len(), ..Self::default() };
        for item in changes.iter().map(|item| item.get()) {
            match serde_json::from_str(item) {
                Ok(change) => batch.push(change, charset),
                Err(_) if has_unknown_type(item) => {}
                Err(_) => {
                    return Err(ClientError::Answer { url: page.url.clone(), answer: item.into() });
                }
            }
        }
        Ok(batch)
    }

    fn push(&mut self, change: Change<'_>, charset: Charset) {
        let push_key = |columns: &mut Columns, post, kind| {
            columns.posts.push(charset.stored(post));
            columns.kinds.push(charset.stored(kind));
        };
        // Counts and versions are below 2^53.
        match change {
            Change::Count { post, kind, likes: 0, .. } => push_key(&mut self.zeroed, post, kind),
            Change::Count { post, kind, likes, source } => {
                push_key(&mut self.counted, post, kind);
                self.counted.numbers.push(likes.cast_signed());
                self.counted.sources.push(source.to_string());
            }
            Change::Like { id, liked: false, .. } => {
                self.removed.ids.push(id.to_string());
                // Any version: after the loss of a disk, the row may have a higher one.
                self.removed.numbers.push(i64::MAX);
            }
            Change::Like { id, post, kind, user, version, at, source, .. } => {
                push_key(&mut self.liked, post, kind);
                self.liked.ids.push(id.to_string());
                self.liked.users.push(charset.stored(user));
                self.liked.numbers.push(version.cast_signed());
                self.liked.times.push(at.map(|at| at.0.seconds().into()));
                self.liked.sources.push(source.to_string());
            }
            Change::Removed { id: Some(id), version, .. } => {
                self.removed.ids.push(id.to_string());
                self.removed.numbers.push(version.cast_signed());
            }
            Change::Removed { id: None, post, kind, version } => {
                push_key(&mut self.cleared, post, kind);
                self.cleared.numbers.push(version.cast_signed());
            }
            Change::Sweep { keep } => {
                self.sweep = Some(keep.iter().map(ToString::to_string).collect());
            }
        }
    }
}

impl Columns {
    pub(super) fn is_empty(&self) -> bool {
        self.ids.is_empty() && self.posts.is_empty()
    }
}

fn has_unknown_type(item: &str) -> bool {
    let item = serde_json::from_str::<Value>(item).unwrap_or_default();
    item["type"]
        .as_str()
        .is_some_and(|name| !matches!(name, "like" | "removed" | "count" | "sweep"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_item_is_skipped_and_a_malformed_one_is_an_error() {
        let convert = |item: &str| {
            let page = format!(
                r#"{{"changes":[{item}],"next":"","more":false,"replaying":false,"unavailable":[]}}"#
            );
            Batch::of(&FetchedPage::parse(String::new(), page.into()).unwrap(), Charset::Unicode)
        };
        assert!(convert(r#"{"type":"renamed","post":"p"}"#).is_ok());
        assert!(convert(r#"{"type":"count","post":"p"}"#).is_err());
    }

    #[test]
    fn only_ids_that_the_database_can_not_store_are_encoded() {
        for (encoding, id, expected) in [
            ("UTF8", "é👍\\x00'", "é👍\\x00'"),
            ("UTF8", "a\0", "likewise-hex:6100"),
            ("UTF8", "likewise-hex:", "likewise-hex:6c696b65776973652d6865783a"),
            ("LATIN1", "é", "é"),
            ("LATIN1", "€", "likewise-hex:e282ac"),
            ("EUC_JP", "é", "likewise-hex:c3a9"),
        ] {
            assert_eq!(Charset::of(encoding).stored(id.into()), expected);
        }
    }
}
