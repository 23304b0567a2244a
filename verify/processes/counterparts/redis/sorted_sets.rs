//! Posts as sorted sets: random commands get the same replies from a node and from Redis.

use likewise_harness::redis::{Client, node};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use super::Redis;

/// A random command on one of a few posts. Few users and times make ties likely.
fn random_command(rng: &mut SmallRng) -> Vec<String> {
    let mut pick = |from: &[&str]| from[rng.random_range(0..from.len())].to_owned();
    let users = ["ann", "bob", "eve", "joe", "kim", "Zoe", "é", "a"];
    let times = ["1", "2", "3", "4", "1772352900", "4294967295"];
    let bounds = ["-inf", "+inf", "0", "1", "(1", "2.5", "(3", "4", "1772352900", "(4294967295"];
    let ranks = ["0", "1", "2", "5", "-1", "-2", "-9"];
    let mut line = match pick(&["add", "add", "rem", "of", "count", "rank", "range", "old"])
        .as_str()
    {
        "add" => {
            let option = pick(&["", "", "CH", "NX", "XX CH", "GT CH", "LT CH", "XX GT CH", "LT"]);
            format!("ZADD p {option} {} {}", pick(&times), pick(&users))
                + &format!(" {} {}", pick(&times), pick(&users))
        }
        "rem" => format!("ZREM p {} {}", pick(&users), pick(&users)),
        "of" => format!("ZMSCORE p {} {}", pick(&users), pick(&users)),
        "count" => format!("ZCOUNT p {} {}", pick(&bounds), pick(&bounds)),
        "rank" => format!("{} p {}", pick(&["ZRANK", "ZREVRANK"]), pick(&users)),
        "range" if pick(&["rank", "score"]) == "rank" => {
            format!("ZRANGE p {} {} {}", pick(&ranks), pick(&ranks), pick(&["", "REV"]))
        }
        "range" => {
            let limit = pick(&["", "LIMIT 0 2", "LIMIT 1 -1", "LIMIT -1 2"]);
            let direction = pick(&["", "REV"]);
            format!("ZRANGE p {} {} BYSCORE {direction} {limit}", pick(&bounds), pick(&bounds))
        }
        _ => {
            let name = pick(&["ZRANGEBYSCORE", "ZREVRANGEBYSCORE"]);
            format!("{name} p {} {}", pick(&bounds), pick(&bounds))
        }
    };
    if line.contains("RANGE") {
        line = format!("{line} {}", pick(&["", "WITHSCORES"]));
    }
    line.split_whitespace().map(str::to_owned).collect()
}

/// Sends a command to both servers and compares the replies.
fn compare(clients: &mut [Client; 2], arguments: &[&str]) {
    let [reply, expected] = clients.each_mut().map(|client| client.ask(arguments));
    assert_eq!(reply, expected, "{arguments:.100?}");
}

#[test]
fn a_node_and_redis_give_the_same_replies_to_random_commands() {
    let redis = Redis::start();
    let node = node(&[]);
    let mut clients = [Client::of(&node), redis.client()];
    for seed in 0..20 {
        let mut rng = SmallRng::seed_from_u64(seed);
        if seed == 10 {
            clients.iter_mut().for_each(|client| drop(client.say("HELLO 3")));
        }
        for _ in 0..200 {
            let arguments = random_command(&mut rng);
            compare(&mut clients, &arguments.iter().map(String::as_str).collect::<Vec<_>>());
        }
    }
}

#[test]
fn a_node_and_redis_sort_long_lists_alike() {
    let redis = Redis::start();
    let node = node(&[]);
    let mut clients = [Client::of(&node), redis.client()];
    // A quarter has the same time.
    let time = |n: usize| if n.is_multiple_of(4) { 7 } else { 1 + n * 7_919 % 1_000 };
    let pairs: Vec<[String; 2]> =
        (0..6_000).map(|n| [time(n).to_string(), format!("user-{n}")]).collect();
    let mut arguments = vec!["ZADD", "p"];
    arguments.extend(pairs.iter().flatten().map(String::as_str));
    compare(&mut clients, &arguments);
    for version in ["2", "3"] {
        clients.iter_mut().for_each(|client| drop(client.ask(&["HELLO", version])));
        for line in [
            "ZRANGE p 0 -1 WITHSCORES",
            "ZREVRANGE p 0 49 WITHSCORES",
            "ZRANGE p 5 1700",
            "ZRANGE p 7 7 BYSCORE LIMIT 500 10",
            "ZRANGE p 900 7 BYSCORE REV LIMIT 4000 100",
            "ZCOUNT p 7 (500",
            "ZRANK p user-4",
            "ZREVRANK p user-5",
        ] {
            compare(&mut clients, &line.split(' ').collect::<Vec<_>>());
        }
    }
}
