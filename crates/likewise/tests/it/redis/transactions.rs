//! `MULTI`, `EXEC` and `DISCARD`.

use super::client::{Client, Reply, command, node, texts};

#[test]
fn queued_commands_have_no_effect_without_exec() {
    let node = node(&[]);
    let mut other = Client::of(&node);
    other.say("SADD p ann bob");
    for end in [
        "DISCARD\nEXEC\n",
        "RESET\nEXEC\n",
        "QUIT\n",
        "",
        "EXPIRE p 1\nEXEC\n",
        "CLIENT REPLY OFF\nEXEC\n",
    ] {
        let mut client = Client::of(&node);
        assert_eq!(["MULTI", "DEL p"].map(|line| client.say(line)), ["+OK", "+QUEUED"]);
        client.send(end.as_bytes());
        client.close_write();
        let replies = client.rest();
        assert_eq!(other.say("SCARD p"), "2", "{end}: {replies}");
    }
}

#[test]
fn a_transaction_may_span_many_batches_and_return_long_lists() {
    const LIKES: usize = 20_000;
    let node = node(&[]);
    let mut client = Client::of(&node);
    let likes: Vec<String> = (0..LIKES).map(|user| format!("SADD p user-{user}\n")).collect();
    client.send(format!("MULTI\n{}SMEMBERS p\nEXEC\nPING\n", likes.concat()).as_bytes());
    assert_eq!(client.reply().to_string(), "+OK");
    (0..=LIKES).for_each(|_| assert_eq!(client.reply().to_string(), "+QUEUED"));
    let Reply::List(mut replies) = client.reply() else { panic!("EXEC failed") };
    assert_eq!(texts(replies.pop().unwrap()).len(), LIKES);
    assert!(replies == vec![Reply::Integer(1); LIKES]);
    assert_eq!(client.reply().to_string(), "+PONG");
}

#[test]
fn a_transaction_that_disconnects_its_client_runs_to_the_end() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    client.send(format!("MULTI\nCLIENT KILL {}\nSADD p ann\nEXEC\n", client.address()).as_bytes());
    assert_eq!(client.rest(), "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n:1\r\n");
}

#[test]
fn a_transaction_beyond_the_limit_is_aborted() {
    let node = node(&["--buffers-max", "8MiB"]);
    let mut client = Client::of(&node);
    assert_eq!(["MULTI", "SADD p ann"].map(|line| client.say(line)), ["+OK", "+QUEUED"]);
    let echo = command(&["ECHO", &"x".repeat(1 << 20)]);
    for mebibytes in 1..=5 {
        client.send(&echo);
        let reply = client.reply().to_string();
        let expected = if mebibytes == 4 {
            "-ERR the transaction is larger than 4194304 bytes"
        } else {
            "+QUEUED"
        };
        assert!(reply.starts_with(expected), "{mebibytes}: {reply}");
    }
    assert!(client.say("EXEC").starts_with("-EXECABORT "));
    assert_eq!(client.say("SCARD p"), "0");
}
