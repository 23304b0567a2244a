//! Trace contexts are replicated to each peer that accepts them. The peer reports when the write is durable.

use likewise_replica::cluster::member::{Direction, LinkId, Peer};
use likewise_replica::limits::{Bounds, CONTEXTS_MAX, TICK_MIN};
use likewise_replica::message::Message;
use likewise_replica::request::majority::{Level, Operation};
use likewise_replica::request::trace::TraceContext;

use super::cluster::Cluster;
use super::quorum::{by_majority, set};
use super::*;

/// Within this time no repair runs.
const BEFORE_REPAIR: Duration = Duration::from_millis(900);

fn context(number: u8) -> TraceContext {
    TraceContext { trace: [number; 16], span: [7; 8], flags: 1 }
}

/// Four nodes. Only the last two accept contexts.
fn cluster() -> Cluster {
    let mut cluster = Cluster::new(4);
    cluster.nodes[2..].iter_mut().for_each(|node| node.takes_contexts = true);
    cluster.form();
    cluster.run_for(BEFORE_REPAIR);
    cluster
}

fn traced(cluster: &mut Cluster, node: usize, user: &str, number: u8) {
    let writes = Writes::one(like(user), Action::Like, None).traced(context(number));
    cluster.write_all(node, writes);
}

fn applied(cluster: &Cluster, node: usize) -> Vec<TraceContext> {
    cluster.nodes[node].applied.iter().flat_map(|(.., contexts)| contexts.clone()).collect()
}

#[test]
fn peers_that_accept_contexts_report_replicated_writes() {
    let mut cluster = cluster();
    traced(&mut cluster, 0, "ann", 1);
    cluster.run_until_equal();
    assert_eq!(applied(&cluster, 1), [], "node 1 does not accept contexts");
    for node in [2, 3] {
        let (peer, took, contexts) = cluster.nodes[node].applied.pop().unwrap();
        assert_eq!((&*peer, took, &*contexts), ("node-0", Duration::ZERO, &[context(1)][..]));
    }
    assert!(cluster.contexts_to == [2, 3] || cluster.contexts_to == [3, 2]);
    // Each context is reported once, and writes without one are not reported.
    cluster.like(0, 1, 1);
    traced(&mut cluster, 0, "ann", 2);
    cluster.run_until_equal();
    cluster.run_for(TICK_MIN * 4);
    assert_eq!((applied(&cluster, 2), cluster.contexts_to.len()), (vec![], 2));
}

#[test]
fn a_write_is_reported_when_it_is_durable() {
    let mut cluster = cluster();
    cluster.nodes[2].disk_is_paused = true;
    traced(&mut cluster, 0, "ann", 1);
    cluster.run_for(Duration::from_millis(100));
    assert_eq!(cluster.nodes[2].likes(), 1);
    assert_eq!((applied(&cluster, 2), applied(&cluster, 3)), (vec![], vec![context(1)]));
    cluster.resume_disk(2);
    assert_eq!(applied(&cluster, 2), [context(1)]);
    let took = cluster.nodes[2].applied[0].1;
    assert!(took > Duration::from_millis(90) && took < Duration::from_millis(100), "{took:?}");
}

#[test]
fn quorum_writes_replicate_their_context() {
    let mut cluster = Cluster::unlinked_voting(3, 3);
    cluster.nodes.iter_mut().for_each(|node| node.takes_contexts = true);
    cluster.form();
    cluster.run_until_active(0..3);
    let write = Writes::one(like("ann"), Action::Like, CausalLength::new(0)).traced(context(1));
    let request = cluster.write_all(0, by_majority(Level::Quorum, write));
    assert!(matches!(cluster.answer(0, request), Answer::Write(Ok(done)) if done.rounds == 1));
    cluster.run_for(TICK_MIN * 4);
    assert_eq!([1, 2].map(|node| applied(&cluster, node)), [[context(1)], [context(1)]]);
    // A write without a target reads first, so it takes two rounds.
    let request = cluster.write_all(0, set("ann", Action::Unlike, None));
    assert!(matches!(cluster.answer(0, request), Answer::Write(Ok(done)) if done.rounds == 2));
    let read = Operation::length(Level::Linearizable, like("ann"));
    assert_eq!(cluster.execute(0, read).unwrap().rounds, 1);
}

#[test]
fn contexts_beyond_the_limit_are_dropped_without_their_writes() {
    let mut cluster = cluster();
    let users: Vec<String> = (0..2 * CONTEXTS_MAX).map(|user| format!("user-{user}")).collect();
    // The first frame is sent at once, because none was sent in the last tick. The other writes share the next one.
    users.iter().for_each(|user| traced(&mut cluster, 0, user, 1));
    cluster.run_until_equal();
    assert_eq!(cluster.nodes[2].likes(), users.len() as u64);
    let frames: Vec<usize> = cluster.nodes[2].applied.iter().map(|span| span.2.len()).collect();
    assert!(frames.iter().all(|&contexts| contexts <= CONTEXTS_MAX), "{frames:?}");
    assert!(frames.contains(&CONTEXTS_MAX), "{frames:?}");
    assert!(frames.iter().sum::<usize>() < users.len(), "{frames:?}");
}

#[test]
fn an_emptied_outbox_drops_its_contexts() {
    let mut cluster = Cluster::with_bounds(2, Bounds { outbox_entries: 4, ..Bounds::default() });
    cluster.nodes[1].takes_contexts = true;
    (0..2).for_each(|node| cluster.handle(node, Input::Alone));
    cluster.connect(0, 1);
    cluster.run_for(BEFORE_REPAIR);
    // The first write is sent at once, the others wait for the tick. The last but one overflows the outbox.
    for number in 0..=6 {
        traced(&mut cluster, 0, &format!("user-{number}"), number);
    }
    assert_eq!(cluster.nodes[0].replica.repair_metrics().overflows, 1);
    cluster.run_until_equal();
    assert_eq!(applied(&cluster, 1), [context(0), context(6)]);
}

#[test]
fn entries_of_a_repair_have_no_context() {
    let mut cluster = cluster();
    cluster.disconnect(0, 2);
    traced(&mut cluster, 0, "ann", 1);
    cluster.run_for(TICK_MIN * 4);
    cluster.connect(0, 2);
    cluster.run_until_equal();
    cluster.run_for(Duration::from_secs(2));
    assert_eq!(cluster.nodes[2].likes(), 1);
    assert_eq!((applied(&cluster, 2), applied(&cluster, 3)), (vec![], vec![context(1)]));
}

/// A replica with one link.
fn linked(direction: Direction, takes_contexts: bool) -> Replica {
    let mut replica = Replica::new(NodeId(0), Arc::new(State::new(Keys::for_tests())));
    let peer = Peer { takes_contexts, ..Peer::named(NodeId(9), "p") };
    let opened = Input::LinkOpened { link: LinkId(1), peer, direction };
    replica.handle(opened, Duration::from_secs(1));
    while replica.poll_output().is_some() {}
    replica
}

/// The pending outputs, with the name and frame of each message.
fn outputs(replica: &mut Replica) -> Vec<String> {
    std::iter::from_fn(|| replica.poll_output())
        .map(|output| match output {
            Output::Send { message, .. } => match Message::decode(&message).unwrap() {
                Message::Contexts { frame, contexts } => {
                    format!("Contexts {frame}: {}", contexts.len())
                }
                Message::Delta { frame, delta } => format!("Delta {frame}: {}", delta.len()),
                other => other.name().to_owned(),
            },
            Output::Applied { contexts, .. } => format!("Applied {}", contexts.len()),
            Output::Persist { batch, .. } => format!("Persist {}", batch.0),
            other => format!("{other:?}"),
        })
        .collect()
}

#[test]
fn contexts_precede_their_frame_and_are_sent_only_to_peers_that_accept_them() {
    for (takes_contexts, expected) in [
        (true, vec!["Persist 1", "Clicks", "Contexts 1: 1", "Delta 1: 1"]),
        (false, vec!["Persist 1", "Clicks", "Delta 1: 1"]),
    ] {
        let mut replica = linked(Direction::Outgoing, takes_contexts);
        let writes = Writes::one(like("ann"), Action::Like, None).traced(context(1));
        replica
            .handle(Input::Write { request: RequestId(1), writes }, Duration::from_millis(1_900));
        let mut sent = outputs(&mut replica);
        sent.sort_by_key(|output| !output.starts_with("Persist"));
        assert_eq!(sent, expected);
    }
}

#[test]
fn excess_contexts_of_a_peer_are_dropped() {
    let mut replica = linked(Direction::Incoming, false);
    let receive = |replica: &mut Replica, message: &Message| {
        let received = Input::Received { link: LinkId(1), message: message.encode() };
        replica.handle(received, Duration::from_secs(2));
    };
    for _ in 0..1_000 {
        receive(&mut replica, &Message::Contexts { frame: 1, contexts: vec![context(1)] });
    }
    let mut delta = Delta::default();
    delta.push(like("ann"), CausalLength::LIKED_ONCE);
    receive(&mut replica, &Message::Delta { frame: 1, delta });
    assert_eq!(outputs(&mut replica), ["Persist 1"]);
    replica.handle(Input::Persisted { batch: BatchId(1) }, Duration::from_secs(3));
    let reported = outputs(&mut replica);
    assert_eq!(
        reported.iter().filter(|output| *output == "Applied 1").count(),
        Bounds::default().frames_in_flight
    );
    assert_eq!(reported.last().unwrap(), "Ack");
}
