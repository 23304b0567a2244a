//! Disasters in random order, against a model of the acknowledged writes.
//!
//! Each write changes the likes, and a mark follows it. So the likes of a node tell exactly how many of the writes the node
//! has. A disaster may cut the last writes off, but none that a target or a surviving disk has. The test asks
//! `likewise restore` what a target has.
//!
//! The test leaves out what the manual names as impossible: the return of a disk with writes that were lost, a rollback
//! during an outage of the target, and the loss of a disk while staging has its target.
//!
//! `LIKEWISE_DISASTER_SEED` chooses another run. The seed repeats the order of the disasters, but not their timing.

#![allow(clippy::print_stderr, reason = "the output of a failed test lists its steps")]

use std::path::PathBuf;
use std::time::{Duration, Instant};

use likewise_harness::node::Node;
use likewise_harness::random::Random;
use likewise_harness::site::{
    Site, Unmounted, difference, likes_of, pieces, restored, serves_within, target,
    wait_for_reason, wait_until_backup_stopped,
};
use likewise_harness::wait::wait_until_elapsed;
use likewise_harness::writes::{Likes, Write, likes_after};

use super::clusters::assert_waits_for_peers;
use super::{WATCH_TIME, flip_byte, other_site_with, use_new_target};

/// So many likes make a merge last long enough for a kill to land in it.
const FILLER: usize = 4_000;

/// How many posts and users are open at any time. They are few, so that clicks meet earlier ones.
const POSTS: usize = 4;
const USERS: usize = 5;

type Disaster = (&'static str, fn(&mut World));

const DISASTERS: [Disaster; 9] = [
    ("all disks are lost", World::lose_all_disks),
    ("each disk stays, is lost or goes back", World::crash),
    ("all disks go back", World::roll_back),
    ("a node is killed at any moment of its start", World::kill_during_start),
    ("a node is killed in the middle of its merge", World::kill_in_merge),
    ("the targets are away", World::take_targets_away),
    ("a new container overlaps the old one", World::deploy),
    ("staging starts beside production", World::stage_beside),
    ("staging takes a target over", World::stage_instead),
];

const OF_CLUSTERS: Disaster = ("a node is restored without its peers", World::restore_alone);

/// The disks of all nodes at one moment.
struct Snapshot {
    disks: Vec<PathBuf>,
    /// How many writes the disks have.
    writes: usize,
}

struct World {
    site: Site,
    /// Chooses the faults. The writes have a generator of their own, because they depend on what was lost.
    random: Random,
    of_writes: Random,
    /// Only those whose writes all still stand.
    snapshots: Vec<Snapshot>,
    /// Replaced containers. They keep their ports, which their peers still know, from the nodes of other tests.
    retired: Vec<Node>,
}

impl World {
    /// The first ids with this prefix that are neither deleted nor erased.
    fn open_ids(&self, prefix: &str, count: usize) -> Vec<String> {
        let is_open = |id: &String| {
            let closings = [Write::Delete(id.clone()), Write::Erase(id.clone())];
            !closings.iter().any(|closing| self.site.history.contains(closing))
        };
        (0..).map(|number| format!("{prefix}{number}")).filter(is_open).take(count).collect()
    }

    /// A write that changes the likes.
    fn draw_write(&mut self) -> Write {
        let post = self.open_ids("p", POSTS).swap_remove(self.of_writes.below(POSTS));
        let user = self.open_ids("u", USERS).swap_remove(self.of_writes.below(USERS));
        if !likes_after(&self.site.history).contains(&(post.clone(), user.clone())) {
            return Write::Like(post, user);
        }
        match self.of_writes.below(8) {
            0 => Write::Clear(post),
            1 => Write::Delete(post),
            2 => Write::Erase(user),
            _ => Write::Unlike(post, user),
        }
    }

    fn click(&mut self) {
        for _ in 0..4 + self.of_writes.below(8) {
            let writes = [self.draw_write(), self.site.mark()];
            self.site.send(writes);
        }
        self.site.settle();
    }

    fn take_snapshot(&mut self) {
        let disks = self.numbers().map(|number| self.site.snapshot(number)).collect();
        self.snapshots.push(Snapshot { disks, writes: self.site.history.len() });
    }

    fn numbers(&self) -> std::ops::Range<usize> {
        0..self.site.nodes.len()
    }

    fn any_node(&mut self) -> usize {
        self.random.below(self.site.nodes.len())
    }

    /// How many writes a node has. Fails if its likes are those of no moment.
    fn writes_at(&self, node: &Node) -> usize {
        let found = likes_of(node);
        let mut likes = Likes::new();
        for (before, write) in self.site.history.iter().enumerate() {
            write.apply(&mut likes);
            if likes == found {
                return before + 1;
            }
        }
        panic!("{} has the likes of no moment: {}", node.setup.name, difference(&found, &likes));
    }

    /// How many writes the target of a node has.
    fn writes_in_target(&self, number: usize) -> usize {
        self.writes_at(&restored(&target(&self.site.nodes[number]), &[]).unwrap())
    }

    /// Starts all nodes. They must have exactly the writes of the best target, or those on the best disk.
    fn recover(&mut self, on_disks: usize) {
        let in_targets = self.numbers().map(|number| self.writes_in_target(number)).max().unwrap();
        let kept = on_disks.max(in_targets);
        eprintln!("   {kept} of {} writes must stand", self.site.history.len());
        self.site.history.truncate(kept);
        self.snapshots.retain(|snapshot| snapshot.writes <= kept);
        self.site.boot();
        self.site.assert_whole();
    }

    /// Gives a node the disk of any snapshot, and returns how many writes that disk has.
    fn use_snapshot(&mut self, number: usize) -> usize {
        let Snapshot { disks, writes } = &self.snapshots[self.random.below(self.snapshots.len())];
        self.site.replace_disk(number, Some(&disks[number]));
        *writes
    }

    fn lose_all_disks(&mut self) {
        self.site.kill();
        for number in self.numbers() {
            self.site.replace_disk(number, None);
        }
        self.recover(0);
    }

    fn crash(&mut self) {
        self.site.kill();
        let mut on_disks = 0;
        for number in self.numbers() {
            match self.random.below(3) {
                0 => on_disks = self.site.history.len(),
                1 => on_disks = on_disks.max(self.use_snapshot(number)),
                _ => _ = self.site.replace_disk(number, None),
            }
        }
        self.recover(on_disks);
    }

    fn roll_back(&mut self) {
        self.site.save([]);
        self.click();
        self.site.kill();
        let on_disks = self.numbers().map(|number| self.use_snapshot(number)).max().unwrap();
        self.recover(on_disks);
    }

    /// Stops a node cleanly, which stores all writes, and gives it an empty disk.
    fn empty_any_node(&mut self) -> usize {
        let number = self.any_node();
        assert!(self.site.nodes[number].stop().success());
        assert_eq!(self.writes_in_target(number), self.site.history.len());
        self.site.replace_disk(number, None);
        number
    }

    /// Starts a node whose merge was cut short, without its target. The node must serve all writes, or not at all.
    fn assert_serves_no_part(&mut self, number: usize) {
        let unmounted = Unmounted::target_of(&self.site.nodes[number]);
        self.site.nodes[number].launch();
        if serves_within(&self.site.nodes[number], WATCH_TIME) {
            self.site.assert_at(&self.site.nodes[number]);
        }
        unmounted.mount();
        self.site.settle();
    }

    fn kill_during_start(&mut self) {
        let number = self.empty_any_node();
        let node = &mut self.site.nodes[number];
        let start = Instant::now();
        node.launch();
        node.wait_for_log("ready in ");
        let start_time = start.elapsed();
        self.site.settle();

        assert!(self.site.nodes[number].stop().success());
        self.site.replace_disk(number, None);
        let moment: Duration = start_time.mul_f64(self.random.below(100) as f64 / 100.0);
        let start = Instant::now();
        self.site.nodes[number].launch();
        wait_until_elapsed(start, moment);
        self.site.nodes[number].kill();
        self.assert_serves_no_part(number);
    }

    /// A piece that is damaged for a while holds the merge at a known place.
    fn kill_in_merge(&mut self) {
        self.site.save([]);
        self.click();
        let number = self.empty_any_node();
        let node = &mut self.site.nodes[number];
        // A node does not read the pieces without entries.
        let has_entries = |piece: &PathBuf| {
            piece.file_name().unwrap().to_str().unwrap().split('_').nth(2) != Some("0")
        };
        let last = pieces(&target(node)).into_iter().rfind(has_entries).unwrap();
        flip_byte(&last);
        node.launch();
        wait_for_reason(node, "is damaged");
        node.kill();
        flip_byte(&last);
        self.assert_serves_no_part(number);
    }

    fn take_targets_away(&mut self) {
        let unmounted = Vec::from_iter(self.site.nodes.iter().map(Unmounted::target_of));
        self.click();
        self.site.kill();
        self.site.boot();
        self.site.assert_whole();
        self.click();

        // The writes of the outage die with their last disk.
        self.site.kill();
        let number = self.any_node();
        self.site.replace_disk(number, None);
        self.site.nodes[number].launch();
        wait_for_reason(&self.site.nodes[number], "does not exist");
        self.site.kill();
        unmounted.into_iter().for_each(Unmounted::mount);
        self.recover(if self.site.nodes.len() > 1 { self.site.history.len() } else { 0 });
    }

    fn deploy(&mut self) {
        // After a crash, the node first needs its lock again.
        self.site.save([]);
        let number = self.any_node();
        let mut new = self.site.container(number);
        new.launch();
        wait_for_reason(&new, "another node");
        self.click();
        let mut old = std::mem::replace(&mut self.site.nodes[number], new);
        assert!(old.stop().success());
        let address = self.site.nodes[number].address.clone();
        for node in self.site.nodes.iter_mut().filter(|node| !node.setup.joins.is_empty()) {
            node.setup.joins[number].clone_from(&address);
        }
        self.retired.push(old);
        self.site.settle();
    }

    /// Deletes and erases all that the clients of production use.
    fn trials(&self) -> Vec<Write> {
        let deletions = self.open_ids("p", POSTS).into_iter().map(Write::Delete);
        let erasures = self.open_ids("u", USERS).into_iter().map(Write::Erase);
        deletions.chain(erasures).chain([Write::Like("trial".into(), "tester".into())]).collect()
    }

    fn stage_beside(&mut self) {
        self.site.save([]);
        let number = self.any_node();
        let mut staging = other_site_with(&target(&self.site.nodes[number]));
        // The copied disk of a member would need a cluster of its own.
        if self.site.nodes.len() == 1 {
            staging.replace_disk(0, Some(&self.site.snapshot(number)));
            staging.boot();
            staging.write(self.trials());
            wait_until_backup_stopped(staging.node(), "another node");
            staging.stop();
            staging.replace_disk(0, None);
        }
        staging.node_mut().launch();
        wait_for_reason(staging.node(), "another node");
        self.click();
        staging.stop();
        self.site.save([]);
    }

    fn stage_instead(&mut self) {
        let number = self.any_node();
        assert!(self.site.nodes[number].stop().success());
        let mut staging = other_site_with(&target(&self.site.nodes[number]));
        staging.boot();
        staging.history.clone_from(&self.site.history);
        staging.save(self.trials());
        self.site.boot();
        wait_until_backup_stopped(&self.site.nodes[number], "another node");
        staging.stop();

        // Now only the data folder knows that the target is not that of production any more.
        self.site.nodes[number].kill();
        self.site.boot();
        self.site.assert_whole();
        self.site.nodes[number].kill();
        use_new_target(&mut self.site, number);
        self.site.boot();
        self.site.save([]);
        // The earlier disks belong to the old target.
        self.snapshots.clear();
        self.take_snapshot();
    }

    fn restore_alone(&mut self) {
        let number = self.empty_any_node();
        self.click();
        self.site.kill();
        assert_waits_for_peers(&mut self.site, number);
        self.recover(self.site.history.len());
    }
}

fn run(size: usize) {
    let seed = std::env::var("LIKEWISE_DISASTER_SEED")
        .map_or(1, |seed| seed.parse().expect("LIKEWISE_DISASTER_SEED is a number"));
    let mut random = Random::new(seed);
    let mut disasters = Vec::from(DISASTERS);
    if size > 1 {
        disasters.push(OF_CLUSTERS);
    }
    random.shuffle(&mut disasters);
    let of_writes = Random::new(random.next());
    let site = Site::start(size);
    let mut world = World { site, random, of_writes, snapshots: Vec::new(), retired: Vec::new() };
    world.site.fill(FILLER, 0).unwrap();
    world.site.save([]);
    world.take_snapshot();
    for (name, disaster) in disasters {
        eprintln!("seed {seed}: {name}");
        world.click();
        if world.random.below(2) == 0 {
            world.take_snapshot();
            world.click();
        }
        disaster(&mut world);
        world.site.assert_whole();
    }
    world.click();
    world.site.save([]);
    world.site.stop();
    world.site.assert_saved();
}

#[test]
fn one_node_loses_only_what_no_target_and_no_disk_has() {
    run(1);
}

#[test]
fn three_nodes_lose_only_what_no_target_and_no_disk_has() {
    run(3);
}
