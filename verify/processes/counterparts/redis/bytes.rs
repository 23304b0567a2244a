//! A node and Redis send the same bytes in reply to random commands, valid and invalid ones, except for the
//! [`DIFFERENCES`].

use std::collections::BTreeSet;

use likewise_harness::redis::random::random_command;
use likewise_harness::redis::{Client, command, node};
use rand::SeedableRng;
use rand::rngs::SmallRng;

use super::Redis;

/// Commands that show differences which are rare in random ones.
const RARE: &[&str] = &[
    "SADD  ann",
    "ZADD z 0 ann",
    "ZADD z INCR 1 ann",
    "ZADD z 0x10 ann",
    "ZADD z 1.5 ann",
    "ZSCORE z ann",
    "ZADD z 1 ann",
    "TYPE z",
    "ZADD z 1 ann",
    "SCARD z",
    "SADD p ann",
    "SSCAN p 7",
    "SADD p ann",
    "SSCAN p -1",
    "ZRANK z ann WITHSCORE",
    "COMMAND GETKEYS SINTERCARD 1e3 p",
    "HELLO 2 SETNAME ann x",
    "CLIENT GETNAME",
    "CLIENT NONSENSE",
    "SADD p 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16",
    "SRANDMEMBER p -16",
];

/// A reply that differs for a reason.
struct Difference {
    reason: &'static str,
    /// Recognizes it by the command, the reply of the node, and that of Redis.
    is_it: fn(&str, &str, &str) -> bool,
}

const fn difference(reason: &'static str, is_it: fn(&str, &str, &str) -> bool) -> Difference {
    Difference { reason, is_it }
}

const DIFFERENCES: &[Difference] = &[
    difference("ids have at least one character", |_, node, _| node.contains(" is empty; give ")),
    difference("scores are times", |_, node, _| node.starts_with("-ERR the score ")),
    difference("times are set, not added to", |_, node, _| node.contains("INCR is not supported")),
    difference("scores and bounds are decimal numbers", |_, node, redis| {
        node.ends_with(" float\r\n") && !redis.starts_with('-')
    }),
    difference("a post is a set and a sorted set", |_, _, redis| redis.starts_with("-WRONGTYPE ")),
    difference("a post has the type set", |command, _, redis| {
        command.starts_with("TYPE ") && redis == "+zset\r\n"
    }),
    difference("cursors are valid on one node only", |_, node, _| {
        node.starts_with("-ERR the cursor is from another node")
    }),
    difference("cursors are numbers", |command, node, _| {
        command.contains("SCAN ") && node.starts_with("-ERR invalid cursor")
    }),
    difference("pages are longer", |command, _, redis| {
        command.contains("SCAN ") && !redis.contains("$1\r\n0\r\n")
    }),
    difference("the error names all subcommands", |_, node, redis| {
        node.starts_with("-ERR unknown subcommand ")
            && redis.starts_with("-ERR unknown subcommand ")
    }),
    difference("ZRANK has the option WITHSCORE since Redis 7.2", |command, _, redis| {
        command.contains("RANK ") && redis.starts_with("-ERR wrong number of arguments")
    }),
    difference("the number of keys is a number", |command, node, _| {
        command.starts_with("COMMAND GETKEYS SINTERCARD ")
            && node.starts_with("-ERR Invalid arguments")
    }),
    difference("an invalid HELLO sets no name", |command, _, _| command == "CLIENT GETNAME"),
    difference("random members differ", |command, node, redis| {
        let is_one = node.starts_with('$') && redis.starts_with('$');
        let is_as_many = node.split('\r').next() == redis.split('\r').next();
        command.starts_with("SRANDMEMBER ") && (is_one || is_as_many)
    }),
    difference("times are in whole seconds", |_, _, redis| redis.contains("1.5")),
    difference("the server describes itself", |command, _, redis| {
        let describes = ["HELLO", "INFO", "COMMAND", "CLIENT LIST"]
            .iter()
            .any(|name| command.starts_with(name));
        describes && !redis.starts_with('-') && !command.contains("GETKEYS")
    }),
];

/// Sends a command to both servers. Returns the reason if their replies differ.
fn compare(clients: &mut [Client; 2], arguments: &[&str]) -> Option<&'static str> {
    // Members have no order.
    let is_unordered = arguments[0].starts_with('S') || arguments[0] == "ZSCAN";
    let [node, redis] = clients.each_mut().map(|client| {
        client.send(&command(arguments));
        String::from_utf8(client.raw_reply(is_unordered).unwrap()).unwrap()
    });
    if node == redis {
        return None;
    }
    let line = arguments.join(" ");
    let known = DIFFERENCES.iter().find(|difference| (difference.is_it)(&line, &node, &redis));
    let known =
        known.unwrap_or_else(|| panic!("{line:?}\n node  {node:.300?}\n Redis {redis:.300?}"));
    Some(known.reason)
}

#[test]
fn a_node_and_redis_send_the_same_bytes() {
    let redis = Redis::start();
    let node = node(&[]);
    let mut clients = [Client::of(&node), redis.client()];
    let mut found = BTreeSet::new();
    let mut check = |arguments: &[&str]| {
        let Some(reason) = compare(&mut clients, arguments) else { return };
        found.insert(reason);
        // The command, or the one before it, may have had different effects.
        let keys = arguments[1..].iter().copied().filter(|key| !key.is_empty());
        let keys: Vec<&str> = ["DEL", "p", "q", "r", "y", "z"].into_iter().chain(keys).collect();
        for client in &mut clients {
            client.ask(&keys);
            client.ask(&["CLIENT", "SETNAME", "same"]);
        }
        clients[1].ask(&["DEL", ""]);
    };
    for line in RARE {
        check(&line.split(' ').collect::<Vec<_>>());
    }
    for seed in 0..10 {
        let mut rng = SmallRng::seed_from_u64(seed);
        check(&["HELLO", if seed % 2 == 0 { "2" } else { "3" }]);
        (0..300).for_each(|_| check(&random_command(&mut rng)));
    }
    let reasons = DIFFERENCES.iter().map(|difference| difference.reason);
    let stale: Vec<&str> = reasons.filter(|reason| !found.contains(reason)).collect();
    assert!(stale.is_empty(), "these differences no longer occur: {stale:?}");
}

#[test]
fn a_node_and_redis_send_the_same_bytes_for_typed_commands_and_unwanted_replies() {
    let redis = Redis::start();
    let node = node(&[]);
    for lines in [
        "ECHO a\"b c\"\nECHO 'it\\'s'\nECHO a'b'\nECHO \"\\x41\\n\"\n\n  PING  \n",
        "ECHO a\"b\"c\n",
        "ECHO \"a\n",
        "SADD p ann\nCLIENT REPLY SKIP\nSADD p bob\nSADD p eve joe\nSCARD p\n",
        "CLIENT REPLY SKIP\nSMEMBERS p\nCLIENT REPLY SKIP\nNONSENSE\nCLIENT REPLY SKIP\nCLIENT REPLY SKIP\nPING\nPING\n",
        "CLIENT REPLY OFF\nSADD p kim\nSCARD p\nSCARD\nCLIENT REPLY SKIP\nPING\nPING\nCLIENT REPLY ON\nSCARD p\n",
        "CLIENT REPLY OFF\nPING\nRESET\nPING\n",
        "CLIENT REPLY\nCLIENT REPLY no\nclient reply on\n",
        "*01\r\n$4\r\nPING\r\n",
        "*1\r\n$-1\r\n",
    ] {
        let [node, redis] = [Client::of(&node), redis.client()].map(|mut client| {
            // One write, because a server that has closed after a protocol error answers a later write with a reset.
            client.send(format!("{lines}QUIT\r\n").as_bytes());
            client.rest()
        });
        assert_eq!(node, redis, "{lines}");
    }
}
