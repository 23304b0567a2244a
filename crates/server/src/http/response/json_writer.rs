//! Writes long JSON responses directly. For a list of ids, serde takes three times as long, because it looks at each byte of
//! each id and of each field name.
//!
//! The response types in `likewise_api` still define these responses. Tests check that both give the same bytes.

use axum::response::Response;
use likewise_api::time::At;
use serde::Serialize;

use crate::http::response::written_json;

/// JSON that is being written.
pub(crate) struct JsonWriter(pub(crate) Vec<u8>);

impl JsonWriter {
    pub(crate) fn with_capacity(bytes: usize) -> Self {
        Self(Vec::with_capacity(bytes))
    }

    /// Writes punctuation and field names.
    #[inline]
    pub(crate) fn syntax(&mut self, json: &'static str) -> &mut Self {
        self.0.extend_from_slice(json.as_bytes());
        self
    }

    /// Writes a string, with its quotes and escapes.
    pub(crate) fn text(&mut self, text: &str) {
        // Without an early return, the processor compares many bytes at once.
        let is_special = |byte| (byte < b' ') | (byte == b'"') | (byte == b'\\');
        if text.bytes().fold(false, |found, byte| found | is_special(byte)) {
            return self.value(&text);
        }
        self.0.push(b'"');
        self.0.extend_from_slice(text.as_bytes());
        self.0.push(b'"');
    }

    pub(crate) fn time(&mut self, at: At) {
        self.0.push(b'"');
        self.0.extend_from_slice(&at.to_ascii());
        self.0.push(b'"');
    }

    /// Writes any other value.
    pub(crate) fn value(&mut self, value: &impl Serialize) {
        serde_json::to_writer(&mut self.0, value).expect("response types serialize to JSON");
    }

    pub(crate) fn array<T>(
        &mut self,
        items: impl IntoIterator<Item = T>,
        mut write: impl FnMut(&mut Self, T),
    ) {
        self.0.push(b'[');
        for (index, item) in items.into_iter().enumerate() {
            if index > 0 {
                self.0.push(b',');
            }
            write(self, item);
        }
        self.0.push(b']');
    }

    pub(crate) fn into_response(self) -> Response {
        written_json(self.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_character_is_escaped_as_serde_does_it() {
        for character in ('\0'..='\u{200}').chain(['\u{2028}', '\u{1f600}']) {
            for before in [0, 1, 15, 16, 40] {
                let text = format!("{}{character}z", "a".repeat(before));
                let mut json = JsonWriter::with_capacity(0);
                json.text(&text);
                assert_eq!(json.0, serde_json::to_vec(&text).unwrap(), "{text:?}");
            }
        }
    }
}
