//! Why a request is denied.
//!
//! No variant contains any part of a token, because denials are sent to clients and may be logged.

use crate::jwks::ALGORITHMS;
use crate::jwt::LEEWAY;
use crate::permission::Permission;

/// Why a request is denied. Its `Display` says what to do.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Denial {
    /// There is no `Authorization` header with the Bearer scheme.
    #[error("missing token; send the header `Authorization: Bearer TOKEN`")]
    Missing,
    /// The `Authorization` header has no token, or more than one.
    #[error("malformed Authorization header; send it once, as `Authorization: Bearer TOKEN`")]
    Malformed,
    /// The token is not in the tokens file, and either it can't be a JWT or this node accepts no JWTs.
    #[error(
        "unknown token; it may have been replaced, so ask the operator of this node for a new one"
    )]
    Unknown,
    /// The JWT can't be parsed.
    #[error(
        "unknown token, and not a valid JWT; JWTs must use {ALGORITHMS}, without critical extensions"
    )]
    JwtMalformed,
    /// The issuer's keys include none with the algorithm and key id of the JWT.
    #[error(
        "this node has no key for the key id and algorithm of the JWT; get a new JWT, or ask the operator to update the keys"
    )]
    Key,
    /// The node lacks the key of the JWT, and the identity provider has not answered since. The JWT may be valid.
    #[error(
        "this node is still fetching the keys of the JWT issuer; retry with the same JWT in a few seconds"
    )]
    KeysUnavailable,
    /// The signature of the JWT is invalid.
    #[error("invalid JWT signature; send the JWT complete and unchanged")]
    Signature,
    /// The JWT has expired.
    #[error("the JWT has expired; get a new one from its issuer")]
    Expired,
    /// The JWT is not valid yet.
    #[error("the JWT becomes valid in more than {} seconds; wait, or synchronize the clocks of issuer and node", LEEWAY.as_secs())]
    NotYetValid,
    /// The JWT has the wrong issuer.
    #[error("the JWT has the wrong issuer; get one from the issuer that this node accepts")]
    Issuer,
    /// The JWT has the wrong audience.
    #[error("the JWT has the wrong audience; get one that is issued for this service")]
    Audience,
    /// The JWT lacks a required claim.
    #[error(
        "the JWT has a missing or invalid claim; it needs exp, a number, and the user, a string or an integer, in sub or the claim of --jwt-user-claim"
    )]
    Claims,
    /// The token lacks the permission that the route requires.
    #[error("the token lacks the permission {:?}; use a token that has it", .0.as_str())]
    Permission(Permission),
    /// The JWT belongs to another user.
    #[error("the JWT does not belong to user {user:?}; use it only for the likes of its own user")]
    User {
        /// The user of the like.
        user: String,
    },
}

impl Denial {
    /// All values of [`Self::reason`], so that each metric starts at zero.
    pub const REASONS: [&'static str; 14] = [
        "missing",
        "malformed",
        "unknown",
        "jwt",
        "key",
        "keys-unavailable",
        "signature",
        "expired",
        "not-yet-valid",
        "issuer",
        "audience",
        "claims",
        "right",
        "user",
    ];

    /// The `reason` label of the metric.
    pub const fn reason(&self) -> &'static str {
        match self {
            Self::Missing => "missing",
            Self::Malformed => "malformed",
            Self::Unknown => "unknown",
            Self::JwtMalformed => "jwt",
            Self::Key => "key",
            Self::KeysUnavailable => "keys-unavailable",
            Self::Signature => "signature",
            Self::Expired => "expired",
            Self::NotYetValid => "not-yet-valid",
            Self::Issuer => "issuer",
            Self::Audience => "audience",
            Self::Claims => "claims",
            Self::Permission(_) => "right",
            Self::User { .. } => "user",
        }
    }
}
