//! Slots move between shards. The simulator does that under faults; these tests show single rules.

use std::cell::Cell;

use likewise_replica::cluster::copies::{CopySettings, Storage};
use likewise_replica::cluster::shard::Shard;
use likewise_replica::cluster::shard::map::ShardMap;
use likewise_replica::cluster::start::Start;
use likewise_replica::limits::Bounds;
use likewise_replica::request::answer::Lookup;
use likewise_replica::request::memory::Memory;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::moving::status::{MoveStatus, Obstacle};
use likewise_replica::shards::query::entries::CountAll;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{PostId, UserId};
use likewise_state::lattice::Lattice;
use likewise_state::lattice_laws;
use likewise_state::slot::Slots;
use proptest::prelude::*;

use super::cluster::Cluster;
use super::copies::in_zone;
use super::deletions::change_at;
use super::*;

const POSTS: usize = 200;

/// Maps after some openings and closings of three shards.
fn any_map() -> impl Strategy<Value = ShardMap> {
    let change = |map: ShardMap, (name, copies): (&str, u8)| match copies {
        0 => map.closed(&name.into()),
        _ => map.completed(|_| copies).opened(&name.into(), copies),
    };
    prop::collection::vec((prop::sample::select(vec!["0", "b", "c"]), 0..3u8), 0..8)
        .prop_map(move |changes| changes.into_iter().fold(ShardMap::default(), change))
}

lattice_laws!(shard_map, any_map());

fn b() -> Shard {
    "b".into()
}

fn grown() -> ShardMap {
    ShardMap::default().completed(|_| 2).opened(&b(), 2)
}

/// Nodes 0 and 1 have a like of each post. Nodes 2 and 3 are of shard b, which is not open.
fn cluster(bounds: Bounds) -> Cluster {
    cluster_with(Default::default(), bounds)
}

fn cluster_with(settings: [CopySettings; 4], bounds: Bounds) -> Cluster {
    let mut cluster = Cluster::with_bounds(4, bounds);
    cluster.nodes.iter_mut().zip(settings).for_each(|(node, copies)| node.copies = copies);
    cluster.nodes[2..].iter_mut().for_each(|node| node.shard = b());
    if cluster.nodes[0].copies.min_copies > 1 {
        cluster.list_voters();
    }
    (0..4).for_each(|node| cluster.start_in_shard(node, None));
    (0..2).for_each(|node| cluster.handle(node, Input::Alone));
    (0..4).for_each(|node| cluster.connect_to(node, 0..node));
    cluster.run_until("writable", |cluster| {
        cluster.nodes[0].replica.copy_status().shortage().is_none()
    });
    for post in 0..POSTS {
        cluster.like(0, post, 0);
        cluster.run_for(Duration::from_millis(20));
    }
    cluster
}

fn status(cluster: &Cluster, node: usize) -> MoveStatus {
    cluster.nodes[node].replica.move_status().unwrap()
}

fn settle(cluster: &mut Cluster, map: &ShardMap) {
    cluster.run_until("settled", |cluster| {
        (0..4).map(|node| status(cluster, node)).all(|at| at.map == *map && !at.is_moving())
    });
    cluster.run_for(Duration::from_secs(1));
}

fn likes(cluster: &Cluster) -> [u64; 4] {
    [0, 1, 2, 3].map(|node| cluster.nodes[node].likes())
}

/// The numbers of the posts that shard b gets.
fn posts_of_b(cluster: &Cluster) -> Vec<usize> {
    let slots = grown().owners().slots(&b());
    let slot = |post| cluster.nodes[0].state.slot(PostId::new(&format!("post-{post}")).unwrap());
    (0..POSTS).filter(|&post| slots.contains(slot(post))).collect()
}

#[test]
fn opening_divides_the_likes_and_closing_brings_them_back() {
    let mut cluster = cluster(Bounds::default());
    let all = POSTS as u64;
    let moved = posts_of_b(&cluster).len() as u64;
    assert_eq!(likes(&cluster), [all, all, 0, 0]);
    cluster.handle(3, Input::Map(grown()));
    settle(&mut cluster, &grown());
    assert_eq!(likes(&cluster), [all - moved, all - moved, moved, moved]);
    let closed = grown().closed(&b());
    cluster.handle(0, Input::Map(closed.clone()));
    settle(&mut cluster, &closed);
    assert_eq!(likes(&cluster), [all, all, 0, 0]);
    assert!(cluster.closed.is_empty(), "{:?}", cluster.closed);
}

/// The slots of a bundle get different owners, so the bundle must fall apart. Each unlike follows its like without waiting for
/// the answer. An unlike that overtook its like would change nothing.
#[test]
fn bundled_clicks_count_once_and_keep_their_order_while_their_slots_move() {
    let mut cluster = cluster(Bounds::default());
    let mut requests = Vec::new();
    for map in [grown(), grown().closed(&b())] {
        cluster.handle(3, Input::Map(map.clone()));
        while (0..4).map(|node| status(&cluster, node)).any(|at| at.map != map || at.is_moving()) {
            let user = requests.len();
            for (action, node) in [Action::Like, Action::Unlike]
                .into_iter()
                .flat_map(|action| [(action, 0), (action, 2)])
            {
                let user = format!("clicker-{user}-{node}");
                let clicks = (0..POSTS).step_by(10).map(|post| {
                    let post = format!("post-{post}");
                    Writes::one(Like::new(&post, "like", &user).unwrap(), action, None)
                });
                let numbers = cluster.write_in_one_turn(node, clicks);
                requests.extend(numbers.into_iter().map(|number| (node, number)));
                cluster.run_for(Duration::from_millis(1));
            }
        }
        settle(&mut cluster, &map);
    }
    for (node, request) in requests {
        let answer = cluster.answer(node, request);
        let has_changed =
            |outcomes: &[Outcome]| matches!(outcomes, [Ok(written)] if written.changed);
        assert!(
            matches!(&answer, Answer::Write(Ok(done)) if has_changed(&done.outcomes)),
            "{answer:?}"
        );
    }
    assert_eq!(likes(&cluster), [POSTS as u64, POSTS as u64, 0, 0]);
}

#[test]
fn other_copies_never_undo_a_closing() {
    let mut map = grown().closed(&b());
    let _ = map.merge(&ShardMap::default().completed(|_| 2).opened(&b(), 3));
    assert!(!map.is_open(&b()));
}

/// Node 3 is missing, so the slots stay outgoing.
fn stuck() -> Cluster {
    let mut cluster = cluster(Bounds::default());
    cluster.disconnect_from(3, 0..3);
    cluster.handle(0, Input::Map(grown()));
    cluster.run_for(Duration::from_secs(30));
    cluster
}

#[test]
fn without_enough_copies_nothing_is_dropped_and_the_status_says_why() {
    let mut cluster = stuck();
    assert_eq!(likes(&cluster)[..2], [POSTS as u64; 2]);
    let obstacle = Obstacle::TooFewNodes { shard: b(), linked: 1, copies: 2 };
    assert_eq!(status(&cluster, 0).obstacle, Some(obstacle));
    cluster.connect_to(3, 0..3);
    settle(&mut cluster, &grown());
}

#[test]
fn slots_stay_while_the_new_shard_would_keep_them_less_safely() {
    let on = |storage| CopySettings { storage, ..CopySettings::default() };
    let in_memory = [Storage::Disk, Storage::Disk, Storage::Disk, Storage::Memory].map(on);
    for settings in [in_memory, ["x", "y", "z", "z"].map(in_zone)] {
        let mut cluster = cluster_with(settings, Bounds::default());
        cluster.handle(0, Input::Map(grown()));
        cluster.run_for(Duration::from_secs(30));
        assert_eq!(likes(&cluster)[..2], [POSTS as u64; 2]);
        let obstacle = Obstacle::TooFewNodes { shard: b(), linked: 1, copies: 2 };
        assert_eq!(status(&cluster, 0).obstacle, Some(obstacle));
    }
    for settings in [[Storage::Memory; 4].map(on), ["x", "y", "x", "y"].map(in_zone)] {
        let mut cluster = cluster_with(settings, Bounds::default());
        cluster.handle(0, Input::Map(grown()));
        settle(&mut cluster, &grown());
    }
}

#[test]
fn a_node_whose_disk_has_failed_is_behind_once_another_shard_takes_likes_for_its_slots() {
    let mut cluster = cluster(Bounds::default());
    cluster.handle(0, Input::Map(grown()));
    settle(&mut cluster, &grown());
    cluster.handle(3, Input::JournalFailed);
    cluster.handle(0, Input::Map(grown().closed(&b())));
    cluster.run_until("moved", |cluster| (0..3).all(|node| !status(cluster, node).is_moving()));
    cluster.run_for(Duration::from_secs(5));
    assert_ne!(cluster.nodes[3].replica.health(), Health::Behind, "it lacks nothing yet");
    cluster.like(0, posts_of_b(&cluster)[0], 1);
    cluster.run_until("behind", |cluster| cluster.nodes[3].replica.health() == Health::Behind);
}

/// Node 2 has the slots of shard b, and nodes 0 and 1 still have them too. So both shards remove the same likes.
#[test]
fn an_erasure_during_a_move_counts_each_like_once() {
    for node in [0, 2] {
        let mut cluster = stuck();
        let writes =
            change_at(Floor::User(UserId::new("user-0").unwrap()), FloorChange::Close, 1_000);
        let outcomes = cluster.commit(node, writes).unwrap();
        assert_eq!(outcomes[0].clone().unwrap().likes, POSTS as u64, "at node {node}");
    }
}

#[test]
fn a_node_whose_offers_are_refused_relays_nothing() {
    let mut cluster = cluster(Bounds::default());
    (2..4).for_each(|node| cluster.handle(node, Input::Memory(Memory::Critical)));
    cluster.handle(0, Input::Map(grown()));
    cluster.run_for(Duration::from_secs(8));
    let post = posts_of_b(&cluster)[0];
    let before = cluster.frame_bytes;
    cluster.like(0, post, 1);
    cluster.run_for(Duration::from_millis(500));
    let bytes = cluster.frame_bytes - before;
    (2..4).for_each(|node| cluster.handle(node, Input::Memory(Memory::Available)));
    settle(&mut cluster, &grown());
    let before = cluster.frame_bytes;
    cluster.like(2, post, 2);
    cluster.run_for(Duration::from_millis(500));
    // The first like went to three nodes and not by five links, and the second to one.
    let one = cluster.frame_bytes - before;
    assert!(bytes < 4 * one, "{bytes} bytes, and {one} on one link");
}

#[test]
fn a_confirmation_ends_with_its_link() {
    let mut cluster = cluster(Bounds::default());
    cluster.handle(0, Input::Map(grown()));
    cluster.run_until("handed over", |cluster| !status(cluster, 0).orphaned.is_empty());
    // Node 2 confirms, and node 3 only when the link to node 2 is gone.
    cluster.nodes[3].disk_is_paused = true;
    cluster.run_for(Duration::from_secs(1));
    cluster.disconnect(0, 2);
    cluster.resume_disk(3);
    cluster.run_for(Duration::from_secs(10));
    assert_eq!(likes(&cluster)[0], POSTS as u64);
    cluster.connect(0, 2);
    settle(&mut cluster, &grown());
}

#[test]
fn a_like_goes_at_once_to_all_that_serve_its_slot_whoever_owns_it() {
    let mut cluster = stuck();
    let post = posts_of_b(&cluster)[0];
    let before = likes(&cluster);
    cluster.like(2, post, 1);
    cluster.like(0, post, 2);
    cluster.run_for(Duration::from_millis(50));
    assert_eq!(likes(&cluster), [before[0] + 2, before[1] + 2, before[2] + 2, 0]);
}

#[test]
fn a_node_that_was_away_hands_over_what_only_it_has_and_serves_no_old_counts() {
    let mut cluster = cluster(Bounds::default());
    let post = posts_of_b(&cluster)[0];
    let moved = posts_of_b(&cluster).len() as u64;
    cluster.disconnect_from(1, [0, 2, 3]);
    cluster.like(1, post, 1);
    cluster.handle(0, Input::Map(grown()));
    cluster.run_for(Duration::from_secs(10));
    cluster.like(2, post, 2);
    cluster.start_in_shard(1, None);
    cluster.connect_to(1, [0, 2, 3]);
    cluster.run_until("ready", |cluster| {
        cluster.nodes[1].replica.has_caught_up() && !cluster.nodes[1].replica.is_starting()
    });
    assert_eq!(status(&cluster, 1).outgoing, Slots::NONE);
    settle(&mut cluster, &grown());
    assert_eq!(likes(&cluster)[2..], [moved + 2; 2]);
}

#[test]
fn a_node_that_has_missed_a_move_is_unsure_until_it_reaches_the_new_shard() {
    for restarts in [false, true] {
        let mut cluster = cluster(Bounds::default());
        cluster.count(1, [0, 2, 3]);
        cluster.disconnect_from(1, [0, 2, 3]);
        cluster.handle(0, Input::Map(grown()));
        cluster.run_for(Duration::from_secs(15));
        assert_eq!(status(&cluster, 0).outgoing, Slots::NONE);
        if restarts {
            cluster.start_in_shard(1, None);
            cluster.count(1, [0, 2, 3]);
        }
        cluster.connect(1, 0);
        cluster.run_for(Duration::from_secs(30));
        let report = cluster.nodes[1].replica.health_report();
        assert_eq!(report.health, Health::Unsure);
        assert!(report.cause().unwrap().contains("posts are moving"));

        cluster.connect_to(1, [2, 3]);
        cluster.run_until("current", |it| it.nodes[1].replica.health() == Health::Current);
        cluster.run_until("handed over", |it| status(it, 1).outgoing == Slots::NONE);
    }
}

/// Four nodes without links. Node 3 belongs to shard b.
fn three_nodes_and_one_of_b() -> Cluster {
    let mut cluster = Cluster::new(4);
    cluster.nodes[3].shard = b();
    (0..4).for_each(|node| cluster.start_in_shard(node, None));
    cluster
}

#[test]
fn after_a_move_a_new_node_is_ready_only_with_the_likes_of_each_peer() {
    let mut cluster = three_nodes_and_one_of_b();
    (0..3).for_each(|node| cluster.handle(node, Input::Alone));
    (0..4).for_each(|node| cluster.connect_to(node, 0..node));
    let map = ShardMap::default().completed(|_| 2).opened(&b(), 1);
    cluster.handle(0, Input::Map(map.clone()));
    settle(&mut cluster, &map);

    // Only node 0 gets a like, and node 2 is replaced.
    cluster.disconnect(0, 1);
    cluster.disconnect_from(2, [0, 1, 3]);
    let post = (0..).find(|post| !posts_of_b(&cluster).contains(post)).unwrap();
    cluster.like(0, post, 0);
    cluster.nodes[2].placement = None;
    cluster.start_in_shard(2, None);
    cluster.join(2, 2);

    // The new node serves no slot yet, so it is equal to node 0 in all that both serve. Then node 1 gives it the slots.
    cluster.open(2, 0);
    cluster.run_for(Duration::from_secs(2));
    cluster.connect_to(2, [1, 3]);
    cluster.run_for(Duration::from_secs(30));
    assert_eq!(cluster.nodes[2].replica.health(), Health::Joining);
    cluster.open(0, 2);
    cluster.run_until("ready", |cluster| cluster.nodes[2].replica.has_caught_up());
    assert_eq!(likes(&cluster)[2], 1);
}

#[test]
fn after_an_undone_move_a_new_node_gets_the_likes_that_a_peer_does_not_serve_yet() {
    let mut cluster = three_nodes_and_one_of_b();
    (0..3).for_each(|node| cluster.handle(node, Input::Alone));
    (1..4).for_each(|node| cluster.connect_to(node, 1..node));
    let opened = ShardMap::default().completed(|_| 2).opened(&b(), 1);
    cluster.handle(1, Input::Map(opened.clone()));
    cluster.run_for(Duration::from_secs(30));

    // Node 0 has missed the move, and has the only copy of a like. After a restart, it hears that shard b serves the post.
    cluster.like(0, posts_of_b(&cluster)[0], 0);
    cluster.open(3, 0);
    cluster.run_for(Duration::from_secs(1));
    cluster.disconnect(0, 3);
    cluster.start_in_shard(0, None);
    cluster.open(3, 0);
    cluster.run_for(Duration::from_secs(1));
    cluster.disconnect(0, 3);

    // The move is undone, and node 2 is replaced.
    cluster.handle(1, Input::Map(opened.closed(&b())));
    cluster.run_for(Duration::from_secs(30));
    cluster.disconnect_from(2, [1, 3]);
    cluster.nodes[2].placement = None;
    cluster.start_in_shard(2, None);
    cluster.join(2, 2);
    cluster.connect_to(2, [1, 3]);
    cluster.run_for(Duration::from_secs(5));
    // No node is left that could give the slot back to node 0.
    cluster.count(2, [0, 1]);
    cluster.disconnect_from(2, [1, 3]);
    cluster.connect(2, 0);
    cluster.run_until("ready", |cluster| cluster.nodes[2].replica.has_caught_up());
    assert_eq!(likes(&cluster)[2], 1);
}

#[test]
fn after_a_move_a_new_node_does_not_wait_until_another_new_node_has_its_slots() {
    let mut cluster = three_nodes_and_one_of_b();
    [1, 3].into_iter().for_each(|node| cluster.handle(node, Input::Alone));
    cluster.connect(1, 3);
    cluster.handle(1, Input::Map(ShardMap::default().completed(|_| 2).opened(&b(), 1)));
    cluster.run_for(Duration::from_secs(30));
    [0, 2].into_iter().for_each(|node| cluster.start_with(node, Start::joining(3)));
    cluster.connect_to(2, [1, 3]);
    cluster.run_for(Duration::from_secs(5));
    // Node 0 reaches no node that could give it slots.
    cluster.connect(2, 0);
    cluster.run_until("ready", |cluster| cluster.nodes[2].replica.has_caught_up());
}

#[test]
fn a_new_node_does_not_wait_for_slots_that_its_peers_have_no_memory_for() {
    for order in [[3, 0, 1], [0, 3, 1], [0, 1, 3]] {
        let mut cluster = three_nodes_and_one_of_b();
        [0, 1, 3].into_iter().for_each(|node| cluster.handle(node, Input::Alone));
        cluster.connect(0, 1);
        cluster.connect_to(3, [0, 1]);
        let opened = ShardMap::default().completed(|_| 2).opened(&b(), 1);
        cluster.handle(0, Input::Map(opened.clone()));
        cluster.run_for(Duration::from_secs(30));
        let returning = posts_of_b(&cluster);
        let staying = (0..).find(|post| !returning.contains(post)).unwrap();
        cluster.like(0, staying, 0);
        cluster.like(3, returning[0], 0);
        cluster.run_for(Duration::from_secs(1));

        // Nodes 0 and 1 refuse the slots of shard b. Node 2 gets those slots before, between or after its rounds with the two.
        [0, 1].into_iter().for_each(|node| cluster.handle(node, Input::Memory(Memory::Critical)));
        cluster.handle(3, Input::Map(opened.closed(&b())));
        cluster.start_with(2, Start::joining(3));
        for peer in order {
            cluster.connect(2, peer);
            cluster.run_for(Duration::from_secs(10));
        }
        assert!(cluster.nodes[2].replica.has_caught_up(), "{order:?}");
        assert_eq!(likes(&cluster)[2], 2, "{order:?}");
    }
}

/// Nodes 0 and 1 are full, shard b has its slots, and node 2 is new. Returns the map.
fn new_node_beside_full_peers_after_a_move(cluster: &mut Cluster) -> ShardMap {
    [0, 1, 3].into_iter().for_each(|node| cluster.handle(node, Input::Alone));
    cluster.connect(0, 1);
    cluster.connect_to(3, [0, 1]);
    (0..POSTS).for_each(|post| cluster.like(0, post, 0));
    let opened = ShardMap::default().completed(|_| 2).opened(&b(), 1);
    cluster.handle(0, Input::Map(opened.clone()));
    cluster.run_for(Duration::from_secs(30));
    [0, 1].into_iter().for_each(|node| cluster.handle(node, Input::Memory(Memory::Exhausted)));
    cluster.start_with(2, Start::joining(3));
    cluster.count(2, [0, 1, 3]);
    opened
}

#[test]
fn after_a_move_full_peers_give_a_new_node_its_slots() {
    let mut cluster = three_nodes_and_one_of_b();
    new_node_beside_full_peers_after_a_move(&mut cluster);
    cluster.connect_to(2, [0, 1, 3]);
    cluster.run_until("ready", |cluster| cluster.nodes[2].replica.has_caught_up());
    assert_eq!(status(&cluster, 2).held, status(&cluster, 0).held);
    assert_eq!(likes(&cluster)[2], (POSTS - posts_of_b(&cluster).len()) as u64);
}

#[test]
fn a_new_node_that_gets_more_slots_does_not_wait_for_a_full_peer_that_has_died() {
    let mut cluster = three_nodes_and_one_of_b();
    let opened = new_node_beside_full_peers_after_a_move(&mut cluster);
    cluster.connect_to(2, [0, 3]);
    cluster.run_for(Duration::from_secs(10));
    cluster.disconnect_from(0, [1, 2, 3]);
    cluster.handle(3, Input::Map(opened.closed(&b())));
    cluster.run_for(Duration::from_secs(20));
    cluster.connect(2, 1);
    cluster.run_until("ready", |cluster| cluster.nodes[2].replica.has_caught_up());
    assert_eq!(likes(&cluster)[2], POSTS as u64);
}

/// The slots that node 0 gets an answer about.
fn answered(cluster: &mut Cluster, question: Question) -> Slots {
    let request = cluster.request(0, |request| Input::Ask { request, question });
    let Answer::Query(Ok(Lookup::Answered(read))) = cluster.answer(0, request) else {
        panic!("no answer")
    };
    read.slots
}

#[test]
fn a_whole_question_goes_to_one_node_although_other_reads_stay_at_two() {
    let were_at_two = [2, 3].map(|absent| {
        let mut cluster = cluster(Bounds::default());
        let closed = grown().closed(&Shard::default());
        cluster.handle(0, Input::Map(grown()));
        settle(&mut cluster, &grown());
        cluster.disconnect(0, absent);
        answered(&mut cluster, Question::read(&CountAll, grown().owners().slots(&b())));
        cluster.connect(0, absent);
        cluster.handle(0, Input::Map(closed.clone()));
        settle(&mut cluster, &closed);
        let all = Question::read(&CountAll, Slots::ALL);
        assert_eq!(answered(&mut cluster, all.clone().whole()), Slots::ALL);
        answered(&mut cluster, all) != Slots::ALL
    });
    assert!(were_at_two.contains(&true));
}

#[test]
fn a_node_that_waits_for_its_slots_asks_those_who_will_hand_them_over() {
    let mut cluster = stuck();
    cluster.nodes[3].disk_is_paused = true;
    cluster.connect_to(3, 0..3);
    cluster.count_all();
    cluster.run_for(Duration::from_secs(2));
    let slots = status(&cluster, 3).incoming;
    assert!(!slots.is_empty() && status(&cluster, 2).held == slots);
    let question = Question::read(&CountAll, slots);
    cluster.request(3, |request| Input::Ask { request, question });
    let asked = cluster.nodes[3].replica.asked_node(slots.iter().next().unwrap());
    assert!(matches!(asked, Some(NodeId(0 | 1))), "{asked:?}");
}

#[test]
fn more_missing_entries_than_an_outbox_holds_are_handed_over() {
    let bounds = Bounds { outbox_entries: 2, ..Bounds::default() };
    let mut cluster = cluster(bounds);
    let posts = posts_of_b(&cluster);
    cluster.handle(0, Input::Map(grown()));
    settle(&mut cluster, &grown());
    // An old copy of a disk has nearly what shard b has, and floors of users that nobody knows.
    cluster.disconnect_from(1, [0, 2, 3]);
    let state = cluster.nodes[1].state.clone();
    let recover = |post: usize, user| {
        state.raise(Like::new(&format!("post-{post}"), "like", user).unwrap(), |_| {
            Some(CausalLength::LIKED_ONCE)
        });
    };
    posts.iter().for_each(|&post| recover(post, "user-0"));
    for (number, &post) in (1..10).zip(&posts) {
        recover(post, "user-1");
        let user = format!("erased-{number}");
        let floor = Floor::User(UserId::new(&user).unwrap());
        state.change_floor(floor, FloorChange::Close, 0);
    }
    cluster.start_in_shard(1, None);
    cluster.connect_to(1, [0, 2, 3]);
    settle(&mut cluster, &grown());
    assert_eq!(likes(&cluster)[2..], [posts.len() as u64 + 9; 2]);
    assert!(cluster.nodes[2].state.is_erased(UserId::new("erased-9").unwrap()));
}

fn with_many_likes() -> Cluster {
    let mut cluster = cluster(Bounds::default());
    for node in 0..2 {
        (0..POSTS * 300).for_each(|user| cluster.recover(node, user % POSTS, user));
    }
    cluster.run_for(Duration::from_secs(5));
    cluster
}

#[test]
fn nodes_that_ran_out_of_memory_during_a_transfer_drop_it_when_the_move_is_undone() {
    let mut cluster = with_many_likes();
    cluster.handle(0, Input::Map(grown()));
    cluster.run_until("begun", |cluster| likes(cluster)[2..].iter().all(|&likes| likes > 1_000));
    (2..4).for_each(|node| cluster.handle(node, Input::Memory(Memory::Critical)));
    // So the slots that have arrived differ, and take sketches.
    (0..POSTS).for_each(|post| cluster.like(0, post, POSTS * 300));
    cluster.run_for(Duration::from_secs(5));
    let all = likes(&cluster)[0];
    let undone = grown().closed(&b());
    cluster.handle(0, Input::Map(undone.clone()));
    cluster.run_until("dropped", |cluster| likes(cluster) == [all, all, 0, 0]);
    (2..4).for_each(|node| cluster.handle(node, Input::Memory(Memory::Available)));
    cluster.run_for(Duration::from_secs(5));
    settle(&mut cluster, &undone);
    assert_eq!(likes(&cluster), [all, all, 0, 0]);
}

/// A fake stopwatch by which every step takes this many microseconds.
fn stopwatch<const MICROS: u64>() -> Duration {
    thread_local!(static READINGS: Cell<u64> = const { Cell::new(0) });
    Duration::from_micros(MICROS * READINGS.replace(READINGS.get() + 1))
}

const FAST: fn() -> Duration = stopwatch::<100>;
const SLOW: fn() -> Duration = stopwatch::<24_000>;

/// A cluster whose nodes have these stopwatches, and in which shard b has just been opened.
fn timed_move(stopwatches: [fn() -> Duration; 4]) -> Cluster {
    let mut cluster = with_many_likes();
    for (node, stopwatch) in cluster.nodes.iter_mut().zip(stopwatches) {
        let placeholder = Replica::new(NodeId(0), Arc::new(State::new(Keys::for_tests())));
        node.replica = std::mem::replace(&mut node.replica, placeholder).with_stopwatch(stopwatch);
    }
    cluster.handle(0, Input::Map(grown()));
    cluster
}

fn serves(cluster: &Cluster, node: usize) -> bool {
    !status(cluster, node).held.is_empty()
}

#[test]
fn slots_are_copied_at_the_pace_of_the_slower_side() {
    let time_to_copy =
        |stopwatches| timed_move(stopwatches).run_until("copied", |cluster| serves(cluster, 2));
    let fast = time_to_copy([FAST; 4]);
    for stopwatches in [[SLOW, SLOW, FAST, FAST], [FAST, FAST, SLOW, SLOW]] {
        let slow = time_to_copy(stopwatches);
        assert!(slow > 2 * fast, "{slow:?}, and {fast:?} with fast nodes");
    }
}

#[test]
fn a_slow_destination_delays_neither_another_destination_nor_the_frames_of_other_links() {
    let mut cluster = timed_move([FAST, FAST, FAST, SLOW]);
    cluster.run_until("copied", |cluster| serves(cluster, 2));
    cluster.run_for(Duration::from_millis(10));
    // A new post, which no chunk has.
    let slots = grown().owners().slots(&b());
    let slot = |name: &str| cluster.nodes[2].state.slot(PostId::new(name).unwrap());
    let name = (0..99).map(|n| format!("new-{n}")).find(|name| slots.contains(slot(name))).unwrap();
    let like = Like::new(&name, "like", "user-0").unwrap();
    cluster.write(2, like, Action::Like);
    let time = cluster.run_until("replicated", |it| it.nodes[3].state.value(like).liked());
    assert!(time < Duration::from_millis(200) && !serves(&cluster, 3), "{time:?}");
}

#[test]
fn a_source_that_was_refused_goes_on_when_the_destinations_serve_the_slots() {
    let mut cluster = timed_move([FAST, FAST, SLOW, SLOW]);
    cluster.run_until("copied", |cluster| serves(cluster, 2) && serves(cluster, 3));
    let time = cluster.run_until("handed over", |cluster| {
        (0..2).all(|node| status(cluster, node).outgoing.is_empty())
    });
    assert!(time < Duration::from_millis(400), "{time:?}");
}

#[test]
fn chunks_share_their_syncs() {
    let mut cluster = with_many_likes();
    cluster.handle(0, Input::Map(grown()));
    settle(&mut cluster, &grown());
    cluster.nodes[2].disk_is_paused = true;
    cluster.like(2, posts_of_b(&cluster)[0], POSTS * 300);
    // The node has got about a hundred chunks.
    let next = cluster.nodes[2].unpersisted[0];
    assert!(next < BatchId(50), "{next:?}");
}
