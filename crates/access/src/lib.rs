//! Access control: tokens from a file, and JWTs that identify a user.
//!
//! ```text
//! Authorization: Bearer TOKEN ──> in the tokens file?       ──> its permission: read, like, write or admin
//!                                 JWT signed by a JWKS key? ──> its user: reads posts, writes their own likes
//!                                 neither                   ──> 401
//! ```
//!
//! In reading order: [`permission`] (permissions), [`tokens`], [`jwt`] with [`jwks`], [`jwks_url`], [`provider`] and
//! [`signature`], [`denial`] and [`file_error`] (the errors), [`reload`] (changed files). Without a tokens file and
//! the keys of an issuer, all routes are public and tokens are not checked.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::denial::Denial;
use crate::file_error::{AccessFileError, FileKind};
use crate::jwks::Keys;
use crate::jwks_url::JwksUrl;
use crate::jwt::{ClaimRules, Verifier};
use crate::permission::Caller;
use crate::provider::Provider;
use crate::reload::{Reloaded, Reloader};
use crate::tokens::Tokens;

pub mod permission;
pub mod tokens;
pub mod jwks;
pub mod jwks_url;
mod provider;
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
    pub jwks_url: Option<JwksUrl>,
    /// The certificate authorities for that URL, if not the public ones.
    pub jwks_ca_file: Option<PathBuf>,
    /// What the claims of JWTs must be.
    pub claims: ClaimRules,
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
    /// Updates `jwts`, if the keys come from a URL.
    provider: Option<Arc<Provider>>,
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
            let files = vec![file.clone()];
            let rules = settings.claims.clone();
            let load = move || {
                let keys = Keys::parse(&file, &read(FileKind::Jwks, &file)?)?;
                keys.log_skipped();
                Ok(Verifier::with_rules(keys, &rules))
            };
            // A valid set without a usable key withdraws all keys. The node still serves clients with other tokens.
            let recover = |error: &AccessFileError| {
                if !error.lacks_usable_key() {
                    return None;
                }
                tracing::error!(%error, "no JWT is accepted until the file has a usable key");
                Some(Verifier::new(Keys::default(), None, None))
            };
            access.jwts = Some(reloader.add_or("the keys of JWTs", files, load, recover)?);
        }
        if let Some(url) = settings.jwks_url.clone() {
            let ca_file = settings.jwks_ca_file.clone();
            // Unlike a provider that is down, a wrong file keeps the node from starting.
            jwks_url::authorities(ca_file.as_deref())?;
            let load = move || url.fetch(ca_file.as_deref());
            let provider = Arc::new(Provider::new(settings.claims.clone(), load));
            reloader.set_provider(provider.clone());
            access.jwts = Some(provider.verifier.clone());
            access.provider = Some(provider);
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
        match (self.check(token), &self.provider) {
            // Check again, because the keys may have arrived since the first check.
            (Err(Denial::Key), Some(provider)) if provider.is_current_for(token) => {
                self.check(token)
            }
            (Err(Denial::Key), Some(provider)) => {
                provider.request_fetch();
                Err(Denial::KeysUnavailable)
            }
            (caller, _) => caller,
        }
    }

    /// Like [`Self::caller`], but waits briefly for keys that are being fetched.
    pub async fn wait_for_caller(&self, token: &str) -> Result<Caller, Denial> {
        match (self.caller(token), &self.provider) {
            (Err(Denial::KeysUnavailable), Some(provider)) => {
                let attempt =
                    || Some(self.caller(token)).filter(|it| *it != Err(Denial::KeysUnavailable));
                // The box keeps the future of all other requests small.
                Box::pin(provider.wait_for(attempt)).await.ok_or(Denial::KeysUnavailable)?
            }
            (caller, _) => caller,
        }
    }

    fn check(&self, token: &str) -> Result<Caller, Denial> {
        let tokens = self.tokens.as_ref().map(Reloaded::now);
        let jwts = self.jwts.as_ref().map(Reloaded::now);
        caller(tokens.as_deref(), jwts.as_deref(), token)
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

fn read(kind: FileKind, file: &Path) -> Result<Vec<u8>, AccessFileError> {
    reload::bytes(file).map_err(|error| kind.unreadable(file, error))
}
