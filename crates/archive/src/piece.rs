//! The name of a piece: a small backup file with some pages of the change feed, and the cursor after them in its footer.
//!
//! ```text
//! 000000042_20260301T081500.123Z_1500_9f2c41e07be05d90_c41e07be9f2c5d90.point
//! number    time                 entries  id           previous id      `point` or `part`
//! ```
//!
//! A name depends on the content, so a piece is never overwritten by a different piece. A list of names is enough to
//! find a time, or a piece that is missing.

use std::fmt;
use std::time::Duration;

use jiff::{SignedDuration, Timestamp};
use ring::digest::{SHA256, digest};

/// A piece ends with the page that makes the piece this large. The whole piece is held in memory.
pub(crate) const PIECE_BYTES: usize = 4 << 20;

/// How far the clocks of two followers may differ. A time that is further ahead proves that a clock is or was wrong.
const CLOCK_DIFFERENCE_MAX: SignedDuration = SignedDuration::from_secs(10);

/// What the name of a piece says. Pieces are ordered by time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Piece {
    /// The follower's clock after the follower had read the pages, so the piece has no later change. The time grows
    /// with the number.
    pub time: Timestamp,
    /// How many pieces precede this one.
    pub number: u64,
    /// How many entries the piece has.
    pub entries: u64,
    /// The result of `id_of`.
    pub id: u64,
    /// The id of the piece whose cursor this piece continues, or 0 for the first piece.
    pub previous: u64,
    /// Whether the piece is a restore point: the feed had caught up, so the piece completes the state of its time.
    pub is_point: bool,
}

impl Piece {
    /// `None` for the name of any other file.
    pub fn parse(name: &str) -> Option<Self> {
        let (stem, extension) = name.rsplit_once('.')?;
        let mut fields = stem.split('_');
        let piece = Self {
            number: fields.next()?.parse().ok()?,
            time: fields.next()?.parse().ok()?,
            entries: fields.next()?.parse().ok()?,
            id: u64::from_str_radix(fields.next()?, 16).ok()?,
            previous: u64::from_str_radix(fields.next()?, 16).ok()?,
            is_point: extension == "point",
        };
        (piece.to_string() == name).then_some(piece)
    }
}

impl fmt::Display for Piece {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { time, number, entries, id, previous, is_point } = *self;
        let extension = if is_point { "point" } else { "part" };
        write!(f, "{number:09}_{}_{entries}_{id:016x}_{previous:016x}.{extension}", compact(time))
    }
}

/// The first eight bytes of the SHA-256 of a piece.
pub(crate) fn id_of(bytes: &[u8]) -> u64 {
    let sum = digest(&SHA256, bytes);
    u64::from_be_bytes(*sum.as_ref().first_chunk().expect("SHA-256 has 32 bytes"))
}

pub(crate) fn is_future(time: Timestamp) -> bool {
    time.duration_since(Timestamp::now()) > CLOCK_DIFFERENCE_MAX
}

pub(crate) fn ago(time: Duration) -> Timestamp {
    Timestamp::now().checked_sub(time).unwrap_or(Timestamp::MIN)
}

pub(crate) fn millisecond(since_1970: i64) -> Timestamp {
    Timestamp::from_millisecond(since_1970).unwrap_or(Timestamp::MAX)
}

/// A time for a name: in milliseconds, and without colons.
pub fn compact(time: Timestamp) -> impl fmt::Display {
    time.strftime("%Y%m%dT%H%M%S%.3fZ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_have_the_documented_form() {
        let name = "000000042_20260301T081500.120Z_1500_9f2c41e07be05d90_000000000000000a.point";
        let time = "2026-03-01T08:15:00.12Z".parse().unwrap();
        let id = 0x9f2c_41e0_7be0_5d90;
        let piece = Piece { time, number: 42, entries: 1_500, id, previous: 10, is_point: true };
        assert_eq!(Piece::parse(name), Some(piece));
        assert_eq!(
            Piece::parse(&name.replace("point", "part")),
            Some(Piece { is_point: false, ..piece })
        );
        for other in ["", "notes.txt", &format!("{name}.partial"), &name[1..]] {
            assert_eq!(Piece::parse(other), None, "{other}");
        }
        assert_eq!(id_of(b"abc"), 0xba78_16bf_8f01_cfea);
    }
}
