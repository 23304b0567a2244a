//! Nodes that start with deletions of release 0.2.0 repeat them by today's rule, but only when all members are in sync.

use likewise_replica::cluster::member::NodeId;
use likewise_state::floor::{Floor, FloorChange, Rule};
use likewise_state::length::Action::Like;

use super::cluster::Cluster;
use super::deletions::{delete, outcome};
use super::*;

const LONG: Duration = Duration::from_secs(30);

fn post() -> Floor<'static> {
    Floor::Post(like("ann").post)
}

fn change_by_old_rule(cluster: &Cluster, node: usize, change: FloorChange) {
    let state = &cluster.nodes[node].state;
    let now = 1_772_352_900_000_000;
    assert!(state.change_floor_with(post(), change, now, Rule::Clock, |_, _, _| {}).changed());
}

/// Two members without a link, which both have an old deletion of the post.
fn parted() -> Cluster {
    let mut cluster = Cluster::connected(2);
    for node in 0..2 {
        let members = cluster.nodes[node].replica.peers().iter().map(|it| it.peer.node).collect();
        cluster.handle(node, Input::Members(members));
    }
    cluster.disconnect(0, 1);
    for node in 0..2 {
        change_by_old_rule(&cluster, node, FloorChange::Close);
        cluster.handle(node, Input::Tick);
    }
    cluster
}

fn follows_todays_rule(cluster: &Cluster, node: usize) -> bool {
    cluster.nodes[node].state.floors_of(like("ann")).post.is_past_first_generation()
}

#[test]
fn an_old_deletion_is_repeated_when_all_members_are_in_sync() {
    let mut cluster = parted();
    cluster.run_for(LONG);
    assert!(!follows_todays_rule(&cluster, 0), "a member is away");
    cluster.connect(0, 1);
    cluster.run_for(LONG);
    assert!(follows_todays_rule(&cluster, 0));
    cluster.assert_equal();
}

#[test]
fn an_old_deletion_is_not_repeated_before_its_reopening_has_arrived() {
    let mut cluster = parted();
    change_by_old_rule(&cluster, 1, FloorChange::Open);
    cluster.write(1, like("ann"), Like);
    cluster.run_for(LONG);
    cluster.connect(0, 1);
    cluster.run_for(LONG);
    assert_eq!([0, 1].map(|node| cluster.nodes[node].likes()), [1, 1]);
}

#[test]
fn only_a_node_that_knows_that_it_runs_alone_repeats_an_old_deletion_by_itself() {
    for (members, expected) in [(None, false), (Some(vec![NodeId(9)]), false), (Some(vec![]), true)]
    {
        let mut cluster = Cluster::new(1);
        change_by_old_rule(&cluster, 0, FloorChange::Close);
        cluster.handle(0, Input::Alone);
        if let Some(members) = members {
            cluster.handle(0, Input::Members(members.into_iter().collect()));
        }
        cluster.run_for(LONG);
        assert_eq!(follows_todays_rule(&cluster, 0), expected);
    }
}

#[test]
fn a_new_deletion_follows_todays_rule_also_on_a_node_that_has_not_caught_up() {
    let mut cluster = Cluster::new(1);
    assert_eq!(outcome(&mut cluster, 0, delete()), Ok(true));
    assert!(follows_todays_rule(&cluster, 0));
}
