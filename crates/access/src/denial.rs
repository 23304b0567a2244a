//! Why a request is denied.
//!
//! No variant contains any part of a token, because denials are sent to clients and may be logged.

use crate::anonymous::USER_PREFIX;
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
    /// The file that may have the token or its key is missing. The token may be valid.
    #[error(
        "this node has lost its file with tokens or keys; retry with the same token at another node, or after the operator has put the file back"
    )]
    FileMissing,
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
        "the JWT has a missing or invalid claim; it needs exp, a number, and the user, a string or an integer, in sub or the claim of --jwt-user-claim. The JWT of a guest needs the list `posts` instead of a user, and a node with --jwt-posts"
    )]
    Claims,
    /// The user of the JWT looks like an anonymous visitor.
    #[error(
        "the user of the JWT begins with {USER_PREFIX:?}, which is reserved for anonymous visitors; get a JWT with another user"
    )]
    ReservedUser,
    /// No secret of this node has signed the token of an anonymous visitor.
    #[error(
        "invalid anonymous token; the secret may have been replaced, so get a new token from POST /v1/visitors"
    )]
    AnonymousSignature,
    /// The token lacks the permission that the route requires.
    #[error("the token lacks the permission {:?}; use a token that has it", .0.as_str())]
    Permission(Permission),
    /// A token with the permission `like` asks for all likes. It can read, so "lacks `read`" would mislead.
    #[error(
        "the token has the permission \"like\", which reads single posts and users but can't export all likes; use a token with the permission \"read\""
    )]
    Export,
    /// The token of a visitor belongs to another user.
    #[error(
        "the token does not belong to user {user:?}; use it only for the likes of its own user"
    )]
    User {
        /// The user of the like.
        user: String,
    },
    /// The JWT of a guest is used for more than counts.
    #[error(
        "the JWT names no user, so it can only read counts; ask for counts without users, or send a JWT with the user in sub or the claim of --jwt-user-claim"
    )]
    Guest,
    /// A request without a token asks for more than counts.
    #[error(
        "without a token, this node shows only counts; send a token, or ask without users: a query without `user`, `among` and `newest`, or a stream with changes=false"
    )]
    NotPublic,
    /// An anonymous visitor asks for the likes of other users, which are not public.
    #[error(
        "anonymous visitors can't see the likes of other users; ask for counts or your own likes, and for a stream with changes=false"
    )]
    OthersHidden,
    /// A visitor asks for other users' likes of a private kind.
    #[error(
        "kind \"{kinds}\" selects private likes, whose users are hidden; ask for counts, your own likes or a kind that is not private. A stream needs changes=false, and no other user"
    )]
    Private {
        /// The selected kinds.
        kinds: String,
    },
    /// A visitor likes a post that has none of the prefixes.
    #[error(
        "visitors can't like post {post:?}; check its id, or ask the operator to add its prefix to --visitor-prefixes"
    )]
    Post {
        /// The post.
        post: String,
    },
    /// A JWT is used for a post that its claim `posts` lacks.
    #[error(
        "the JWT is not for post {post:?}; if this user may like that post, let the site put its id into the claim `posts`. To show only its count, use the claim `counts`"
    )]
    NotInClaim {
        /// The post.
        post: String,
    },
    /// A JWT that is only for some posts is used to read about many.
    #[error("the JWT is only for the posts in its claim `posts`; ask for those posts by their ids")]
    LimitedToPosts,
    /// An anonymous visitor reads about more than the posts that visitors can like, on a node with `--jwt-posts`.
    #[error(
        "anonymous visitors can read only the posts of --visitor-prefixes; ask for such posts by their ids"
    )]
    LimitedToPrefixes,
}

impl Denial {
    /// All values of [`Self::reason`], so that each metric starts at zero.
    pub const REASONS: [&'static str; 16] = [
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
        "private",
        "post",
    ];

    /// Whether the token is valid, but does not allow the request.
    pub fn is_for_valid_token(&self) -> bool {
        matches!(self.reason(), "right" | "user" | "private" | "post")
    }

    /// Whether the node can't tell at present if the token is valid. The client must keep its token, and retry.
    pub const fn is_temporary(&self) -> bool {
        matches!(self, Self::KeysUnavailable | Self::FileMissing)
    }

    /// The `reason` label of the metric.
    pub const fn reason(&self) -> &'static str {
        match self {
            Self::Missing | Self::NotPublic => "missing",
            Self::Malformed => "malformed",
            Self::Unknown => "unknown",
            Self::JwtMalformed => "jwt",
            Self::Key => "key",
            Self::KeysUnavailable | Self::FileMissing => "keys-unavailable",
            Self::Signature | Self::AnonymousSignature => "signature",
            Self::Expired => "expired",
            Self::NotYetValid => "not-yet-valid",
            Self::Issuer => "issuer",
            Self::Audience => "audience",
            Self::Claims | Self::ReservedUser => "claims",
            Self::Permission(_) | Self::Export => "right",
            Self::User { .. } | Self::Guest => "user",
            Self::OthersHidden | Self::Private { .. } => "private",
            Self::Post { .. }
            | Self::NotInClaim { .. }
            | Self::LimitedToPosts
            | Self::LimitedToPrefixes => "post",
        }
    }
}
