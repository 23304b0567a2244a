//! Anonymous visitors: a random user id, and a token that proves it.
//!
//! ```text
//! seed   random bytes in base64url
//! user   anon:ID                                         ID is the beginning of SHA-256(seed)
//! token  likewise_anon_ID HMAC-SHA256(secret, user)     without the space; ID and HMAC in base64url
//! ```
//!
//! A node stores nothing about a visitor, so every node with the secret accepts the token. Tokens don't expire: a
//! visitor who lost one could no longer remove their likes. Browsers keep the tokens, so this format must stay valid.
//!
//! The seed proves the id too. So after the loss of the secret, a visitor gets a new token for the same id.

use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::digest::{SHA256, digest};
use ring::hmac;

use crate::denial::Denial;
use crate::file_error::{AccessFileError, FileKind};

/// The beginning of the id of every anonymous visitor. No JWT may have such a user.
pub const USER_PREFIX: &str = "anon:";

/// The beginning of their tokens.
pub(crate) const TOKEN_PREFIX: &str = "likewise_anon_";

/// Random bytes of an id. Among a billion visitors, the chance that any two have the same id is below 1 in 10^11.
const ID_BYTES: usize = 12;

/// Characters of an id in base64url.
const ID_CHARS: usize = ID_BYTES / 3 * 4;

/// Random bytes of a seed.
const SEED_BYTES: usize = 24;

/// Minimum bytes of a secret. A shorter one is an error, because every token lets its owner test guesses.
const SECRET_BYTES_MIN: usize = 32;

/// Secrets in a file. More are an error: an invalid token is checked against each of them.
const SECRETS_MAX: usize = 8;

/// The secrets of anonymous tokens. The first one signs, and all verify. There is no `Debug`, so that they can't be logged.
pub struct Secrets(Vec<hmac::Key>);

/// A new anonymous visitor.
pub struct NewVisitor {
    /// The id of the user.
    pub user: String,
    /// The token of that user.
    pub token: String,
    /// The seed of the id.
    pub seed: String,
}

/// Generates the text of a file with one secret.
///
/// # Errors
/// If the system has no random numbers.
pub fn generate() -> Result<String, getrandom::Error> {
    let mut secret = [0; SECRET_BYTES_MIN];
    getrandom::fill(&mut secret)?;
    let comment = "# Signs the tokens of anonymous visitors. Anyone who has this file can act as any of them.";
    Ok(format!("{comment}\n{}\n", URL_SAFE_NO_PAD.encode(secret)))
}

impl Secrets {
    /// One secret.
    #[must_use]
    pub fn new(secret: &[u8; SECRET_BYTES_MIN]) -> Self {
        Self(vec![hmac::Key::new(hmac::HMAC_SHA256, secret)])
    }

    /// Reads a file with one secret on each line that is neither empty nor a comment.
    ///
    /// # Errors
    /// If the file can't be read or is invalid.
    pub fn read(file: &Path) -> Result<Self, AccessFileError> {
        Self::parse(file, &crate::read(FileKind::AnonymousSecret, file)?)
    }

    fn parse(file: &Path, bytes: &[u8]) -> Result<Self, AccessFileError> {
        let (secrets, error) = Self::of_valid_lines(file, bytes)?;
        error.map_or(Ok(secrets), Err)
    }

    /// The secrets of the valid lines, and the error for all other lines. Fails if no line is valid.
    pub(crate) fn of_valid_lines(
        file: &Path,
        bytes: &[u8],
    ) -> Result<(Self, Option<AccessFileError>), AccessFileError> {
        let kind = FileKind::AnonymousSecret;
        let remedy = "create the file with `likewise keygen`";
        let mut keys = Vec::new();
        let error = kind.take_lines(file, bytes, |_, line| {
            if line.len() < SECRET_BYTES_MIN {
                return Err(format!("is shorter than {SECRET_BYTES_MIN} bytes; {remedy}"));
            }
            if keys.len() == SECRETS_MAX {
                return Err(format!(
                    "exceeds the limit of {SECRETS_MAX} secrets; remove the oldest"
                ));
            }
            keys.push(hmac::Key::new(hmac::HMAC_SHA256, line.as_bytes()));
            Ok(())
        });
        if keys.is_empty() {
            return Err(
                error.unwrap_or_else(|| kind.wrong(file, format!("has no secret; {remedy}")))
            );
        }
        Ok((Self(keys), error))
    }

    /// These secrets, and also the `earlier` ones, which only verify.
    #[must_use]
    pub fn with_earlier(mut self, earlier: Self) -> Self {
        self.0.extend(earlier.0);
        self
    }

    /// A number that is the same for nodes that accept the same tokens. It reveals no more than a token does. The number
    /// is a sum, so the order of the secrets does not matter.
    #[must_use]
    pub fn digest(&self) -> u64 {
        let digest_of = |key| {
            let tag = hmac::sign(key, b"the digest of a secret");
            u64::from_le_bytes(*tag.as_ref().first_chunk().expect("a tag has 32 bytes"))
        };
        self.0.iter().map(digest_of).fold(0, u64::wrapping_add)
    }

    /// Creates a visitor with a random id.
    ///
    /// # Errors
    /// If the system has no random numbers.
    pub fn new_visitor(&self) -> Result<NewVisitor, getrandom::Error> {
        let mut seed = [0; SEED_BYTES];
        getrandom::fill(&mut seed)?;
        Ok(self.visitor_of(&seed))
    }

    /// Gives the visitor with this seed a new token. `None` if the text is no seed.
    #[must_use]
    pub fn renew_visitor(&self, seed: &str) -> Option<NewVisitor> {
        Some(self.visitor_of(&URL_SAFE_NO_PAD.decode(seed).ok()?.try_into().ok()?))
    }

    fn visitor_of(&self, seed: &[u8; SEED_BYTES]) -> NewVisitor {
        let id = URL_SAFE_NO_PAD.encode(&digest(&SHA256, seed).as_ref()[..ID_BYTES]);
        let user = format!("{USER_PREFIX}{id}");
        let signature = URL_SAFE_NO_PAD.encode(hmac::sign(&self.0[0], user.as_bytes()));
        let token = format!("{TOKEN_PREFIX}{id}{signature}");
        NewVisitor { user, token, seed: URL_SAFE_NO_PAD.encode(seed) }
    }

    /// Returns the user of a token.
    pub(crate) fn user(&self, token: &str) -> Result<String, Denial> {
        let parts =
            token.strip_prefix(TOKEN_PREFIX).and_then(|rest| rest.split_at_checked(ID_CHARS));
        let (id, signature) = parts.ok_or(Denial::AnonymousSignature)?;
        let signature =
            URL_SAFE_NO_PAD.decode(signature).map_err(|_| Denial::AnonymousSignature)?;
        let user = format!("{USER_PREFIX}{id}");
        let has_signed = |key| hmac::verify(key, user.as_bytes(), &signature).is_ok();
        if self.0.iter().any(has_signed) { Ok(user) } else { Err(Denial::AnonymousSignature) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const OLD: &str = "the-old-secret-of-a-test-with-32-bytes";
    const NEW: &str = "the-new-secret-of-a-test-with-32-bytes";

    fn secrets(text: &str) -> Secrets {
        Secrets::parse(Path::new("FILE"), text.as_bytes()).unwrap()
    }

    /// The signature is from Python's `hmac` module.
    #[test]
    fn a_token_that_a_browser_has_kept_stays_valid() {
        let token = "likewise_anon_AAECAwQFBgcICQoLRSlOZTNEY9llKX5R2t8x9TCclsJbc2MpMM2iEpsbRaQ";
        assert_eq!(secrets(OLD).user(token).unwrap(), "anon:AAECAwQFBgcICQoL");
    }

    #[test]
    fn the_first_secret_signs_and_all_verify() {
        let both = secrets(&format!("# comment\r\n{NEW}\r\n\r\n {OLD}"));
        let (old, new) = (secrets(OLD).new_visitor().unwrap(), both.new_visitor().unwrap());
        assert_eq!(both.user(&old.token), Ok(old.user));
        assert_eq!(secrets(NEW).user(&new.token), Ok(new.user));
        assert_eq!(secrets(NEW).user(&old.token), Err(Denial::AnonymousSignature));
    }

    #[test]
    fn a_changed_or_shortened_token_is_refused() {
        let secrets = secrets(&generate().unwrap());
        let token = secrets.new_visitor().unwrap().token;
        assert!(crate::is_token(&token) && secrets.user(&token).is_ok());
        for at in 0..token.len() {
            let (before, after) = (&token[..at], &token[at + 1..]);
            let changed = ["A", "B", "é"].map(|other| format!("{before}{other}{after}"));
            for wrong in changed.iter().map(String::as_str).chain([before]) {
                assert!(wrong == token || secrets.user(wrong).is_err(), "{wrong}");
            }
        }
    }

    #[test]
    fn errors_in_a_file_name_the_line_and_never_the_secret() {
        for (text, expected) in [
            ("# only a comment", "has no secret; "),
            (&*format!("{OLD}\nhunter2"), "line 2 is shorter than 32 bytes; "),
            (&*format!("{OLD}\n").repeat(9), "line 9 exceeds the limit of 8"),
        ] {
            let error =
                Secrets::parse(Path::new("FILE"), text.as_bytes()).err().unwrap().to_string();
            assert!(error.contains(expected) && !error.contains("hunter2"), "{error}");
        }
    }

    /// Browsers keep their seeds, so the id of a seed must never change.
    #[test]
    fn a_seed_gives_its_id_again_under_another_secret() {
        let first = secrets(OLD).new_visitor().unwrap();
        let renewed = secrets(NEW).renew_visitor(&first.seed).unwrap();
        assert_eq!(secrets(NEW).user(&renewed.token), Ok(first.user));
        assert_eq!(
            secrets(NEW).renew_visitor(&"A".repeat(32)).unwrap().user,
            "anon:nZCOz7ayVt74tJp8"
        );
        assert!(
            ["", "AAAA", &"!".repeat(32)]
                .iter()
                .all(|seed| secrets(NEW).renew_visitor(seed).is_none())
        );
    }
}
