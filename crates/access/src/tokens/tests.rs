//! Tokens files, valid and invalid. Errors never quote a secret.

use super::*;

fn parse(text: &str) -> Result<Tokens, String> {
    Tokens::parse(Path::new("FILE"), text.as_bytes()).map_err(|error| error.to_string())
}

/// A token and the hash of it that `printf %s TOKEN | sha256sum` gives.
const TOKEN: &str = "a-token-of-our-own-with-32-bytes";
const HASH: &str = "2cff189d46b24af69f3a7d337c195aa51f55940f9576e913614510dd5e535d75";

fn token_caller(permission: Permission, name: &str) -> Option<Caller> {
    Some(Caller::Token { permission, name: name.to_owned() })
}

#[test]
fn generated_tokens_are_found_with_permission_and_name() {
    let made = Permission::ALL
        .map(|permission| (permission, make(permission, permission.as_str()).unwrap()));
    let text: String = made.iter().map(|(_, made)| format!("{}\n", made.line)).collect();
    let tokens = parse(&text).unwrap();
    for (permission, made) in &made {
        assert_eq!(tokens.find(&made.token), token_caller(*permission, permission.as_str()));
        assert!(!made.line.contains(&made.token[PREFIX.len()..]), "the line contains the token");
        assert!(crate::is_token(&made.token));
        let cut = &made.token[..made.token.len() - 1];
        assert_eq!(tokens.find(cut), None);
        assert_eq!(tokens.find(&made.token.to_uppercase()), None);
    }
    assert_ne!(made[0].1.token, make(Permission::Read, "").unwrap().token);
    assert_eq!(make(Permission::Read, "").unwrap().line.split(' ').count(), 2);
}

#[test]
fn tokens_hashed_by_other_tools_are_found() {
    let upper = HASH.to_uppercase();
    for text in [
        format!("write sha256:{HASH} web shop "),
        format!("# comment\n\n \t# more\r\nwrite\tsha256:{upper}   web shop\r\n"),
    ] {
        assert_eq!(parse(&text).unwrap().find(TOKEN), token_caller(Permission::Write, "web shop"));
    }
}

#[test]
fn short_tokens_never_match() {
    let short = &TOKEN[..TOKEN_BYTES_MIN - 1];
    let line = |token: &str| format!("admin sha256:{}\n", hex::encode(&hash(token.as_bytes())));
    let tokens = parse(&[line(short), line(""), line(TOKEN)].concat()).unwrap();
    assert_eq!((tokens.find(short), tokens.find("")), (None, None));
    assert_eq!(tokens.find(TOKEN), token_caller(Permission::Admin, ""));
}

#[test]
fn errors_name_the_line_and_quote_nothing() {
    let good = format!("read sha256:{HASH}\n");
    let long_name = "n".repeat(NAME_BYTES_MAX + 1);
    for (line, expected) in [
        (format!("{TOKEN} sha256:{HASH}"), "must start with read, like, write, admin"),
        (format!("Read sha256:{HASH}"), "must start with read, like, write, admin"),
        (format!("read {TOKEN}"), "must have sha256: and 64 hexadecimal digits"),
        (format!("read {HASH}"), "must have sha256: and 64"),
        (format!("read sha256:{}", &HASH[1..]), "must have sha256: and 64"),
        (format!("read sha256:{HASH}0"), "must have sha256: and 64"),
        (format!("read sha256:{}g", &HASH[1..]), "must have sha256: and 64"),
        (format!("read sha256:{}\u{e9}", &HASH[2..]), "must have sha256: and 64"),
        ("read".to_owned(), "must have sha256: and 64"),
        (format!("write sha256:{HASH}"), "repeats the token of line 1"),
        (
            format!("write sha256:{} {long_name}", "0".repeat(64)),
            "has an invalid name; it must be at most 64",
        ),
        (
            format!("write sha256:{} a\u{7}b", "0".repeat(64)),
            "has an invalid name; it must be at most 64",
        ),
    ] {
        let error = parse(&format!("{good}\n{line}\n")).err().unwrap();
        assert!(error.starts_with(&format!("tokens file FILE: line 3 {expected}")), "{error}");
        assert!(!error.contains(TOKEN) && !error.contains(&HASH[..8]), "{error}");
        assert!(error.contains("; "), "no remedy in {error}");
    }
    let error = Tokens::parse(Path::new("FILE"), b"\xff").err().unwrap().to_string();
    assert!(error.starts_with("tokens file FILE: line 1 is not UTF-8 text; check the"), "{error}");
}

#[test]
fn invalid_lines_are_skipped_and_the_first_five_are_named() {
    let valid = format!("read sha256:{HASH}\n");
    let text = [b"a note\n# Andr\xe9\n", valid.as_bytes(), &b"admin\n".repeat(5)].concat();
    let (tokens, error) = Tokens::of_valid_lines(FileKind::Tokens, Path::new("FILE"), &text);
    assert_eq!(tokens.find(TOKEN), token_caller(Permission::Read, ""));
    let error = error.unwrap().to_string();
    let named = (1..=8).filter(|number| error.contains(&format!(" line {number} ")));
    assert_eq!(Vec::from_iter(named), [1, 2, 4, 5, 6], "{error}");
    assert!(error.ends_with("in all, 7 lines are invalid"), "{error}");
}

#[test]
fn the_number_of_tokens_is_limited() {
    let line = |number: usize| format!("read sha256:{number:064}\n");
    let many: String = (0..TOKENS_MAX).map(line).collect();
    assert_eq!(parse(&many).unwrap().0.len(), TOKENS_MAX);
    let error = parse(&(many + &line(TOKENS_MAX))).err().unwrap();
    assert!(error.contains("line 65 exceeds the limit of 64 tokens"), "{error}");
}

#[test]
fn a_file_without_tokens_admits_none() {
    for text in [String::new(), "\n".to_owned(), format!("# admin sha256:{HASH}")] {
        assert_eq!(parse(&text).unwrap().find(TOKEN), None);
    }
}
