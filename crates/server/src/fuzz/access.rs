//! Entry points for access control: the tokens file, the JWKS file and the `Authorization` header.

use std::path::Path;

use axum::http::header::AUTHORIZATION;
use axum::http::{HeaderMap, HeaderValue};
use likewise_access::caller;
use likewise_access::file_error::AccessFileError;
use likewise_access::jwks::Keys;
use likewise_access::jwt::Verifier;
use likewise_access::permission::Caller;
use likewise_access::tokens::Tokens;

use crate::http::middleware::bearer;

/// Parses a tokens file, and returns whether it has this token.
///
/// # Errors
/// If it is invalid.
pub fn tokens_file(bytes: &[u8], token: &str) -> Result<bool, AccessFileError> {
    Ok(Tokens::parse(Path::new("FILE"), bytes)?.find(token).is_some())
}

/// Parses a JWKS file, and returns the number of usable keys.
///
/// # Errors
/// If it is invalid.
pub fn jwks_file(bytes: &[u8]) -> Result<usize, AccessFileError> {
    Keys::parse(Path::new("FILE"), bytes).map(|keys| keys.count())
}

/// The tokens and keys of a node.
pub struct Authenticator {
    tokens: Tokens,
    jwts: Verifier,
}

impl Authenticator {
    /// Parses both files.
    ///
    /// # Errors
    /// If one of them is invalid.
    pub fn new(tokens: &[u8], jwks: &[u8]) -> Result<Self, AccessFileError> {
        let file = Path::new("FILE");
        let (tokens, keys) = (Tokens::parse(file, tokens)?, Keys::parse(file, jwks)?);
        Ok(Self { tokens, jwts: Verifier::new(keys, None, Some("likewise")) })
    }

    /// Returns the name of the token or the user for these `Authorization` headers.
    ///
    /// # Errors
    /// Why the request is denied.
    pub fn caller(&self, values: &[HeaderValue]) -> Result<String, String> {
        let mut headers = HeaderMap::new();
        for value in values {
            headers.append(AUTHORIZATION, value.clone());
        }
        let known = bearer::token(&headers)
            .and_then(|token| caller(Some(&self.tokens), Some(&self.jwts), token));
        match known {
            Ok(Caller::Token { name, .. }) => Ok(name),
            Ok(visitor) => Ok(visitor.user().unwrap_or_default().to_owned()),
            Err(denial) => Err(format!("{denial} {denial:?}")),
        }
    }
}
