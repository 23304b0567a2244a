//! The Redis port: streams of commands, and patterns.

use likewise_server::fuzz::{self, Service};

use crate::http::NODE_BYTES;
use crate::script::Script;
use crate::stream::block_on;
use crate::{Bound, FuzzTarget, assert_has_message};

/// [`redis_connection`]
pub const REDIS_CONNECTION: FuzzTarget = FuzzTarget {
    name: "redis_connection",
    run: redis_connection,
    seeds: connection_seeds,
    // In addition to the node: a hundred thousand random members, and replies of 64 KiB or a part of a list. An empty
    // argument has six bytes on the wire. It becomes a range of sixteen bytes in a list that doubles, and a member in
    // the state.
    bound: Bound { constant: NODE_BYTES + (4 << 20), factor: 256 },
    slowness: 20,
};

/// [`redis_commands`]
pub const REDIS_COMMANDS: FuzzTarget = FuzzTarget {
    name: "redis_commands",
    run: redis_commands,
    seeds: command_seeds,
    // This target keeps each argument twice, in lists that double.
    bound: Bound { constant: 64 << 10, factor: 128 },
    slowness: 1,
};

/// [`redis_pattern`]
pub const REDIS_PATTERN: FuzzTarget = FuzzTarget {
    name: "redis_pattern",
    run: redis_pattern,
    seeds: pattern_seeds,
    bound: Bound { constant: 4 << 10, factor: 4 },
    slowness: 1,
};

/// Arbitrary bytes on a connection.
pub fn redis_connection(data: &[u8]) {
    block_on(async {
        let service = Service::new();
        service.answer_redis(data).await.expect("the node replies");
        service.stop();
    });
}

/// A stream of commands. They must not depend on the pieces in which the stream arrives.
pub fn redis_commands(data: &[u8]) {
    let mut script = Script(data);
    let piece = 1 + usize::from(script.byte()) * 3;
    let stream = script.rest();
    let whole = fuzz::redis_commands([stream].into_iter());
    let cut = fuzz::redis_commands(stream.chunks(piece));
    assert!(cut == whole, "the commands depend on the pieces in which the stream arrives");
    match whole {
        Ok(commands) => assert!(commands.iter().all(|command| !command.is_empty())),
        Err((_, error)) => assert_has_message(&error),
    }
}

/// A pattern and a text. A match must remain one with a `*` before the pattern and another character before the text.
pub fn redis_pattern(data: &[u8]) {
    let at = data.iter().position(|&byte| byte == 0).unwrap_or(data.len());
    let (pattern, text) = (&data[..at], data.get(at + 1..).unwrap_or_default());
    let fits = fuzz::redis_pattern(pattern, text);
    assert!(!fits || fuzz::redis_pattern(&[b"*", pattern].concat(), &[b"x", text].concat()));
    let literal: Vec<u8> = text.iter().flat_map(|&byte| [b'\\', byte]).collect();
    assert!(fuzz::redis_pattern(&literal, text), "an escaped text must match itself");
}

fn command(arguments: &[&str]) -> String {
    let texts = arguments.iter().map(|word| format!("${}\r\n{word}\r\n", word.len()));
    format!("*{}\r\n{}", arguments.len(), texts.collect::<String>())
}

fn connection_seeds() -> Vec<Vec<u8>> {
    let lines = [
        "HELLO 3 SETNAME a",
        "SADD p ann bob",
        "SMEMBERS p",
        "SSCAN p 0 MATCH a* COUNT 1",
        "SRANDMEMBER p -9",
        "SREM p ann",
        "EXISTS p q",
        "COMMAND DOCS sadd",
        "INFO",
        "CLIENT ID",
        "RESET",
        "QUIT",
    ];
    let arrays: String =
        lines.iter().map(|line| command(&line.split(' ').collect::<Vec<_>>())).collect();
    let typed = lines.join("\r\n") + "\r\nSADD \"p q\" 'it\\'s' \"\\x41\\n\"\r\n";
    vec![arrays.into_bytes(), typed.into_bytes(), b"POST / HTTP/1.1\r\nHost: a\r\n\r\n".to_vec()]
}

fn command_seeds() -> Vec<Vec<u8>> {
    let with_piece = |seed: Vec<u8>| [&[1][..], &seed].concat();
    let mut seeds: Vec<Vec<u8>> = connection_seeds().into_iter().map(with_piece).collect();
    seeds.push(b"\x00*0\r\n*-1\r\n*1\r\n$0\r\n\r\n\r\n\n*1\r\n$-1\r\n".to_vec());
    seeds
}

fn pattern_seeds() -> Vec<Vec<u8>> {
    let seeds = ["h[^a-e]l?o*\0hillo", "*a*b\\*\0xaxb*", "[a-\0a", "\\\0\\"];
    seeds.map(|seed| seed.as_bytes().to_vec()).to_vec()
}
