//! Access control: tokens from a file, JWTs that identify a user, and visitors without an account.
//!
//! ```text
//! Authorization: Bearer TOKEN ──> in the tokens file?       ──> its permission: read, like, write or admin
//!                                 JWT signed by a JWKS key? ──> its user: reads posts, writes their own likes
//!                                 such a JWT without user?  ──> a guest: reads the counts of the JWT's posts
//!                                 anonymous token?          ──> the same, but sees other users only if they are public
//!                                 none of these             ──> 401
//! no token                    ──> --public?                 ──> reads posts
//! ```
//!
//! In reading order: [`permission`] (permissions), [`tokens`], [`jwt`] with [`jwks`], [`authorities`], [`jwks_url`], [`provider`],
//! [`signature`] and [`verified`], [`anonymous`], [`visitors`] (what they see) with [`kinds`], [`denial`] and [`file_error`] (the errors),
//! [`reload`] (changed files) with [`secret_files`] and [`text`]. On an [open](AccessSettings::is_open) node, all routes are public and tokens are not checked.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::anonymous::Secrets;
use crate::denial::Denial;
use crate::file_error::{AccessFileError, FileKind};
use crate::jwks_url::JwksUrl;
use crate::jwt::{ClaimRules, Verifier};
use crate::permission::Caller;
use crate::provider::Provider;
use crate::reload::{Reloaded, Reloader};
use crate::tokens::{TokenHash, Tokens};
use crate::visitors::VisitorRules;

pub mod permission;
pub mod tokens;
pub mod jwks;
pub mod authorities;
pub mod jwks_url;
mod provider;
pub mod signature;
pub mod jwt;
mod verified;
pub mod anonymous;
pub mod visitors;
pub mod kinds;
pub mod denial;
pub mod file_error;
pub mod reload;
mod secret_files;
pub mod text;

/// The files and settings of access control.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct AccessSettings {
    /// The tokens file.
    pub tokens_file: Option<PathBuf>,
    /// The tokens of a node without such a file.
    pub tokens: Option<Tokens>,
    /// The JWKS file, with the keys of JWTs.
    pub jwks_file: Option<PathBuf>,
    /// The URL of the same keys. Not together with the file.
    pub jwks_url: Option<JwksUrl>,
    /// The certificate authorities for that URL, if not the public ones.
    pub jwks_ca_file: Option<PathBuf>,
    /// What the claims of JWTs must be.
    pub claims: ClaimRules,
    /// Whether anyone can become an anonymous visitor.
    pub anonymous: bool,
    /// The file with the secrets of their tokens. Without it, the node must call [`Access::set_anonymous_secrets`].
    pub anonymous_secret_file: Option<PathBuf>,
    /// What visitors may see and like.
    pub visitors: VisitorRules,
}

impl AccessSettings {
    /// Whether access control is off.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        !self.has_credentials() && !self.anonymous && self.visitors.public.is_none()
    }

    /// Whether the node has a list of tokens.
    #[must_use]
    pub const fn has_tokens(&self) -> bool {
        self.tokens_file.is_some() || self.tokens.is_some()
    }

    /// Whether the node accepts listed tokens or JWTs.
    #[must_use]
    pub const fn has_credentials(&self) -> bool {
        self.has_tokens() || self.jwks_file.is_some() || self.jwks_url.is_some()
    }
}

/// Checks tokens and JWTs. Reloads its files when they change.
#[derive(Clone, Default)]
pub struct Access {
    is_on: bool,
    tokens: Option<Reloaded<Tokens>>,
    jwts: Option<Reloaded<Verifier>>,
    /// Updates `jwts`, if the keys come from a URL.
    provider: Option<Arc<Provider>>,
    anonymous: Option<Reloaded<Secrets>>,
    visitors: VisitorRules,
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
        let visitors = settings.visitors.clone();
        let mut access = Self { is_on: !settings.is_open(), visitors, ..Self::default() };
        access.tokens = settings.tokens.clone().map(Tokens::logged_if_empty).map(Reloaded::new);
        if let Some(file) = &settings.tokens_file {
            access.tokens = Some(secret_files::tokens(file, reloader)?);
        }
        if let Some(file) = &settings.jwks_file {
            access.jwts = Some(secret_files::jwt_keys(file, settings.claims.clone(), reloader)?);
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
        if let Some(file) = &settings.anonymous_secret_file {
            access.anonymous = Some(secret_files::anonymous_secrets(file, reloader)?);
        }
        Ok(access)
    }

    /// Accepts anonymous visitors, with secrets that never change.
    pub fn set_anonymous_secrets(&mut self, secrets: Secrets) {
        self.anonymous = Some(Reloaded::new(secrets));
    }

    /// The secrets of anonymous tokens, unless their file is missing. `None` if the node has no anonymous visitors.
    #[must_use]
    pub fn anonymous_secrets(&self) -> Option<Result<Arc<Secrets>, Denial>> {
        self.anonymous.as_ref().map(|secrets| secrets.in_force().ok_or(Denial::FileMissing))
    }

    /// The hashes of the listed tokens, as they are now.
    #[must_use]
    pub fn token_hashes(&self) -> Vec<TokenHash> {
        self.tokens.as_ref().map(|tokens| tokens.now().hashes()).unwrap_or_default()
    }

    /// A set that is equal for nodes which accept the same tokens. Only a keyed digest of it may leave the node.
    #[must_use]
    pub fn accepted_tokens(&self) -> Vec<Vec<u8>> {
        self.tokens.as_ref().map(|tokens| tokens.now().grants()).unwrap_or_default()
    }

    /// The same for JWTs. This set may contain secret keys. It lacks the keys from a URL, because each node fetches those
    /// at its own times.
    #[must_use]
    pub fn accepted_jwts(&self) -> Vec<Vec<u8>> {
        let Some(verifier) = self.jwts.as_ref().map(Reloaded::now) else { return Vec::new() };
        let keys = verifier.keys.contents().filter(|_| self.provider.is_none());
        verifier.rules().into_iter().map(String::into_bytes).chain(keys).collect()
    }

    /// Whether the node has a file or a URL with the keys of JWTs.
    #[must_use]
    pub const fn has_jwts(&self) -> bool {
        self.jwts.is_some()
    }

    /// What visitors may see and like.
    #[must_use]
    pub const fn visitors(&self) -> &VisitorRules {
        &self.visitors
    }

    /// Whether there can be visitors without an account, whom only their address tells apart.
    #[must_use]
    pub const fn needs_addresses(&self) -> bool {
        self.anonymous.is_some() || self.visitors.public.is_some() || self.visitors.limits_posts
    }

    /// Whether access control is off.
    #[must_use]
    pub const fn is_open(&self) -> bool {
        !self.is_on
    }

    /// Returns the caller with this token. Never waits.
    ///
    /// If the keys come from a URL, a JWT with an unknown key may be valid, because the provider may have just added the
    /// key. The result is then [`Denial::KeysUnavailable`], until a new fetch has shown whether the key exists.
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
                let is_final = |result: &Result<_, _>| *result != Err(Denial::KeysUnavailable);
                let attempt = || Some(self.caller(token)).filter(is_final);
                // The box keeps the future of all other requests small.
                Box::pin(provider.wait_for(attempt)).await.ok_or(Denial::KeysUnavailable)?
            }
            (caller, _) => caller,
        }
    }

    fn check(&self, token: &str) -> Result<Caller, Denial> {
        let tokens = self.tokens.as_ref().and_then(Reloaded::in_force);
        let jwts = self.jwts.as_ref().and_then(Reloaded::in_force);
        let lacks_tokens = self.tokens.is_some() && tokens.is_none();
        let lacks_keys = self.jwts.is_some() && jwts.is_none();
        match (caller(tokens.as_deref(), jwts.as_deref(), token), &self.anonymous) {
            // An issuer may let its users choose their names. Such a user must not be able to act as an anonymous visitor.
            (Ok(Caller::User(user)), Some(_)) if user.id.starts_with(anonymous::USER_PREFIX) => {
                Err(Denial::ReservedUser)
            }
            (Err(Denial::Unknown), Some(secrets)) if token.starts_with(anonymous::TOKEN_PREFIX) => {
                secrets.in_force().ok_or(Denial::FileMissing)?.user(token).map(Caller::Anonymous)
            }
            (Err(Denial::Unknown | Denial::JwtMalformed), _) if lacks_tokens => {
                Err(Denial::FileMissing)
            }
            (Err(Denial::Unknown), _) if lacks_keys && token.contains('.') => {
                Err(Denial::FileMissing)
            }
            (caller, _) => caller,
        }
    }
}

/// Returns the caller with a token from the tokens file, or with a JWT. The file is searched first.
pub fn caller(
    tokens: Option<&Tokens>,
    jwts: Option<&Verifier>,
    token: &str,
) -> Result<Caller, Denial> {
    match (tokens.and_then(|tokens| tokens.find(token)), jwts) {
        (Some(caller), _) => Ok(caller),
        // A token without a dot can't be a JWT, so report it as an unknown token.
        (None, Some(jwts)) if token.contains('.') => jwts.caller(token),
        (None, _) => Err(Denial::Unknown),
    }
}

/// Whether a string has the syntax of a token, `b64token` in RFC 6750.
pub fn is_token(text: &str) -> bool {
    // A JWT can have kilobytes. Without branches, the processor checks many bytes at once.
    let is_sign = |byte| b"-._~+/=".iter().fold(false, |found, &sign| found | (sign == byte));
    let may_be = |byte: u8| byte.is_ascii_alphanumeric() | is_sign(byte);
    !text.is_empty() && text.bytes().fold(true, |is_valid, byte| is_valid & may_be(byte))
}

fn read(kind: FileKind, file: &Path) -> Result<Vec<u8>, AccessFileError> {
    reload::bytes(file).map_err(|error| kind.unreadable(file, error))
}
