//! Writes that request threads merge: their outcomes, and which batch they wait for.

use likewise_replica::cluster::voters::Voters;
use likewise_replica::limits::Bounds;
use likewise_replica::replication::shared_batch::Merged;
use likewise_replica::request::condition::{Condition, Replaces};
use likewise_replica::voters::VotersConfig;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{PostId, UserId};
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

use super::cluster::Cluster;
use super::*;

impl Harness {
    fn merge(&self, writes: &Writes) -> Option<Merged> {
        self.replica.shared_batch().unwrap().merge(writes)
    }

    fn merge_like(&self, user: &str, action: Action) -> Merged {
        self.merge(&Writes::one(like(user), action, None)).unwrap()
    }

    fn merged(&mut self, merged: Merged) -> u64 {
        self.requests += 1;
        self.handle(Input::Merged { request: RequestId(self.requests), merged });
        self.requests
    }

    /// The users and lengths in a batch.
    fn batch(&self, number: usize) -> Vec<(String, u64)> {
        let entries = self.persists[number - 1].1.likes();
        entries.map(|(like, value)| (like.user.as_str().into(), value.length().value())).collect()
    }
}

fn batch(entries: &[(&str, u64)]) -> Vec<(String, u64)> {
    entries.iter().map(|&(user, length)| (user.to_owned(), length)).collect()
}

#[test]
fn a_merged_write_is_visible_at_once_and_acknowledged_when_it_is_durable() {
    let mut harness = Harness::new();
    let merged = harness.merge_like("ann", Action::Like);
    assert_eq!(harness.length("ann"), 1);
    let request = harness.merged(merged);
    assert_eq!(harness.batch(1), batch(&[("ann", 1)]));
    assert!(harness.answers.is_empty());
    harness.persisted(1);
    assert!(matches!(&harness.answers[&request], Ok(outcomes) if outcomes.len() == 1));
    assert_eq!(harness.persists.len(), 1);
}

/// The second client finds the change of the first one, of which the replica never hears.
#[test]
fn a_repeated_write_waits_for_a_change_of_another_thread() {
    for is_merged in [false, true] {
        let mut harness = Harness::new();
        let _never_arrives = harness.merge_like("ann", Action::Like);
        let repetition = if is_merged {
            let merged = harness.merge_like("ann", Action::Like);
            harness.merged(merged)
        } else {
            harness.like("ann", Action::Like, None)
        };
        assert_eq!(harness.batch(1), batch(&[("ann", 1)]));
        assert!(harness.answers.is_empty());
        harness.persisted(1);
        assert!(harness.answers.contains_key(&repetition));
    }
}

#[test]
fn a_write_that_arrives_late_waits_for_no_later_batch_than_that_of_its_changes() {
    let mut harness = Harness::new();
    let [first, second, third] = ["a", "b", "c"].map(|user| harness.merge_like(user, Action::Like));
    harness.handle(Input::Tick);
    assert_eq!(harness.batch(1), batch(&[("a", 1), ("b", 1), ("c", 1)]));
    let first = harness.merged(first);
    let other = harness.like("d", Action::Like, None);
    harness.persisted(1);
    assert!(harness.answers.contains_key(&first) && !harness.answers.contains_key(&other));
    // The batch of its changes is durable already.
    let second = harness.merged(second);
    assert!(harness.answers.contains_key(&second));
    harness.handle(Input::JournalFailed);
    let third = harness.merged(third);
    assert!(harness.answers[&third].is_ok());
}

/// An event stream shows changes in the order of the batch.
#[test]
fn changes_of_one_like_stay_in_order_on_whichever_thread_they_are_made() {
    let mut harness = Harness::new();
    harness.like("first", Action::Like, None);
    for _ in 0..3 {
        let merged = harness.merge_like("ann", Action::Like);
        harness.like("ann", Action::Unlike, None);
        harness.merged(merged);
    }
    harness.persisted(1);
    assert_eq!(harness.batch(2), batch(&[1, 2, 3, 4, 5, 6].map(|length| ("ann", length))));
}

#[test]
fn a_client_merges_nothing_that_the_replica_has_to_refuse() {
    let mut harness = Harness::new();
    let one = |user| Writes::one(like(user), Action::Like, None);
    let mut floors = one("a");
    floors.push_floor(Floor::Post(PostId::new("post").unwrap()), FloorChange::Clear, 1);
    assert!(harness.merge(&floors).is_none());
    let mut restored = Writes::default();
    let floor = CausalLength::new(4).unwrap();
    restored.push_entry(Floor::Post(PostId::new("post").unwrap()), floor.into());
    assert!(harness.merge(&restored).is_none());
    let late = harness.merge_like("b", Action::Like);
    harness.handle(Input::JournalStalled);
    assert!(harness.merge(&one("a")).is_none());
    assert_eq!(harness.length("a"), 0, "a refused write must not change the state");
    let late = harness.merged(late);
    assert_eq!(harness.answers[&late], Err(RequestError::ReadOnly(None)));
}

#[test]
fn a_client_merges_nothing_while_too_much_waits() {
    let bounds = Bounds { batch_requests: 3, batch_bytes: 600, ..Bounds::default() };
    let mut harness = Harness::new();
    harness.replica = Replica::with_bounds(NodeId(0), harness.state.clone(), bounds);
    let one = |user| Writes::one(like(user), Action::Like, None);
    harness.like("on its way", Action::Like, None);
    harness.like("a", Action::Like, None);
    let waiting = ["b", "c"].map(|user| harness.merge_like(user, Action::Like));
    assert!(harness.merge(&one("d")).is_none(), "a third request waits");
    for merged in waiting {
        harness.merged(merged);
    }
    assert!(harness.merge(&one("d")).is_none(), "a third request waits");
    let overloaded = harness.like("d", Action::Like, None);
    assert_eq!(harness.answers[&overloaded], Err(RequestError::Overloaded));
    harness.persisted(1);
    let long = "x".repeat(400);
    let merged = harness.merge_like(&long, Action::Like);
    assert!(harness.merge(&one(&long)).is_none(), "too many bytes wait");
    harness.merged(merged);
    assert!(harness.merge(&one(&long)).is_none(), "too many bytes wait");
    assert!(harness.merge(&one("d")).is_some());
}

#[test]
fn voters_merge_all_writes_themselves() {
    let voters = Voters::new(["likes-0".to_owned()]).unwrap();
    let config = VotersConfig::first(voters, "likes-0".to_owned());
    let replica = Harness::new().replica.with_voters(NodeId(0), config);
    assert!(replica.shared_batch().is_none());
}

#[test]
fn merged_changes_reach_peers_while_the_disk_is_busy() {
    let mut cluster = Cluster::connected(2);
    cluster.run_for(Duration::from_millis(900));
    cluster.nodes[0].disk_is_paused = true;
    cluster.like(0, 1, 1);
    let writes = Writes::one(like("ann"), Action::Like, None);
    let merged = cluster.nodes[0].replica.shared_batch().unwrap().merge(&writes).unwrap();
    assert!(!cluster.nodes[0].replica.is_flushed(), "the peer lacks a change");
    cluster.handle(0, Input::Merged { request: RequestId(9), merged });
    cluster.run_for(Duration::from_millis(20));
    assert_eq!(cluster.nodes[1].likes(), 2);
    assert!(!cluster.nodes[0].answers.contains_key(&9));
}

/// One write of a request: what it is, and numbers of a post, a user and a length or time.
type Step = (u8, usize, usize, u32);

fn writes(steps: &[Step]) -> Writes {
    let mut writes = Writes::default();
    for &(what, post, user, number) in steps {
        let (post, user) = (format!("post-{post}"), format!("user-{user}"));
        let like = Like::new(&post, if number % 5 == 0 { "heart" } else { "like" }, &user).unwrap();
        let at = Time::new(number);
        let length = CausalLength::new(u64::from(number % 7));
        let action = if what % 2 == 0 { Action::Like } else { Action::Unlike };
        match what {
            0..6 => {
                writes.push(like, action, length.filter(|_| what < 3), at.filter(|_| what == 4))
            }
            6 => {
                let replaces = if number % 2 == 0 { Replaces::Earlier } else { Replaces::Later };
                let condition = Condition { adds: number % 3 > 0, replaces };
                writes.push_if(condition, like, at.or(Time::new(1)).unwrap());
            }
            7 => writes.push_entry(like, Value::new(CausalLength::new(3).unwrap(), at)),
            8 => writes.push_floor(Floor::Post(like.post), floor_change(number), 1_000),
            _ => {
                let user = UserId::new(&user).unwrap();
                writes.push_floor(Floor::User(user), floor_change(number), 1_000);
            }
        }
    }
    writes.made_at(Time::new(1_000))
}

fn floor_change(number: u32) -> FloorChange {
    [FloorChange::Clear, FloorChange::Close, FloorChange::Open][number as usize % 3]
}

proptest! {
    #[test]
    fn a_write_does_the_same_on_every_thread(
        requests in prop::collection::vec(
            prop::collection::vec((0..10u8, 0..3usize, 0..4usize, 0..40u32), 1..6), 1..40
        )
    ) {
        let (mut one, mut other) = (Harness::new(), Harness::new());
        for steps in requests {
            let writes = writes(&steps);
            let is_merged = match other.merge(&writes) {
                Some(merged) => {
                    other.merged(merged);
                    true
                }
                None => {
                    other.write(writes.clone());
                    false
                }
            };
            prop_assert_eq!(is_merged, steps.iter().all(|(what, ..)| *what < 8));
            one.write(writes);
            let batch = one.persists.len() as u64;
            one.persisted(batch);
            other.persisted(batch);
            prop_assert_eq!(&one.answers, &other.answers);
            prop_assert_eq!(&one.persists, &other.persists);
            prop_assert_eq!(one.state.root_digest(), other.state.root_digest());
        }
    }
}
