//! The id of an event: how far its client has read the change log of each shard.

use std::fmt::{self, Display, Write};

use likewise_node::stream_log::Cursor;

/// Stands for a shard whose changes the client has not read.
const UNREAD: &str = "-";

/// The separator between the cursors.
const SEPARATOR: char = '.';

/// A cursor for each shard, in the order of their list. Without shards, there is one cursor.
///
/// With 85 shards an id has up to 2.5 KB, which fits a header and a URI.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct EventId(pub(super) Vec<Option<Cursor>>);

impl EventId {
    /// Parses the text that `Display` writes.
    pub(super) fn parse(text: &str) -> Option<Self> {
        let parse = |part| match part {
            UNREAD => Some(None),
            cursor => Cursor::parse(cursor).map(Some),
        };
        text.split(SEPARATOR).map(parse).collect::<Option<_>>().map(Self)
    }
}

impl Display for EventId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (number, cursor) in self.0.iter().enumerate() {
            if number > 0 {
                f.write_char(SEPARATOR)?;
            }
            match cursor {
                Some(cursor) => cursor.fmt(f)?,
                None => f.write_str(UNREAD)?,
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use likewise_replica::limits::SHARDS_MAX;

    use super::*;
    use crate::http::limits::URI_BYTES_MAX;

    const CURSOR: Cursor = Cursor { log: 0x1a, offset: 7 };

    #[test]
    fn an_id_has_a_cursor_for_each_shard() {
        let id = EventId(vec![None, Some(CURSOR), Some(Cursor { log: 2, offset: 0 })]);
        assert_eq!(id.to_string(), "-.0000001a-7.00000002-0");
        assert_eq!(EventId::parse(&id.to_string()), Some(id));
        // Without shards, ids are as they always were.
        assert_eq!(EventId::parse("0000001a-7"), Some(EventId(vec![Some(CURSOR)])));
        for invalid in ["", ".", "x", "0000001a-7.", "0000001a-7,00000002-0"] {
            assert_eq!(EventId::parse(invalid), None, "{invalid}");
        }
    }

    #[test]
    fn the_longest_id_fits_a_uri() {
        let longest = Cursor { log: u32::MAX, offset: u64::MAX };
        let id = EventId(vec![Some(longest); SHARDS_MAX]).to_string();
        assert!(id.len() < URI_BYTES_MAX / 3, "{}", id.len());
    }
}
