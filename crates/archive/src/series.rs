//! A series: one full backup and the changes after that backup, as a folder of pieces. A series needs no other series.
//!
//! Each piece names the piece whose cursor it continues. Two followers, or a write that only seemed to fail, give a
//! piece two successors. Such branches need no lock: a restore merges all branches, and each branch is complete by
//! itself.

use std::collections::BTreeSet;
use std::fmt;

use jiff::{SignedDuration, Timestamp};
use likewise_backup::origin::Origin;
use likewise_backup::reader::{Content, Reader};
use likewise_state::entry::Entry;
use likewise_state::value::Value;

use crate::error::ArchiveError;
use crate::piece::{Piece, compact, id_of};
use crate::reading::{for_each_entry, for_each_part};
use crate::s3::is_denied;
use crate::target::{Fetched, Target};

/// After this many unreadable pieces at the end of a series, its origin counts as unknown.
const UNREADABLE_PIECES_MAX: usize = 8;

/// The folder of a series, such as `20260301T081500.123Z_9f2c41e0`. Names are ordered by time.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct SeriesName {
    pub(crate) begun: Timestamp,
    /// A random number, for two followers that begin at once.
    pub(crate) random: u32,
}

/// The pieces that a series had when it was listed. The list takes 56 bytes for each.
#[derive(Clone)]
pub struct Series<'a> {
    pub(crate) target: &'a Target,
    /// The folder of the series.
    pub name: SeriesName,
    /// Ordered by time.
    pub pieces: Vec<Piece>,
}

/// What a piece says besides its entries.
#[derive(Clone, Default)]
pub struct Ending {
    /// The cursor that continues after the piece.
    pub cursor: String,
    /// The default if the piece records none.
    pub origin: Origin,
    /// The name of the node that the follower has read from.
    pub node: String,
    /// Whether that node has said that it may lack likes.
    pub is_marked: bool,
}

impl SeriesName {
    /// The series of a target, the oldest first.
    pub(crate) fn all(target: &Target) -> Result<Vec<Self>, ArchiveError> {
        let listed = target.list("")?;
        let mut names: Vec<_> = listed.iter().filter_map(|name| Self::parse(name)).collect();
        names.sort_unstable();
        Ok(names)
    }

    pub(crate) fn parse(text: &str) -> Option<Self> {
        let (begun, random) = text.split_once('_')?;
        let name =
            Self { begun: begun.parse().ok()?, random: u32::from_str_radix(random, 16).ok()? };
        (name.to_string() == text).then_some(name)
    }
}

impl fmt::Display for SeriesName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}_{:08x}", compact(self.begun), self.random)
    }
}

impl<'a> Series<'a> {
    pub(crate) fn list(target: &'a Target, name: SeriesName) -> Result<Self, ArchiveError> {
        let list = || {
            let names = target.list(&name.to_string())?;
            let mut pieces: Vec<_> = names.iter().filter_map(|name| Piece::parse(name)).collect();
            pieces.sort_unstable();
            Ok::<_, ArchiveError>(Self { target, name, pieces })
        };
        let first = list()?;
        if first.check(Timestamp::MAX).is_ok() {
            return Ok(first);
        }
        // While a follower writes, a list can have a piece and lack an older piece. The second list has that older
        // piece. The second list may have a gap of its own among newer pieces, so those are left out.
        let mut second = list()?;
        second.pieces.retain(|piece| piece.time <= first.end());
        Ok(second)
    }

    /// Where the series is.
    pub const fn target(&self) -> &'a Target {
        self.target
    }

    /// The times of the restore points, the oldest first. There is none before the full backup is complete.
    pub fn points(&self) -> impl DoubleEndedIterator<Item = Timestamp> + Clone {
        self.pieces.iter().filter(|piece| piece.is_point).map(|piece| piece.time)
    }

    /// The time of the latest restore point up to `until`.
    pub fn point(&self, until: Timestamp) -> Option<Timestamp> {
        self.points().rfind(|&time| time <= until)
    }

    /// The time of the latest restore point, unless the series has lost pieces.
    pub(crate) fn sound_point(&self) -> Option<Timestamp> {
        self.check(Timestamp::MAX).ok()?;
        self.point(Timestamp::MAX)
    }

    /// Whether the series has a restore point, and has lost no piece. No later piece names the last piece, so only the writer,
    /// who knows which piece it has `written` last, can notice the loss of that piece.
    pub(crate) fn is_whole(&self, written: Option<Piece>) -> bool {
        self.sound_point().is_some() && written.is_none_or(|piece| self.pieces.contains(&piece))
    }

    /// The time of the last piece.
    pub fn end(&self) -> Timestamp {
        self.pieces.last().map_or(self.name.begun, |piece| piece.time)
    }

    /// Fails if a piece is missing that may be from `until` or before.
    ///
    /// A missing piece is known only from the name of its successor, which does not tell the time of the missing piece.
    /// So every time after the last piece with a lower number counts as affected.
    pub fn check(&self, until: Timestamp) -> Result<(), ArchiveError> {
        let present: BTreeSet<_> =
            self.pieces.iter().map(|piece| (piece.number, piece.id)).collect();
        let predecessor = |piece: &Piece| Some((piece.number.checked_sub(1)?, piece.previous));
        let mut named = self.pieces.iter().filter_map(predecessor);
        let Some((number, id)) = named.find(|piece| !present.contains(piece)) else {
            return Ok(());
        };
        let older = self.pieces.iter().take_while(|piece| piece.number < number);
        let before = older.last().map_or(self.name.begun, |piece| piece.time);
        if until <= before {
            return Ok(());
        }
        let piece = format!("{self}/{number:09}_*_{id:016x}_*");
        Err(ArchiveError::Broken { piece, problem: "missing".to_owned(), before })
    }

    /// Fetches a piece, and compares it with its name.
    pub fn read(&self, piece: &Piece) -> Result<Vec<u8>, ArchiveError> {
        let problem = match self.target.read_piece(&self.name.to_string(), &piece.to_string())? {
            Fetched::Bytes(bytes) if id_of(&bytes) == piece.id => return Ok(bytes),
            Fetched::Bytes(_) => {
                "damaged: its checksum differs from the one in its name".to_owned()
            }
            Fetched::Missing => "missing".to_owned(),
            Fetched::Unreadable(cause) => format!("unreadable: {cause}"),
        };
        let before = piece.time.checked_sub(SignedDuration::from_millis(1)).unwrap_or(piece.time);
        Err(ArchiveError::Broken { piece: format!("{self}/{piece}"), problem, before })
    }

    /// Decodes the result of [`Self::read`].
    pub fn for_each_entry<E: From<ArchiveError>>(
        &self,
        piece: &Piece,
        bytes: &[u8],
        visit: impl FnMut(Entry<'_>, Value) -> Result<(), E>,
    ) -> Result<(), E> {
        for_each_entry(&format!("{self}/{piece}"), bytes, visit)
    }

    /// Fetches a piece, and reads what it says besides its entries.
    pub fn ending(&self, piece: &Piece) -> Result<Ending, ArchiveError> {
        let mut ending = Ending::default();
        for_each_part::<ArchiveError>(
            Reader::default(),
            &format!("{self}/{piece}"),
            &self.read(piece)?[..],
            |part| {
                if let Content::Header(header) = &part.content {
                    ending.node.clone_from(&header.node);
                }
                ending.cursor.push_str(part.cursor().unwrap_or_default());
                ending.origin = part.origin().unwrap_or_default();
                ending.is_marked = part.is_marked();
                Ok(())
            },
        )?;
        Ok(ending)
    }

    /// The ending of the last piece, or of an earlier one if that is damaged or was moved to an archive.
    pub(crate) fn last_readable(&self) -> Result<Option<Ending>, ArchiveError> {
        for piece in self.pieces.iter().rev().take(UNREADABLE_PIECES_MAX) {
            match self.ending(piece) {
                Err(error) if error.is_damage() || is_denied(&error) => {}
                result => return result.map(Some),
            }
        }
        Ok(None)
    }

    /// Deletes the pieces, and what killed followers have left of others. The last go first, so that an interruption
    /// leaves a shorter series rather than a broken one.
    pub(crate) fn delete(&self) -> Result<(), ArchiveError> {
        let folder = self.name.to_string();
        let mut names = self.target.list(&folder)?;
        names.retain(|name| Piece::parse(name.trim_end_matches(".partial")).is_some());
        names.sort_unstable_by(|one, other| other.cmp(one));
        self.target.delete(&folder, &names)
    }
}

impl fmt::Display for Series<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.target, self.name)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(second: i64) -> Timestamp {
        Timestamp::from_second(second).unwrap()
    }

    /// Checks a series of pieces with number, second, id and previous id, and returns the piece that is missing.
    fn missing(pieces: &[(u64, i64, u64, u64)], until: i64) -> Option<(String, Timestamp)> {
        let piece = |&(number, second, id, previous): &(u64, i64, u64, u64)| Piece {
            time: at(second),
            number,
            entries: 0,
            id,
            previous,
            is_point: true,
        };
        let name = SeriesName { begun: at(0), random: 0 };
        let pieces = pieces.iter().map(piece).collect();
        let target = Target::at("t".as_ref(), std::time::Duration::ZERO, |_| {}).unwrap();
        match (Series { target: &target, name, pieces }).check(at(until)) {
            Ok(()) => None,
            Err(ArchiveError::Broken { piece, before, .. }) => {
                Some((piece.rsplit('/').next().unwrap().to_owned(), before))
            }
            Err(error) => panic!("{error}"),
        }
    }

    #[test]
    fn a_missing_piece_matters_from_just_after_its_predecessor() {
        let pieces = [(0, 10, 0xa, 0), (2, 30, 0xc, 0xb)];
        assert_eq!(missing(&pieces, 10), None);
        assert_eq!(missing(&pieces, 11), Some(("000000001_*_000000000000000b_*".into(), at(10))));
        assert_eq!(missing(&pieces[1..], 30).unwrap().1, at(0));
    }

    #[test]
    fn a_piece_of_another_branch_does_not_replace_a_missing_one() {
        let mut pieces =
            vec![(0, 10, 0xa, 0), (1, 20, 0xb, 0xa), (1, 21, 0xc, 0xa), (2, 30, 0xd, 0xb)];
        assert_eq!(missing(&pieces, 99), None);
        pieces.remove(1);
        assert_eq!(missing(&pieces, 99), Some(("000000001_*_000000000000000b_*".into(), at(10))));
    }
}
