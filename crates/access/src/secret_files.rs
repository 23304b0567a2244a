//! What the files with tokens, keys of JWTs and secrets of anonymous visitors grant after a change.
//!
//! An operator who revokes a secret is in a hurry, so a mistake elsewhere in the file must not keep that secret valid. The
//! mistake must not lock the other clients out either.
//!
//! | the file | at a start | at a reload |
//! |---|---|---|
//! | has a mistake | the node does not start | the secrets that are still in the file stay valid, and no others |
//! | is missing | the node does not start | no secret is valid, and clients are told to retry |
//! | can't be read | the node does not start | nothing changes, because nothing shows what the operator wants |

use std::io::ErrorKind;
use std::path::Path;

use crate::anonymous::Secrets;
use crate::file_error::{AccessFileError, FileKind};
use crate::jwks::Keys;
use crate::jwt::{ClaimRules, Verifier};
use crate::reload::{self, Loaded, Reloaded, Reloader};
use crate::tokens::Tokens;

/// Loads and watches the tokens file.
pub(crate) fn tokens(
    file: &Path,
    reloader: &mut Reloader,
) -> Result<Reloaded<Tokens>, AccessFileError> {
    watch(reloader, "the tokens", FileKind::Tokens, file, |file, bytes, previous| {
        match Tokens::of_valid_lines(FileKind::Tokens, file, bytes) {
            (tokens, None) => Loaded::Whole(tokens.logged_if_empty()),
            (_, Some(error)) if previous.is_none() => Loaded::Failed(error),
            (tokens, Some(error)) => Loaded::Part(tokens.logged_if_empty(), error),
        }
    })
}

/// Loads and watches the JWKS file.
pub(crate) fn jwt_keys(
    file: &Path,
    rules: ClaimRules,
    reloader: &mut Reloader,
) -> Result<Reloaded<Verifier>, AccessFileError> {
    let parse = move |file: &Path, bytes: &[u8], previous: Option<&Verifier>| {
        let (keys, error) = match (Keys::parse(file, bytes), previous) {
            (Ok(keys), _) => {
                keys.log_skipped();
                return Loaded::Whole(Verifier::with_rules(keys, &rules));
            }
            // A valid set without a usable key withdraws all keys. The node still serves clients with other tokens.
            (Err(error), _) if error.lacks_usable_key() => (Keys::default(), error),
            (Err(error), Some(previous)) => (previous.keys.still_in(bytes), error),
            (Err(error), None) => return Loaded::Failed(error),
        };
        if keys.count() == 0 {
            tracing::warn!("no JWT is accepted until the file is valid and has a usable key");
        }
        Loaded::Part(Verifier::with_rules(keys, &rules), error)
    };
    watch(reloader, "the keys of JWTs", FileKind::Jwks, file, parse)
}

/// Loads and watches the file with the secrets of anonymous visitors.
pub(crate) fn anonymous_secrets(
    file: &Path,
    reloader: &mut Reloader,
) -> Result<Reloaded<Secrets>, AccessFileError> {
    let what = "the secrets of anonymous visitors";
    watch(reloader, what, FileKind::AnonymousSecret, file, |file, bytes, previous| {
        match Secrets::of_valid_lines(file, bytes) {
            Ok((secrets, None)) => Loaded::Whole(secrets),
            Ok((_, Some(error))) if previous.is_none() => Loaded::Failed(error),
            Ok((secrets, Some(error))) => Loaded::Part(secrets, error),
            // Without a secret, the node can't give a refused visitor a new token.
            Err(error) => Loaded::Nothing(error),
        }
    })
}

/// `parse` gets the path, the contents, and at a reload the previous version.
fn watch<T: Send + Sync + 'static>(
    reloader: &mut Reloader,
    what: &'static str,
    kind: FileKind,
    file: &Path,
    parse: impl Fn(&Path, &[u8], Option<&T>) -> Loaded<T, AccessFileError> + Send + 'static,
) -> Result<Reloaded<T>, AccessFileError> {
    let file = file.to_owned();
    reloader.add_with(what, vec![file.clone()], move |previous| match reload::bytes(&file) {
        Ok(bytes) => parse(&file, &bytes, previous),
        Err(error) if error.kind() == ErrorKind::NotFound => {
            Loaded::Nothing(kind.unreadable(&file, error))
        }
        Err(error) => Loaded::Failed(kind.unreadable(&file, error)),
    })
}
