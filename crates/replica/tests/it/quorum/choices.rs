//! Exclusive kinds at the voters.

use std::time::Duration;

use likewise_replica::request::answer::Answer;
use likewise_replica::request::majority::{Consistency, Level, Operation};
use likewise_replica::request::write::Writes;
use likewise_state::id::{Kind, Like};
use likewise_state::length::{Action, CausalLength};

use crate::cluster::Cluster;

#[test]
fn a_reader_never_writes_back_an_unlike_that_no_user_has_made() {
    let [up, down] = ["vote:up", "vote:down"].map(|kind| Like::new("poll", kind, "ann").unwrap());
    let mut cluster = Cluster::voting(3, 3);
    let state = cluster.nodes[0].state.clone();
    assert!(state.raise(up, |_| CausalLength::new(1)).changed());
    // The coordinator reports the 2 that its choice implies, and then the user switches.
    let read = cluster.submit(0, Operation::length(Level::Quorum, down));
    assert!(state.raise(down, |_| CausalLength::new(3)).changed());
    let Answer::Quorum(Ok(agreed)) = cluster.answer(0, read) else { panic!("it has failed") };
    assert_eq!(agreed.length.value(), 2);
    let lengths = cluster.nodes[1..].iter().map(|voter| voter.state.length(down).value());
    assert_eq!(lengths.max(), Some(3));
}

#[test]
fn a_form_that_is_sent_twice_leaves_a_newer_vote_alone() {
    let [up, down] = ["vote:up", "vote:down"].map(|kind| Like::new("poll", kind, "ann").unwrap());
    let group = Like { kind: Kind::new_or_group("vote:").unwrap(), ..up };
    let majority = |level| Consistency::Majority(level, Duration::from_secs(1));
    for consistency in
        [Consistency::default(), majority(Level::Quorum), majority(Level::Linearizable)]
    {
        for (first, second) in [(down, up), (up, down)] {
            let mut cluster = Cluster::voting(3, 3);
            let mut version_after = |like, action, seen| {
                let writes = Writes::one(like, action, seen).with_consistency(consistency);
                let written = cluster.commit(0, writes).unwrap().remove(0).unwrap();
                written.value.length().value()
            };
            assert_eq!(version_after(first, Action::Like, None), 1);
            assert_eq!(version_after(group, Action::Unlike, CausalLength::new(1)), 2);
            assert_eq!(version_after(second, Action::Like, None), 3, "{consistency:?}");
            version_after(group, Action::Unlike, CausalLength::new(1));
            assert_eq!(version_after(second, Action::Like, None), 3, "a repeat keeps its version");
            assert_eq!(version_after(first, Action::Like, None), 5);
        }
    }
}
