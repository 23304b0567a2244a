//! Random transactions get the same bytes from a node, from shards, and from Redis.

use likewise_harness::growing::Growing;
use likewise_harness::redis::{Client, node};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use super::Redis;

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
    let redis = Redis::start();
    let single = node(&[]);
    let mut cluster = Growing::temporary();
    cluster.add("0", 1, &["--redis", "127.0.0.1:0"]);
    cluster.add("b", 1, &["--redis", "127.0.0.1:0"]);
    cluster.shard(&["open", "b"]);
    cluster.wait_until_settled(&["0", "b"]);
    let shards = &cluster.nodes;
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
