//! JWKS files: accepted, ignored and invalid keys. Errors never quote a secret.

use likewise_harness::jwt::{JWKS, WEAK_RSA};

use super::*;

/// 32 bytes.
const SECRET: &str = r#""k":"c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0LTMyLWI""#;
const POINT: &str = r#""crv":"Ed25519","x":"A6EHv_POEL4dcN0Y50vAmWfk1jCbpQ1fHdyGZBJVMbg""#;

fn parse(text: &str) -> Result<Keys, String> {
    Keys::parse(Path::new("FILE"), text.as_bytes()).map_err(|error| error.to_string())
}

fn keys(inside: &[&str]) -> Result<Keys, String> {
    let keys: Vec<String> = inside.iter().map(|key| format!("{{{key}}}")).collect();
    parse(&format!("{{\"keys\":[{}]}}", keys.join(",")))
}

#[test]
fn each_type_of_key_is_for_one_algorithm() {
    let keys = parse(JWKS).unwrap();
    assert_eq!((keys.count(), keys.skipped.len()), (5, 0));
    for (algorithm, id, all) in [
        (Algorithm::HS256, "h", 1),
        (Algorithm::RS256, "r", 1),
        (Algorithm::ES256, "p", 1),
        (Algorithm::EdDSA, "e", 2),
        (Algorithm::EdDSA, "n", 2),
    ] {
        assert_eq!(keys.matching(algorithm, Some(id)).count(), 1);
        assert_eq!(keys.matching(algorithm, None).count(), all);
        assert_eq!(keys.matching(algorithm, Some("other")).count(), 0);
    }
    for other in [Algorithm::HS512, Algorithm::RS512, Algorithm::PS256, Algorithm::ES384] {
        assert_eq!(keys.matching(other, None).count(), 0);
    }
}

#[test]
fn keys_for_other_purposes_are_ignored() {
    let good = format!("\"kty\":\"oct\",{SECRET}");
    for other in [
        format!("\"kty\":\"oct\",\"alg\":\"HS512\",{SECRET}"),
        format!("\"kty\":\"oct\",\"alg\":\"A256GCM\",{SECRET}"),
        format!("\"kty\":\"oct\",\"use\":\"enc\",{SECRET}"),
        format!("\"kty\":\"oct\",\"key_ops\":[\"sign\"],{SECRET}"),
        format!("\"kty\":\"OKP\",\"alg\":\"ES256\",{POINT}"),
        r#""kty":"OKP","crv":"X25519","x":"AA""#.to_owned(),
        r#""kty":"OKP","crv":"Ed448","x":"AA""#.to_owned(),
        r#""kty":"EC","crv":"P-384","x":"AA","y":"AA""#.to_owned(),
        r#""kty":"EC","crv":"secp256k1","x":"AA","y":"AA""#.to_owned(),
        r#""kty":"RSA","alg":"RS512","n":"AA","e":"AQAB""#.to_owned(),
        r#""kty":"LWE","x":[1]"#.to_owned(),
    ] {
        let found = keys(&[&good, &other]).unwrap_or_else(|error| panic!("{other}: {error}"));
        assert_eq!(found.skipped, [format!("key 2 is not for {ALGORITHMS} signatures")], "{other}");
        assert_eq!(found.count(), 1);
        let alone = keys(&[&other]).err().unwrap();
        assert!(alone.starts_with("JWKS file FILE has no key for HS256"), "{alone}");
    }
}

#[test]
fn unusable_keys_are_skipped_and_not_quoted() {
    let secret = |k: &str| format!("\"kty\":\"oct\",\"k\":\"{k}\"");
    for (key, expected) in [
        (secret(&"A".repeat(42)), "key 2 is a secret of 31 bytes; HS256 needs at least 32"),
        (secret("c2VjcmV0LXNlY3JldC1zZWNyZXQtc2VjcmV0LTMyLWI="), "key 2 is not valid base64url"),
        (secret("c2VjcmV0 secret"), "key 2 is not valid base64url"),
        (r#""kty":"oct""#.to_owned(), "key 2 has no k"),
        (r#""kty":"oct","k":["c2VjcmV0"]"#.to_owned(), "key 2 has no k"),
        (r#""kty":"RSA","n":"c2VjcmV0""#.to_owned(), "key 2 lacks n or e"),
        (r#""kid":"c2VjcmV0""#.to_owned(), "key 2 has no kty"),
        (r#""kty":"OKP","crv":"Ed25519","x":"c2VjcmV0""#.to_owned(), "key 2 has an x of 6 bytes"),
        (r#""kty":"RSA","n":"","e":"AQAB""#.to_owned(), "key 2 is an RSA key of 0 bits"),
        (r#""kty":"oct","kid":7"#.to_owned(), "key 2 is not a valid JWK"),
        (
            r#""kty":"EC","crv":"P-256","x":"AA","y":"AA""#.to_owned(),
            "key 2 has an x and a y of 2 bytes",
        ),
    ] {
        let good = format!("\"kty\":\"oct\",{SECRET}");
        let found = keys(&[&good, &key]).unwrap_or_else(|error| panic!("{key}: {error}"));
        let [problem] = found.skipped.as_slice() else { panic!("{key}: {:?}", found.skipped) };
        assert!(problem.starts_with(expected), "{key}: {problem}");
        assert!(!problem.contains("c2VjcmV0"), "{problem}");
    }
    for text in
        ["", "{}", "\"c2VjcmV0\"", "{\"keys\":\"c2VjcmV0\"}", "{\"keys\":[c2VjcmV0]}", "\u{0}"]
    {
        let error = parse(text).err().unwrap();
        assert!(
            error.starts_with("JWKS file FILE: line ") && !error.contains("c2VjcmV0"),
            "{error}"
        );
    }
    assert!(parse("{\"keys\":[]}").err().unwrap().contains("has no key"));
}

#[test]
fn a_set_without_a_usable_key_says_why_for_each_key() {
    let error = keys(&[r#""kty":"oct""#, r#""kty":"RSA""#]).err().unwrap();
    assert!(error.ends_with("key 1 has no k, a string; copy the key again; key 2 lacks n or e, two strings; copy the key again"), "{error}");
    for (text, is_set) in [(r#"{"keys":[]}"#, true), (r#"{"keys":[{}]}"#, true), ("{}", false)] {
        let error = Keys::parse(Path::new("FILE"), text.as_bytes()).err().unwrap();
        assert_eq!(error.lacks_usable_key(), is_set, "{text}: {error}");
    }
}

#[test]
fn an_invalid_file_keeps_only_the_keys_that_it_still_has() {
    let all = parse(JWKS).unwrap();
    let set: Value = serde_json::from_str(JWKS).unwrap();
    let ids_in = |text: String| {
        assert!(parse(&text).is_err(), "{text}");
        Vec::from_iter(all.still_in(text.as_bytes()).keys.into_iter().filter_map(|key| key.id))
    };
    let [secret, rsa] = [&set["keys"][0], &set["keys"][1]];
    assert_eq!(ids_in(format!("{JWKS},")).len(), all.count());
    assert_eq!(ids_in(format!("{{\"keys\":[{rsa},]}}")), ["r"]);
    for comment in [format!("  // {rsa},"), format!("#{rsa},"), format!("/*\n{rsa},\n*/")] {
        assert_eq!(ids_in(format!("{{\"keys\":[\n{comment}\n{secret}]}}")), ["h"], "{comment}");
    }
    assert_eq!(ids_in(String::new()), [""; 0]);
}

/// The key of `jwks.json`, with another modulus or exponent.
fn rsa(modulus: Option<&str>, exponent: &str) -> Result<Keys, String> {
    let set: Value = serde_json::from_str(JWKS).unwrap();
    let modulus = modulus.unwrap_or_else(|| set["keys"][1]["n"].as_str().unwrap());
    keys(&[&format!("\"kty\":\"RSA\",\"n\":\"{modulus}\",\"e\":\"{exponent}\"")])
}

#[test]
fn the_length_of_rsa_keys_is_limited() {
    let error = parse(WEAK_RSA).err().unwrap();
    assert!(error.contains("key 1 is an RSA key of 1024 bits; use 2048 to 8192"), "{error}");
    let long = format!("{}8", "_".repeat(1_366));
    assert!(rsa(Some(&long), "AQAB").err().unwrap().contains("of 8200 bits"));
    // Leading zeros don't make a key longer.
    assert!(
        rsa(Some(&format!("AAAA{}", "_".repeat(340))), "AQAB")
            .err()
            .unwrap()
            .contains("of 2040 bits")
    );
    assert!(rsa(None, "AQAB").is_ok() && rsa(None, "AAEAAQ").is_ok() && rsa(None, "Aw").is_ok());
    for exponent in ["", "AA", "AQ", "AQAA", "__________8"] {
        assert!(
            rsa(None, exponent).err().unwrap().contains("key 1 is not a valid RSA key"),
            "{exponent}"
        );
    }
}

#[test]
fn the_number_of_keys_is_limited() {
    let key = format!("\"kty\":\"oct\",{SECRET}");
    let many = vec![key.as_str(); KEYS_MAX];
    assert_eq!(keys(&many).unwrap().count(), KEYS_MAX);
    let found = keys(&[many.as_slice(), &[&key]].concat()).unwrap();
    assert_eq!(
        (found.count(), found.skipped[0].as_str()),
        (16, "key 17 exceeds the limit of 16 keys")
    );
}
