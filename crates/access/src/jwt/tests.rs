//! JWTs created by another implementation, and our own with one thing wrong.

use std::path::Path;

use likewise_harness::jwt::{JWKS, SECRET, but, claims, golden, now, signed, signed_by};
use serde_json::{Value, json};

use super::*;

const ISSUER: &str = "https://issuer.example";

fn keys(text: &str) -> Keys {
    Keys::parse(Path::new("FILE"), text.as_bytes()).unwrap_or_else(|error| panic!("{error}"))
}

fn verifier() -> Verifier {
    Verifier::new(keys(JWKS), Some(ISSUER), Some("likewise"))
}

fn ann() -> Result<Caller, Denial> {
    Ok(Caller::User("ann".into()))
}

#[test]
fn jwts_of_another_implementation_are_accepted() {
    for algorithm in ["HS256", "RS256", "ES256", "EdDSA", "Ed25519"] {
        assert_eq!(verifier().caller(&golden(algorithm)), ann(), "{algorithm}");
    }
    assert_eq!(verifier().caller(&signed(&claims("ann"))), ann());
}

#[test]
fn a_jwt_must_use_the_algorithm_of_its_key() {
    for (name, denial) in [
        ("none", Denial::JwtMalformed),
        ("RS512", Denial::Key),
        ("HS512", Denial::Key),
        // HS256, signed with the text of the public RSA key.
        ("confused_pem", Denial::Key),
        ("confused_n", Denial::Signature),
        ("crit", Denial::JwtMalformed),
    ] {
        assert_eq!(verifier().caller(&golden(name)), Err(denial), "{name}");
    }
    // The same holds if there is only the RSA key and the JWT has no key id.
    let set: Value = serde_json::from_str(JWKS).unwrap();
    let only_rsa = json!({ "keys": [set["keys"][1]] }).to_string();
    let verifier = Verifier::new(keys(&only_rsa), None, Some("likewise"));
    assert_eq!(verifier.caller(&golden("RS256")), ann());
    for name in ["confused_pem", "confused_n", "HS256", "EdDSA"] {
        assert_eq!(verifier.caller(&golden(name)), Err(Denial::Key), "{name}");
    }
}

/// The header that was signed counts, not the one that the library gets.
#[test]
fn a_changed_header_makes_the_signature_invalid() {
    let jwt = golden("Ed25519");
    let (header, rest) = jwt.split_once('.').unwrap();
    let header = String::from_utf8(URL_SAFE_NO_PAD.decode(header).unwrap()).unwrap();
    for (from, to) in [("Ed25519", "EdDSA"), ("JWT", "JWS")] {
        let header = URL_SAFE_NO_PAD.encode(header.replace(from, to));
        assert_eq!(verifier().caller(&format!("{header}.{rest}")), Err(Denial::Signature), "{to}");
    }
}

#[test]
fn a_jwt_is_accepted_within_its_validity_period_and_the_leeway() {
    let leeway = i64::try_from(LEEWAY.as_secs()).unwrap();
    let at = |name, time: i64| verifier().caller(&signed(&but(claims("ann"), name, json!(time))));
    assert_eq!(at("exp", now() - leeway + 20), ann());
    assert_eq!(at("exp", now() - leeway - 2), Err(Denial::Expired));
    assert_eq!(at("exp", 0), Err(Denial::Expired));
    assert_eq!(at("exp", -1), Err(Denial::Claims));
    assert_eq!(at("nbf", now() + leeway - 2), ann());
    assert_eq!(at("nbf", now() + leeway + 20), Err(Denial::NotYetValid));
    assert_eq!(at("nbf", i64::MAX), Err(Denial::NotYetValid));
}

#[test]
fn required_claims_must_be_present_and_valid() {
    for (name, value, denial) in [
        ("exp", Value::Null, Denial::Claims),
        ("exp", json!("4102444800"), Denial::Claims),
        ("exp", json!({}), Denial::Claims),
        ("exp", json!(1e300), Denial::Claims),
        ("nbf", json!("0"), Denial::Claims),
        ("sub", Value::Null, Denial::Claims),
        ("sub", json!(1.5), Denial::Claims),
        ("sub", json!(1e20), Denial::Claims),
        ("sub", json!(true), Denial::Claims),
        ("sub", json!(["ann"]), Denial::Claims),
        ("iss", Value::Null, Denial::Issuer),
        ("iss", json!("https://issuer.example/"), Denial::Issuer),
        ("aud", Value::Null, Denial::Audience),
        ("aud", json!("Likewise"), Denial::Audience),
        ("aud", json!(["others", "more"]), Denial::Audience),
        ("aud", json!([]), Denial::Audience),
    ] {
        let jwt = signed(&but(claims("ann"), name, value.clone()));
        assert_eq!(verifier().caller(&jwt), Err(denial), "{name} {value}");
    }
    let both = but(claims("ann"), "aud", json!(["others", "likewise"]));
    assert_eq!(verifier().caller(&signed(&both)), ann());
}

#[test]
fn other_claims_may_hold_any_json() {
    for other in [r#""\ud83d""#.to_owned(), "9".repeat(400)] {
        let claims = claims("ann").to_string().replacen('{', &format!(r#"{{"name":{other},"#), 1);
        assert_eq!(verifier().caller(&signed(&claims)), ann());
    }
}

#[test]
fn an_integer_is_the_user_with_these_digits() {
    for id in [json!(0), json!(-7), json!(u64::MAX)] {
        let jwt = signed(&but(claims("ann"), "sub", id.clone()));
        assert_eq!(verifier().caller(&jwt), Ok(Caller::User(id.to_string().as_str().into())));
    }
}

#[test]
fn configured_claims_replace_sub_and_aud() {
    let rules = ClaimRules {
        issuer: None,
        audiences: vec!["likewise".to_owned(), "app".to_owned()],
        audience_claim: Some("client_id".to_owned()),
        user_claim: Some("https://shop.example/id".to_owned()),
        limits_posts: false,
    };
    let user = |claims| Verifier::with_rules(keys(JWKS), &rules).caller(&signed(&claims));
    let own = json!({ "exp": now() + 600, "client_id": "app", "https://shop.example/id": "ann" });
    assert_eq!(user(own.clone()), ann());
    assert_eq!(user(but(own, "aud", json!("account"))), ann());
    assert_eq!(user(claims("ann")), Err(Denial::Audience));
    assert_eq!(user(but(claims("ann"), "client_id", json!("app"))), Err(Denial::Claims));
}

#[test]
fn a_guest_needs_the_setting_and_a_list_of_posts() {
    let caller = |limits_posts, claims: Value| {
        let rules = ClaimRules { limits_posts, ..ClaimRules::default() };
        let jwt = signed(&but(claims, "exp", json!(now() + 600)));
        Verifier::with_rules(keys(JWKS), &rules).caller(&jwt)
    };
    let one = |id: &str| BTreeSet::from([id.to_owned()]);
    let guest = Caller::Guest(Arc::new(ClaimedPosts { open: one("a"), closed: one("7") }));
    let without_user = json!({ "posts": ["a"], "counts": [7] });
    for claims in [without_user, json!({ "sub": null, "posts": ["a"], "counts": [7] })] {
        assert_eq!(caller(true, claims.clone()), Ok(guest.clone()));
        assert_eq!(caller(false, claims), Err(Denial::Claims));
    }
    for claims in [json!({}), json!({ "posts": "a" }), json!({ "sub": 1.5, "posts": ["a"] })] {
        assert_eq!(caller(true, claims), Err(Denial::Claims));
    }
}

#[test]
fn without_settings_any_issuer_is_accepted_but_no_audience() {
    let verifier = Verifier::new(keys(JWKS), None, None);
    let unmarked = but(but(claims("ann"), "aud", Value::Null), "iss", Value::Null);
    assert_eq!(verifier.caller(&signed(&unmarked)), ann());
    assert_eq!(verifier.caller(&signed(&but(unmarked, "iss", json!("x")))), ann());
    assert_eq!(verifier.caller(&signed(&claims("ann"))), Err(Denial::Audience));
}

#[test]
fn any_change_invalidates_the_signature() {
    let jwt = signed(&claims("ann"));
    let parts: Vec<&str> = jwt.split('.').collect();
    let other = signed(&claims("bob"));
    let other: Vec<&str> = other.split('.').collect();
    let mixed = [parts[0], other[1], parts[2]].join(".");
    assert_eq!(verifier().caller(&mixed), Err(Denial::Signature));
    let bare = format!("{}.{}.", parts[0], parts[1]);
    assert_eq!(verifier().caller(&bare), Err(Denial::Signature));
    let header = json!({ "alg": "HS256", "kid": "h" });
    let forged = signed_by(b"another secret of 32 bytes......", &header, &claims("ann"));
    assert_eq!(verifier().caller(&forged), Err(Denial::Signature));
    // An invalid signature hides all other errors.
    let old = but(claims("ann"), "exp", json!(0));
    assert_eq!(verifier().caller(&signed_by(b"x", &header, &old)), Err(Denial::Signature));
}

#[test]
fn a_jwt_without_a_key_id_is_tried_with_all_keys() {
    let by = |header| verifier().caller(&signed_by(SECRET, &header, &claims("ann")));
    assert_eq!(by(json!({ "alg": "HS256" })), ann());
    assert_eq!(by(json!({ "alg": "HS256", "kid": "H" })), Err(Denial::Key));
    assert_eq!(by(json!({ "alg": "HS256", "kid": "r" })), Err(Denial::Key));
    assert_eq!(by(json!({ "alg": "HS256", "kid": 1 })), Err(Denial::JwtMalformed));
    // During a key rotation two keys are valid, here without ids.
    let set: Value = serde_json::from_str(JWKS).unwrap();
    let (new, old) = (
        json!({ "kty": "oct", "k": "bmV3".repeat(12) }),
        but(set["keys"][0].clone(), "kid", Value::Null),
    );
    let verifier =
        Verifier::new(keys(&json!({ "keys": [new, old] }).to_string()), None, Some("likewise"));
    for header in [json!({ "alg": "HS256" }), json!({ "alg": "HS256", "kid": "h" })] {
        assert_eq!(verifier.caller(&signed_by(SECRET, &header, &claims("ann"))), ann());
        assert_eq!(verifier.caller(&signed_by(&b"new".repeat(12), &header, &claims("ann"))), ann());
        assert_eq!(
            verifier.caller(&signed_by(b"x", &header, &claims("ann"))),
            Err(Denial::Signature)
        );
    }
}

#[test]
fn malformed_jwts_are_refused() {
    for text in ["", ".", "..", "...", "a.b", "a.b.c", "a.b.c.d", "e30.e30.", "bnVsbA.e30.e30"] {
        assert_eq!(verifier().caller(text), Err(Denial::JwtMalformed), "{text}");
    }
}
