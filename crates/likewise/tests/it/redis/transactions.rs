//! `MULTI`, `EXEC` and `DISCARD`.

use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use super::client::{Client, Redis, Reply, command, node, texts};
use super::shards::cluster;

/// Commands that are queued. The last ones fail when they run. `#` stands for a random digit.
const ACCEPTED: &[&str] = &[
    "SADD p# u# u#",
    "SREM p# u#",
    "SCARD p#",
    "SISMEMBER p# u#",
    "ZADD z# 1# u# 2# u#",
    "ZSCORE z# u#",
    "ZRANGE z# 0 -1 WITHSCORES",
    "ZSCAN z# 0 MATCH u#",
    "DEL p# z#",
    "TTL p#",
    "ECHO 'a b'",
    "CLIENT SETNAME n#",
    "CLIENT GETNAME",
    "ZADD z# never u#",
    "PING a b",
];

/// Commands that end or abort a transaction.
const DISRUPTIVE: &[&str] = &[
    "DISCARD",
    "RESET",
    "SCARD",
    "NONSENSE",
    "EXEC now",
    "MULTI now",
    "DISCARD now",
    "CLIENT SETNAME",
    "COMMAND COUNT 1",
];

fn random_line(rng: &mut SmallRng) -> String {
    let template = match rng.random_range(0..20) {
        0..3 => "MULTI",
        3..5 => "EXEC",
        5 => DISRUPTIVE[rng.random_range(0..DISRUPTIVE.len())],
        _ => ACCEPTED[rng.random_range(0..ACCEPTED.len())],
    };
    template.chars().map(|c| if c == '#' { rng.random_range('0'..'4') } else { c }).collect()
}

#[test]
fn a_node_and_shards_send_the_bytes_of_redis_for_random_transactions() {
    let Some(redis) = Redis::start() else { return };
    let single = node(&[]);
    let (shards, _folder) = cluster(&["a1", "b1"]);
    let mut rng = SmallRng::seed_from_u64(1);
    for round in 0..40 {
        let lines: Vec<String> = (0..60).map(|_| random_line(&mut rng)).collect();
        let clients = [redis.client(), Client::of(&single), Client::of(&shards[round / 20])];
        let [expected, found @ ..] = clients.map(|mut client| {
            client.say(["HELLO 2", "HELLO 3"][round % 2]);
            client.send(format!("{}\nQUIT\n", lines.join("\n")).as_bytes());
            client.rest()
        });
        assert_eq!(found, [expected.as_str(); 2], "{lines:?}");
    }
}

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
