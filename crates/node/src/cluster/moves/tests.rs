//! Tests of the checks of a change, on surveys that are made of real states.

use likewise_replica::cluster::copies::Storage;
use likewise_replica::shards::moving::status::MoveStatus;
use likewise_state::id::Like;
use likewise_state::length::Action;
use likewise_state::slot::SLOTS;
use likewise_state::state::{Keys, State};

use super::estimate::Estimate;
use super::*;
use crate::memory::Load;

const MIB: u64 = 1 << 20;

/// The limit of all nodes. Likes can fill half of it, unless a post is very popular.
const MEMORY_MAX: u64 = 128 * MIB;

fn b() -> Shard {
    Shard::from("b")
}

fn both_open(copies: u8) -> ShardMap {
    ShardMap::default().completed(|_| copies).opened(&b(), copies)
}

/// A node that uses this many MiB, and holds those of the likes that its shard owns. A like is a post and a user.
fn node(map: &ShardMap, shard: &str, used: u64, likes: &[(String, String)]) -> Surveyed {
    let shard = Shard::from(shard);
    let state = State::new(Keys::for_tests());
    let held = map.owners().slots(&shard);
    let used = used * MIB;
    for (post, user) in likes {
        let like = Like::new(post, "like", user).unwrap();
        if held.contains(state.slot(like.post)) {
            state.raise(like, |held| held.length().target(Action::Like));
        }
    }
    let entries: Vec<_> = (0..SLOTS).map(|slot| state.entries_in(slot) as u64).collect();
    let memory = Some((used, Load::of(used, entries.iter().copied()).capacity(MEMORY_MAX)));
    let status = MoveStatus { held, ..MoveStatus::default() };
    let footprint = state.footprint();
    Surveyed {
        id: NodeId(1),
        name: format!("{shard}-1"),
        shard: Some(shard),
        copies: CopySettings::default(),
        report: Some(CensusReport { status, entries, memory }),
        inventory: Some(Inventory { is_ready: true, memory_max: Some(MEMORY_MAX), footprint }),
    }
}

fn survey(map: ShardMap, nodes: Vec<Surveyed>) -> Survey {
    Survey { owners: map.owners(), map, nodes }
}

/// The shards 0 and b with a node each, which uses this many MiB.
fn two_shards(used: u64, likes: &[(String, String)]) -> Survey {
    let map = both_open(1);
    let nodes = ["0", "b"].map(|shard| node(&map, shard, used, likes));
    survey(map, nodes.into())
}

/// Users with long ids, who like this many posts each.
fn likes_of_users(users: usize, posts: usize) -> Vec<(String, String)> {
    (0..users * posts).map(|n| (format!("p{n}"), format!("{:x<500}", n / posts))).collect()
}

fn close_b(survey: &Survey) -> Result<Survey, ChangeError> {
    survey.after(&MapChange::Close(b()), Options::default())
}

/// The MiB that the node with this index will use.
fn used_after(survey: &Survey, index: usize) -> u64 {
    Estimate::of(survey).after(&survey.nodes[index]).unwrap().used / MIB
}

#[test]
fn a_close_whose_destinations_are_down_is_refused_and_can_be_undone() {
    // Shard b still serves its first slots, and no node of shard 0 answers.
    let nodes = vec![node(&both_open(2), "b", 2, &[]); 2];
    let refused = close_b(&survey(both_open(2), nodes.clone()));
    assert!(matches!(refused, Err(ChangeError::TooFewNodes { ready: 0, .. })), "{refused:?}");
    let closed = survey(both_open(2).closed(&b()), nodes);
    let undone = closed.after(&MapChange::Open(b(), None), Options::default());
    assert_eq!(undone.unwrap().owners.names(), ["0", "b"]);
}

#[test]
fn users_that_both_shards_know_need_memory_once() {
    let used = used_after(&close_b(&two_shards(45, &likes_of_users(3_000, 5))).unwrap(), 0);
    assert!((47..62).contains(&used), "{used} MiB");
}

#[test]
fn users_that_only_the_closed_shard_knows_need_memory_and_the_operator_can_overrule() {
    let survey = two_shards(45, &likes_of_users(3_000, 1));
    let refusal = close_b(&survey).unwrap_err();
    assert!(matches!(refusal, ChangeError::NoRoom { has_popular_post: false, .. }), "{refusal}");
    let options = Options { ignores_memory: true, ..Options::default() };
    let used = used_after(&survey.after(&MapChange::Close(b()), options).unwrap(), 0);
    assert!((70..100).contains(&used), "{used} MiB");
}

#[test]
fn a_new_shard_needs_most_users_and_the_old_one_keeps_most() {
    let map = ShardMap::default().completed(|_| 1);
    let likes = likes_of_users(3_000, 5);
    let nodes = vec![node(&map, "0", 50, &likes), node(&map, "b", 2, &likes)];
    let after = survey(map, nodes).after(&MapChange::Open(b(), None), Options::default()).unwrap();
    let used = [0, 1].map(|index| used_after(&after, index));
    assert!(used.iter().all(|mib| (35..48).contains(mib)), "{used:?} MiB");
}

#[test]
fn the_reserve_of_a_popular_post_moves_with_it_also_from_a_node_that_tells_no_footprint() {
    let state = State::new(Keys::for_tests());
    let slots = both_open(1).owners().slots(&b());
    let is_in_b =
        |post: &String| slots.contains(state.slot(Like::new(post, "like", "ann").unwrap().post));
    let post = (0..).map(|n| format!("viral-{n}")).find(is_in_b).unwrap();
    let slot = state.slot(Like::new(&post, "like", "ann").unwrap().post);
    // Together the nodes use at most 40 of 128 MiB, but the reserve for the post is over 100 MiB.
    let likes = 2_300_000;
    let mut survey = two_shards(20, &[(post, "ann".to_owned())]);
    let source = &mut survey.nodes[1];
    source.inventory.as_mut().unwrap().footprint.slots[slot].likes = likes;
    let report = source.report.as_mut().unwrap();
    report.entries[slot] = likes;
    report.memory = Some((20 * MIB, Load::of(20 * MIB, [likes].into_iter()).capacity(MEMORY_MAX)));
    for _ in 0..2 {
        let refusal = close_b(&survey).unwrap_err();
        assert!(matches!(refusal, ChangeError::NoRoom { has_popular_post: true, .. }), "{refusal}");
        survey.nodes.iter_mut().for_each(|node| node.inventory = None);
    }
}

/// Opens shard b with two nodes beside one of shard 0, after `change` has changed the three.
fn open_b(change: impl FnOnce(&mut [Surveyed])) -> Result<(), ChangeError> {
    let map = ShardMap::default().completed(|_| 1);
    let mut nodes = Vec::from(["0", "b", "b"].map(|shard| node(&map, shard, 2, &[])));
    change(&mut nodes);
    survey(map, nodes).after(&MapChange::Open(b(), None), Options::default()).map(drop)
}

#[test]
fn a_node_that_is_not_ready_does_not_count() {
    let refused = open_b(|nodes| nodes[2].inventory.as_mut().unwrap().is_ready = false);
    assert!(matches!(refused, Err(ChangeError::TooFewNodes { ready: 1, .. })), "{refused:?}");
}

#[test]
fn a_node_in_memory_counts_only_if_the_sources_are_in_memory_too() {
    let refused = open_b(|nodes| nodes[2].copies.storage = Storage::Memory);
    assert!(matches!(refused, Err(ChangeError::TooFewDisks { disks: 1, .. })), "{refused:?}");
    open_b(|nodes| nodes.iter_mut().for_each(|node| node.copies.storage = Storage::Memory))
        .unwrap();
}

#[test]
fn a_shard_needs_as_many_zones_as_min_copies() {
    let open_in = |zones: [&str; 3]| {
        open_b(|nodes| {
            for (node, zone) in nodes.iter_mut().zip(zones) {
                let zone = Some(zone.to_owned());
                node.copies = CopySettings { zone, min_copies: 2, storage: Storage::SyncedDisk };
            }
        })
    };
    let refused = open_in(["x", "y", "y"]);
    assert!(matches!(refused, Err(ChangeError::TooFewZones { zones: 1, .. })), "{refused:?}");
    open_in(["x", "x", "y"]).unwrap();
}
