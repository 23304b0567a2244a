//! Random commands, valid and invalid ones.

use rand::RngExt;
use rand::rngs::SmallRng;

/// Commands. A word in `<>` stands for one of [`words`].
const TEMPLATES: &[&str] = &[
    "SADD <set> <user>",
    "SADD <set> <user> <user> <user>",
    "SREM <set> <user> <user>",
    "SISMEMBER <set> <user>",
    "SMISMEMBER <set> <user> <user>",
    "SCARD <set>",
    "SMEMBERS <set>",
    "SSCAN <set> 0 MATCH <pattern>",
    "SSCAN <set> 0 COUNT <rank> MATCH <pattern>",
    "SRANDMEMBER <set> 100001",
    "SINTER <set> <set>",
    "SUNION <set> <set> <set>",
    "SDIFF <set> <set>",
    "SINTERCARD 2 <set> <set>",
    "SINTERCARD 1 <set> LIMIT <rank>",
    "ZADD <sorted> <time> <user> <time> <user>",
    "ZADD <sorted> <option> <time> <user>",
    "ZADD <sorted> <option> <option> <time> <user> <time> <user>",
    "ZREM <sorted> <user> <user>",
    "ZSCORE <sorted> <user>",
    "ZMSCORE <sorted> <user> <user>",
    "ZCARD <sorted>",
    "ZCOUNT <sorted> <bound> <bound>",
    "ZRANK <sorted> <user>",
    "ZREVRANK <sorted> <user>",
    "ZRANGE <sorted> <rank> <rank> WITHSCORES",
    "ZRANGE <sorted> <rank> <rank> REV",
    "ZRANGE <sorted> <bound> <bound> BYSCORE REV LIMIT <rank> <rank>",
    "ZRANGE <sorted> <bound> <bound> BYSCORE WITHSCORES",
    "ZREVRANGE <sorted> <rank> <rank> WITHSCORES",
    "ZRANGEBYSCORE <sorted> <bound> <bound> LIMIT <rank> <rank>",
    "ZREVRANGEBYSCORE <sorted> <bound> <bound> WITHSCORES",
    "ZSCAN <sorted> 0 MATCH <pattern>",
    "TTL <set>",
    "PTTL <sorted>",
    "ROLE",
    "DEL <set> <sorted>",
    "UNLINK <set>",
    "TYPE <set>",
    "EXISTS <set> <sorted> <set>",
    "SCAN 0 MATCH <pattern>",
    "SCAN 0 COUNT 1",
    "SCAN 0 COUNT 100 TYPE string",
    "DBSIZE",
    "PING",
    "ECHO <user>",
    "HELLO 3 SETNAME <user>",
    "AUTH default <user>",
    "AUTH <user> <user>",
    "AUTH <user>",
    "SELECT <rank>",
    "RESET",
    "CLIENT GETNAME",
    "CLIENT SETNAME <user>",
    "CLIENT NO-EVICT on",
    "CLIENT REPLY ON",
    "CLIENT KILL ID 1000000",
    "CLIENT KILL TYPE pubsub SKIPME no",
    "CLIENT KILL 192.0.2.1:1",
    "CLIENT LIST ID 1000000",
    "COMMAND GETKEYS SADD <set> <user>",
    "COMMAND GETKEYS SUNION <set> <set>",
    "COMMAND GETKEYS SINTERCARD 2 <set> <set>",
    "COMMAND GETKEYS SCAN 0",
    "INFO keyspace",
    "SRANDMEMBER <set> -2",
    "TYPE <sorted>",
    "HELLO 3 SETNAME <user> x",
];

/// Arguments that are wrong in most places.
const WRONG: [&str; 24] = [
    "",
    "x",
    "-1",
    "1.5",
    "9223372036854775808",
    "nan",
    "WITHSCORES",
    "LIMIT",
    "COUNT",
    "MATCH",
    "NX",
    "1e3",
    "0x10",
    " 1",
    "+1",
    "01",
    "inf",
    "p",
    "z",
    "a\r\nb",
    "-0",
    "(",
    "REV",
    "0",
];

fn words(name: &str) -> &'static [&'static str] {
    match name {
        "<set>" => &["p", "q", "r"],
        "<sorted>" => &["y", "z"],
        "<user>" => &["ann", "bob", "eve", "joe", "Zoe", "é"],
        "<rank>" => &["0", "1", "2", "5", "-1", "-2", "-9"],
        "<pattern>" => &["*", "a*", "[a-c]*", "?o*", "p"],
        "<time>" => &["1", "2", "3", "4", "1772352900", "4294967295"],
        "<bound>" => &["-inf", "+inf", "0", "1", "(1", "2.5", "(3", "4", "(4294967295"],
        "<option>" => &["NX", "XX", "CH", "GT", "LT", "INCR"],
        _ => &[],
    }
}

/// A random command. A third of them have an argument too few or too many, or a wrong one.
pub fn random_command(rng: &mut SmallRng) -> Vec<&'static str> {
    fn pick(rng: &mut SmallRng, from: &[&'static str]) -> &'static str {
        from[rng.random_range(0..from.len())]
    }
    let template = pick(rng, TEMPLATES).split(' ');
    let mut arguments: Vec<&str> = template
        .map(|word| if words(word).is_empty() { word } else { pick(rng, words(word)) })
        .collect();
    let at = rng.random_range(1..=arguments.len());
    match rng.random_range(0..9) {
        0 if at < arguments.len() => drop(arguments.remove(at)),
        1 if at < arguments.len() => arguments[at] = pick(rng, &WRONG),
        2 => arguments.insert(at, pick(rng, &WRONG)),
        _ => {}
    }
    arguments
}
