//! Verifies JWTs: signature, issuer, audience and validity period.
//!
//! Sources: RFC 7519 (JWT), RFC 7515 (signatures), RFC 8725 (best practices), RFC 9864 (names of algorithms).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::{Algorithm, Validation, decode, decode_header, get_current_timestamp};
use serde_json::Value;
use serde_json::value::RawValue;

use crate::denial::Denial;
use crate::jwks::Keys;
use crate::permission::{Caller, ClaimedPosts, JwtUser};
use crate::signature;
use crate::verified::{Verified, VerifiedJwts};

/// Tolerated clock skew between issuer and node. JWTs are accepted this much earlier and longer than they say.
pub(crate) const LEEWAY: Duration = Duration::from_secs(30);

/// Verifies JWTs.
pub struct Verifier {
    pub(crate) keys: Keys,
    rules: ClaimRules,
    /// One per supported algorithm, because a JWT must use the algorithm of its key.
    validations: [Validation; 4],
    verified: VerifiedJwts,
}

/// What the claims of a JWT must be.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ClaimRules {
    /// The required issuer, if any.
    pub issuer: Option<String>,
    /// The audiences of this node. A JWT must have one of them.
    pub audiences: Vec<String>,
    /// The claim with the audience, if not `aud`.
    pub audience_claim: Option<String>,
    /// The claim with the user, if not `sub`.
    pub user_claim: Option<String>,
    /// Whether a JWT is only for the posts in its claims `posts` and `counts`. Such a JWT needs no user.
    pub limits_posts: bool,
}

/// The claims of a JWT, by name. Only those that are needed are parsed: others may hold what `Value` refuses, such as a
/// name that JavaScript has cut inside an emoji.
type Claims = BTreeMap<String, Box<RawValue>>;

impl ClaimRules {
    /// Checks the audience and returns the user or the guest. The library checks times and issuer.
    fn caller(&self, claims: &Claims) -> Result<Caller, Denial> {
        let claim = |name: &str| {
            let text = claims.get(name).map_or("null", |claim| claim.get());
            serde_json::from_str::<Value>(text).map_err(|_| Denial::Claims)
        };
        let is_ours = |audience: &Value| self.audiences.iter().any(|ours| audience == ours);
        let is_for_this_node = match claim(self.audience_claim.as_deref().unwrap_or("aud"))? {
            Value::Null => self.audiences.is_empty(),
            // A node without an audience refuses JWTs that have one, as RFC 7519 requires.
            Value::Array(audiences) => audiences.iter().any(is_ours),
            audience => is_ours(&audience),
        };
        if !is_for_this_node {
            return Err(Denial::Audience);
        }
        let ids_in = |name: &str| match claim(name) {
            Ok(Value::Array(ids)) => Some(BTreeSet::from_iter(ids.into_iter().filter_map(id_in))),
            _ => None,
        };
        let with_closed =
            |open| Arc::new(ClaimedPosts { open, closed: ids_in("counts").unwrap_or_default() });
        match claim(self.user_claim.as_deref().unwrap_or("sub"))? {
            // The issuer may sign JWTs without a user for other purposes, so only the claim `posts` makes a guest.
            Value::Null if self.limits_posts => {
                Ok(Caller::Guest(with_closed(ids_in("posts").ok_or(Denial::Claims)?)))
            }
            // A claim that is missing or malformed allows no post. The user can still read and remove their own likes.
            user => Ok(Caller::User(JwtUser {
                id: id_in(user).ok_or(Denial::Claims)?,
                posts: self.limits_posts.then(|| with_closed(ids_in("posts").unwrap_or_default())),
            })),
        }
    }
}

/// An id is a string or an integer.
fn id_in(claim: Value) -> Option<String> {
    match claim {
        Value::String(id) => Some(id),
        // A number that was rounded could be another id.
        Value::Number(id) if !id.is_f64() => Some(id.to_string()),
        _ => None,
    }
}

impl Verifier {
    /// The rules for the claims, as texts to compare.
    pub(crate) fn rules(&self) -> Vec<String> {
        let ClaimRules { issuer, audiences, audience_claim, user_claim, limits_posts } =
            &self.rules;
        let claim = audience_claim.as_deref().unwrap_or("aud");
        // The last audience is the whole list as it was typed, whose order must not matter here.
        let audiences = audiences.iter().flat_map(|audience| audience.split(',')).map(str::trim);
        let mut rules: Vec<String> =
            audiences.map(|audience| format!("{claim} {audience}")).collect();
        rules.push(format!("issuer {}", issuer.as_deref().unwrap_or_default()));
        rules.push(format!("user {}", user_claim.as_deref().unwrap_or("sub")));
        rules.extend(limits_posts.then(|| "posts".to_owned()));
        rules
    }

    /// Accepts JWTs signed with one of `keys`, from `issuer` and for `audience` if they are set.
    pub fn new(keys: Keys, issuer: Option<&str>, audience: Option<&str>) -> Self {
        let issuer = issuer.map(str::to_owned);
        let audiences = audience.into_iter().map(str::to_owned).collect();
        Self::with_rules(keys, &ClaimRules { issuer, audiences, ..ClaimRules::default() })
    }

    /// Accepts JWTs that are signed with one of `keys` and follow `rules`.
    pub(crate) fn with_rules(keys: Keys, rules: &ClaimRules) -> Self {
        signature::install();
        let algorithms = [Algorithm::HS256, Algorithm::RS256, Algorithm::ES256, Algorithm::EdDSA];
        let validations =
            algorithms.map(|algorithm| validation(algorithm, rules.issuer.as_deref()));
        Self { keys, rules: rules.clone(), validations, verified: VerifiedJwts::default() }
    }

    /// Returns the user or the guest who has this JWT.
    pub(crate) fn caller(&self, jwt: &str) -> Result<Caller, Denial> {
        let now = get_current_timestamp();
        self.verified.caller(jwt, now, || {
            let claims = self.verify(jwt)?;
            // The entry in the cache ends at `exp`, without the leeway. After that each request is verified again, so only
            // the library decides when a JWT has expired.
            let expiry = claims.get("exp").and_then(|claim| claim.get().parse::<f64>().ok());
            let expiry = expiry.and_then(|seconds| Duration::try_from_secs_f64(seconds).ok());
            let valid = now..=expiry.unwrap_or_default().as_secs();
            Ok(Verified { caller: self.rules.caller(&claims)?, valid })
        })
    }

    /// Checks the signature, the times and the issuer of a JWT, and returns its claims.
    fn verify(&self, jwt: &str) -> Result<Claims, Denial> {
        // The library does not know the algorithm `none`, so such JWTs fail here.
        let (header, renamed) = match decode_header(jwt) {
            Ok(header) => (header, None),
            Err(_) => {
                let renamed = rename_ed25519(jwt).ok_or(Denial::JwtMalformed)?;
                (decode_header(&renamed).map_err(|_| Denial::JwtMalformed)?, Some(renamed))
            }
        };
        // RFC 7515: reject critical extensions that are not understood. This node understands no extension.
        if header.crit.is_some() {
            return Err(Denial::JwtMalformed);
        }
        let is_of_header = |validation: &&Validation| validation.algorithms.contains(&header.alg);
        let validation = self.validations.iter().find(is_of_header).ok_or(Denial::Key)?;
        let mut denial = Denial::Key;
        for key in self.keys.matching(header.alg, header.kid.as_deref()) {
            let decoded = match &renamed {
                None => decode::<Claims>(jwt, &key.verifying, validation),
                Some(renamed) => {
                    // The signature covers the original header, so the key must carry that header to the verification.
                    let signed = jwt.split('.').next().unwrap_or_default();
                    let key = signature::with_signed_header(&key.verifying, signed);
                    decode::<Claims>(renamed, &key, validation)
                }
            };
            match decoded {
                Ok(decoded) => return Ok(decoded.claims),
                Err(error) => denial = denied(error.kind()),
            }
            // The signature is checked first: if anything else is wrong, no other key can help.
            if denial != Denial::Signature {
                break;
            }
        }
        Err(denial)
    }
}

/// Returns a copy of the JWT whose header says `EdDSA` instead of `Ed25519`, or `None` for any other algorithm.
/// RFC 9864 has introduced the name `Ed25519`, and the library does not know that name.
fn rename_ed25519(jwt: &str) -> Option<String> {
    let (header, rest) = jwt.split_once('.')?;
    let mut header: Value = serde_json::from_slice(&URL_SAFE_NO_PAD.decode(header).ok()?).ok()?;
    let algorithm = header.get_mut("alg").filter(|name| *name == "Ed25519")?;
    *algorithm = "EdDSA".into();
    Some(format!("{}.{rest}", URL_SAFE_NO_PAD.encode(header.to_string())))
}

fn validation(algorithm: Algorithm, issuer: Option<&str>) -> Validation {
    let mut validation = Validation::new(algorithm);
    let mut required = vec!["exp"];
    validation.leeway = LEEWAY.as_secs();
    validation.validate_nbf = true;
    if let Some(issuer) = issuer {
        validation.set_issuer(&[issuer]);
        required.push("iss");
    }
    // `ClaimRules` checks the audience, which may be in another claim.
    validation.validate_aud = false;
    validation.set_required_spec_claims(&required);
    validation
}

fn denied(error: &ErrorKind) -> Denial {
    match error {
        ErrorKind::InvalidSignature => Denial::Signature,
        ErrorKind::ExpiredSignature => Denial::Expired,
        ErrorKind::ImmatureSignature => Denial::NotYetValid,
        ErrorKind::InvalidIssuer => Denial::Issuer,
        ErrorKind::MissingRequiredClaim(claim) if claim == "iss" => Denial::Issuer,
        ErrorKind::MissingRequiredClaim(_)
        | ErrorKind::InvalidClaimFormat(_)
        | ErrorKind::Json(_) => Denial::Claims,
        // Mostly invalid base64url.
        _ => Denial::JwtMalformed,
    }
}

#[cfg(test)]
mod tests;
