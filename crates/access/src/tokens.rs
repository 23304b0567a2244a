//! The tokens file: it lists the hashes of valid tokens with their permissions.
//!
//! ```text
//! # a comment
//! write sha256:9f86...0a08 web shop
//! ```
//!
//! Each of the at most 64 lines is `PERMISSION sha256:HASH [NAME]`, where the hash has 64 hexadecimal digits.
//! A file without such a line admits no token, because that is how an operator revokes the last one.
//!
//! The file contains hashes, so that reading it reveals no token. A plain SHA-256 is enough because
//! a token has 32 random bytes and can't be guessed. Passwords would need a slow hash.

use std::fmt;
use std::path::Path;

use likewise_state::hex;
use sha2::{Digest, Sha256};
use subtle::{ConditionallySelectable, ConstantTimeEq};

use crate::file_error::{AccessFileError, FileKind};
use crate::permission::{Caller, Permission};

/// Tokens in a file. More are an error: each may leak, and every request is compared with all of them.
pub(crate) const TOKENS_MAX: usize = 64;

/// Bytes of a token's name, which is used in logs. A longer one is an error.
pub(crate) const NAME_BYTES_MAX: usize = 64;

/// Minimum bytes of a token. Shorter ones never match, even if the file has their hash, because they could be guessed.
pub(crate) const TOKEN_BYTES_MIN: usize = 32;

/// Random bytes in a generated token.
const RANDOM_BYTES: usize = 32;

/// The prefix of tokens, by which people and secret scanners recognize them.
const PREFIX: &str = "likewise_";

/// The prefix of a hash.
const HASH_PREFIX: &str = "sha256:";

/// The SHA-256 of a token.
pub type TokenHash = [u8; 32];

/// The valid tokens. Its `Debug` shows only their number, so that they can't be logged.
#[derive(Clone, PartialEq, Eq)]
pub struct Tokens(Vec<Entry>);

impl fmt::Debug for Tokens {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} tokens", self.0.len())
    }
}

#[derive(Clone, PartialEq, Eq)]
struct Entry {
    hash: TokenHash,
    permission: Permission,
    name: String,
}

/// A generated token.
pub struct Made {
    /// The token itself, to be shown once.
    pub token: String,
    /// Its line for the tokens file.
    pub line: String,
}

/// Generates a token with 32 random bytes.
///
/// # Errors
/// If the system has no random numbers.
pub fn make(permission: Permission, name: &str) -> Result<Made, getrandom::Error> {
    let mut bytes = [0; RANDOM_BYTES];
    getrandom::fill(&mut bytes)?;
    let token = format!("{PREFIX}{}", hex::encode(&bytes));
    let line = format!(
        "{} {HASH_PREFIX}{} {name}",
        permission.as_str(),
        hex::encode(&hash(token.as_bytes()))
    );
    Ok(Made { token, line: line.trim_end().to_owned() })
}

/// Checks the name of a token.
///
/// # Errors
/// What is wrong with the name.
pub fn check_name(name: &str) -> Result<(), String> {
    if name.len() > NAME_BYTES_MAX || name.contains(char::is_control) {
        return Err(format!(
            "must be at most {NAME_BYTES_MAX} bytes long, without control characters"
        ));
    }
    Ok(())
}

impl Tokens {
    /// Parses a tokens file. `file` is only for errors.
    pub fn parse(file: &Path, bytes: &[u8]) -> Result<Self, AccessFileError> {
        Self::of_all_lines(FileKind::Tokens, file, bytes)
    }

    /// Parses the lines of the setting `tokens`.
    pub fn from_setting(lines: &str) -> Result<Self, AccessFileError> {
        let name = Path::new("tokens (LIKEWISE_TOKENS)");
        Self::of_all_lines(FileKind::TokensSetting, name, lines.as_bytes())
    }

    fn of_all_lines(kind: FileKind, file: &Path, bytes: &[u8]) -> Result<Self, AccessFileError> {
        let (tokens, error) = Self::of_valid_lines(kind, file, bytes);
        error.map_or(Ok(tokens), Err)
    }

    /// The tokens of the valid lines, and the error for all other lines.
    pub(crate) fn of_valid_lines(
        kind: FileKind,
        file: &Path,
        bytes: &[u8],
    ) -> (Self, Option<AccessFileError>) {
        let mut found: Vec<(usize, Entry)> = Vec::new();
        let error = kind.take_lines(file, bytes, |number, line| {
            let entry = Entry::parse(line)?;
            if let Some((first, _)) = found.iter().find(|(_, other)| other.hash == entry.hash) {
                return Err(format!("repeats the token of line {first}; remove one of the two"));
            }
            if found.len() == TOKENS_MAX {
                return Err(format!(
                    "exceeds the limit of {TOKENS_MAX} tokens; remove those that are no longer used"
                ));
            }
            found.push((number, entry));
            Ok(())
        });
        (Self(found.into_iter().map(|(_, entry)| entry).collect()), error)
    }

    /// Returns the same tokens, after a warning if there is none.
    pub(crate) fn logged_if_empty(self) -> Self {
        if self.0.is_empty() {
            tracing::warn!(
                "the list of tokens is empty, so the node accepts no token; add a line from `likewise token`"
            );
        }
        self
    }

    /// The hash of each token.
    #[must_use]
    pub fn hashes(&self) -> Vec<TokenHash> {
        self.0.iter().map(|entry| entry.hash).collect()
    }

    /// The hash of each token with its permission. Names and comments don't decide who gets in, and are left out.
    pub(crate) fn grants(&self) -> Vec<Vec<u8>> {
        self.0
            .iter()
            .map(|entry| [&entry.hash, entry.permission.as_str().as_bytes()].concat())
            .collect()
    }

    /// Returns the caller with this token. Always compares all hashes, so that the time taken
    /// reveals nothing about them.
    pub fn find(&self, token: &str) -> Option<Caller> {
        if token.len() < TOKEN_BYTES_MIN {
            return None;
        }
        let hash = hash(token.as_bytes());
        // The number of the matching entry, starting at 1; 0 if there is none.
        let mut found = 0_u32;
        for (number, entry) in (1_u32..).zip(&self.0) {
            found.conditional_assign(&number, entry.hash.ct_eq(&hash));
        }
        let entry = self.0.get(found.checked_sub(1)? as usize)?;
        Some(Caller::Token { permission: entry.permission, name: entry.name.clone() })
    }
}

impl Entry {
    /// Parses a line. The error says what is wrong and what to do.
    fn parse(line: &str) -> Result<Self, String> {
        let (permission, rest) = word(line);
        // Don't quote the word: it may be a token that ended up here by mistake.
        let permission = Permission::from_name(permission).ok_or(
            "must start with read, like, write, admin or #; copy the line from `likewise token`",
        )?;
        let (hash, name) = word(rest);
        let hash = hash.strip_prefix(HASH_PREFIX).and_then(of_hex).ok_or(
            "must have sha256: and 64 hexadecimal digits after the permission, not the token itself; copy the line from `likewise token`",
        )?;
        let name = name.trim();
        if name.contains(HASH_PREFIX) && name.len() > NAME_BYTES_MAX {
            return Err("has several tokens; put each on a line of its own".to_owned());
        }
        check_name(name).map_err(|problem| format!("has an invalid name; it {problem}"))?;
        Ok(Self { hash, permission, name: name.to_owned() })
    }
}

/// Splits off the first word.
fn word(text: &str) -> (&str, &str) {
    let text = text.trim_start();
    text.split_once(char::is_whitespace).unwrap_or((text, ""))
}

/// The hash by which a tokens file knows a token.
#[must_use]
pub fn hash(token: &[u8]) -> TokenHash {
    Sha256::digest(token).into()
}

/// Decodes 64 hexadecimal digits.
fn of_hex(digits: &str) -> Option<[u8; 32]> {
    hex::decode(digits)?.try_into().ok()
}

#[cfg(test)]
mod tests;
