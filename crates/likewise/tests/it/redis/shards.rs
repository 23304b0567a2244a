//! Every node of a cluster with shards gives the replies of a single node that has all posts.

use std::collections::BTreeSet;
use std::time::UNIX_EPOCH;

use likewise_harness::client::metric;
use likewise_harness::cluster::wait_until_formed;
use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use tempfile::TempDir;

use super::client::random::random_command;
use super::client::{Client, Reply, command, node, texts};
use crate::sharded;

/// Two posts of each shard. Where a post is depends only on the name of the cluster, and on its key if it has one.
const POSTS: [&str; 4] = ["p0", "p1", "p2", "p3"];

/// Commands that read one post.
const READS: [&str; 18] = [
    "SMEMBERS <post>",
    "SSCAN <post> 0",
    "SRANDMEMBER <post> 9",
    "SISMEMBER <post> ann",
    "SMISMEMBER <post> ann eve",
    "SCARD <post>",
    "SINTER <post> <post>",
    "SDIFF <post>",
    "SINTERCARD 1 <post>",
    "ZSCORE <post> bob",
    "ZMSCORE <post> bob ann",
    "ZCOUNT <post> 2 3",
    "ZRANK <post> bob",
    "ZRANGE <post> 0 -1 WITHSCORES",
    "ZSCAN <post> 0 MATCH bob",
    "TTL <post>",
    "TYPE <post>",
    "EXISTS <post> <post>",
];

/// Starts nodes in memory. The first letter of a name is the shard.
pub(super) fn cluster(names: &[&str]) -> (Vec<Node>, TempDir) {
    let (nodes, folder) = sharded::start(names, &["--redis", "127.0.0.1:0", "--in-memory"]);
    wait_until_formed(&nodes.iter().collect::<Vec<_>>());
    (nodes, folder)
}

/// The bytes of the reply. The members of sets are sorted, because they have no order.
fn reply(client: &mut Client, arguments: &[&str]) -> String {
    client.send(&command(arguments));
    let is_set = arguments[0].starts_with('S') || arguments[0] == "ZSCAN";
    String::from_utf8(client.raw_reply(is_set).unwrap()).unwrap()
}

/// Sends a command without spaces in its arguments to all clients, whose replies must be the same.
fn compare(whole: &mut Client, clients: &mut [Client], line: &str) {
    let arguments: Vec<&str> = line.split(' ').collect();
    let expected = reply(whole, &arguments);
    for (number, client) in clients.iter_mut().enumerate() {
        let found = reply(client, &arguments);
        assert!(
            found == expected,
            "node {number}: {line:.200}\n found {found:.300?}\n expected {expected:.300?}"
        );
    }
}

fn this_second() -> u64 {
    UNIX_EPOCH.elapsed().unwrap().as_secs()
}

/// All pages of a scan, each read at the next node.
fn scan(clients: &mut [Client], arguments: &[&str]) -> Vec<String> {
    let (mut cursor, mut found) = ("0".to_owned(), Vec::new());
    for turn in 0..1_000 {
        let arguments: Vec<&str> =
            arguments.iter().map(|&word| if word == "<cursor>" { &cursor } else { word }).collect();
        let at = turn % clients.len();
        let Reply::List(page) = clients[at].ask(&arguments) else { panic!("{arguments:?}") };
        let [Reply::Text(next), members] = &page[..] else { panic!("{page:?}") };
        // Clients in JavaScript need exact doubles.
        assert!(next.parse::<u64>().unwrap() < 1 << 53, "{next}");
        found.extend(texts(members.clone()));
        if next == "0" {
            return found;
        }
        cursor = next.clone();
    }
    panic!("the scan has no end")
}

/// Each post is at one node, so all nodes know each write at once.
#[test]
fn random_commands_have_the_replies_of_a_single_node() {
    let (nodes, _folder) = cluster(&["a1", "b1"]);
    let single = node(&[]);
    let (mut whole, mut clients) = (Client::of(&single), [0, 1].map(|at| Client::of(&nodes[at])));
    let mut rng = SmallRng::seed_from_u64(1);
    let mut compared = BTreeSet::new();
    for round in 0..2_000 {
        let arguments = random_command(&mut rng);
        let is_random = arguments[0] == "SRANDMEMBER" && arguments.last() != Some(&"100001");
        match arguments[0] {
            "SADD" | "SREM" | "ZADD" | "ZREM" | "DEL" | "UNLINK" => {
                let client = &mut clients[rng.random_range(0..2)];
                let began = this_second();
                assert_eq!(
                    reply(client, &arguments),
                    reply(&mut whole, &arguments),
                    "{round}: {arguments:?}"
                );
                // `SADD` stores the present second, which may have changed between the two servers. Then both clear the post.
                if let ["SADD", post, ..] = arguments[..]
                    && this_second() != began
                {
                    assert_eq!(reply(client, &["DEL", post]), reply(&mut whole, &["DEL", post]));
                }
            }
            "SCAN" | "SELECT" => continue,
            name if name.starts_with(['S', 'Z', 'T', 'E', 'D']) && !is_random => {
                compare(&mut whole, &mut clients, &arguments.join(" "));
            }
            "INFO" => compare(&mut whole, &mut clients, "INFO keyspace"),
            _ => continue,
        }
        compared.insert(arguments[0]);
    }
    assert!(compared.len() >= 28, "{compared:?}");
}

#[test]
fn the_replies_to_a_pipeline_are_those_of_a_single_node() {
    let (nodes, _folder) = cluster(&["a1", "b1"]);
    let single = node(&[]);
    let (mut whole, mut client) = (Client::of(&single), Client::of(&nodes[0]));
    let mut rng = SmallRng::seed_from_u64(2);
    for round in 0..20 {
        let mut pipeline: Vec<String> = (0..1_000)
            .map(|_| {
                let post = POSTS[rng.random_range(0..POSTS.len())];
                let user = ["ann", "bob", "eve"][rng.random_range(0..3)];
                match rng.random_range(0..40) {
                    0 => format!("ZADD {post} 7 {user}"),
                    1 => format!("SREM {post} {user}"),
                    2 => format!("DEL {post}"),
                    3 => "CLIENT REPLY SKIP".to_owned(),
                    4 => "SCARD".to_owned(),
                    5 => format!("SMISMEMBER {post} ann bob"),
                    6..16 => format!("SISMEMBER {post} {user}"),
                    16..22 => format!("ZSCORE {post} {user}"),
                    _ => format!("SCARD {post}"),
                }
            })
            .collect();
        // The last of the random commands may be to skip a reply.
        pipeline.extend(["PING", "ECHO end"].map(str::to_owned));
        let bytes = pipeline.iter().flat_map(|line| command(&Vec::from_iter(line.split(' '))));
        let bytes: Vec<u8> = bytes.collect();
        let replies = [&mut whole, &mut client].map(|client| {
            client.send(&bytes);
            let mut replies = vec![client.reply().to_string()];
            while !replies.last().unwrap().contains("end") {
                replies.push(client.reply().to_string());
            }
            replies
        });
        assert_eq!(replies[0], replies[1], "{round}");
    }
}

/// The reads of a pipeline share one question to the other shard.
#[test]
fn each_read_of_a_bundle_has_its_own_reply_and_counts_once_in_the_metrics() {
    let (mut nodes, _folder) = cluster(&["a1", "b1"]);
    let (mut client, url) = (Client::of(&nodes[0]), nodes[0].url.clone());
    let pipeline: Vec<u8> =
        POSTS.repeat(50).into_iter().flat_map(|post| command(&["SCARD", post])).collect();
    let mut errors_of_pipeline = || {
        client.send(&pipeline);
        (0..200).filter(|_| client.reply().to_string().contains("TRYAGAIN")).count()
    };
    let wait_for_requests = |outcome: &str, expected: f64| {
        let name = format!("likewise_shard_requests_total{{shard=\"b\",outcome=\"{outcome}\"}}");
        wait_until(&format!("{name} is {expected}"), TIMEOUT, || {
            let found = metric(&url, &name)?;
            check(found == expected, || found.to_string())
        });
    };
    assert_eq!(errors_of_pipeline(), 0);
    wait_for_requests("answered", 100.0);

    nodes[1].kill();
    assert_eq!(errors_of_pipeline(), 100);
    wait_for_requests("unreachable", 100.0);
    assert_eq!(metric(&url, "likewise_shard_waiting_requests{shard=\"b\"}"), Ok(0.0));
}

#[test]
fn long_lists_are_complete_at_every_node() {
    let (nodes, _folder) = cluster(&["a1", "b1"]);
    let single = node(&[]);
    let (mut whole, mut clients) = (Client::of(&single), [0, 1].map(|at| Client::of(&nodes[at])));
    // The ids are long, so that a list takes several messages between the nodes.
    let user = |number: usize| format!("{number:0>500}");
    for (number, post) in POSTS.iter().enumerate() {
        let likes =
            (number * 100..number * 100 + 2_500).map(|n| format!("{} {}", 1 + n % 9, user(n)));
        let line = format!("ZADD {post} {}", Vec::from_iter(likes).join(" "));
        compare(&mut whole, &mut clients[..1], &line);
    }
    let all: Vec<String> = (0..4_200).map(user).collect();
    let everyone = all.join(" ");
    for (post, next) in POSTS.iter().zip(&POSTS[1..]) {
        for line in [
            format!("SMEMBERS {post}"),
            format!("SRANDMEMBER {post} 4500"),
            format!("SRANDMEMBER {post} 200000"),
            format!("SINTER {post} {next}"),
            format!("SDIFF {next} {post} p2"),
            format!("SINTERCARD 3 {post} {next} p0 LIMIT 1500"),
            format!("ZRANGE {post} 0 -1 WITHSCORES"),
            format!("ZRANGE {post} 8 2 BYSCORE REV LIMIT 100 2300"),
            format!("ZREVRANK {post} {}", all[1_000]),
            format!("SMISMEMBER {post} {everyone}"),
            format!("ZMSCORE {post} {everyone}"),
        ] {
            compare(&mut whole, &mut clients, &line);
        }
        let mut found = scan(&mut clients, &["SSCAN", post, "<cursor>"]);
        found.sort_unstable();
        assert_eq!(found, {
            let mut all = texts(whole.ask(&["SMEMBERS", post]));
            all.sort_unstable();
            all
        });
        let scanned = scan(&mut clients, &["ZSCAN", post, "<cursor>"]);
        let ranged = texts(whole.ask(&["ZRANGE", post, "0", "-1", "WITHSCORES"]));
        assert!(BTreeSet::from_iter(scanned.chunks(2)) == BTreeSet::from_iter(ranged.chunks(2)));
        let some = texts(clients[0].ask(&["SRANDMEMBER", post, "2400"]));
        assert_eq!(BTreeSet::from_iter(some).len(), 2_400);
        assert_eq!(texts(clients[0].ask(&["SRANDMEMBER", post, "-5000"])).len(), 5_000);
    }
    compare(&mut whole, &mut clients, &format!("SUNION {}", POSTS.join(" ")));
    let many: Vec<String> = (0..6_000).map(|number| number.to_string()).collect();
    clients[0].say(&format!("SADD many {}", many.join(" ")));
    for client in &mut clients {
        let some = texts(client.ask(&["SRANDMEMBER", "many", "5000"]));
        assert_eq!(BTreeSet::from_iter(some).len(), 5_000);
    }
    compare(&mut whole, &mut clients, &format!("EXISTS {} {everyone}", POSTS.join(" ")));
}

#[test]
fn a_scan_goes_through_all_shards() {
    let (nodes, _folder) = cluster(&["a1", "b1"]);
    let mut clients = [0, 1].map(|at| Client::of(&nodes[at]));
    let posts: BTreeSet<String> = (0..5_000).map(|number| format!("post-{number}")).collect();
    clients[0]
        .send(&posts.iter().flat_map(|post| command(&["SADD", post, "ann"])).collect::<Vec<_>>());
    posts.iter().for_each(|_| assert_eq!(clients[0].reply(), Reply::Integer(1)));
    let found = scan(&mut clients, &["SCAN", "<cursor>"]);
    assert_eq!((found.len(), BTreeSet::from_iter(found)), (5_000, posts));
    let found = scan(&mut clients, &["SCAN", "<cursor>", "MATCH", "post-7?", "COUNT", "2000"]);
    assert_eq!(found.len(), 10);
    assert!(scan(&mut clients, &["SCAN", "<cursor>", "TYPE", "zset"]).is_empty());
    let error = clients[0].say("SCAN 12345");
    assert!(error.starts_with("-ERR the cursor is from another node"), "{error}");
}

#[test]
fn the_posts_of_a_lost_shard_are_errors_and_the_others_are_not() {
    let (mut nodes, _folder) = cluster(&["a1", "a2", "b1", "b2"]);
    let single = node(&[]);
    let (mut whole, mut clients) =
        (Client::of(&single), Vec::from_iter(nodes.iter().map(Client::of)));
    for (number, post) in POSTS.iter().enumerate() {
        let line = format!("ZADD {post} 1 ann {} bob 3 user-{number}", 1 + number);
        compare(&mut whole, &mut clients[number % 4..=number % 4], &line);
    }
    let mut arguments = vec!["SUNION"];
    arguments.extend(POSTS);
    let expected = reply(&mut whole, &arguments);
    for client in &mut clients {
        wait_until("each node of a shard has its likes", TIMEOUT, || {
            let found = reply(client, &arguments);
            check(found == expected, || found)
        });
    }
    let reads = |post: &&str| READS.map(|line| line.replace("<post>", post));
    for line in POSTS.iter().flat_map(reads).chain(["DBSIZE".to_owned()]) {
        compare(&mut whole, &mut clients, &line);
    }

    // The other node of the shard answers.
    nodes[2].kill();
    clients.truncate(2);
    compare(&mut whole, &mut clients, &arguments.join(" "));

    nodes[3].kill();
    let is_lost =
        |client: &mut Client, post: &str| client.say(&format!("SCARD {post}")).starts_with('-');
    let (lost, kept): (Vec<&str>, Vec<&str>) =
        POSTS.iter().partition(|post| is_lost(&mut clients[0], post));
    assert_eq!((lost.len(), kept.len()), (2, 2), "{lost:?} {kept:?}");
    for line in kept.iter().flat_map(reads) {
        compare(&mut whole, &mut clients, &line);
    }
    let (lost, kept) = (lost[0], kept[0]);
    let of_both = ["SUNION", "SINTER", "EXISTS", "DEL"].map(|name| format!("{name} {kept} {lost}"));
    let writes = [format!("SADD {lost} eve"), format!("ZREM {lost} ann")];
    let all = ["DBSIZE", "INFO keyspace"].map(str::to_owned);
    for line in reads(&lost).into_iter().chain(of_both).chain(writes).chain(all) {
        for client in &mut clients {
            let reply = client.say(&line);
            assert!(
                reply.starts_with("-TRYAGAIN no node of shard \"b\" can be reached"),
                "{line}: {reply}"
            );
            // There was one reply, and not the beginning of another one.
            assert_eq!(client.say("PING"), "+PONG", "{line}");
        }
    }
    let pipeline = [kept, lost, kept].map(|post| command(&["SADD", post, "eve"]));
    clients[0].send(&pipeline.concat());
    let replies = [0; 3].map(|_| clients[0].reply().to_string());
    assert!(replies[0] == "1" && replies[2] == "0", "{replies:?}");
    assert!(replies[1].starts_with("-TRYAGAIN no node of the shard"), "{replies:?}");
    let pipeline = [kept, lost, kept].map(|post| command(&["SISMEMBER", post, "eve"]));
    clients[0].send(&pipeline.concat());
    let replies = [0; 3].map(|_| clients[0].reply().to_string());
    assert!(replies[0] == "1" && replies[2] == "1", "{replies:?}");
    assert!(replies[1].starts_with("-TRYAGAIN no node of shard"), "{replies:?}");
    let lines = ["MULTI", &format!("SADD {lost} kim"), &format!("SADD {kept} kim"), "EXEC"];
    let [.., reply] = lines.map(|line| clients[0].say(line));
    assert!(reply.starts_with("[-TRYAGAIN ") && reply.ends_with(" 1]"), "{reply}");
    let info = clients[0].text(&["INFO"]);
    assert!(info.contains("role:master") && !info.contains("db0:"), "{info}");
}
