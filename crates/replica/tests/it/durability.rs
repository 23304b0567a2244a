//! Writes are acknowledged only after the journal has persisted them.

use likewise_replica::limits::{BATCH_BYTES_MAX, WRITES_MAX};
use likewise_replica::request::write::Written;
use likewise_state::length::Action::{Like, Unlike};

use super::*;

fn done(written: &[(u64, bool, u64)]) -> WriteResult {
    let written = written.iter().map(|&(length, changed, likes)| {
        let value = CausalLength::new(length).unwrap().into();
        Ok(Written {
            value,
            changed,
            is_new: changed && length % 2 == 1,
            likes,
            ..Written::default()
        })
    });
    Ok(written.collect())
}

#[test]
fn a_write_is_acknowledged_only_after_its_batch_is_persisted() {
    let mut harness = Harness::new();
    let request = harness.like("ann", Like, None);
    assert_eq!(harness.persists.len(), 1);
    assert_eq!(
        harness.persists[0].1.likes().collect::<Vec<_>>(),
        [(like("ann"), CausalLength::LIKED_ONCE.into())]
    );
    assert!(harness.answers.is_empty());
    harness.persisted(1);
    assert_eq!(harness.answers[&request], done(&[(1, true, 1)]));
}

#[test]
fn writes_during_a_sync_share_the_next_batch() {
    let mut harness = Harness::new();
    for user in ["a", "b", "c", "d", "e"] {
        harness.like(user, Like, None);
    }
    assert_eq!(harness.persists.len(), 1);
    harness.persisted(1);
    assert_eq!(harness.persists.len(), 2);
    assert_eq!(harness.persists[1].1.len(), 4, "the other four likes share a batch");
    harness.persisted(2);
    assert_eq!(harness.answers.len(), 5);
}

/// The repeated request changes nothing, but the change that it found may not be durable yet.
#[test]
fn a_repeated_request_waits_for_the_batch_of_the_first() {
    let mut harness = Harness::new();
    harness.like("ann", Like, None);
    let repetition = harness.like("ann", Like, None);
    assert!(harness.answers.is_empty());
    harness.persisted(1);
    assert!(!harness.answers.contains_key(&repetition));
    harness.persisted(2);
    assert_eq!(harness.answers[&repetition], done(&[(1, false, 1)]));
}

#[test]
fn writes_are_refused_while_the_journal_is_stalled() {
    let mut harness = Harness::new();
    let early = [
        harness.like("a", Like, None),
        harness.like("b", Like, None),
        harness.like("c", Like, None),
    ];
    harness.handle(Input::JournalStalled);
    for request in early {
        assert_eq!(harness.answers[&request], Err(RequestError::ReadOnly(None)));
    }
    let refused = harness.like("d", Like, None);
    assert_eq!(harness.answers[&refused], Err(RequestError::ReadOnly(None)));
    assert_eq!(harness.length("d"), 0, "a refused write must not change the state");

    harness.persisted(1);
    let (_, batched) = harness.persists.last().expect("the waiting batch is persisted first");
    let batched: Vec<_> = batched.likes().map(|(like, _)| like).collect();
    assert_eq!(batched, [like("b"), like("c")]);
    let retry = harness.like("c", Like, None);
    assert!(!harness.answers.contains_key(&retry), "the like is not durable yet");
    harness.persist_all();
    assert_eq!(harness.answers[&retry], done(&[(1, false, 3)]));
}

#[test]
fn writes_are_refused_after_the_journal_has_failed() {
    let mut harness = Harness::new();
    let waiting = harness.like("a", Like, None);
    harness.handle(Input::JournalFailed);
    harness.handle(Input::JournalStalled);
    harness.persisted(1);
    let refused = harness.like("b", Unlike, None);
    assert_eq!(harness.answers[&waiting], Err(RequestError::ReadOnly(None)));
    assert_eq!(harness.answers[&refused], Err(RequestError::ReadOnly(None)));
    assert_eq!(harness.persists.len(), 1);
}

#[test]
fn overload_refuses_writes_without_changing_the_state() {
    let mut harness = Harness::new();
    let mut user = 0;
    let refused = loop {
        let mut writes = Writes::default();
        for _ in 0..WRITES_MAX {
            user += 1;
            let name = format!("{user:0>512}");
            writes.push(like(&name), Like, None, None);
        }
        assert!(user < 2 * BATCH_BYTES_MAX / 512 + 2 * WRITES_MAX, "the batch size is unbounded");
        let request = harness.write(writes);
        if harness.answers.contains_key(&request) {
            break request;
        }
    };
    assert_eq!(harness.answers[&refused], Err(RequestError::Overloaded));
    assert_eq!(harness.length(&format!("{user:0>512}")), 0);
    harness.persist_all();
    let again = harness.like("ann", Like, None);
    harness.persist_all();
    assert!(harness.answers[&again].is_ok());
}
