//! Users click without `seen` through a round-robin nginx, while one node after the other is cut off or paused.
//!
//! A *story* is two to four clicks of one user on one post. Each click begins after the answer to the one before. The story
//! ends wrong if its last click was acknowledged, and is not the state of the healed cluster.
//! `LIKEWISE_DRILL_SEED` chooses other stories and faults.

use std::collections::BTreeMap;
use std::io::Write;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::{Duration, Instant};

use likewise_harness::client::agent;
use likewise_harness::growing::Growing;
use likewise_harness::nginx::{ATTEMPTS_HEADER, Nginx};
use likewise_harness::random::Random;
use likewise_harness::wait::{TIMEOUT, wait_until_elapsed};
use ureq::http::Request;

use super::{USER, cut, like_path, liked_kinds, redis, start_cluster};

const STORIES: usize = 5_000;

/// The time between the starts of two stories, so that the stories span dozens of faults.
const STORY_INTERVAL: Duration = Duration::from_millis(22);

/// The most stories at a time. During a fault, a story can take several seconds.
const CLIENTS: usize = 150;

/// How long nginx and a Redis client wait for a node.
const NODE_TIMEOUT: Duration = Duration::from_secs(1);

/// How often a Redis client sends a command, each time over a new connection. nginx also makes one attempt for each node.
const REDIS_ATTEMPTS: usize = 3;

/// The most stories with a given-up request that may end wrong, in percent. With release 0.5.0, about a tenth of them do.
const GIVEN_UP_WRONG_PERCENT_MAX: usize = 5;

/// The wrong stories that the report shows, of each group.
const STORIES_SHOWN: usize = 5;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Port {
    Http,
    Redis,
}

/// A click: the method of HTTP or the Redis command, and the kind.
type Click = (&'static str, &'static str);

/// The clicks that a story chooses from.
const REPERTOIRES: [(Port, &[Click]); 3] = [
    (Port::Http, &[("PUT", "like"), ("DELETE", "like")]),
    (Port::Http, &[("PUT", "vote:up"), ("PUT", "vote:down"), ("DELETE", "vote:")]),
    (Port::Redis, &[("SADD", "like"), ("SREM", "like")]),
];

/// How one request to a node has ended. A story counts under the worst of its attempts, which is the greatest.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Attempt {
    Acknowledged,
    /// The node has answered with an error, which may say that the outcome is unknown.
    Refused,
    /// The proxy or the client has stopped waiting.
    GivenUp,
}

#[derive(Debug)]
struct Story {
    post: String,
    port: Port,
    /// Each click with its time since the start of the test, and its attempts.
    clicks: Vec<(Duration, Click, Vec<Attempt>)>,
}

impl Story {
    fn worst_attempt(&self) -> Attempt {
        *self.clicks.iter().flat_map(|(_, _, attempts)| attempts).max().unwrap()
    }

    /// Whether the last click stands, or `None` if it was not acknowledged.
    fn is_right(&self, kinds: &BTreeMap<String, String>) -> Option<bool> {
        let (_, (verb, kind), attempts) = self.clicks.last().unwrap();
        let wish = matches!(*verb, "PUT" | "SADD").then_some(*kind);
        let is_acknowledged = attempts.last() == Some(&Attempt::Acknowledged);
        is_acknowledged.then(|| kinds.get(&self.post).map(String::as_str) == wish)
    }
}

struct Client<'a> {
    nginx: &'a Nginx,
    agent: ureq::Agent,
    start: Instant,
}

impl Client<'_> {
    fn tell(&self, post: String, random: &mut Random) -> Story {
        let (port, repertoire) = REPERTOIRES[random.below(REPERTOIRES.len())];
        let mut clicks = Vec::new();
        // The first click is a like or a vote, and each later click differs from the one before.
        let mut index = random.below(repertoire.len() - 1);
        for _ in 0..2 + random.below(3) {
            let (time, click) = (self.start.elapsed(), repertoire[index]);
            let attempts = match port {
                Port::Http => self.over_http(&post, click),
                Port::Redis => self.over_redis(&post, click),
            };
            clicks.push((time, click, attempts));
            index = (index + 1 + random.below(repertoire.len() - 1)) % repertoire.len();
            // Half of the clicks follow at once.
            if random.below(2) == 0 {
                wait_for_milliseconds(random.below(300));
            }
        }
        Story { post, port, clicks }
    }

    fn over_http(&self, post: &str, (method, kind): Click) -> Vec<Attempt> {
        let url = format!("{}{}", self.nginx.url, like_path(post, kind));
        let request = Request::builder().method(method).uri(url).body("").unwrap();
        let mut response = self.agent.run(request).unwrap();
        let body = response.body_mut().read_to_string().unwrap();
        let statuses = response.headers()[ATTEMPTS_HEADER].to_str().unwrap();
        let attempt = |status| match status {
            "200" => Attempt::Acknowledged,
            "503" => Attempt::Refused,
            "502" | "504" => Attempt::GivenUp,
            _ => panic!("{method} {kind} at {post}: {statuses}: {body}"),
        };
        statuses.split(", ").map(attempt).collect()
    }

    fn over_redis(&self, post: &str, (name, _): Click) -> Vec<Attempt> {
        let command = format!("{name} {post} {USER}");
        let mut attempts = Vec::new();
        while attempts.len() < REDIS_ATTEMPTS && attempts.last() != Some(&Attempt::Acknowledged) {
            let reply = redis(self.nginx.redis, &command, NODE_TIMEOUT);
            attempts.push(match reply.as_ref().map(|line| line.split(' ').next().unwrap()) {
                Ok(":0" | ":1") => Attempt::Acknowledged,
                Ok("-TRYAGAIN" | "-MISCONF" | "-LOADING") => Attempt::Refused,
                Ok(_) => panic!("{command}: {reply:?}"),
                Err(_) => Attempt::GivenUp,
            });
        }
        attempts
    }
}

/// The length of a fault or of a user's hesitation is part of the story, and no wait for a condition.
fn wait_for_milliseconds(milliseconds: usize) {
    wait_until_elapsed(Instant::now(), Duration::from_millis(milliseconds as u64));
}

/// Pauses a node, or cuts one or both of its links. Returns a line for the report when the cluster is complete again.
fn make_fault(cluster: &mut Growing, random: &mut Random, start: Instant) -> String {
    wait_for_milliseconds(random.below(1_000));
    let node = random.below(3);
    let mut peers = [(node + 1) % 3, (node + 2) % 3];
    random.shuffle(&mut peers);
    let (began, length) = (start.elapsed(), 500 + random.below(3_500));
    let fault = if random.below(2) == 0 {
        cluster.nodes[node].pause();
        wait_for_milliseconds(length);
        cluster.nodes[node].resume();
        "paused".to_owned()
    } else {
        let peers = &peers[..=random.below(2)];
        cut(&mut cluster.nodes, node, peers);
        wait_for_milliseconds(length);
        cut(&mut cluster.nodes, node, &[]);
        format!("cut off from {peers:?}")
    };
    let line = format!("{began:.3?} to {:.3?}: node {node} is {fault}", start.elapsed());
    cluster.wait_until_formed();
    line
}

/// Runs all stories under faults, and returns the stories and the faults.
fn run(cluster: &mut Growing, seed: u64) -> (Vec<Story>, Vec<String>) {
    let nginx = Nginx::start(&cluster.nodes, NODE_TIMEOUT);
    let (start, next) = (Instant::now(), AtomicUsize::new(0));
    let tell_stories = || {
        let client = Client { nginx: &nginx, agent: agent(TIMEOUT), start };
        let numbers = std::iter::repeat_with(|| next.fetch_add(1, Ordering::Relaxed));
        Vec::from_iter(numbers.take_while(|&number| number < STORIES).map(|number| {
            wait_until_elapsed(start, STORY_INTERVAL * number as u32);
            client.tell(format!("post-{number}"), &mut Random::new((seed << 32) | number as u64))
        }))
    };
    thread::scope(|scope| {
        let clients = Vec::from_iter((0..CLIENTS).map(|_| scope.spawn(tell_stories)));
        let (mut random, mut faults) = (Random::new(!seed), Vec::new());
        while !clients.iter().all(|client| client.is_finished()) {
            faults.push(make_fault(cluster, &mut random, start));
        }
        (clients.into_iter().flat_map(|client| client.join().unwrap()).collect(), faults)
    })
}

/// The stories with the same worst attempt, at one port.
#[derive(Default)]
struct Group<'a> {
    stories: usize,
    /// The number of stories whose last click was acknowledged.
    judged: usize,
    wrong: Vec<&'a Story>,
}

#[test]
fn no_story_ends_wrong_if_all_its_requests_were_acknowledged() {
    let seed = std::env::var("LIKEWISE_DRILL_SEED").map_or(0, |seed| seed.parse().unwrap());
    let mut cluster = start_cluster();
    let (stories, faults) = run(&mut cluster, seed);
    cluster.wait_until_equal();
    let kinds = liked_kinds(&cluster.nodes[0]);

    let mut groups: BTreeMap<(Attempt, Port), Group<'_>> = BTreeMap::new();
    for story in &stories {
        let group = groups.entry((story.worst_attempt(), story.port)).or_default();
        let is_right = story.is_right(&kinds);
        group.stories += 1;
        group.judged += usize::from(is_right.is_some());
        if is_right == Some(false) {
            group.wrong.push(story);
        }
    }
    let mut report = format!("{} stories, {} faults, seed {seed}\n", stories.len(), faults.len());
    for ((worst, port), Group { stories, judged, wrong }) in &groups {
        report += &format!(
            "{worst:?} over {port:?}: {stories} stories, {judged} with an acknowledged last click, {} wrong\n",
            wrong.len()
        );
        for story in wrong.iter().take(STORIES_SHOWN) {
            eprintln!("ended as {:?}: {story:.3?}", kinds.get(&story.post));
        }
    }
    eprintln!("{}", faults.join("\n"));
    // Write directly, because libtest hides the output of successful tests.
    std::io::stderr().write_all(report.as_bytes()).unwrap();

    for port in [Port::Http, Port::Redis] {
        let [acknowledged, given_up] = [Attempt::Acknowledged, Attempt::GivenUp]
            .map(|worst| groups.remove(&(worst, port)).unwrap_or_default());
        assert_eq!(acknowledged.wrong.len(), 0, "acknowledged stories over {port:?} ended wrong");
        assert!(
            100 * given_up.wrong.len() <= GIVEN_UP_WRONG_PERCENT_MAX * given_up.judged,
            "too many stories with a given-up request over {port:?} ended wrong"
        );
        let judged = acknowledged.judged.min(given_up.judged);
        assert!(judged >= STORIES / 50, "too few stories over {port:?} show anything");
    }
}
