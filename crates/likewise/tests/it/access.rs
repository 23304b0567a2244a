//! Access control with the real binary: token and key files that change while a node runs, and commands with a token.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Output;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use likewise_harness::binary;
use likewise_harness::jwt::{JWKS, WEAK_RSA, claims, golden, now, signed, signed_by};
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{self, TIMEOUT};
use serde_json::{Value, json};

use super::api::access::{line, token};
use super::api::client::{Answer, Client};

mod mock_provider;
mod jwks_url;

/// Runs a client command with these environment variables.
fn run(node: &Node, arguments: &[&str], variables: &[(&str, &str)]) -> Output {
    let mut command = binary::command();
    command.args(arguments).env("LIKEWISE_URL", &node.url).envs(variables.iter().copied());
    command.output().unwrap()
}

/// Runs a client command, and returns its exit code and standard error.
fn ended(node: &Node, arguments: &[&str], variables: &[(&str, &str)]) -> (i32, String) {
    let output = run(node, arguments, variables);
    (output.status.code().unwrap(), String::from_utf8(output.stderr).unwrap())
}

fn is_accepted(node: &Node, token: &str) -> bool {
    match ended(node, &["count", "p"], &[("LIKEWISE_TOKEN", token)]) {
        (0, _) => true,
        (1, error) if error.contains("(status 401)") => false,
        other => panic!("{other:?}"),
    }
}

fn wait_until(what: &str, is_done: impl Fn() -> bool) {
    wait::wait_until(what, TIMEOUT, || wait::check(is_done(), String::new));
}

pub(crate) fn request(node: &Node, method: &str, path: &str, token: &str) -> Answer {
    let mut client = Client::connect(node.url.trim_start_matches("http://").parse().unwrap());
    client.request(method, path, &[("authorization", &format!("Bearer {token}"))], b"")
}

/// Sends commands with replies of one line to the Redis port.
pub(crate) fn redis<const N: usize>(node: &Node, commands: [&str; N]) -> [String; N] {
    let address = node.redis.as_deref().unwrap().trim_start_matches("redis://");
    let stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(TIMEOUT)).unwrap();
    let mut replies = BufReader::new(&stream).lines();
    commands.map(|command| {
        write!(&stream, "{command}\r\n").unwrap();
        replies.next().unwrap().unwrap()
    })
}

/// Replaces a file atomically.
pub(crate) fn replace(file: &Path, text: &str) {
    let next = file.with_extension("next");
    std::fs::write(&next, text).unwrap();
    std::fs::rename(&next, file).unwrap();
}

/// Writes a file into `folder`, and returns its path, as a path and as a string.
pub(crate) fn written(folder: &Path, name: &str, text: &str) -> (PathBuf, String) {
    let path = folder.join(name);
    std::fs::write(&path, text).unwrap();
    let argument = path.to_str().unwrap().to_owned();
    (path, argument)
}

#[test]
fn tokens_are_reloaded_and_an_unreadable_file_changes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let (old, new) = (token("old"), token("new"));
    let (file, argument) = written(folder.path(), "tokens", &line("read", &old));
    let mut node = Node::start(&folder.path().join("data"), &["--tokens-file", &argument]);
    assert!(is_accepted(&node, &old) && !is_accepted(&node, &new));

    // Reload after a signal.
    replace(&file, &(line("read", &old) + &line("read", &new)));
    node.reload();
    wait_until("the new token is accepted", || is_accepted(&node, &new));
    assert!(is_accepted(&node, &old), "the old token is still in the file");

    // A folder in the file's place gives an error to root too.
    std::fs::remove_file(&file).unwrap();
    std::fs::create_dir(&file).unwrap();
    node.reload();
    assert!(
        node.wait_for_log("can't read the tokens file").contains("keeping the previous version")
    );
    assert!(is_accepted(&node, &old) && is_accepted(&node, &new));

    // Reload without a signal.
    std::fs::remove_dir(&file).unwrap();
    replace(&file, &line("read", &new));
    wait_until("the old token is rejected", || !is_accepted(&node, &old));
    assert!(is_accepted(&node, &new));
    assert!(node.stop().success());
}

#[test]
fn jwt_keys_are_reloaded() {
    let folder = tempfile::tempdir().unwrap();
    let (file, argument) = written(folder.path(), "jwks.json", JWKS);
    let settings = ["--jwks-file", &argument, "--jwt-audience", "likewise"];
    let node = Node::start(&folder.path().join("data"), &settings);
    let ann = signed(&claims("ann"));
    let variable = [("LIKEWISE_TOKEN", ann.as_str())];
    assert_eq!(ended(&node, &["like", "p", "ann"], &variable).0, 0);
    let (code, error) = ended(&node, &["like", "p", "bob"], &variable);
    assert_eq!(code, 1);
    assert!(
        error.contains("the token does not belong to user \"bob\"")
            && error.contains("(status 403)"),
        "{error}"
    );
    assert!(!error.contains(&ann), "{error}");
    let new: [u8; 32] = *b"another secret of the same issue";
    let key = json!({ "kty": "oct", "k": "YW5vdGhlciBzZWNyZXQgb2YgdGhlIHNhbWUgaXNzdWU" });
    replace(&file, &json!({ "keys": [key] }).to_string());
    wait_until("the old key is rejected", || !is_accepted(&node, &ann));
    assert!(is_accepted(&node, &signed_by(&new, &json!({ "alg": "HS256" }), &claims("ann"))));
    assert!(!is_accepted(&node, &golden("RS256")));
}

#[test]
fn a_node_starts_without_a_usable_jwt_key_and_says_why() {
    let folder = tempfile::tempdir().unwrap();
    let (file, keys) = written(folder.path(), "jwks.json", WEAK_RSA);
    let reader = token("read");
    let (_, tokens) = written(folder.path(), "tokens", &line("read", &reader));
    let settings = ["--tokens-file", &tokens, "--jwks-file", &keys, "--jwt-audience", "likewise"];
    let mut node = Node::start(&folder.path().join("data"), &settings);
    let message = node.wait_for_log("has no key for");
    assert!(message.contains("key 1 is an RSA key of 1024 bits"), "{message}");
    assert!(is_accepted(&node, &reader) && !is_accepted(&node, &golden("ES256")));
    replace(&file, JWKS);
    node.reload();
    wait_until("the new key is accepted", || is_accepted(&node, &golden("ES256")));
    // An empty set withdraws all keys.
    replace(&file, r#"{"keys":[]}"#);
    node.reload();
    wait_until("the withdrawn key is rejected", || !is_accepted(&node, &golden("ES256")));
}

#[test]
fn a_like_token_neither_deletes_nor_exports_on_either_port() {
    let folder = tempfile::tempdir().unwrap();
    let token = token("like");
    let (_, tokens) = written(folder.path(), "tokens", &line("like", &token));
    let settings = ["--tokens-file", &tokens, "--redis", "127.0.0.1:0"];
    let node = Node::start(&folder.path().join("data"), &settings);
    let auth = format!("AUTH {token}");
    assert_eq!(redis(&node, [&auth, "SADD p ann bob", "SREM p bob"]), ["+OK", ":2", ":1"]);
    for command in ["DEL p", "UNLINK p"] {
        let [_, reply] = redis(&node, [&auth, command]);
        assert!(reply.starts_with("-NOPERM ") && reply.contains("\"write\""), "{reply}");
    }
    for path in ["/v1/posts/p", "/v1/posts/p/likes", "/v1/users/ann", "/v1/users/ann/likes"] {
        assert_eq!(request(&node, "DELETE", path, &token).status, 403, "{path}");
    }
    assert_eq!(request(&node, "GET", "/v1/export", &token).status, 403);
    assert_eq!(request(&node, "GET", "/v1/posts/p", &token).json()["likes"], 1);
}

#[test]
fn a_node_does_not_start_with_an_invalid_file_and_does_not_print_its_content() {
    let folder = tempfile::tempdir().unwrap();
    let secret = token("read");
    let (_, tokens) = written(folder.path(), "tokens", &format!("# tokens\nread {secret}\n"));
    let (_, keys) = written(folder.path(), "jwks", &format!("{{\"keys\": \"{secret}\"}}"));
    for (setting, file, expected) in [
        (
            "--tokens-file",
            tokens.as_str(),
            format!("tokens file {tokens}: line 2 must have sha256:"),
        ),
        ("--jwks-file", &keys, format!("JWKS file {keys}: line 1, column ")),
        ("--tokens-file", "/not/there", "can't read the tokens file /not/there: ".to_owned()),
        ("--jwks-file", "/not/there", "can't read the JWKS file /not/there: ".to_owned()),
    ] {
        let data = folder.path().join("data");
        let output = Setup::single(&data).with(&[setting, file]).command().output().unwrap();
        let error = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(1), "{error}");
        assert!(error.contains(&expected) && !error.contains(&secret), "{error}");
        assert!(!data.exists(), "the node created its data folder");
    }
}

#[test]
fn a_site_signs_jwts_with_a_generated_key() {
    let folder = tempfile::tempdir().unwrap();
    let [(file, secret), (_, other_secret)] = ["jwks.json", "other.json"].map(|name| {
        let file = folder.path().join(name).to_str().unwrap().to_owned();
        assert!(binary::command().args(["keygen", "--jwt", &file]).status().unwrap().success());
        let set: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
        (file, URL_SAFE_NO_PAD.decode(set["keys"][0]["k"].as_str().unwrap()).unwrap())
    });
    let settings = ["--jwks-file", &file, "--jwt-audience", "likes"];
    let node = Node::start(&folder.path().join("data"), &settings);
    let claims = json!({"sub": "ann", "aud": "likes", "exp": now() + 600});
    for (secret, status) in [(secret, 200), (other_secret, 401)] {
        let jwt = signed_by(&secret, &json!({"alg": "HS256"}), &claims);
        assert_eq!(request(&node, "PUT", "/v1/posts/p/likes/ann", &jwt).status, status);
    }
}

#[test]
fn a_plain_secret_or_a_pem_key_as_the_jwks_file_leads_to_keygen() {
    let folder = tempfile::tempdir().unwrap();
    for text in ["a-plain-secret-of-more-than-32-bytes\n", "-----BEGIN PUBLIC KEY-----\n"] {
        let (_, file) = written(folder.path(), "jwks", text);
        let setup = Setup::single(&folder.path().join("data")).with(&["--jwks-file", &file]);
        let error = String::from_utf8(setup.command().output().unwrap().stderr).unwrap();
        assert!(error.contains("`likewise keygen --jwt FILE`"), "{error}");
    }
}

#[test]
fn a_generated_token_works_from_a_file_and_from_a_variable() {
    let folder = tempfile::tempdir().unwrap();
    let (tokens, tokens_argument) = written(folder.path(), "tokens", &line("read", &token("read")));
    let mut node = Node::start(&folder.path().join("data"), &["--tokens-file", &tokens_argument]);
    let made = run(&node, &["token", "like", "--name", "web shop"], &[]);
    let (token_made, made_line) = (made.stdout, String::from_utf8(made.stderr).unwrap());
    assert!(made.status.success() && made_line.starts_with("like sha256:"), "{made_line}");
    assert!(made_line.ends_with(" web shop\n"), "{made_line}");
    let (_, file) = written(folder.path(), "web.token", std::str::from_utf8(&token_made).unwrap());
    let like = ["like", "p", "ann", "--token-file", &file];
    let (code, error) = ended(&node, &like, &[]);
    assert!(code == 1 && error.contains("unknown token; it may have been replaced"), "{error}");

    replace(&tokens, &(line("read", &token("read")) + &made_line));
    node.reload();
    node.wait_for_log("reloaded");
    assert_eq!(ended(&node, &like, &[]), (0, String::new()));
    let reader = token("read");
    let variable = [("LIKEWISE_TOKEN", reader.as_str())];
    assert_eq!(ended(&node, &["count", "p"], &variable), (0, String::new()));
    let by_variable = [("LIKEWISE_TOKEN_FILE", file.as_str()), ("LIKEWISE_TOKEN", "a b")];
    assert_eq!(ended(&node, &["unlike", "p", "ann"], &by_variable), (0, String::new()));
    let bench = ["bench", "--seconds", "1", "--connections", "2", "--token-file", &file];
    assert_eq!(ended(&node, &bench, &[]), (0, String::new()));
    for (arguments, right) in
        [(&["like", "p", "ann"][..], "like"), (&["leave"], "admin"), (&["bench"], "like")]
    {
        let (code, error) = ended(&node, arguments, &variable);
        assert_eq!(code, 1, "{error}");
        assert!(error.contains(&format!("lacks the permission {right:?}")), "{error}");
        assert!(error.contains("(status 403); set a client token with --token-file"), "{error}");
    }
}

#[test]
fn a_token_that_likes_is_told_why_it_cannot_read_all_likes() {
    let folder = tempfile::tempdir().unwrap();
    let liker = token("like");
    let (_, tokens) = written(folder.path(), "tokens", &line("like", &liker));
    let (_, table) = written(folder.path(), "likes.csv", "post,user\np,ann\n");
    let node = Node::start(&folder.path().join("data"), &["--tokens-file", &tokens]);
    for arguments in [&["import", &table, "--verify"][..], &["export", "-"]] {
        let (code, error) = ended(&node, arguments, &[("LIKEWISE_TOKEN", &liker)]);
        let remedy = "can't export all likes; use a token with the permission \"read\"";
        assert!(code == 1 && error.contains(remedy), "{error}");
    }
}

#[test]
fn the_error_for_a_missing_token_says_how_to_pass_one() {
    let folder = tempfile::tempdir().unwrap();
    let (_, tokens) = written(folder.path(), "tokens", &line("read", &token("read")));
    let node = Node::start(&folder.path().join("data"), &["--tokens-file", &tokens]);
    for arguments in
        [&["count", "p"][..], &["users", "p"], &["top"], &["export", "-"], &["members"]]
    {
        let (code, error) = ended(&node, arguments, &[]);
        assert_eq!(code, 1, "{error}");
        assert!(
            error.contains("missing token; send the header")
                && error.contains("(status 401); set a client token"),
            "{error}"
        );
    }
    // An invalid token is reported before any request is sent.
    let (_, bad) = written(folder.path(), "bad.token", "a secret word\n");
    for (variable, value, expected) in [
        ("LIKEWISE_TOKEN", "a secret word", "invalid token in LIKEWISE_TOKEN; set it to a token"),
        ("LIKEWISE_TOKEN_FILE", &bad, "the file must contain a token from `likewise token`"),
        ("LIKEWISE_TOKEN_FILE", "/not/there", "can't read the token file /not/there: "),
    ] {
        let (code, error) = ended(&node, &["count", "p"], &[(variable, value)]);
        assert_eq!(code, 2, "{error}");
        assert!(error.contains(expected) && !error.contains("secret"), "{error}");
        // The health check needs no token.
        assert_eq!(ended(&node, &["health"], &[(variable, value)]), (0, String::new()));
    }
    let (code, error) = ended(&node, &["token", "root"], &[]);
    assert!(code == 2 && error.contains("possible values: read, like, write, admin"), "{error}");
    let long = "n".repeat(65);
    let (code, error) = ended(&node, &["token", "read", "--name", &long], &[]);
    assert!(code == 1 && error.contains("at most 64 bytes"), "{error}");
}

#[test]
fn backup_and_restore_require_an_admin_token() {
    let folder = tempfile::tempdir().unwrap();
    let known = ["read", "admin"].map(|right| line(right, &token(right))).concat();
    let (_, tokens) = written(folder.path(), "tokens", &known);
    let (_, admin) = written(folder.path(), "admin.token", &token("admin"));
    let node = Node::start(&folder.path().join("data"), &["--tokens-file", &tokens]);
    // The backup must not be empty.
    assert_eq!(ended(&node, &["like", "p", "u", "--token-file", &admin], &[]).0, 0);
    let file = folder.path().join("likes.backup");
    let file = file.to_str().unwrap();
    for command in ["backup", "restore"] {
        let reader = token("read");
        let (code, error) = ended(&node, &[command, file], &[("LIKEWISE_TOKEN", &reader)]);
        assert!(code == 1 && error.contains("(status 403)"), "{command}: {error}");
        let (code, error) = ended(&node, &[command, file, "--token-file", &admin], &[]);
        assert_eq!(code, 0, "{command}: {error}");
    }
}
