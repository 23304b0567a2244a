//! The options of a run: the size of the cluster, the network, the workload and the kinds of faults.
//!
//! Each run has only some kinds of faults, chosen at random (swarm testing). Faults can hide the effects of others,
//! and a cluster with all of them at once makes no progress.
//!
//! Source: A. Groce and others, "Swarm testing", ISSTA 2012.

use std::fmt;
use std::time::Duration;

use likewise_journal::journal::Durability;
use likewise_replica::limits::{Bounds, JOIN_TIMEOUT};

use crate::rng::Rng;
use crate::scenario::Scenario;
use crate::schedule::Kind;

mod clicks;
mod copies;
mod health;
mod scenes;
mod quorum;
mod electorates;
mod slips;

pub use copies::CopyOptions;
pub use electorates::{ElectorateOptions, Upheaval};
pub use health::HealthOptions;
pub use quorum::QuorumOptions;
pub(crate) use scenes::SCENE_START;
pub use scenes::{Scene, UNMARKED_LAG_MAX};
pub(crate) use slips::ADDED_MAX;
pub use slips::Slip;

/// The nodes of a shard in the guide to a cluster. All of them are voters.
pub(crate) const RECIPE_NODES: usize = 3;

/// The fraction of runs with so many users and such long names that snapshots and slot transfers take more than one
/// chunk (64 KiB). Requests with many writes still fit.
const CROWDED: f64 = 0.04;
const CROWD: usize = 200;
const CROWD_PADDING: usize = 440;
const CROWD_BYTES: usize = 64 << 10;

/// The most bytes of an entry without the padding of its names.
pub(crate) const ENTRY_BYTES_MAX: usize = 40;

/// The least entries a frame in these runs. With one at a time a transfer takes minutes.
const CROWD_FRAME: usize = 16;

/// The fraction of runs without clients of the voters that have several shards.
const SHARDED: f64 = 0.5;
const SHARDS_MAX: usize = 4;
const SHARD_MACHINES_MAX: usize = 3;

/// How often an operator opens or closes a shard in one run, at most.
const MOVES_MAX: usize = 6;

/// The options of a run.
#[derive(Clone, Debug)]
pub struct Options {
    /// The seed that all options, and all other random choices, come from.
    pub seed: u64,
    /// The number of machines at the start.
    pub machines: usize,
    /// The number of shards, or 1 if there is no list of them. The machines belong to them in turn.
    pub shards: usize,
    /// How many of the shards are open at first.
    pub first_shards: usize,
    /// How often an operator opens or closes a shard.
    pub moves: usize,
    /// Whether requests, lags and faults are aimed at the moments at which slots change hands.
    pub troubles_handovers: bool,
    /// What each machine keeps; `None` for memory only. A machine that is added later has the durability of machine 0.
    pub durability: Vec<Option<Durability>>,
    /// The usual one-way latency.
    pub latency: Duration,
    /// The fraction of packets with a much higher latency.
    pub tail: f64,
    /// The fraction of packets that are lost. Streams retransmit them.
    pub loss: f64,
    /// The fraction of datagrams and of client requests that are duplicated.
    pub duplicates: f64,
    /// The usual time of a disk sync.
    pub sync: Duration,
    /// The largest relative error of a clock.
    pub drift: f64,
    /// The bounds of the replicas.
    pub bounds: Bounds,
    /// How many messages may wait for a link, in addition to the frames that a peer may leave unacknowledged.
    pub link_spare: usize,
    /// The size of a journal segment.
    pub segment_bytes: u64,
    /// The size of the journal that starts a snapshot.
    pub snapshot_bytes: u64,
    /// The number of posts.
    pub posts: usize,
    /// The number of users.
    pub users: usize,
    /// Extra bytes in each name.
    pub padding: usize,
    /// The number of clients.
    pub clients: usize,
    /// The requests of each client.
    pub requests: usize,
    /// The most writes in a request.
    pub writes: usize,
    /// The usual time between two requests of a client.
    pub rest: Duration,
    /// The fraction of requests that are merged on the thread of the client, where there are no voters.
    pub merged: f64,
    /// The length of the fault phase.
    pub fault_phase: Duration,
    /// The number of faults.
    pub faults: usize,
    /// Whether faults are so short that no member may be marked down.
    pub is_gentle: bool,
    /// The kinds of faults that may happen, by the bits of [`crate::schedule::Kind`].
    pub kinds: u32,
    /// The `quorum` and `linearizable` clients and their voters, in some runs.
    pub quorum: Option<QuorumOptions>,
    /// The zones. `None` in a run with one copy.
    pub copies: Option<CopyOptions>,
    /// What the runs about health have.
    pub health: Option<HealthOptions>,
    /// What happens in a run about marks.
    pub scene: Option<Scene>,
    /// Whether users click without `seen`, and their last clicks must stand.
    pub has_stories: bool,
    /// The voters of each shard, in the runs about a cluster of any size.
    pub electorates: Option<ElectorateOptions>,
}

/// Something that can be left out of a run: its name, and the change to the options.
pub type Simplification = (&'static str, fn(&mut Options));

impl Options {
    /// The options of a seed in a scenario.
    #[must_use]
    pub fn of(scenario: Scenario, seed: u64) -> Self {
        let drawn = Self::draw(scenario.random_seed(seed));
        match scenario {
            Scenario::Default => drawn.with_quorum_clients().with_shards().with_two_copies(),
            Scenario::Moving => drawn.with_moves().with_two_copies(),
            Scenario::OneCopy => drawn.with_quorum_clients().with_shards().with_journals(),
            Scenario::OneCopyMoving => drawn.with_moves().with_journals(),
            Scenario::Copies => drawn.with_copies(),
            Scenario::Health => drawn.with_health(),
            Scenario::Clicks => drawn.with_stories(),
            Scenario::Marks => drawn.with_scene(&Scene::OF_MARKS),
            Scenario::Joins => drawn.with_scene(&Scene::OF_JOINS),
            Scenario::Voters => drawn.with_electorates(),
            Scenario::Slips => drawn.with_slip(),
            Scenario::Load => {
                use Scenario::{Clicks, Copies, Default, Moving, Voters};
                let like = [Default, Moving, Copies, Clicks, Voters][(seed % 5) as usize];
                let mut options = Self::of(like, drawn.seed);
                options.bounds.load_requests = 1;
                options
            }
        }
    }

    /// The options that all scenarios have.
    fn draw(seed: u64) -> Self {
        let mut rng = Rng::new(seed, "options");
        let rng = &mut rng;
        let machines = *rng.choose(&[1, 2, 3, 3, 3, 4, 5, 5, 7]);
        let some = |rng: &mut Rng, rate: f64| if rng.chance(0.5) { 0.0 } else { rate };
        let millis = |n: u64| Duration::from_millis(n);
        let latency = rng.duration(Duration::from_micros(100)..millis(15));
        let tail = rng.u64() % 20;
        let loss = rng.u64() % 25;
        let duplicates = rng.u64() % 50;
        let kinds = rng.u64() as u32 | rng.u64() as u32;
        let is_gentle = rng.chance(0.1);
        let is_crowded = rng.chance(CROWDED);
        let mut bounds = bounds(rng);
        if is_crowded {
            bounds.batch_bytes = bounds.batch_bytes.max(CROWD_BYTES);
            // With smaller bounds, a repair of a thousand entries would take too long.
            bounds.outbox_entries = bounds.outbox_entries.max(CROWD);
            bounds.sketch_step = bounds.sketch_step.max(CROWD);
            bounds.frame_entries = bounds.frame_entries.max(CROWD_FRAME);
        }
        let mut drawn = Self {
            seed,
            machines,
            shards: 1,
            first_shards: 1,
            moves: 0,
            troubles_handovers: false,
            durability: durabilities(rng, machines),
            latency,
            tail: if is_gentle { 0.0 } else { some(rng, tail as f64 / 1_000.0) },
            loss: if is_gentle { 0.0 } else { some(rng, loss as f64 / 100.0) },
            duplicates: some(rng, duplicates as f64 / 100.0),
            sync: rng.duration(Duration::from_micros(50)..millis(8)),
            drift: some(rng, 0.1),
            link_spare: *rng.choose(&[8, 32, 96]),
            bounds,
            segment_bytes: *rng.choose(&[4 << 10, 16 << 10]),
            snapshot_bytes: *rng.choose(&[1 << 10, 8 << 10, u64::MAX]),
            posts: 1 + rng.below(8),
            users: if is_crowded { CROWD } else { 2 + rng.below(30) },
            padding: if is_crowded { CROWD_PADDING } else { *rng.choose(&[0, 0, 40, 400]) },
            clients: 1 + rng.below(6),
            requests: 20 + rng.below(120),
            writes: if is_crowded { 16 } else { *rng.choose(&[1, 1, 4, 16]) },
            rest: rng.duration(millis(1)..millis(400)),
            merged: *Rng::new(seed, "merged").choose(&[0.0, 0.0, 0.5, 0.95]),
            fault_phase: Duration::from_secs(rng.range(5..40)),
            faults: rng.below(12),
            is_gentle,
            kinds: if is_gentle { Kind::GENTLE } else { kinds },
            quorum: None,
            copies: None,
            health: None,
            scene: None,
            has_stories: false,
            electorates: None,
        };
        // A batch has room for each request. Else clients would repeat it forever.
        let request_bytes = drawn.writes * (2 * drawn.padding + ENTRY_BYTES_MAX);
        drawn.bounds.batch_bytes = drawn.bounds.batch_bytes.max(request_bytes);
        drawn
    }

    /// Adds `quorum` and `linearizable` clients if the seed has them, with enough machines for their voters.
    fn with_quorum_clients(mut self) -> Self {
        let Some(quorum) = QuorumOptions::of(self.seed, self.machines) else { return self };
        // The machine that is isolated with one of three voters should be no voter: a replaced voter needs both others.
        let least = quorum.voters + usize::from(quorum.replaced_voters > 0);
        self.machines = self.machines.max(least);
        self.durability.resize(self.machines, self.durability[0]);
        self.durability[..quorum.voters].copy_from_slice(&quorum.durability);
        // To keep runs short, the other clients give half of their requests to those of the voters.
        self.requests = self.requests.div_ceil(2);
        self.quorum = Some(quorum);
        self
    }

    /// Divides the posts between shards, if the seed has several and no clients of the voters.
    fn with_shards(mut self) -> Self {
        let mut rng = Rng::new(self.seed, "shards");
        if self.quorum.is_some() || !rng.chance(SHARDED) {
            return self;
        }
        self.divide(&mut rng);
        self
    }

    fn divide(&mut self, rng: &mut Rng) {
        self.shards = 2 + rng.below(SHARDS_MAX - 1);
        self.first_shards = self.shards;
        self.machines = self.shards * (1 + rng.below(SHARD_MACHINES_MAX));
        self.durability.resize(self.machines, self.durability[0]);
    }

    /// Lets an operator open and close shards. A third of these runs have no faults, so that no client may notice anything.
    fn with_moves(mut self) -> Self {
        let mut rng = Rng::new(self.seed, "moves");
        self.divide(&mut rng);
        self.first_shards = 1 + rng.below(self.shards);
        self.moves = 1 + rng.below(MOVES_MAX);
        self.troubles_handovers = Rng::new(self.seed, "troubles").chance(0.5);
        self.faults *= usize::from(rng.chance(0.67));
        // A new cluster waits so long for others, and clients should still be at work when slots move.
        self.fault_phase = self.fault_phase / 2 + JOIN_TIMEOUT;
        self.rest = self.rest.max(self.fault_phase / self.requests as u32);
        self
    }

    /// A consumer follows journals. The log that stands in for a missing one is part of the node, which is not simulated.
    fn with_journals(mut self) -> Self {
        let voters = self.voters();
        let has_feed = self.has_feed();
        for (machine, durability) in self.durability.iter_mut().enumerate().filter(|_| has_feed) {
            durability.get_or_insert(if machine < voters {
                Durability::Always
            } else {
                Durability::Never
            });
        }
        // Some consumers follow a journal that loses its end, and some only journals that never do.
        match self.seed % 40 {
            17 => self.durability.fill(Some(Durability::Always)),
            37 if self.quorum.is_none() => self.durability[0] = Some(Durability::Never),
            _ => {}
        }
        self
    }

    /// Whether a consumer reads the change feed, as in one run in ten. These runs have deletions and choices.
    #[must_use]
    pub const fn has_feed(&self) -> bool {
        matches!(self.seed % 20, 6 | 17) && self.health.is_none()
    }

    /// Whether a machine may get an old copy of its disk back.
    #[must_use]
    pub const fn may_roll_back(&self) -> bool {
        self.kinds & 1 << Kind::Rollback as u32 != 0 || self.seed % 20 == 6
    }

    /// How long journals retain segments for the consumer.
    #[must_use]
    pub fn keep_changes(&self) -> Duration {
        let seconds = *Rng::new(self.seed, "keep").choose(&[0, 3, 3_600]);
        Duration::from_secs(if self.has_feed() { seconds } else { 0 })
    }

    /// Whether a machine accepts trace contexts. Half of them do. This is not drawn
    /// from a random stream, so that all other choices stay the same.
    #[must_use]
    pub const fn takes_contexts(&self, machine: usize) -> bool {
        self.seed.wrapping_add(machine as u64).is_multiple_of(2)
    }

    /// Whether an empty node begins with the image of a peer, as in four runs in eleven. Real nodes do so if the peer is large.
    #[must_use]
    pub const fn has_images(&self) -> bool {
        self.seed % 11 < 4
    }

    /// Whether posts and users are cleared, deleted and reopened, as in three runs in ten, and in more of those with zones.
    #[must_use]
    pub const fn has_deletions(&self) -> bool {
        self.seed % 5 == 4 || self.has_feed() || self.copies.is_some() && self.seed % 5 == 1
    }

    /// Whether users switch between exclusive kinds, as in one run in five.
    #[must_use]
    pub const fn has_choices(&self) -> bool {
        matches!(self.seed % 20, 0 | 13) || self.has_feed()
    }

    /// How many nodes a new node expects in its shard, itself included. `None` in the runs without that setting.
    #[must_use]
    pub fn expect_nodes(&self) -> Option<usize> {
        let of_recipe =
            self.has_stories.then(|| if self.has_sole_voters() { 1 } else { RECIPE_NODES });
        self.health.map(|health| health.expect_nodes).or(of_recipe)
    }

    /// Whether each shard begins as a single node, which is its own voter and has one copy.
    #[must_use]
    pub fn has_sole_voters(&self) -> bool {
        self.electorates.is_some_and(|electorates| electorates.voters == 1)
    }

    /// The number of posts, including those for requests to voters, which come last.
    #[must_use]
    pub fn all_posts(&self) -> usize {
        self.posts + self.quorum.as_ref().map_or(0, |quorum| quorum.posts)
    }

    /// The number of voters.
    #[must_use]
    pub fn voters(&self) -> usize {
        self.quorum.as_ref().map_or(0, |quorum| quorum.voters.min(self.machines))
    }

    /// How many of the first machines of each shard are on its list, in a run whose voters have only plain clients.
    #[must_use]
    pub fn listed_voters(&self) -> Option<usize> {
        let usual = self
            .copies
            .filter(|_| self.quorum.is_none())
            .map(|_| RECIPE_NODES.min(self.machines / self.shards));
        self.electorates.map(|electorates| electorates.voters).or(usual)
    }

    /// The number of users, including those for requests to voters.
    #[must_use]
    pub fn all_users(&self) -> usize {
        self.users.max(self.clients).max(self.quorum.as_ref().map_or(0, |quorum| quorum.users))
    }

    /// What can be left out of a run to make a failing one simpler.
    pub const SIMPLIFICATIONS: &[Simplification] = &[
        ("tail", |run| run.tail = 0.0),
        ("loss", |run| run.loss = 0.0),
        ("duplicates", |run| run.duplicates = 0.0),
        ("drift", |run| run.drift = 0.0),
        ("bounds", |run| run.bounds = Bounds::default()),
        ("load", |run| run.bounds.load_requests = usize::MAX),
        ("link-spare", |run| run.link_spare = 96),
        ("snapshots", |run| run.snapshot_bytes = u64::MAX),
        ("batches", |run| run.writes = 1),
        ("merged", |run| run.merged = 0.0),
        ("padding", |run| run.padding = 0),
        ("weak-disks", |run| run.durability.fill(Some(Durability::Always))),
        ("all-but-one-client", |run| run.clients = 1),
        ("all-but-ten-requests", |run| run.requests = run.requests.min(10)),
        ("all-but-one-post", |run| run.posts = 1),
        ("all-but-two-users", |run| run.users = run.users.min(2)),
        ("shards", |run| {
            // A shard must keep the nodes that a new node expects.
            if run.expect_nodes().is_none() {
                (run.shards, run.first_shards, run.moves) = (1, 1, 0);
            }
        }),
        ("troubles", |run| run.troubles_handovers = false),
        ("last-move", |run| run.moves -= usize::from(run.moves > 1)),
        ("votes", |run| run.quorum = None),
        ("copies", |run| run.copies = run.copies.filter(|_| run.health.is_none())),
        ("quorum-posts", |run| run.quorum.iter_mut().for_each(|quorum| quorum.quorum_level = 0.0)),
        ("local-writes", |run| run.quorum.iter_mut().for_each(|quorum| quorum.local = 0.0)),
        ("clears", |run| run.quorum.iter_mut().for_each(|quorum| quorum.clears = false)),
        ("posts-at-once", |run| run.quorum.iter_mut().for_each(|quorum| quorum.at_once = 1)),
        ("clients-of-votes", |run| run.quorum.iter_mut().for_each(|quorum| quorum.clients = 2)),
        ("machines-without-a-vote", |run| {
            if run.copies.is_some() || run.health.is_some() {
                return;
            }
            let least = if run.moves > 0 { run.machines } else { 2 };
            run.machines =
                run.machines.min(run.quorum.as_ref().map_or(least, |quorum| quorum.voters));
        }),
        ("all-but-two-machines", |run| {
            if run.moves == 0 && run.copies.is_none() && run.scene.is_none() {
                run.machines = run.machines.min(2)
            }
        }),
    ];

    /// Leaves something out.
    ///
    /// # Panics
    /// If there is nothing with this name.
    pub fn simplify(&mut self, name: &str) {
        let found = Self::SIMPLIFICATIONS.iter().find(|(known, _)| *known == name);
        let (_, simplify) = found.unwrap_or_else(|| panic!("{name:?} can't be left out"));
        simplify(self);
    }
}

/// The same durability for all machines in most runs, and mixed ones in some.
fn durabilities(rng: &mut Rng, machines: usize) -> Vec<Option<Durability>> {
    let always = Some(Durability::Always);
    let kinds = [always, always, always, Some(Durability::Interval), Some(Durability::Never), None];
    let common = *rng.choose(&kinds);
    let is_mixed = rng.chance(0.2);
    let one = |_| if is_mixed { *rng.choose(&kinds) } else { common };
    (0..machines).map(one).collect()
}

/// The default bounds, or bounds so small that the run reaches them.
fn bounds(rng: &mut Rng) -> Bounds {
    if rng.chance(0.3) {
        return Bounds::default();
    }
    Bounds {
        batch_bytes: *rng.choose(&[600, 2_000, 1 << 20]),
        batch_bytes_from_peers: *rng.choose(&[100, 400, 1 << 20]),
        batch_requests: *rng.choose(&[2, 8, 1_000]),
        frame_entries: *rng.choose(&[1, 3, 16, 2_048]),
        frames_in_flight: *rng.choose(&[1, 2, 4, 32]),
        outbox_entries: *rng.choose(&[2, 8, 40, 1_000_000]),
        sketch_entries: *rng.choose(&[64, 128, 262_144]),
        sketch_step: *rng.choose(&[1, 5, 2_048]),
        forwarded: Bounds::default().forwarded,
        load_requests: Bounds::default().load_requests,
        moved_chunk_bytes: 2 << 10,
        rest_per_entry: Duration::from_millis(1),
    }
}

impl fmt::Display for Options {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let of =
            self.durability.iter().map(|it| it.map_or("Memory".into(), |it| format!("{it:?}")));
        let durability: Vec<String> = of.collect();
        writeln!(f, "machines    {}: {}", self.machines, durability.join(", "))?;
        writeln!(
            f,
            "shards      {}, {} open, {} changes",
            self.shards, self.first_shards, self.moves
        )?;
        writeln!(
            f,
            "network     latency {:?}, tail {:.1}%, loss {:.0}%, duplicates {:.0}%, link spare {}",
            self.latency,
            self.tail * 100.0,
            self.loss * 100.0,
            self.duplicates * 100.0,
            self.link_spare
        )?;
        writeln!(
            f,
            "disk, clock sync {:?}, segments of {} bytes, snapshot each {} bytes, drift {:.0}%",
            self.sync,
            self.segment_bytes,
            self.snapshot_bytes,
            self.drift * 100.0
        )?;
        if let Some(copies) = self.copies {
            writeln!(f, "copies      {copies:?}")?;
        }
        if let Some(electorates) = self.electorates {
            writeln!(f, "voters      {electorates:?}")?;
        }
        if let Some(health) = self.health {
            writeln!(f, "health      {health:?}")?;
        }
        if let Some(scene) = self.scene {
            writeln!(f, "scene       {scene:?}")?;
        }
        writeln!(f, "bounds      {:?}", self.bounds)?;
        write!(
            f,
            "work        {} clients, {} requests each of up to {} writes, pause {:?}, {} posts, {} users, \
             {} bytes of padding",
            self.clients,
            self.requests,
            self.writes,
            self.rest,
            self.posts,
            self.users,
            self.padding
        )?;
        self.quorum.as_ref().map_or(Ok(()), |quorum| write!(f, "\n{quorum}"))
    }
}
