//! An update from release 0.2.0: the old rule while a member may be older, and the new one afterwards.

use likewise_replica::cluster::member::NodeId;
use likewise_replica::replication::peers::OUTDATED;
use likewise_replica::request::write::Refusal;
use likewise_state::codec::Format;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::length::Action::Like;

use super::cluster::Cluster;
use super::deletions::{change, delete, outcome};
use super::*;

const LONG: Duration = Duration::from_secs(30);

/// Node 0 is updated, and node 1 is not.
fn mixed() -> Cluster {
    let mut cluster = Cluster::new(2);
    cluster.nodes[1].format = Format::V2;
    (0..2).for_each(|node| cluster.handle(node, Input::Alone));
    cluster.connect(0, 1);
    let members = cluster.nodes[0].replica.peers().iter().map(|it| it.peer.node).collect();
    cluster.handle(0, Input::Members(members));
    cluster
}

fn has_lives(cluster: &Cluster) -> bool {
    cluster.nodes[0].state.oldest_format() == Format::V3
}

fn reconnect(cluster: &mut Cluster, format: Format) {
    cluster.disconnect(0, 1);
    cluster.run_for(LONG);
    cluster.nodes[1].format = format;
    cluster.connect(0, 1);
    cluster.run_for(LONG);
}

#[test]
fn the_old_rule_holds_while_an_older_member_is_away_and_ends_with_its_update() {
    let mut cluster = mixed();
    cluster.disconnect(0, 1);
    assert_eq!(outcome(&mut cluster, 0, delete()), Ok(true));
    reconnect(&mut cluster, Format::V2);
    assert!(!has_lives(&cluster) && cluster.closed.is_empty());
    cluster.assert_equal();
    reconnect(&mut cluster, Format::V3);
    assert!(has_lives(&cluster));
    cluster.assert_equal();
    reconnect(&mut cluster, Format::V2);
    assert!(cluster.closed.iter().any(|reason| reason == OUTDATED));
}

#[test]
fn an_old_deletion_is_not_repeated_before_its_reopening_has_arrived() {
    let mut cluster = mixed();
    assert_eq!(outcome(&mut cluster, 0, delete()), Ok(true));
    cluster.disconnect(0, 1);
    let reopen = change(Floor::Post(like("ann").post), FloorChange::Open);
    assert_eq!(outcome(&mut cluster, 1, reopen), Ok(true));
    cluster.write(1, like("ann"), Like);
    reconnect(&mut cluster, Format::V3);
    assert_eq!([0, 1].map(|node| cluster.nodes[node].likes()), [1, 1]);
}

#[test]
fn an_updated_node_takes_a_member_for_older_until_it_has_met_it() {
    for (members, expected) in [(None, false), (Some(vec![NodeId(9)]), false), (Some(vec![]), true)]
    {
        let mut cluster = Cluster::new(1);
        let node = &mut cluster.nodes[0];
        node.replica = Replica::new(NodeId(1), node.state.clone()).after_older_release();
        cluster.handle(0, Input::Alone);
        if let Some(members) = members {
            cluster.handle(0, Input::Members(members.into_iter().collect()));
        }
        assert_eq!(outcome(&mut cluster, 0, delete()), Ok(true));
        assert_eq!(has_lives(&cluster), expected);
    }
}

#[test]
fn a_link_to_an_older_node_ends_when_a_new_deletion_arrives() {
    let mut cluster = mixed();
    cluster.nodes[0].state.change_floor(Floor::Post(like("ann").post), FloorChange::Close, 0);
    cluster.run_for(LONG);
    assert!(cluster.closed.iter().any(|reason| reason == OUTDATED));
    assert!(!cluster.nodes[1].state.has_floors());
}

#[test]
fn new_kinds_are_refused_until_all_members_are_updated_and_then_shut_older_nodes_out() {
    let mut cluster = mixed();
    let vote = likewise_state::id::Like::new("poll", "vote:up", "ann").unwrap();
    cluster.disconnect(0, 1);
    let request = cluster.write(0, vote, Like);
    assert_eq!(cluster.answer(0, request), Answer::Write(Err(Refusal::OlderMembers.into())));
    reconnect(&mut cluster, Format::V3);
    assert_eq!(outcome(&mut cluster, 0, Writes::one(vote, Like, None)), Ok(true));
    cluster.run_for(LONG);
    cluster.assert_equal();
    reconnect(&mut cluster, Format::V2);
    assert!(cluster.closed.iter().any(|reason| reason == OUTDATED));
}
