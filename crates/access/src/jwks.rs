//! The JWKS file: the keys of JWTs, as issuers publish them.
//!
//! Sources: RFC 7517 (JWK), RFC 7518 (HMAC, RSA and EC keys), RFC 8037 (Ed25519 keys). Each key is used with one
//! algorithm only: the one for its type. This prevents algorithm confusion, where an attacker signs with HS256 and uses
//! the text of a public RSA key as the secret.
//!
//! An issuer may add a key that a node can't use. The node skips it, as RFC 7517 requires, and uses the others.

use std::path::Path;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::jwk::{AlgorithmParameters, EllipticCurve, Jwk, KeyAlgorithm};
use jsonwebtoken::jwk::{KeyOperations, PublicKeyUse};
use jsonwebtoken::{Algorithm, DecodingKey, DecodingKeyKind};
use serde::Deserialize;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::file_error::{AccessFileError, FileKind};

/// Usable keys. Further ones are skipped: a JWT without a key id is tried with each of them.
pub(crate) const KEYS_MAX: usize = 16;

/// Minimum bytes of an HS256 secret, as RFC 7518 requires. A shorter one is skipped.
pub(crate) const SECRET_BYTES_MIN: usize = 32;

/// Random bytes in the id of a generated key. The id only tells the few keys of one file apart.
const KEY_ID_BYTES: usize = 6;

/// Minimum bits of an RSA modulus. A shorter one is skipped: such keys have been broken.
pub(crate) const RSA_BITS_MIN: usize = 2_048;

/// Maximum bits of an RSA modulus. A longer one is skipped: it would slow down every request.
pub(crate) const RSA_BITS_MAX: usize = 8_192;

/// Bytes of an Ed25519 public key.
pub(crate) const ED25519_BYTES: usize = 32;

/// Bytes of a public key on the curve P-256: a format byte, and two coordinates.
const P256_BYTES: usize = 65;

/// The algorithms of JWTs that a node accepts, for messages.
pub(crate) const ALGORITHMS: &str = "HS256, RS256, ES256 or EdDSA";

/// The keys of JWTs. There is no `Debug`, so that they can't be logged.
#[derive(Default)]
pub struct Keys {
    keys: Vec<Key>,
    /// Why other keys are skipped, as in "key 2 has no kty".
    pub(crate) skipped: Vec<String>,
    /// The SHA-256 hash of the set, which tells whether it has changed.
    pub(crate) hash: [u8; 32],
}

/// A key.
#[derive(Clone)]
pub(crate) struct Key {
    /// The key id, if any.
    id: Option<String>,
    /// The only algorithm that it is used with.
    pub(crate) algorithm: Algorithm,
    /// The key material.
    pub(crate) verifying: DecodingKey,
    /// The field of the JWK that tells this key from all others: `k`, `n` or `x`.
    text: String,
}

/// A JWK Set. Its keys are decoded one by one, because one that is not valid must not affect the others.
#[derive(Deserialize)]
struct KeySet {
    keys: Vec<Value>,
}

/// The text of a JWKS file with a new HS256 key, for a site that signs its own JWTs.
///
/// The text is one line, so that it also fits into an environment variable.
///
/// # Errors
/// If the system has no random numbers.
pub fn generate() -> Result<String, getrandom::Error> {
    let mut secret = [0; SECRET_BYTES_MIN];
    let mut id = [0; KEY_ID_BYTES];
    getrandom::fill(&mut secret)?;
    getrandom::fill(&mut id)?;
    let (secret, id) = (URL_SAFE_NO_PAD.encode(secret), URL_SAFE_NO_PAD.encode(id));
    let key = json!({ "kty": "oct", "alg": "HS256", "kid": id, "k": secret });
    Ok(format!("{}\n", json!({ "keys": [key] })))
}

impl Keys {
    /// The id and the bytes of each key, which don't depend on the layout of the file.
    pub(crate) fn contents(&self) -> impl Iterator<Item = Vec<u8>> {
        self.keys.iter().map(|key| {
            let id = key.id.as_deref().unwrap_or_default().as_bytes();
            match key.verifying.kind() {
                DecodingKeyKind::SecretOrDer(bytes) => [id, bytes].join(&0),
                DecodingKeyKind::RsaModulusExponent { n, e } => [id, n, e].join(&0),
            }
        })
    }

    /// Parses a JWK Set. `file` is only for errors.
    pub fn parse(file: &Path, bytes: &[u8]) -> Result<Self, AccessFileError> {
        Self::of_kind(FileKind::Jwks, file, bytes)
    }

    /// Parses a JWK Set from a file or a URL.
    pub(crate) fn of_kind(
        kind: FileKind,
        source: &Path,
        bytes: &[u8],
    ) -> Result<Self, AccessFileError> {
        // The message of the decoder may quote a key, so report only the position.
        let set: KeySet = serde_json::from_slice(bytes).map_err(|error| {
            let position = format!("line {}, column {}", error.line(), error.column());
            let remedy = match kind {
                FileKind::JwksUrl => "use the URL that the issuer names as its `jwks_uri`",
                _ => {
                    "a plain secret or a PEM key does not work. Copy the JWK Set from the issuer, or \
                     create a key for your own login with `likewise keygen --jwt FILE`"
                }
            };
            let problem = format!(r#"is not part of a valid JWK Set, {{"keys": [...]}}; {remedy}"#);
            kind.wrong_at(source, position, problem)
        })?;
        let mut found = Self { hash: Sha256::digest(bytes).into(), ..Self::default() };
        for (number, jwk) in (1..).zip(set.keys) {
            match Key::of_json(jwk) {
                Ok(_) if found.keys.len() == KEYS_MAX => {
                    found
                        .skipped
                        .push(format!("key {number} exceeds the limit of {KEYS_MAX} keys"));
                }
                Ok(key) => found.keys.push(key),
                Err(problem) => found.skipped.push(format!("key {number} {problem}")),
            }
        }
        if found.keys.is_empty() {
            let why = match found.skipped.as_slice() {
                [] => "the list of keys is empty".to_owned(),
                skipped => skipped[..skipped.len().min(KEYS_MAX)].join("; "),
            };
            let problem = format!("has no key for {ALGORITHMS}: {why}");
            return Err(kind.no_usable_key(source, problem));
        }
        Ok(found)
    }

    /// Those of the keys whose text is still in a file that is no valid JWK Set, and is not commented out there.
    pub(crate) fn still_in(&self, bytes: &[u8]) -> Self {
        let text = without_comments(&String::from_utf8_lossy(bytes));
        let keys = self.keys.iter().filter(|key| text.contains(&key.text));
        Self { keys: keys.cloned().collect(), ..Self::default() }
    }

    /// Warns of each key that was skipped.
    pub(crate) fn log_skipped(&self) {
        for problem in &self.skipped {
            tracing::warn!("skipping a key of the JWT issuer: {problem}");
        }
    }

    /// The number of keys.
    pub fn count(&self) -> usize {
        self.keys.len()
    }

    /// The keys that may verify a JWT with this header. A key id only narrows the search: a key
    /// without an id, or a JWT without one, matches all.
    pub(crate) fn matching<'a>(
        &'a self,
        algorithm: Algorithm,
        id: Option<&'a str>,
    ) -> impl Iterator<Item = &'a Key> {
        self.keys.iter().filter(move |key| {
            let named = key.id.as_deref().zip(id).is_none_or(|(known, wanted)| known == wanted);
            key.algorithm == algorithm && named
        })
    }
}

impl Key {
    /// Decodes a JWK. The error says what is wrong and what to do, without quoting the key.
    fn of_json(jwk: Value) -> Result<Self, String> {
        let jwk: Jwk = serde_json::from_value(jwk)
            .map_err(|_| "is not a valid JWK; copy the key again".to_owned())?;
        // `names` has the values that the optional field `alg` of such a key may have.
        let (algorithm, names, text): (_, &[_], _) = match &jwk.algorithm {
            AlgorithmParameters::OctetKey(key) => {
                (Algorithm::HS256, &[KeyAlgorithm::HS256], &key.value)
            }
            AlgorithmParameters::RSA(key) => (Algorithm::RS256, &[KeyAlgorithm::RS256], &key.n),
            AlgorithmParameters::EllipticCurve(key) if key.curve == EllipticCurve::P256 => {
                (Algorithm::ES256, &[KeyAlgorithm::ES256], &key.x)
            }
            // `Ed25519` (RFC 9864) is unknown to the decoder, and no other algorithm has this curve.
            AlgorithmParameters::OctetKeyPair(key) if key.curve == EllipticCurve::Ed25519 => {
                (Algorithm::EdDSA, &[KeyAlgorithm::EdDSA, KeyAlgorithm::UNKNOWN_ALGORITHM], &key.x)
            }
            AlgorithmParameters::Other(other) => return Err(incomplete(other.fields.get("kty"))),
            _ => return Err(unsupported()),
        };
        let is_named = jwk.common.key_algorithm.is_none_or(|name| names.contains(&name));
        if !is_named || !is_for_signatures(&jwk) {
            return Err(unsupported());
        }
        let verifying = DecodingKey::from_jwk(&jwk).map_err(|_| {
            "is not valid base64url; copy the key again, without spaces and =".to_owned()
        })?;
        let verifying = check_strength(verifying)?;
        Ok(Self { id: jwk.common.key_id, algorithm, verifying, text: text.clone() })
    }
}

/// JSON has no comments, but people who disable a key often use those of other languages: lines that begin with `#` or `//`,
/// and all between `/*` and `*/`.
fn without_comments(text: &str) -> String {
    let is_comment = |line: &str| line.starts_with('#') || line.starts_with("//");
    let lines = Vec::from_iter(text.lines().filter(|line| !is_comment(line.trim_start())));
    let text = lines.join("\n");
    let before_comment = |part| str::split(part, "/*").next().unwrap_or_default();
    text.split("*/").map(before_comment).collect()
}

fn unsupported() -> String {
    format!("is not for {ALGORITHMS} signatures")
}

/// Whether the key is meant for signatures, or does not specify its use.
fn is_for_signatures(jwk: &Jwk) -> bool {
    let usage = jwk.common.public_key_use.as_ref();
    let operations = jwk.common.key_operations.as_ref();
    usage.is_none_or(|usage| *usage == PublicKeyUse::Signature)
        && operations.is_none_or(|all| all.contains(&KeyOperations::Verify))
}

/// The problem of a key that the decoder does not recognize: it has an unknown type, or lacks a field.
fn incomplete(kind: Option<&Value>) -> String {
    match kind.and_then(Value::as_str) {
        None => "has no kty; copy the key again".to_owned(),
        Some("oct") => "has no k, a string; copy the key again".to_owned(),
        Some("RSA") => "lacks n or e, two strings; copy the key again".to_owned(),
        // Unknown curves end up here too.
        Some(_) => unsupported(),
    }
}

/// Returns the key if it is strong enough.
fn check_strength(key: DecodingKey) -> Result<DecodingKey, String> {
    use jsonwebtoken::AlgorithmFamily::{Ec, Ed, Hmac, Rsa};
    match (key.family(), key.kind()) {
        (Hmac, DecodingKeyKind::SecretOrDer(secret)) if secret.len() < SECRET_BYTES_MIN => {
            Err(format!(
                "is a secret of {} bytes; HS256 needs at least {SECRET_BYTES_MIN} random bytes",
                secret.len()
            ))
        }
        (Ed, DecodingKeyKind::SecretOrDer(point)) if point.len() != ED25519_BYTES => Err(format!(
            "has an x of {} bytes instead of {ED25519_BYTES}; copy the key again",
            point.len()
        )),
        (Ec, DecodingKeyKind::SecretOrDer(point)) if point.len() != P256_BYTES => Err(format!(
            "has an x and a y of {} bytes instead of {}; copy the key again",
            point.len() - 1,
            P256_BYTES - 1
        )),
        (Rsa, DecodingKeyKind::RsaModulusExponent { n, e }) => rsa(n, e),
        (Hmac | Ed | Ec, DecodingKeyKind::SecretOrDer(_)) => Ok(key),
        (Ec | Rsa | Hmac | Ed, _) => unreachable!("the decoder never returns this combination"),
    }
}

fn rsa(modulus: &[u8], exponent: &[u8]) -> Result<DecodingKey, String> {
    // Some issuers include a leading zero byte, which signature verification rejects.
    let (modulus, exponent) = (without_zeros(modulus), without_zeros(exponent));
    let unused = modulus.first().map_or(0, |first| first.leading_zeros() as usize);
    let bits = 8 * modulus.len() - unused;
    if !(RSA_BITS_MIN..=RSA_BITS_MAX).contains(&bits) {
        return Err(format!(
            "is an RSA key of {bits} bits; use {RSA_BITS_MIN} to {RSA_BITS_MAX} bits"
        ));
    }
    let is_odd = |number: &[u8]| number.last().is_some_and(|last| last & 1 == 1);
    let is_small = exponent.len() <= 4;
    if !is_odd(modulus) || !is_odd(exponent) || !is_small || exponent == [1] {
        return Err(
            "is not a valid RSA key: n and e must be odd, and e is usually AQAB; copy the key again".to_owned()
        );
    }
    Ok(DecodingKey::from_rsa_raw_components(modulus, exponent))
}

fn without_zeros(number: &[u8]) -> &[u8] {
    let zeros = number.iter().take_while(|&&byte| byte == 0).count();
    &number[zeros..]
}

#[cfg(test)]
mod tests;
