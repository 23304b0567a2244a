//! Runs that must succeed: seeds that once found a bug, and a few hundred others. `cargo run --release -p likewise-sim
//! -- --runs N` runs more.

use std::ops::Range;
use std::time::Duration;

use likewise_sim::options::{Options, Scene, Slip};
use likewise_sim::run::Totals;
use likewise_sim::scenario::Scenario::{
    self, Clicks, Copies, Default, Health, Joins, Load, Marks, Moving, OneCopy, OneCopyMoving,
    Slips, Voters,
};
use likewise_sim::schedule::{Fault, Kind, Planned};
use likewise_sim::world::World;

use super::*;

/// Seeds that once found a bug, with a description. A change of the simulator changes the run of a seed, so each bug
/// also has its own test.
const FOUND: &[(Scenario, u64, &str)] = &[
    (
        Clicks,
        231,
        "the simulator did not restart a node whose journal was about to report a failure",
    ),
    (Copies, 547, "the simulator expected a voter to join while only two of four had their data"),
    (
        Slips,
        667,
        "the copy for a voter left out a vote that another one had displaced since the sketch",
    ),
    (Voters, 875, "a new node was ready after a copy from one voter, which was behind"),
    (Health, 1_798_583_635, "the check took a peer for silent that had just opened a new link"),
    (Health, 1_799_302_340, "a node took other changes for the entries that repair had announced"),
    (Copies, 1_799_604_006, "a consumer of an empty node missed the image that the node then got"),
    (
        OneCopyMoving,
        1_799_302_186,
        "the check did not let other shards leave a node that was unsure",
    ),
    (OneCopy, 23_317, "the simulated consumer rested through the last check"),
    (OneCopy, 13, "a repair that overflowed the outbox restarted in an endless loop"),
    (OneCopy, 33, "the same"),
    (OneCopy, 95, "a repair larger than the outbox sent the same entries repeatedly"),
    (OneCopy, 114, "the same"),
    (OneCopy, 163, "a node with a new incarnation did not notice that its only peer was down"),
    (OneCopy, 234, "a node whose donor was destroyed kept waiting after `forget`"),
    (Health, 9_301_886, "a new node remembered its predecessor as an older member"),
    (OneCopy, 539, "frames of closed links kept waiting for the disk"),
    (OneCopy, 869, "an identity of an earlier process deactivated the next one"),
    (OneCopy, 964, "two nodes with new incarnations marked each other down repeatedly"),
    (OneCopy, 12_131, "two leaving nodes replied to each other's packets in an endless loop"),
    (
        OneCopy,
        326_438,
        "one round that missed a slot counted as proof that a peer has no missing entries",
    ),
    (OneCopy, 625_954, "a node left its data to a peer whose disk had failed"),
    (OneCopy, 703_483, "readers had to be answered while streams still retransmitted lost bytes"),
    (
        OneCopy,
        91_306_889,
        "each round of repair queued the entries again that waited for a slow link",
    ),
    (
        OneCopy,
        93_075_349,
        "an old erasure was not repeated once no other floor could be its reopening",
    ),
    (
        OneCopyMoving,
        1581,
        "a node asked one of its own shard, and then began to serve the slot itself",
    ),
    (
        OneCopyMoving,
        9040,
        "a node asked another one while the first could still do a write, having got the slot back",
    ),
    (
        OneCopyMoving,
        2314,
        "the simulator expected an answer while the link to the new owner was silent",
    ),
    (
        OneCopyMoving,
        10_033,
        "the simulator expected likes at a node that had been sent its slots before them",
    ),
    (
        OneCopyMoving,
        27_676,
        "a node read its own copy of a slot that was handed over to a third shard",
    ),
    (
        OneCopyMoving,
        16_208,
        "the simulator expected a like at a lagging peer after its slot was dropped",
    ),
    (Copies, 658, "the simulator expected new likes in a slot that a full disk had saved late"),
    (Marks, 914, "five new nodes repaired each other for ever, and never the old nodes"),
    (Clicks, 794, "a new node was ready without the likes in a slot that its peer awaited again"),
    (Clicks, 9_600_984, "the retry of a vote got a lower version than its first attempt"),
];

/// The number of other seeds of the default scenario. The other scenarios get a part of that.
const RUNS: u64 = 400;

/// Runs the seeds, each of which must pass.
fn totals_of(scenario: Scenario, seeds: Range<u64>) -> Totals {
    let mut sum = Totals::default();
    for seed in seeds {
        let spec = RunSpec::new(scenario, seed);
        let (result, _) = run(&spec, Trace::hashing());
        sum.add(&result.unwrap_or_else(|failure| panic!("{}: {failure}", spec.arguments())));
    }
    sum
}

/// The nightly search uses seeds that are as large as a timestamp in microseconds.
#[test]
fn the_scenario_decides_what_a_run_has_however_large_its_seed_is() {
    for seed in [1, 1_500_000_000, 1_798_564_000_000_000, u64::MAX] {
        let features = [OneCopy, OneCopyMoving, Default, Moving].map(|scenario| {
            let options = Options::of(scenario, seed);
            (options.moves > 0, options.copies.is_some())
        });
        assert_eq!(
            features,
            [(false, false), (true, false), (false, true), (true, true)],
            "{seed}"
        );
    }
}

#[test]
fn seeds_that_found_a_bug_pass() {
    for &(scenario, seed, bug) in FOUND {
        let spec = RunSpec::new(scenario, seed);
        let (result, _) = run(&spec, Trace::hashing());
        assert!(result.is_ok(), "{} ({bug}): {result:?}", spec.arguments());
    }
}

/// In this run, the erasure of a user reaches a voter from a third node while that voter gives a copy.
#[test]
fn a_copy_has_the_erasures_that_have_come_since_its_request() {
    let without = ["drift", "shards"].map(str::to_owned).into();
    let (result, _) = run(&RunSpec { without, ..RunSpec::new(Voters, 581) }, Trace::hashing());
    assert!(result.is_ok(), "{result:?}");
}

#[test]
fn runs_with_moves_pass_and_drop_slots() {
    let sum = totals_of(Moving, 0..RUNS / 8);
    assert!(
        sum.stats.dropped_slots > 2 * sum.runs,
        "{} slots were dropped",
        sum.stats.dropped_slots
    );
    let Totals { runs, stats, .. } = sum;
    assert!(stats.answered_bundles > 2 * runs && stats.failed_bundles > runs, "{stats:?}");
}

#[test]
fn runs_with_one_copy_pass_and_merge_on_the_threads_of_clients() {
    let sum = totals_of(OneCopy, 1..RUNS / 4 + 1);
    assert!(sum.stats.merged > 0 && sum.stats.histories > 5 * sum.runs, "{:?}", sum.stats);
    assert!(sum.is_decided(), "{:?}", sum.stats);
    let Totals { runs, stats, .. } = totals_of(OneCopyMoving, 0..RUNS / 8);
    assert!(stats.dropped_slots > 2 * runs, "{stats:?}");
    assert!(stats.answered_bundles.min(stats.failed_bundles) > 2 * runs, "{stats:?}");
}

#[test]
fn runs_with_zones_pass_and_lose_disks() {
    let sum = totals_of(Copies, 0..RUNS / 4);
    let lost_disks = sum.stats.faults_by_kind[Kind::DiskLoss as usize];
    assert!(lost_disks > sum.runs / 2, "{lost_disks} disks were lost");
    assert!(
        sum.stats.acknowledged > 100 * sum.runs && sum.stats.dropped_slots > 0,
        "{:?}",
        sum.stats
    );
}

#[test]
fn runs_with_plain_clicks_pass_and_check_many_clicks() {
    let Totals { runs, stats, .. } = totals_of(Clicks, 0..RUNS / 4);
    assert!(stats.plain_clicks > 50 * runs && stats.abandoned_clicks > runs, "{stats:?}");
}

#[test]
fn runs_under_load_pass_and_put_off_syncs() {
    let Totals { runs, stats, .. } = totals_of(Load, 0..RUNS / 8);
    assert!(stats.put_off_syncs > 20 * runs, "{stats:?}");
}

#[test]
fn runs_of_any_size_pass_and_check_every_click() {
    let Totals { runs, stats, .. } = totals_of(Voters, 1..21);
    assert!(stats.plain_clicks > 50 * runs, "{stats:?}");
    assert!(stats.refused_lists > 0 && stats.refused_lists < stats.changed_lists, "{stats:?}");
    for kind in [Kind::Add, Kind::Remove, Kind::Destroy, Kind::DiskLoss] {
        assert!(stats.faults_by_kind[kind as usize] > 0, "no {kind:?}");
    }
    assert!(stats.dropped_slots > 0, "{stats:?}");
}

#[test]
fn after_each_slip_of_an_operator_the_cluster_works_as_before() {
    let seeds = 0..RUNS / 5;
    let Totals { runs, stats, .. } = totals_of(Slips, seeds.clone());
    assert!(stats.undone_slips == runs && stats.plain_clicks > 50 * runs, "{stats:?}");
    let options = Vec::from_iter(seeds.map(|seed| Options::of(Slips, seed)));
    for slip in Slip::ALL {
        let has_slip = |run: &Options| run.slip().is_some_and(|(made, _)| made == slip);
        assert!(options.iter().any(has_slip), "no {slip:?}");
    }
    for machines in 1..=7 {
        assert!(options.iter().any(|run| run.machines == machines), "no {machines} nodes");
    }
    assert!(options.iter().any(|run| run.shards > 1));
}

#[test]
fn runs_with_gray_failures_pass_and_replace_nodes() {
    let sum = totals_of(Health, 0..RUNS / 4);
    assert!(sum.stats.replaced > sum.runs, "{} nodes were replaced", sum.stats.replaced);
    for kind in [Kind::HungDisk, Kind::OneWayLinks, Kind::Pause] {
        assert!(sum.stats.faults_by_kind[kind as usize] > 0, "no {kind:?}");
    }
}

#[test]
fn runs_of_each_scene_pass_and_have_nodes_that_need_the_mark() {
    let Totals { runs, stats, .. } = totals_of(Marks, 0..5 * Scene::OF_MARKS.len() as u64);
    assert!(stats.marked_lags > runs, "{stats:?}");
}

#[test]
fn runs_with_joins_pass_and_check_many_likes() {
    let Totals { runs, stats, .. } = totals_of(Joins, 0..10 * Scene::OF_JOINS.len() as u64);
    assert!(stats.likes_due_at_joins > runs, "{stats:?}");
}

/// Each retransmission waits twice as long as the last one, so packet loss delays streams for seconds after it ends.
#[test]
fn voters_need_not_reply_while_streams_retransmit() {
    let second = Duration::from_secs(1);
    let is_eligible = |options: &Options| options.quorum.is_some() && !options.is_gentle;
    for mut options in (1..).map(|seed| Options::of(Default, seed)).filter(is_eligible).take(40) {
        // All clients are done before the fault, so that recovery waits for nothing else.
        options.fault_phase = 15 * second;
        options.requests = 5;
        let quorum = options.quorum.as_mut().unwrap();
        (quorum.posts, quorum.requests) = (1, 5);
        let packet_loss = Fault::PacketLoss { machine: 0, loss: 0.9, lasts: second };
        let planned = vec![Planned { at: options.fault_phase - second, fault: packet_loss }];
        let seed = options.seed;
        let result = World::new(options, planned, Trace::hashing()).run();
        assert!(result.is_ok(), "seed {seed}: {result:?}");
    }
}

#[test]
fn runs_pass_and_reach_each_kind_of_fault() {
    let sum = totals_of(Default, 1..RUNS + 1);
    let stats = sum.stats;
    for (kind, times) in Kind::ALL.iter().zip(stats.faults_by_kind) {
        assert!(times > 0, "no {kind:?} in {RUNS} runs");
    }
    let events = [
        ("outbox overflow", stats.overflows),
        ("link overflow", stats.links_overflowed),
        ("rejected request", stats.rejected),
        ("disk stall", stats.stalls),
        ("snapshot", stats.snapshots),
        ("repair with differences", stats.repairs),
        ("transferred slot", stats.transferred_slots),
        ("image of a peer", stats.images),
        ("member marked down", stats.marked_down),
        ("node that rejoined", stats.rejoined),
        ("quorum reply", stats.quorum_replies),
        ("read with two rounds", stats.rounds[1]),
        ("request that timed out", stats.timed_out),
        ("consumer that has caught up", stats.pages_compared),
        ("paused write", stats.paused_writes),
        ("voter without its data", stats.voters_wiped),
        ("voter with an old image", stats.voters_rolled_back),
        ("voter that became active again", stats.voters_recovered),
    ];
    for (what, times) in events {
        assert!(times > 0, "no {what} in {RUNS} runs");
    }
    assert!(stats.histories > 5 * RUNS, "{} histories were checked", stats.histories);
    assert!(sum.is_decided(), "{} of {} histories are undecided", stats.undecided, stats.histories);
}
