//! Access control: tokens from a file, and JWTs that identify a user.
//!
//! ```text
//! Authorization: Bearer TOKEN ──> in the tokens file?       ──> its permission: read, like, write or admin
//!                                 JWT signed by a JWKS key? ──> its user: reads posts, writes their own likes
//!                                 neither                   ──> 401
//! ```
//!
//! In reading order: [`permission`] (permissions), [`tokens`], [`jwt`] with [`jwks`], [`jwks_url`] and [`signature`],
//! [`denial`] and [`file_error`] (the errors), [`reload`] (changed files). Without a tokens file and
//! the keys of an issuer, all routes are public and tokens are not checked.

use std::path::{Path, PathBuf};

use crate::denial::Denial;
use crate::file_error::{AccessFileError, FileKind};
use crate::jwks::Keys;
use crate::jwt::Verifier;
use crate::permission::Caller;
use crate::reload::{Reloaded, Reloader, Wanted};
use crate::tokens::Tokens;

pub mod permission;
pub mod tokens;
pub mod jwks;
mod jwks_url;
pub mod signature;
pub mod jwt;
pub mod denial;
pub mod file_error;
pub mod reload;

/// The files and settings of access control.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccessSettings {
    /// The tokens file.
    pub tokens_file: Option<PathBuf>,
    /// The JWKS file, with the keys of JWTs.
    pub jwks_file: Option<PathBuf>,
    /// The URL of the same keys. Not together with the file.
    pub jwks_url: Option<String>,
    /// The required issuer of JWTs, if any.
    pub jwt_issuer: Option<String>,
    /// The required audience of JWTs.
    pub jwt_audience: Option<String>,
}

impl AccessSettings {
    /// Whether access control is off.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        self.tokens_file.is_none() && self.jwks_file.is_none() && self.jwks_url.is_none()
    }
}

/// Checks tokens and JWTs. Reloads its files when they change.
#[derive(Clone, Default)]
pub struct Access {
    tokens: Option<Reloaded<Tokens>>,
    jwts: Option<Reloaded<Verifier>>,
    /// Requests new keys, if they come from a URL.
    new_keys: Option<Wanted>,
}

impl Access {
    /// Loads the files. `reloader` reloads them when they change.
    ///
    /// # Errors
    /// If a file can't be loaded.
    pub fn load(
        settings: &AccessSettings,
        reloader: &mut Reloader,
    ) -> Result<Self, AccessFileError> {
        let mut access = Self::default();
        if let Some(file) = settings.tokens_file.clone() {
            let files = vec![file.clone()];
            let load = move || Tokens::parse(&file, &read(FileKind::Tokens, &file)?);
            access.tokens = Some(reloader.add("the tokens", files, load)?);
        }
        if let Some(file) = settings.jwks_file.clone() {
            let (files, without_keys) = (vec![file.clone()], verifier(Keys::default(), settings));
            let settings = settings.clone();
            let load = move || {
                let keys = Keys::parse(&file, &read(FileKind::Jwks, &file)?)?;
                Ok::<_, AccessFileError>(verifier(keys, &settings))
            };
            // Clients with other tokens must not suffer from a key of an issuer.
            let recover = |error: AccessFileError| {
                if !error.lacks_usable_key() {
                    return Err(error);
                }
                tracing::error!(%error, "no JWT is accepted until the file has a usable key");
                Ok(without_keys)
            };
            access.jwts = Some(reloader.add_or("the keys of JWTs", files, load, recover)?);
        }
        if let Some(url) = settings.jwks_url.clone() {
            let (without_keys, settings) = (verifier(Keys::default(), settings), settings.clone());
            let load = move || jwks_url::fetch(&url).map(|keys| verifier(keys, &settings));
            let (jwts, new_keys) = reloader.add_url("the keys of JWTs", without_keys, load);
            (access.jwts, access.new_keys) = (Some(jwts), Some(new_keys));
        }
        Ok(access)
    }

    /// Whether access control is off.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        self.tokens.is_none() && self.jwts.is_none()
    }

    /// Returns the caller with this token.
    pub fn caller(&self, token: &str) -> Result<Caller, Denial> {
        let (tokens, jwts) =
            (self.tokens.as_ref().map(Reloaded::now), self.jwts.as_ref().map(Reloaded::now));
        let caller = caller(tokens.as_deref(), jwts.as_deref(), token);
        if let (Err(Denial::Key), Some(new_keys)) = (&caller, &self.new_keys) {
            new_keys.set();
        }
        caller
    }
}

/// Returns the caller with this token.
pub fn caller(
    tokens: Option<&Tokens>,
    jwts: Option<&Verifier>,
    token: &str,
) -> Result<Caller, Denial> {
    match (tokens.and_then(|tokens| tokens.find(token)), jwts) {
        (Some(caller), _) => Ok(caller),
        // A token without a dot can't be a JWT, so report it as an unknown token.
        (None, Some(jwts)) if token.contains('.') => jwts.user(token).map(Caller::User),
        (None, _) => Err(Denial::Unknown),
    }
}

/// Whether a string has the syntax of a token, `b64token` in RFC 6750.
pub fn is_token(text: &str) -> bool {
    let may_be = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~+/=".contains(&byte);
    !text.is_empty() && text.bytes().all(may_be)
}

fn verifier(keys: Keys, settings: &AccessSettings) -> Verifier {
    for problem in &keys.skipped {
        tracing::warn!("skipping a key of the JWT issuer: {problem}");
    }
    Verifier::new(keys, settings.jwt_issuer.as_deref(), settings.jwt_audience.as_deref())
}

fn read(kind: FileKind, file: &Path) -> Result<Vec<u8>, AccessFileError> {
    reload::bytes(file).map_err(|error| kind.unreadable(file, error))
}
