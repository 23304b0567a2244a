//! Authentication and permissions of Redis clients.

use std::time::{Duration, Instant};

use likewise_harness::jwt::{JWKS, claims, signed};
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::client::{Client, Reply, node};
use crate::access::{replace, written};
use crate::api::access::{line, token};
use crate::api::visitors::ANY_WORK;

#[test]
fn a_client_must_authenticate_first() {
    let folder = tempfile::tempdir().unwrap();
    let (reader, writer) = (token("reader"), token("writer"));
    let tokens = line("read", &reader) + &line("write", &writer);
    let (_, argument) = written(folder.path(), "tokens", &tokens);
    let node = node(&["--tokens-file", &argument]);
    let mut client = Client::of(&node);
    for command in ["PING", "SADD p ann", "SCARD p", "INFO", "CLIENT ID", "NONSENSE", "DEL p"] {
        assert_eq!(client.say(command), "-NOAUTH Authentication required.", "{command}");
    }
    let reply = client.say("HELLO 3");
    assert!(reply.starts_with("-NOAUTH HELLO must be called with"), "{reply}");
    for wrong in ["AUTH nobody", "AUTH default nobody", "HELLO 3 AUTH default nobody"] {
        let reply = client.say(wrong);
        assert!(reply.starts_with("-WRONGPASS "), "{reply}");
    }
    assert_eq!(client.say("PING"), "-NOAUTH Authentication required.");

    assert_eq!(client.say(&format!("AUTH {reader}")), "+OK");
    assert_eq!(client.say("SCARD p"), "0");
    let reply = client.say("SADD p ann");
    assert!(reply.starts_with("-NOPERM ") && reply.contains("like"), "{reply}");
    let reply = client.say(&format!("HELLO 3 AUTH default {writer}"));
    assert!(reply.starts_with("(\"server\" "), "{reply}");
    assert_eq!(client.say("SADD p ann"), "1");
    assert_eq!(client.say("RESET"), "+RESET");
    assert_eq!(client.say("SCARD p"), "-NOAUTH Authentication required.");
}

#[test]
fn a_user_can_write_only_their_own_likes() {
    let folder = tempfile::tempdir().unwrap();
    let (_, argument) = written(folder.path(), "jwks", JWKS);
    let node = node(&["--jwks-file", &argument, "--jwt-audience", "likewise", ANY_WORK]);
    let mut client = Client::of(&node);
    let jwt = signed(&claims("ann"));
    assert_eq!(client.say(&format!("AUTH {jwt}")), "+OK");
    assert_eq!(client.say("SADD p ann"), "1");
    for other in ["SADD p bob", "SADD q ann bob", "SREM p bob"] {
        let reply = client.say(other);
        assert!(reply.starts_with("-NOPERM ") && reply.contains("bob"), "{reply}");
    }
    let reply = client.say("DEL p");
    assert!(reply.starts_with("-NOPERM ") && reply.contains("write"), "{reply}");
    assert_eq!(client.say("SMISMEMBER p ann bob"), "[1 0]");
    for all in ["SCAN 0", "DBSIZE"] {
        let reply = client.say(all);
        assert!(reply.starts_with("-NOPERM ") && reply.contains("read"), "{reply}");
    }
    let info = client.say("INFO");
    assert!(info.contains("redis_version") && !info.contains("keys="), "{info}");
    assert_eq!(client.say("SCARD q"), "0", "a member was written before all were checked");
}

#[test]
fn a_revoked_token_no_longer_works() {
    let folder = tempfile::tempdir().unwrap();
    let (old, new) = (token("old"), token("new"));
    let (file, argument) = written(folder.path(), "tokens", &line("read", &old));
    let node = node(&["--tokens-file", &argument]);
    let mut client = Client::of(&node);
    assert_eq!(client.say(&format!("AUTH {old}")), "+OK");
    replace(&file, &line("read", &new));
    node.reload();
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let reply = client.say("SCARD p");
        if reply.starts_with("-NOAUTH ") {
            break;
        }
        assert!(reply == "0" && Instant::now() < deadline, "{reply}");
        std::thread::sleep(Duration::from_millis(50));
    }
    assert_eq!(client.say(&format!("AUTH {new}")), "+OK");
}

#[test]
fn a_client_retries_while_the_tokens_file_is_missing_and_stays_logged_in() {
    let folder = tempfile::tempdir().unwrap();
    let lines = line("read", &token("read"));
    let (file, argument) = written(folder.path(), "tokens", &lines);
    let node = node(&["--tokens-file", &argument]);
    let mut client = Client::of(&node);
    assert_eq!(client.say(&format!("AUTH {}", token("read"))), "+OK");
    let mut reload_until = |expected: &str| {
        node.reload();
        wait_until(&format!("the reply is {expected}"), TIMEOUT, || {
            let reply = client.say("SCARD p");
            check(reply.starts_with(expected), || reply)
        });
    };
    std::fs::remove_file(&file).unwrap();
    reload_until("-TRYAGAIN ");
    replace(&file, &lines);
    reload_until("0");
}

#[test]
fn commands_of_unauthenticated_clients_are_limited_in_size() {
    let folder = tempfile::tempdir().unwrap();
    let (_, argument) = written(folder.path(), "tokens", &line("read", &token("t")));
    let node = node(&["--tokens-file", &argument]);
    let mut client = Client::of(&node);
    client.send(b"*1\r\n$100000\r\n");
    assert_eq!(
        client.reply(),
        Reply::Error("ERR Protocol error: unauthenticated bulk length".to_owned())
    );
    assert!(client.try_reply().is_err());
}

#[test]
fn a_transaction_needs_the_permissions_of_its_commands() {
    let folder = tempfile::tempdir().unwrap();
    let (liker, writer) = (token("liker"), token("writer"));
    let (_, argument) =
        written(folder.path(), "tokens", &(line("like", &liker) + &line("write", &writer)));
    let node = node(&["--tokens-file", &argument]);
    let mut client = Client::of(&node);
    assert_eq!(client.say("MULTI"), "-NOAUTH Authentication required.");
    assert_eq!(client.say(&format!("AUTH {liker}")), "+OK");
    assert_eq!(client.say("SADD p ann"), "1");
    for denied in ["DEL p", "UNLINK p", "CLIENT LIST"] {
        let replies = [denied, "MULTI", "SADD p bob", denied, "EXEC"].map(|line| client.say(line));
        let codes = replies.each_ref().map(|reply| reply.split(' ').next().unwrap());
        assert_eq!(codes, ["-NOPERM", "+OK", "+QUEUED", "-NOPERM", "-EXECABORT"]);
    }
    // The permission is checked again when the command runs.
    let lines = [&format!("AUTH {writer}"), "MULTI", &format!("AUTH {liker}"), "DEL p", "EXEC"];
    let replies = lines.map(|line| client.say(line));
    assert!(replies[4].starts_with("[+OK -NOPERM "), "{replies:?}");
    assert_eq!(client.say("SMEMBERS p"), r#"["ann"]"#);
}
