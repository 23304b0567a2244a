//! JWTs for tests of their verification.
//!
//! The files in the folder `jwt` were created by PyJWT, an independent implementation. `jwks.json` has the public keys,
//! and `jwts.json` has a JWT for each key and some invalid ones.

use std::fmt::Display;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use ring::hmac;
use serde_json::{Value, json};

/// The secret of the key `h` in `jwks.json`.
pub const SECRET: &[u8] = b"a secret of a test, of 32 bytes.";

/// The public keys of the issuer.
pub const JWKS: &str = include_str!("jwt/jwks.json");

/// A JWKS with an RSA key that is too short.
pub const WEAK_RSA: &str = include_str!("jwt/weak_rsa.json");

/// A JWT from `jwts.json`. Its subject is ann, its issuer `https://issuer.example`, its audience `likewise`, and it
/// expires in 2100.
pub fn golden(name: &str) -> String {
    let all: Value =
        serde_json::from_str(include_str!("jwt/jwts.json")).expect("jwts.json is JSON");
    all[name].as_str().expect("jwts.json has a JWT with this name").to_owned()
}

/// The claims of a valid JWT for `user`, which expires in a few minutes.
pub fn claims(user: &str) -> Value {
    json!({
        "sub": user, "exp": now() + 600, "iss": "https://issuer.example", "aud": "likewise",
    })
}

/// The Unix time in seconds.
pub fn now() -> i64 {
    let since = std::time::UNIX_EPOCH.elapsed().expect("the clock is set");
    since.as_secs().cast_signed()
}

/// A JWT that is signed with the valid secret by HS256.
pub fn signed(claims: &impl Display) -> String {
    signed_by(SECRET, &json!({ "alg": "HS256", "kid": "h" }), claims)
}

/// A JWT that is signed by HMAC-SHA-256, with any header.
pub fn signed_by(secret: &[u8], header: &Value, claims: &impl Display) -> String {
    let part = |value: &dyn Display| URL_SAFE_NO_PAD.encode(value.to_string());
    let message = format!("{}.{}", part(header), part(claims));
    let key = hmac::Key::new(hmac::HMAC_SHA256, secret);
    let signature = hmac::sign(&key, message.as_bytes());
    format!("{message}.{}", URL_SAFE_NO_PAD.encode(signature))
}

/// Replaces a claim, or removes it if the new value is null.
pub fn but(mut claims: Value, name: &str, value: Value) -> Value {
    let fields = claims.as_object_mut().expect("claims are an object");
    match value {
        Value::Null => drop(fields.remove(name)),
        value => drop(fields.insert(name.to_owned(), value)),
    }
    claims
}
