//! The schedule of faults. It is drawn before the run, so that parts of it can be left out.

use std::fmt;
use std::ops::Range;
use std::time::Duration;

use likewise_replica::limits::JOIN_TIMEOUT;
use likewise_replica::request::memory::Memory;

use crate::options::Options;
use crate::rng::Rng;

mod gray;
mod upheavals;
mod slips;
pub(crate) mod scenes;

/// The first fault happens after this time, when the cluster has formed or is about to.
const FIRST: Duration = Duration::from_millis(500);

/// A fault with its time.
#[derive(Clone, Debug)]
pub struct Planned {
    /// When it happens.
    pub at: Duration,
    /// What happens.
    pub fault: Fault,
}

/// A fault. Machines are identified by number. Most faults have no effect on a machine that is down.
#[derive(Clone, Debug)]
#[expect(
    missing_docs,
    reason = "the variants are documented, and their fields are machines, times and numbers"
)]
pub enum Fault {
    /// The process is killed. What it wrote is kept, synced or not.
    Kill { machine: usize, down: Duration },
    /// The machine loses power, and with it some of what was not synced.
    PowerLoss { machine: usize, down: Duration },
    /// The machine restarts with an empty disk.
    DiskLoss { machine: usize, down: Duration },
    /// The machine restarts with an older image of its disk.
    Rollback { machine: usize, after: Duration, down: Duration },
    /// The process is paused, like a suspended virtual machine.
    Pause { machine: usize, lasts: Duration },
    /// Everything takes longer.
    SlowProcess { machine: usize, lasts: Duration, turn: Duration },
    /// The clock jumps forward.
    ClockJump { machine: usize, by: Duration },
    /// The machines whose bit is set can't reach the others, and the others can't reach them unless it is `one_way`.
    Partition { side: u32, one_way: bool, lasts: Duration },
    /// The network between two machines fails again and again.
    Flap { one: usize, other: usize, period: Duration, lasts: Duration },
    /// The network loses packets of the machine.
    PacketLoss { machine: usize, loss: f64, lasts: Duration },
    /// The network loses the machine's datagrams, but not its streams.
    DatagramLoss { machine: usize, lasts: Duration },
    /// The disk is full.
    DiskFull { machine: usize, lasts: Duration },
    /// The process can't open files.
    FileLimit { machine: usize, lasts: Duration },
    /// Syncs fail. The journal then stays failed until the process restarts.
    SyncFails { machine: usize },
    /// Writes fail, with the same effect.
    WriteFails { machine: usize },
    /// Syncs take this long.
    SlowDisk { machine: usize, sync: Duration, lasts: Duration },
    /// A new machine joins.
    Add { paused: bool },
    /// A machine leaves the cluster cleanly, and is removed with its disk.
    Remove { machine: usize },
    /// A machine is removed without leaving.
    Destroy { machine: usize },
    /// A machine leaves cleanly and restarts, as in a rolling update.
    Restart { machine: usize, down: Duration },
    /// A machine restarts with another address, if possible with that of a removed machine.
    Move { machine: usize, down: Duration },
    /// Two machines restart with each other's address.
    Swap { one: usize, other: usize, down: Duration },
    /// An operator makes a node forget all members that are gone.
    Forget { machine: usize },
    /// Clients send many requests at once.
    Burst { machine: usize, requests: usize },
    /// A machine and a voter are isolated from all others. The voter then loses its disk, and restarts in the other
    /// partition. The machine rejoins one node after the other when the voter is active again, or after `apart`.
    ReplacedVoter { machine: usize, voter: usize, alone: Duration, down: Duration, apart: Duration },
    /// The memory of the process is at this level.
    MemoryFull { machine: usize, level: Memory, lasts: Duration },
    /// The disk finishes no work, and reports no error.
    HungDisk { machine: usize, lasts: Duration },
    /// A firewall blocks the connections that others open to the machine, or else those that it opens. Datagrams pass.
    OneWayLinks { machine: usize, is_inbound: bool, lasts: Duration },
    /// A larger message to or from the machine blocks its connection for good, as behind a tunnel with a wrong MTU.
    LargeMessageLoss { machine: usize, bytes_max: usize },
    /// The machine is suspended, and its monotonic clock stands still.
    Sleep { machine: usize, lasts: Duration },
    /// A new machine joins, never becomes ready, and is removed without leaving.
    FailedJoin { lasts: Duration },
    /// An operator opens or closes the last shard at the machine.
    ChangeShard { machine: usize },
    /// An operator restarts the machine with another list of voters, which names the machines whose bit is set.
    ChangeList { machine: usize, list: u32 },
    /// An operator adds a machine to the first shard, with such a list, and with the name of the machine `name`.
    AddAs { name: usize, list: u32 },
    /// An operator replaces the machine by an empty one, which has the name of the machine `name`.
    Rename { machine: usize, name: usize },
    /// The machines that an operator has added can't reach the others any more.
    CutOffAdded,
}

impl Fault {
    /// The kind of this fault. The steps of an operator are planned like faults, but have no kind.
    #[must_use]
    pub const fn kind(&self) -> Option<Kind> {
        Some(match self {
            Self::Kill { .. } => Kind::Kill,
            Self::PowerLoss { .. } => Kind::PowerLoss,
            Self::DiskLoss { .. } => Kind::DiskLoss,
            Self::Rollback { .. } => Kind::Rollback,
            Self::Pause { .. } | Self::Sleep { .. } => Kind::Pause,
            Self::SlowProcess { .. } => Kind::SlowProcess,
            Self::ClockJump { .. } => Kind::ClockJump,
            Self::Partition { .. } => Kind::Partition,
            Self::Flap { .. } => Kind::Flap,
            Self::PacketLoss { .. } | Self::LargeMessageLoss { .. } => Kind::PacketLoss,
            Self::DatagramLoss { .. } => Kind::DatagramLoss,
            Self::DiskFull { .. } => Kind::DiskFull,
            Self::FileLimit { .. } => Kind::FileLimit,
            Self::SyncFails { .. } => Kind::SyncFails,
            Self::WriteFails { .. } => Kind::WriteFails,
            Self::SlowDisk { .. } => Kind::SlowDisk,
            Self::Add { .. } | Self::FailedJoin { .. } => Kind::Add,
            Self::Remove { .. } => Kind::Remove,
            Self::Destroy { .. } => Kind::Destroy,
            Self::Restart { .. } => Kind::Restart,
            Self::Move { .. } => Kind::Move,
            Self::Swap { .. } => Kind::Swap,
            Self::Forget { .. } => Kind::Forget,
            Self::Burst { .. } => Kind::Burst,
            Self::ReplacedVoter { .. } => Kind::ReplacedVoter,
            Self::MemoryFull { .. } => Kind::MemoryFull,
            Self::HungDisk { .. } => Kind::HungDisk,
            Self::OneWayLinks { .. } => Kind::OneWayLinks,
            Self::ChangeShard { .. }
            | Self::ChangeList { .. }
            | Self::AddAs { .. }
            | Self::Rename { .. }
            | Self::CutOffAdded => return None,
        })
    }

    /// Whether the numbers of its machines are below `machines`.
    #[must_use]
    pub fn is_about_less_than(&self, machines: usize) -> bool {
        match *self {
            Self::Partition { .. }
            | Self::Add { .. }
            | Self::FailedJoin { .. }
            | Self::AddAs { .. }
            | Self::CutOffAdded => true,
            Self::Flap { one, other, .. }
            | Self::Swap { one, other, .. }
            | Self::ReplacedVoter { machine: one, voter: other, .. } => one.max(other) < machines,
            Self::Kill { machine, .. }
            | Self::PowerLoss { machine, .. }
            | Self::DiskLoss { machine, .. }
            | Self::Rollback { machine, .. }
            | Self::Pause { machine, .. }
            | Self::SlowProcess { machine, .. }
            | Self::ClockJump { machine, .. }
            | Self::PacketLoss { machine, .. }
            | Self::DatagramLoss { machine, .. }
            | Self::DiskFull { machine, .. }
            | Self::MemoryFull { machine, .. }
            | Self::HungDisk { machine, .. }
            | Self::OneWayLinks { machine, .. }
            | Self::FileLimit { machine, .. }
            | Self::SyncFails { machine }
            | Self::WriteFails { machine }
            | Self::SlowDisk { machine, .. }
            | Self::Remove { machine }
            | Self::Destroy { machine }
            | Self::Restart { machine, .. }
            | Self::Move { machine, .. }
            | Self::Forget { machine }
            | Self::LargeMessageLoss { machine, .. }
            | Self::Sleep { machine, .. }
            | Self::ChangeShard { machine }
            | Self::ChangeList { machine, .. }
            | Self::Rename { machine, .. }
            | Self::Burst { machine, .. } => machine < machines,
        }
    }
}

/// The kinds of faults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(missing_docs, reason = "each has the name of its fault")]
pub enum Kind {
    Kill,
    PowerLoss,
    DiskLoss,
    Rollback,
    Pause,
    SlowProcess,
    ClockJump,
    Partition,
    Flap,
    PacketLoss,
    DatagramLoss,
    DiskFull,
    FileLimit,
    SyncFails,
    WriteFails,
    SlowDisk,
    Add,
    Remove,
    Destroy,
    Restart,
    Move,
    Swap,
    Forget,
    Burst,
    ReplacedVoter,
    MemoryFull,
    HungDisk,
    OneWayLinks,
}

impl Kind {
    /// The kinds after which no member may be marked down, as bits.
    pub const GENTLE: u32 = 1 << Self::Pause as u32
        | 1 << Self::DiskFull as u32
        | 1 << Self::SlowDisk as u32
        | 1 << Self::Burst as u32;

    /// All kinds.
    pub const ALL: [Self; 28] = [
        Self::Kill,
        Self::PowerLoss,
        Self::DiskLoss,
        Self::Rollback,
        Self::Pause,
        Self::SlowProcess,
        Self::ClockJump,
        Self::Partition,
        Self::Flap,
        Self::PacketLoss,
        Self::DatagramLoss,
        Self::DiskFull,
        Self::FileLimit,
        Self::SyncFails,
        Self::WriteFails,
        Self::SlowDisk,
        Self::Add,
        Self::Remove,
        Self::Destroy,
        Self::Restart,
        Self::Move,
        Self::Swap,
        Self::Forget,
        Self::Burst,
        Self::ReplacedVoter,
        Self::MemoryFull,
        Self::HungDisk,
        Self::OneWayLinks,
    ];

    /// Whether faults of this kind have a random stream of their own.
    const fn is_drawn_separately(self) -> bool {
        matches!(self, Self::ReplacedVoter | Self::MemoryFull | Self::HungDisk | Self::OneWayLinks)
    }
}

/// The faults of a run, by time.
#[must_use]
pub fn schedule(options: &Options) -> Vec<Planned> {
    if let Some(scene) = options.scene {
        return scenes::faults(scene, options);
    }
    let mut rng = Rng::new(options.seed, "schedule");
    let enabled: Vec<Kind> = Kind::ALL
        .into_iter()
        .enumerate()
        .filter(|(bit, _)| options.kinds >> bit & 1 == 1)
        .map(|(_, kind)| kind)
        .filter(|kind| !kind.is_drawn_separately())
        .collect();
    let count = if enabled.is_empty() { 0 } else { options.faults };
    let mut planned: Vec<Planned> = (0..count)
        .map(|_| {
            let at = rng.duration(fault_times(options));
            Planned { at, fault: fault(&mut rng, &enabled, options) }
        })
        .collect();
    planned.extend(replaced_voters(options));
    planned.extend(full_memories(options));
    planned.extend(crashes_of_the_followed(options));
    planned.extend(lost_zones(options));
    planned.extend(failed_disk(options));
    planned.extend(cut_links(options));
    planned.extend(gray::faults(options));
    planned.extend(upheavals::faults(options));
    planned.sort_by_key(|planned| planned.at);
    planned
}

/// When faults may begin. In a run about plain clicks, the cluster has formed by then, and takes writes.
const fn fault_times(options: &Options) -> Range<Duration> {
    let first = if options.has_stories { JOIN_TIMEOUT } else { FIRST };
    first..options.fault_phase
}

/// Faults of voters, with a random stream of their own.
fn replaced_voters(options: &Options) -> Vec<Planned> {
    let Some(quorum) = options.quorum.as_ref().filter(|_| !options.is_gentle) else {
        return Vec::new();
    };
    let mut rng = Rng::new(options.seed, "successions");
    let second = Duration::from_secs(1);
    let voters = options.voters();
    let succession = |_| {
        let is_voter = rng.chance(0.3) || options.machines == voters;
        let (first, count) =
            if is_voter { (0, voters) } else { (voters, options.machines - voters) };
        let fault = Fault::ReplacedVoter {
            machine: first + rng.below(count),
            voter: rng.below(voters),
            alone: rng.duration(second / 20..second),
            down: rng.duration(second / 20..second / 2),
            apart: rng.duration(second * 4..second * 20),
        };
        Planned { at: rng.duration(fault_times(options)), fault }
    };
    (0..quorum.replaced_voters).map(succession).collect()
}

/// Full memories in a fifth of the runs, with a random stream of their own.
fn full_memories(options: &Options) -> Vec<Planned> {
    let mut rng = Rng::new(options.seed, "memory");
    let count = if rng.chance(0.2) { options.faults.min(options.machines) } else { 0 };
    let full = |_| {
        let fault = Fault::MemoryFull {
            machine: rng.below(options.machines),
            level: *rng.choose(&[Memory::Full, Memory::Critical, Memory::Exhausted]),
            lasts: rng.duration(Duration::from_millis(100)..Duration::from_secs(15)),
        };
        Planned { at: rng.duration(fault_times(options)), fault }
    };
    (0..count).map(full).collect()
}

/// More crashes of the first machine, which a consumer follows at first, with a random stream of their own.
fn crashes_of_the_followed(options: &Options) -> Vec<Planned> {
    let mut rng = Rng::new(options.seed, "followed");
    // The splits begin early, and a slip needs a cluster that has formed.
    let has_crashes = options.has_feed() && !options.is_gentle && options.slip().is_none();
    let count = if has_crashes { options.faults.min(4) } else { 0 };
    let kinds = [Kind::Kill, Kind::PowerLoss, Kind::Rollback];
    let kinds = &kinds[..if options.may_roll_back() { 3 } else { 2 }];
    let alone = Options { machines: 1, ..options.clone() };
    let crash = |_| {
        let at = rng.duration(fault_times(options));
        let fault = fault(&mut rng, kinds, &alone);
        let second = Duration::from_secs(1);
        let (then, other) = match fault {
            // The copy lacks a start, and the next start has its number.
            Fault::Rollback { after, .. } => {
                (at + after / 4, Fault::Kill { machine: 0, down: second / 20 })
            }
            // No peer has what the machine loses.
            _ => {
                let lasts = rng.duration(second..second * 12);
                let from = at.saturating_sub(lasts).max(FIRST);
                (from, Fault::Partition { side: 1, one_way: false, lasts })
            }
        };
        [Planned { at, fault }, Planned { at: then, fault: other }]
    };
    (0..count).flat_map(crash).filter(|planned| planned.at < options.fault_phase).collect()
}

/// In a run with zones, the doomed zones lose all their disks at once. Often they were cut off just before, and sometimes
/// all other machines lose power at the same moment.
fn lost_zones(options: &Options) -> Vec<Planned> {
    let mut planned = Vec::new();
    if options.is_gentle
        || options.health.is_some()
        || options.electorates.is_some()
        || options.copies.is_none_or(|copies| copies.only_fails_disk)
    {
        return planned;
    }
    let mut rng = Rng::new(options.seed, "zones");
    let second = Duration::from_secs(1);
    // A replaced node takes no clicks for a while, so only some runs about plain clicks have one.
    let losses = if options.has_stories { usize::from(rng.chance(0.3)) } else { 1 + rng.below(2) };
    for _ in 0..losses {
        let at = rng.duration(JOIN_TIMEOUT..options.fault_phase);
        if rng.chance(0.6) {
            let doomed = (0..options.machines).filter(|&machine| options.is_doomed(machine));
            let side = doomed.map(|machine| 1 << machine).sum();
            let lasts = rng.duration(second / 100..second * 3);
            planned.push(Planned {
                at: at - lasts,
                fault: Fault::Partition { side, one_way: false, lasts },
            });
        }
        let loses_power = rng.chance(0.3);
        for machine in 0..options.machines {
            let down = rng.duration(second / 20..second * 3);
            if options.is_doomed(machine) {
                planned.push(Planned { at, fault: Fault::DiskLoss { machine, down } });
            } else if loses_power {
                planned.push(Planned { at, fault: Fault::PowerLoss { machine, down } });
            }
        }
    }
    planned
}

/// The only fault of some runs with zones: a disk fails for good, around the time at which the first slots move.
fn failed_disk(options: &Options) -> Option<Planned> {
    options.copies.filter(|copies| copies.only_fails_disk)?;
    let mut rng = Rng::new(options.seed, "failed disk");
    let at = JOIN_TIMEOUT + rng.duration(Duration::from_secs(1)..Duration::from_secs(6));
    Some(Planned { at, fault: Fault::SyncFails { machine: rng.below(options.machines) } })
}

/// In a run about plain clicks, two nodes of a shard often lose each other. Both still take writes, and each lags behind
/// the other. Or one node loses all others for just long enough that a proxy gives up on its clicks.
fn cut_links(options: &Options) -> Vec<Planned> {
    let mut rng = Rng::new(options.seed, "cut links");
    let has_cuts =
        options.has_stories && options.electorates.is_none_or(|it| !it.upheaval.has_strangers());
    let count = if has_cuts { 1 + rng.below(options.machines + 1) } else { 0 };
    let second = Duration::from_secs(1);
    let cut = |_| {
        let one = rng.below(options.machines);
        let fault = if rng.chance(0.35) {
            let lasts = rng.duration(second / 2..second * 3 / 2);
            Fault::Partition { side: 1 << one, one_way: false, lasts }
        } else {
            let other = (one + options.shards) % options.machines;
            let period = rng.duration(second / 5..second * 3);
            Fault::Flap { one, other, period, lasts: rng.duration(second..second * 4) }
        };
        Planned { at: rng.duration(fault_times(options)), fault }
    };
    (0..count).map(cut).collect()
}

fn fault(rng: &mut Rng, enabled: &[Kind], options: &Options) -> Fault {
    let second = Duration::from_secs(1);
    let machine = rng.below(options.machines);
    let other = rng.below(options.machines);
    let short = rng.duration(second / 20..second * 3);
    let long = rng.duration(second / 10..second * 12);
    match *rng.choose(enabled) {
        Kind::Kill => Fault::Kill { machine, down: short },
        Kind::PowerLoss => Fault::PowerLoss { machine, down: long },
        Kind::DiskLoss => Fault::DiskLoss { machine, down: long },
        Kind::Rollback => Fault::Rollback { machine, after: long, down: short },
        Kind::Pause if options.is_gentle => Fault::Pause { machine, lasts: short / 3 },
        Kind::Pause => Fault::Pause { machine, lasts: long },
        Kind::SlowProcess => {
            let turn = rng.duration(second / 1_000..second / 10);
            Fault::SlowProcess { machine, lasts: long, turn }
        }
        Kind::ClockJump => {
            let by = *rng.choose(&[
                second / 4,
                second * 3,
                second * 60,
                second * 3_600,
                second * 90_000,
            ]);
            Fault::ClockJump { machine, by }
        }
        Kind::Partition => {
            Fault::Partition { side: rng.u64() as u32, one_way: rng.chance(0.3), lasts: long }
        }
        Kind::Flap => {
            let period = rng.duration(second / 20..second * 2);
            Fault::Flap { one: machine, other, period, lasts: long }
        }
        Kind::PacketLoss => {
            Fault::PacketLoss { machine, loss: rng.range(30..100) as f64 / 100.0, lasts: long }
        }
        Kind::DatagramLoss => Fault::DatagramLoss { machine, lasts: long },
        Kind::DiskFull => Fault::DiskFull { machine, lasts: long },
        Kind::FileLimit => Fault::FileLimit { machine, lasts: long },
        Kind::SyncFails => Fault::SyncFails { machine },
        Kind::WriteFails => Fault::WriteFails { machine },
        Kind::SlowDisk => {
            let sync = rng.duration(second / 50..second);
            Fault::SlowDisk { machine, sync, lasts: long }
        }
        Kind::Add => Fault::Add { paused: rng.chance(0.2) },
        Kind::Remove => Fault::Remove { machine },
        Kind::Destroy => Fault::Destroy { machine },
        Kind::Restart => Fault::Restart { machine, down: short },
        Kind::Move => Fault::Move { machine, down: short },
        Kind::Swap => Fault::Swap { one: machine, other, down: short },
        Kind::Forget => Fault::Forget { machine },
        Kind::Burst => Fault::Burst { machine, requests: 10 + rng.below(200) },
        Kind::ReplacedVoter | Kind::MemoryFull | Kind::HungDisk | Kind::OneWayLinks => {
            unreachable!("these are drawn separately")
        }
    }
}

impl fmt::Display for Planned {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:>12.6} {:?}", self.at.as_secs_f64(), self.fault)
    }
}
