//! The donor or the new node is killed at a random moment of a join, while users are erased and posts are deleted.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use likewise_harness::client::{agent, fetch, get, view};
use likewise_harness::log::Log;
use likewise_harness::node::{Node, Setup};
use likewise_harness::process::{Process, free_address};
use likewise_harness::random::Random;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::images::{member, write};

const JOINS: usize = 50;

/// The posts that are never deleted. The user "everywhere" likes them all, so each slot has some of these likes.
const KEPT_POSTS: usize = 20_000;

/// The other likes. Their posts and users are removed one by one.
const DOOMED_LIKES: usize = 300_000;

#[test]
fn no_node_is_ready_with_a_part_and_all_clusters_end_equal() {
    let folder = tempfile::tempdir().unwrap();
    let mut donor = member("donor", folder.path()).start();
    write(&donor, KEPT_POSTS, |number| (format!("kept-{number}"), "everywhere".to_owned()));
    write(&donor, DOOMED_LIKES, |number| {
        (format!("post-{}", number % 59_999), format!("user-{}", number / 5))
    });
    let (removed, mut random, mut moments) =
        (AtomicUsize::new(0), Random::new(63), BTreeMap::new());
    let (usual, _) = join(&mut donor, folder.path(), "first", &removed, None);
    for number in 0..JOINS {
        // The image takes the first part of a join, and most of the rest is waiting.
        let share = (random.below(1_000) as f64 / 1_000.0).powi(2);
        let kill = Kill { is_of_donor: number % 2 == 0, after: usual.mul_f64(share) };
        let (_, moment) =
            join(&mut donor, folder.path(), &format!("new-{number}"), &removed, Some(kill));
        *moments
            .entry((if kill.is_of_donor { "donor" } else { "new node" }, moment))
            .or_insert(0) += 1;
    }
    eprintln!("a join takes {usual:?}; {removed:?} removals; kills: {moments:?}");
    assert!(moments.keys().any(|(_, moment)| *moment == DURING_COPY), "no kill has hit a copy");
}

const DURING_COPY: &str = "during the copy";

#[derive(Clone, Copy)]
struct Kill {
    is_of_donor: bool,
    after: Duration,
}

/// Lets a node join, compares it with the donor, and removes it. Returns how long the join took, and when the kill came.
fn join(
    donor: &mut Node,
    folder: &Path,
    name: &str,
    removed: &AtomicUsize,
    kill: Option<Kill>,
) -> (Duration, &'static str) {
    let [http, cluster] = [(); 2].map(|()| free_address().to_string());
    let setup = Setup { http, cluster: Some(cluster), ..member(name, folder).join(&donor.address) };
    let (url, donor_url, log) =
        (format!("http://{}", setup.http), donor.url.clone(), Log::default());
    let start = || Process::start(&mut setup.command(), &log).unwrap();
    let (is_over, began) = (AtomicBool::new(false), Instant::now());
    let (mut process, took, moment) = scope(|scope| {
        scope.spawn(|| remove_until(&is_over, &donor_url, removed));
        let watcher = scope.spawn(|| {
            wait_until_ready_with_all(&url);
            is_over.store(true, Ordering::Relaxed);
        });
        let (mut process, mut moment) = (start(), "never");
        if let Some(kill) = kill {
            sleep(kill.after);
            moment = moment_of(&log);
            if kill.is_of_donor {
                donor.kill();
                donor.restart();
            } else {
                drop(process);
                process = start();
            }
        }
        let watched = watcher.join();
        is_over.store(true, Ordering::Relaxed);
        assert!(watched.is_ok(), "{name}, killed {moment}:\n{}", log.from(0).join("\n"));
        (process, began.elapsed(), moment)
    });
    wait_until_ready_with_all(&url);
    donor.wait_until_ready();
    wait_until("the nodes are equal", TIMEOUT, || {
        check(view(&url)?.digest == donor.view()?.digest, String::new)
    });
    assert_eq!(export_hash(&url), export_hash(&donor.url), "{name}, killed {moment}");
    assert!(process.stop().success());
    std::fs::remove_dir_all(&setup.data).unwrap();
    wait_until("the donor forgets the node", TIMEOUT, || {
        let response =
            agent(TIMEOUT).delete(format!("{donor_url}/v1/cluster/members/{name}")).call().unwrap();
        check(response.status() == 200, || format!("{response:?}"))
    });
    (took, moment)
}

fn moment_of(log: &Log) -> &'static str {
    let has = |text| log.from(0).iter().any(|line| line.contains(text));
    match (has("copying the likes"), has("copied the image")) {
        (false, _) => "before the copy",
        (true, false) => DURING_COPY,
        (true, true) => "after the copy",
    }
}

/// Waits until a node answers a read, and checks that this first answer is complete.
fn wait_until_ready_with_all(url: &str) {
    let user = wait_until("the new node is ready", 2 * TIMEOUT, || {
        let (status, body) = fetch(&format!("{url}/readyz"))?;
        check(status == 200, || body)?;
        get(&format!("{url}/v1/users/everywhere"))
    });
    assert_eq!(user["likes"], KEPT_POSTS, "the node is ready with a part: {user}");
}

/// Erases users and deletes posts in turn. Requests fail while the donor is down.
fn remove_until(is_over: &AtomicBool, url: &str, removed: &AtomicUsize) {
    let agent = agent(TIMEOUT);
    while !is_over.load(Ordering::Relaxed) {
        let number = removed.fetch_add(1, Ordering::Relaxed);
        let path = if number.is_multiple_of(2) { "users/user" } else { "posts/post" };
        let _ = agent.delete(format!("{url}/v1/{path}-{}", number / 2)).call();
        sleep(Duration::from_millis(5));
    }
}

/// A hash of the lines of an export that does not depend on their order.
fn export_hash(url: &str) -> u64 {
    let mut response = agent(TIMEOUT).get(format!("{url}/v1/export")).call().unwrap();
    let text = response.body_mut().with_config().limit(u64::MAX).read_to_string().unwrap();
    assert!(text.lines().count() >= KEPT_POSTS, "{text}");
    let hash = |line: &str| {
        let mut hasher = DefaultHasher::new();
        line.hash(&mut hasher);
        hasher.finish()
    };
    text.lines().map(hash).fold(0, u64::wrapping_add)
}
