//! Tells which site a target belongs to, by the tokens of that site.
//!
//! A name would not do, because a staging server copies the name together with the target. The keys of JWTs stay out, because
//! they may be guessable. The salt keeps a reader of two targets from seeing that they have a token in common.

use std::hash::{BuildHasher, RandomState};

use likewise_access::tokens::TokenHash;
use serde::{Deserialize, Serialize};

use crate::piece::id_of;

/// Beyond so many fingerprints, those of the tokens that were revoked first are forgotten.
const FINGERPRINTS_MAX: usize = 32;

/// The tokens that the writers of a target have had. Revoked tokens stay, because saved settings may have only those.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Fingerprints {
    salt: u64,
    /// The token that was valid most recently comes last.
    tokens: Vec<u64>,
}

impl Fingerprints {
    /// Adds the tokens that are valid now.
    pub fn add(&mut self, valid: &[TokenHash]) {
        if self.tokens.is_empty() {
            self.salt = RandomState::new().hash_one(());
        }
        let valid = Vec::from_iter(valid.iter().map(|hash| self.fingerprint(hash)));
        self.tokens.retain(|fingerprint| !valid.contains(fingerprint));
        let room = FINGERPRINTS_MAX.saturating_sub(valid.len());
        self.tokens.drain(..self.tokens.len().saturating_sub(room));
        self.tokens.extend(valid);
    }

    /// Whether the site has had any of these tokens.
    #[must_use]
    pub fn has_any(&self, hashes: &[TokenHash]) -> bool {
        hashes.iter().any(|hash| self.tokens.contains(&self.fingerprint(hash)))
    }

    /// Whether no writer has had a token.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.tokens.is_empty()
    }

    fn fingerprint(&self, hash: &TokenHash) -> u64 {
        id_of(&[&self.salt.to_be_bytes()[..], hash].concat())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn hashes(numbers: impl IntoIterator<Item = u8>) -> Vec<TokenHash> {
        numbers.into_iter().map(|number| [number; 32]).collect()
    }

    #[test]
    fn the_last_32_tokens_are_known_and_no_valid_token_is_forgotten() {
        let mut site = Fingerprints::default();
        for rotated in 1..=40 {
            site.add(&hashes([0, rotated]));
        }
        assert!(site.has_any(&hashes([0])) && site.has_any(&hashes([200, 10])));
        assert!(!site.has_any(&hashes(1..10)) && !site.has_any(&[]));

        site.add(&hashes(100..164));
        assert!(hashes(100..164).iter().all(|&hash| site.has_any(&[hash])));
    }

    #[test]
    fn a_stored_fingerprint_keeps_its_meaning_and_differs_between_targets() {
        let stored = r#"{"salt":1,"tokens":[18077676531041340480]}"#;
        assert!(serde_json::from_str::<Fingerprints>(stored).unwrap().has_any(&hashes([7])));

        let [mut one, mut other] = <[Fingerprints; 2]>::default();
        one.add(&hashes([7]));
        other.add(&hashes([7]));
        assert_ne!(one.tokens, other.tokens);
    }
}
