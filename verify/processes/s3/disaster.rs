//! Two shards of two nodes under load, whose follower writes to S3 with its default settings.

use std::path::Path;
use std::time::{Duration, Instant, UNIX_EPOCH};

use likewise_harness::cluster::{form_with_shards, urls};
use likewise_harness::export::{export, missing};
use likewise_harness::follower::Follower;
use likewise_harness::load::Load;
use likewise_harness::node::Node;
use likewise_harness::record::{POSTS, Record};
use likewise_harness::wait::{TIMEOUT, check, wait_until, wait_until_elapsed};

use super::seaweed::Seaweed;

const TARGET: &str = "s3://likes/production";

/// What the manual promises to lose at most.
const LOSS_MAX: Duration = Duration::from_secs(10);

/// Just less than the default `--interval`: so long after a restore point, the most changes are not saved.
const WORST_MOMENT: Duration = Duration::from_millis(4_500);

/// How often the acknowledgements are noted, which is the resolution of the loss that the test prints.
const NOTE_INTERVAL: Duration = Duration::from_millis(100);

/// How long before a mistaken deletion the state is that comes back.
const MINUTE: Duration = Duration::from_secs(60);

fn cluster(folder: &Path) -> Vec<Node> {
    form_with_shards(folder, "a,b", &["a1", "b1", "a2", "b2"])
}

/// Notes what the nodes have acknowledged, until the worst moment after two or more restore points.
fn note_until_worst_moment(load: &Load, follower: &Follower) -> Vec<(Instant, Record)> {
    let mut notes: Vec<(Instant, Record)> = Vec::new();
    let mut points = vec![follower.metric("last_success_timestamp_seconds")];
    wait_until("the follower writes two restore points under load", TIMEOUT, || {
        if notes.last().is_none_or(|(noted, _)| noted.elapsed() >= NOTE_INTERVAL) {
            notes.push((Instant::now(), load.record()));
        }
        let point = follower.metric("last_success_timestamp_seconds");
        if points.last() != Some(&point) {
            points.push(point);
        }
        let age = UNIX_EPOCH.elapsed().unwrap().saturating_sub(Duration::from_secs_f64(point));
        let is_worst = points.len() > 2 && age >= WORST_MOMENT;
        check(is_worst && notes[0].0.elapsed() >= LOSS_MAX, || format!("{points:?}"))
    });
    notes
}

#[test]
fn after_all_nodes_are_destroyed_a_restore_lacks_only_the_last_seconds() {
    let (s3, folder) = (Seaweed::start(), tempfile::tempdir().unwrap());
    let mut nodes = cluster(folder.path());
    let (load, started) = (Load::start(urls(&nodes), 0), Instant::now());
    load.wait_for_writes(1_000);
    let follower = Follower::start(s3.command(), TARGET, &urls(&nodes).join(","), &[]);
    follower.wait_for_log("is complete", 1);
    let notes = note_until_worst_moment(&load, &follower);
    drop(follower);
    let (destroyed, writes) = (Instant::now(), load.acknowledgements());
    nodes.iter_mut().for_each(Node::wipe);
    let sent = load.stop();

    let nodes = cluster(folder.path());
    s3.output(&["restore", TARGET, "--url", &nodes[1].url]);
    nodes.iter().for_each(Node::wait_until_replicated);
    let (restored, _) = export(&nodes[0].url);
    let (noted, whole) =
        notes.iter().rfind(|(_, record)| missing(&restored, record).is_empty()).unwrap();
    let (loss, rate) = (destroyed - *noted, writes as f64 / (destroyed - started).as_secs_f64());
    let (lacking, likes) = (missing(&restored, &sent).len(), sent.likes.len());
    eprintln!(
        "at {rate:.0} writes a second, the restore lacks {lacking} of {likes} likes, all of the last {loss:.1?}"
    );
    assert!(whole.likes.len() > notes[0].1.likes.len(), "the load had stopped");
    assert!(loss <= LOSS_MAX + NOTE_INTERVAL, "the restore lacks likes of {loss:?} before the end");
    for (user, version) in restored.values().flatten() {
        let number: usize = user.trim_start_matches("user-").parse().unwrap();
        assert!(*version <= sent.likes[&number].attempted, "{user} never sent version {version}");
    }
}

#[test]
fn a_post_deleted_by_mistake_comes_back_as_it_was_a_minute_before() {
    let (s3, folder) = (Seaweed::start(), tempfile::tempdir().unwrap());
    let nodes = cluster(folder.path());
    let url = &nodes[0].url;
    let follower = Follower::start(s3.command(), TARGET, url, &[]);
    follower.wait_for_log("is complete", 1);
    // It has likes, and unlikes of earlier likes. It pauses, so that the state to expect is known.
    let load = Load::start(urls(&nodes), 0);
    load.wait_for_writes(3_000);
    let record = load.stop();
    nodes.iter().for_each(Node::wait_until_replicated);
    let (held, before) = (record.held_by(url), follower.wait_until_saved(url));
    let since = Instant::now();

    let load = Load::start(urls(&nodes), 1_000_000);
    load.wait_for_writes(3_000);
    let later = load.stop().likes.len();
    wait_until_elapsed(since, MINUTE);
    let posts = Vec::from_iter((0..POSTS).map(|post| format!("post-{post}")));
    let mut restore = vec!["restore", TARGET, "--until", &before, "--anew", "--url", url];
    for post in &posts {
        s3.output(&["delete", post, "--url", url]);
        restore.extend(["--post", post]);
    }
    follower.wait_until_saved(url);
    let report = s3.output(&restore);
    eprintln!("{}, and none of the {later} from the minute after them", report.trim_end());
    nodes.iter().for_each(Node::wait_until_replicated);
    assert_eq!(record.held_by(&nodes[3].url), held);
}
