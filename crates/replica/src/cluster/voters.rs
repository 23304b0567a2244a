//! The fixed list of voters. A majority is more than half of this list, whichever of them are alive.

use std::fmt;
use std::hash::Hasher;

use siphasher::sip::SipHasher13;

use crate::limits::{VOTER_NAMES_BYTES_MAX, VOTERS_MAX};

/// The names of the voters: the same on all nodes of a shard, in any order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Voters {
    /// Sorted, so that each voter has the same number on all nodes.
    names: Vec<String>,
}

/// Why a list of names can't be the list of voters.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum VotersError {
    /// It is empty.
    #[error("name at least one node, best three or five")]
    Empty,
    /// It is too long.
    #[error("{0} voters are too many: name at most {max}; other nodes still take every request", max = VOTERS_MAX)]
    TooMany(usize),
    /// Its names are too long.
    #[error("the names have more than {VOTER_NAMES_BYTES_MAX} bytes together: use shorter names")]
    TooLong,
    /// It has a name twice.
    #[error("{0:?} is there twice: name each node once")]
    Twice(String),
}

impl Voters {
    /// The list of these names.
    ///
    /// # Errors
    /// If there is no name, too many, or one twice.
    pub fn new(names: impl IntoIterator<Item = String>) -> Result<Self, VotersError> {
        let mut names: Vec<String> = names.into_iter().collect();
        names.sort_unstable();
        if let Some(pair) = names.windows(2).find(|pair| pair[0] == pair[1]) {
            return Err(VotersError::Twice(pair[0].clone()));
        }
        match names.len() {
            0 => Err(VotersError::Empty),
            count if count > VOTERS_MAX => Err(VotersError::TooMany(count)),
            _ if names.concat().len() > VOTER_NAMES_BYTES_MAX => Err(VotersError::TooLong),
            _ => Ok(Self { names }),
        }
    }

    /// The names, sorted.
    #[must_use]
    pub fn names(&self) -> &[String] {
        &self.names
    }

    /// How many voters make a majority. Any two majorities share a voter.
    #[must_use]
    pub const fn majority(&self) -> usize {
        self.names.len() / 2 + 1
    }

    /// The number of the voter with this name.
    #[must_use]
    pub fn number(&self, name: &str) -> Option<usize> {
        self.names.binary_search_by(|known| known.as_str().cmp(name)).ok()
    }

    /// Whether a majority of an earlier list is missing here. Such a majority could confirm writes that the voters of this
    /// list never get.
    #[must_use]
    pub fn drops_majority_of(&self, earlier: &Self) -> bool {
        let dropped = earlier.names.iter().filter(|name| self.number(name).is_none());
        dropped.count() >= earlier.majority()
    }

    /// Stands for the list in messages between voters: nodes whose lists differ form no majority together.
    #[must_use]
    pub fn hash(&self) -> u64 {
        let mut hasher = SipHasher13::new_with_key(b"likewise  voters");
        for name in &self.names {
            hasher.write(&(name.len() as u64).to_le_bytes());
            hasher.write(name.as_bytes());
        }
        hasher.finish()
    }
}

/// The list as the setting `voters` takes it.
impl fmt::Display for Voters {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.names.join(","))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn voters(names: &[&str]) -> Result<Voters, VotersError> {
        Voters::new(names.iter().map(|&name| name.to_owned()))
    }

    #[test]
    fn only_the_order_of_the_names_makes_no_difference() {
        let list = voters(&["a", "b", "c"]).unwrap();
        assert_eq!(voters(&["c", "a", "b"]).unwrap().hash(), list.hash());
        for other in [&["a", "b"][..], &["a", "b", "d"], &["ab", "c"], &["a", "b", "c", "d"]] {
            assert_ne!(voters(other).unwrap().hash(), list.hash(), "{other:?}");
        }
        assert_eq!((list.number("b"), list.number("d")), (Some(1), None));
    }

    #[test]
    fn two_majorities_always_share_a_voter() {
        for count in 1..=VOTERS_MAX {
            let list = Voters::new((0..count).map(|n| format!("v{n:02}"))).unwrap();
            assert!(2 * list.majority() > count && 2 * (list.majority() - 1) <= count);
        }
    }

    #[test]
    fn invalid_lists_are_refused() {
        assert_eq!(voters(&[]), Err(VotersError::Empty));
        assert_eq!(voters(&["a", "b", "a"]), Err(VotersError::Twice("a".to_owned())));
        let many = (0..=VOTERS_MAX).map(|n| n.to_string());
        assert_eq!(Voters::new(many), Err(VotersError::TooMany(VOTERS_MAX + 1)));
    }
}
