//! Exclusive kinds at the voters.

use likewise_replica::request::answer::Answer;
use likewise_replica::request::majority::{Level, Operation};
use likewise_state::id::Like;
use likewise_state::length::CausalLength;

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
