//! Random pipelines get the same bytes as their commands get one by one from a twin: a node with the same likes.
//!
//! `LIKEWISE_PIPELINE_SEED` chooses other pipelines.

use likewise_harness::jwt::{JWKS, claims, signed};
use likewise_harness::node::Node;
use likewise_harness::random::Random;

use super::script::{DELETED_POST, ERASED_USER, Outcome, Script, Step, posts, users};
use crate::access::written;
use crate::api::access::{line, token};
use crate::api::client::Client as HttpClient;
use crate::api::visitors::ANY_WORK;
use crate::redis::client::{Client, Reply, binary_command, command, node};
use crate::redis::shards::cluster;
use crate::sharded::address;

const SEED_VARIABLE: &str = "LIKEWISE_PIPELINE_SEED";

/// For each pipeline of a test, at how many random places its bytes are cut.
const CUTS: [usize; 8] = [0, 0, 0, 3, 3, 30, 300, 1_000];

/// Parts of replies that each test must see. Otherwise its pipelines have missed a case.
const USUAL_REPLIES: [&str; 10] = [
    ":1\r\n",
    "$-1\r\n",
    "_\r\n",
    ",1700000000\r\n",
    "+QUEUED",
    "wrong number of arguments",
    "unknown command",
    "not valid UTF-8",
    "post was deleted",
    "user was erased",
];

/// Names the seed if a test fails.
struct Seed(u64);

impl Drop for Seed {
    #[expect(clippy::print_stderr, reason = "the output of a failed test names its seed")]
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("repeat this test with {SEED_VARIABLE}={}", self.0);
        }
    }
}

/// A client that may read and write all likes. A node without tokens accepts any token for the default user.
fn operator(node: &Node) -> Client {
    let mut client = Client::of(node);
    assert_eq!(client.ask(&["AUTH", "default", &token("write")]), Reply::Word("OK".to_owned()));
    client
}

/// Lets each user like each post. Then deletes a post, and erases a user.
fn fill(node: &Node) {
    let mut client = operator(node);
    let users = users();
    for post in posts() {
        let mut arguments = vec!["ZADD", &post];
        arguments.extend(users.iter().flat_map(|user| ["1700000000", user]));
        assert_eq!(client.ask(&arguments), Reply::Integer(users.len() as i64));
    }
    let mut http = HttpClient::connect(address(node));
    let bearer = format!("Bearer {}", token("write"));
    for path in [format!("/v1/posts/{DELETED_POST}"), format!("/v1/users/{ERASED_USER}")] {
        let answer = http.request("DELETE", &path, &[("authorization", &bearer)], b"");
        assert_eq!(answer.status, 200, "{}", answer.text());
    }
}

/// Compares the short reads of all likes with commands that are never batched. A twin can't reveal a mistake that a
/// short read also makes on its own.
fn check_short_reads(node: &Node) {
    let mut client = operator(node);
    let users = users();
    for post in posts() {
        let mut ask_for_all = |name: &str| {
            let mut arguments = vec![name, &post];
            arguments.extend(users.iter().map(String::as_str));
            let Reply::List(items) = client.ask(&arguments) else { panic!("{name} {post}") };
            items
        };
        let likes = ask_for_all("SMISMEMBER");
        let times = ask_for_all("ZMSCORE");
        let count = likes.iter().filter(|&like| *like == Reply::Integer(1)).count();
        let count = Reply::Integer(count as i64);
        let mut reads = vec![(vec!["SCARD", &post], count.clone()), (vec!["ZCARD", &post], count)];
        for ((user, like), time) in users.iter().zip(likes).zip(times) {
            if post == DELETED_POST || user == ERASED_USER {
                assert_eq!(like, Reply::Integer(0), "{user} likes {post}");
            }
            reads.push((vec!["SISMEMBER", &post, user], like));
            reads.push((vec!["ZSCORE", &post, user], time));
        }
        client.send(&Vec::from_iter(reads.iter().flat_map(|(read, _)| command(read))));
        for (read, expected) in reads {
            assert_eq!(client.reply(), expected, "{read:?}");
        }
    }
}

/// Sends each command as an array, and waits for its reply. Returns the reply that each must have in a pipeline.
///
/// Replies stay turned on, because only a reply shows that the node has finished a command.
fn replies_one_by_one(twin: &Node, steps: &[Step]) -> Vec<Option<Vec<u8>>> {
    let mut client = Client::of(twin);
    let reply_to = |step: &Step| {
        if step.outcome == Outcome::Silences {
            return None;
        }
        client.send(&binary_command(&step.arguments));
        let reply = client.raw_reply(step.outcome == Outcome::UnorderedReply).unwrap();
        (step.outcome != Outcome::Silenced).then_some(reply)
    };
    steps.iter().map(reply_to).collect()
}

/// Sends the commands in pieces that end at `cuts`, and compares the replies.
///
/// After each piece, the client waits for the replies to the complete commands. So the node really finds an incomplete
/// command at the end of its input.
fn check_pipeline(node: &Node, steps: &[Step], expected: &[Option<Vec<u8>>], cuts: &[usize]) {
    let mut client = Client::of(node);
    client.socket().set_nodelay(true).unwrap();
    let bytes: Vec<u8> = steps.iter().flat_map(|step| &step.bytes).copied().collect();
    let mut cuts = cuts.iter().copied();
    let mut sent = 0;
    let mut command_end = 0;
    for (number, (step, expected)) in steps.iter().zip(expected).enumerate() {
        command_end += step.bytes.len();
        while sent < command_end {
            let cut = cuts.next().unwrap_or(bytes.len());
            client.send(&bytes[sent..cut]);
            sent = cut;
        }
        let Some(expected) = expected else { continue };
        let found = client.raw_reply(step.outcome == Outcome::UnorderedReply);
        assert!(
            found.as_ref().is_ok_and(|found| found == expected),
            "command {number} has another reply in the pipeline\n found {:?}\n expected {:?}\n \
             the last commands, which end with this one:\n{}",
            found.map(|found| String::from_utf8_lossy(&found).into_owned()),
            String::from_utf8_lossy(expected),
            listed(&steps[number.saturating_sub(10)..=number]),
        );
    }
    client.close_write();
    assert_eq!(client.rest(), "", "the pipeline has too many replies");
}

fn listed(steps: &[Step]) -> String {
    let line = |step: &Step| format!("  {:.200}\n", step.bytes.escape_ascii().to_string());
    steps.iter().map(line).collect()
}

/// Sends random pipelines to `node`, which log in with `tokens`. Their replies must contain each of `refusals`.
///
/// Both nodes get their connections in the same order, because the reply to `HELLO` has the number of the connection.
fn compare(node: &Node, twin: &Node, tokens: &[String], refusals: &[&str]) {
    let seed = std::env::var(SEED_VARIABLE).ok();
    let seed = Seed(seed.map_or(1, |seed| seed.parse().expect("the seed is a number")));
    let mut random = Random::new(seed.0);
    for node in [node, twin] {
        fill(node);
        check_short_reads(node);
    }
    let mut unseen = [&USUAL_REPLIES, refusals].concat();
    for cuts in CUTS {
        let steps = Script::random(&mut random, tokens);
        let length = steps.iter().map(|step| step.bytes.len()).sum();
        let mut cuts: Vec<usize> = (0..cuts).map(|_| random.below(length)).collect();
        cuts.sort_unstable();
        let expected = replies_one_by_one(twin, &steps);
        check_pipeline(node, &steps, &expected, &cuts);
        for reply in expected.iter().flatten() {
            let reply = String::from_utf8_lossy(reply);
            unseen.retain(|part| !reply.contains(part));
        }
    }
    check_short_reads(node);
    assert!(unseen.is_empty(), "no reply contained {unseen:?}");
}

#[test]
fn a_pipeline_has_the_replies_of_its_commands_without_tokens() {
    compare(&node(&[]), &node(&[]), &[], &[]);
}

#[test]
fn a_pipeline_has_the_replies_of_its_commands_with_tokens() {
    let folder = tempfile::tempdir().unwrap();
    let permissions = ["write", "like", "read"];
    let lines = permissions.map(|permission| line(permission, &token(permission)));
    let (_, file) = written(folder.path(), "tokens", &lines.concat());
    let [node, twin] = [(); 2].map(|()| node(&["--tokens-file", &file]));
    compare(&node, &twin, &permissions.map(token), &["-NOAUTH", "-NOPERM", "-WRONGPASS"]);
}

/// The likes are private, so a visitor may neither write nor read those of other users.
#[test]
fn a_pipeline_has_the_replies_of_its_commands_for_visitors() {
    let folder = tempfile::tempdir().unwrap();
    let (_, tokens) = written(folder.path(), "tokens", &line("write", &token("write")));
    let (_, jwks) = written(folder.path(), "jwks", JWKS);
    let access = ["--tokens-file", &tokens, "--jwks-file", &jwks, "--jwt-audience", "likewise"];
    let settings = [&access[..], &["--private-kinds", "*", ANY_WORK]].concat();
    let [node, twin] = [(); 2].map(|()| node(&settings));
    let tokens = [signed(&claims("ann")), signed(&claims("bob")), token("write")];
    compare(&node, &twin, &tokens, &["-NOAUTH", "-NOPERM", "private"]);
}

/// The twin is a single node with all posts.
#[test]
fn a_pipeline_has_the_replies_of_its_commands_across_two_shards() {
    let (nodes, _folder) = cluster(&["a1", "b1"]);
    compare(&nodes[0], &node(&[]), &[], &[]);
}
