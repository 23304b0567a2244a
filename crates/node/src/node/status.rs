//! Whether the node is ready for reads and for writes, and why not.
//!
//! The replica decides the [`Health`] of the node, and the event loop publishes that decision here for all threads.
//! [`Node::status`] adds what only the node knows, and answers the two probes:
//!
//! | probe | field | the node is ready if |
//! |---|---|---|
//! | `/readyz/reads` | [`Status::readable`] | it is not shutting down, and its health is *current* or *unsure* |
//! | `/readyz` | [`Status::ready_for_writes`] | it is readable, its disk takes writes, and it is not [refilling](crate::node::refilling); with `--min-copies` above 1, it must also reach enough zones and voters, must have begun to vote if it is a voter, and its disk must not be slow |
//!
//! At [`Memory::Full`], a node refuses new likes and says so in [`Status::detail`], but stays ready. Only
//! `/readyz/likes` fails then. From [`Memory::Critical`] on, the node takes no changes of peers either. Once a peer has
//! other likes, the node is then *behind*, and not ready.
//!
//! A replica that is stuck publishes nothing. So a node marks its answers when a review of the replica is 2 s late, and
//! counts as *behind* after 10 s if a peer still sends messages.
//!
//! A node begins as *starting* or *joining*, and is not ready for anything until it has caught up. The replica decides
//! that from the [facts of the start](likewise_replica::cluster::start). [`causes`](crate::node::status::causes) has the words for each wait.

use std::sync::atomic::{AtomicBool, AtomicU8, AtomicU64, Ordering};
use std::sync::{OnceLock, mpsc};
use std::time::Duration;

use likewise_replica::cluster::copies::CopyStatus;
use likewise_replica::cluster::health::{CatchUp, Health, HealthReport, Wait};
use likewise_replica::input::Input;
use likewise_replica::limits::DISK_HANG_TIME;
use likewise_replica::replica::Replica;
use likewise_replica::request::memory::Memory;
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::memory::{MemoryLimit, MemoryUsage};
use crate::node::clock::Uptime;
use crate::node::{Event, Node, RequestError};

mod causes;

/// The replica decides the health again at regular *reviews*. If a review is later than this, answers are marked as stale. A
/// process that was frozen would otherwise answer reads before its event loop has noticed how much time has passed.
const REVIEW_LATE_MAX: Duration = Duration::from_secs(2);

/// Readiness of the node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    /// Whether the likes of the node are current.
    pub health: Health,
    /// Whether load balancers should send writes here: the node is `readable` and `writable`, and can make the copies
    /// that `--min-copies` asks for.
    pub ready_for_writes: bool,
    /// Whether load balancers should send reads here.
    pub readable: bool,
    /// Whether the disk takes writes. This is only one of the conditions for `ready_for_writes`.
    pub writable: bool,
    /// The reason, for people.
    pub detail: String,
}

/// What the replica has decided last.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) struct Decided {
    report: HealthReport,
    copies: CopyStatus,
    /// When the replica decides again, by its own clock. `None` if only an input can change the decision.
    next_review: Option<Duration>,
}

impl Decided {
    /// The decision that is assumed before the first real one. It has no shortage of zones, so a shortage that exists
    /// from the start is logged as new.
    pub(crate) fn assumed(replica: &Replica) -> Self {
        Self { copies: CopyStatus::default(), ..Self::by(replica) }
    }

    #[inline]
    pub(crate) fn by(replica: &Replica) -> Self {
        let next_review = replica.next_review();
        Self { report: replica.health_report(), copies: replica.copy_status(), next_review }
    }
}

/// What all threads know of the readiness.
pub(crate) struct Readiness {
    /// Whether the node is shutting down.
    draining: AtomicBool,
    /// Why the node has [gone silent](Node::silence), if it has.
    why_silent: OnceLock<String>,
    decided: Mutex<Decided>,
    /// Tells one task that the health or the reachable zones have changed.
    changed: Notify,
    /// The replica's clock.
    pub(crate) uptime: Uptime,
    /// What a [stand-in](Node::stand_in) says about the copy that its process is making.
    pub(crate) copying: Mutex<Option<(String, CatchUp)>>,
    /// When the last message of a peer has arrived, in whole seconds of the replica's clock.
    heard_in_second: AtomicU64,
    // Every request reads these two, so they repeat `decided` without its lock.
    /// The index of the health in [`Health::ALL`].
    health: AtomicU8,
    /// The time from which answers are marked as stale, in whole seconds of the replica's clock. 0 marks all answers as
    /// stale, and `u64::MAX` marks none.
    stale_from_second: AtomicU64,
}

impl Readiness {
    pub(crate) fn new(decided: Decided) -> Self {
        let (draining, copying, heard_in_second, health, stale_from_second) = Default::default();
        let uptime = Uptime::start();
        let readiness = Self {
            draining,
            why_silent: OnceLock::new(),
            decided: Mutex::new(decided),
            changed: Notify::new(),
            uptime,
            copying,
            heard_in_second,
            health,
            stale_from_second,
        };
        readiness.set(decided);
        readiness
    }

    fn set(&self, mut decided: Decided) {
        // The lock is held to the end, so that a decision from before the silence can't be stored after it.
        let mut published = self.decided.lock();
        if self.why_silent.get().is_some() {
            decided.report = HealthReport {
                health: Health::Joining,
                is_stale: true,
                reason: None,
                catch_up: None,
                ..decided.report
            };
        }
        *published = decided;
        let until = match decided.next_review {
            _ if decided.report.is_stale => 0,
            Some(review) => (review + REVIEW_LATE_MAX).as_secs() + 1,
            None => u64::MAX,
        };
        self.stale_from_second.store(until, Ordering::Relaxed);
        self.health.store(decided.report.health as u8, Ordering::Relaxed);
    }
}

impl Node {
    /// What the replica has decided last. This takes no lock. Probes and displays use [`Self::health_report`], which also
    /// notices a replica that is stuck.
    #[must_use]
    #[inline]
    pub fn health(&self) -> Health {
        Health::ALL[usize::from(self.0.readiness.health.load(Ordering::Relaxed))]
    }

    /// The health of this node, with the details that explain it.
    #[must_use]
    pub fn health_report(&self) -> HealthReport {
        let readiness = &self.0.readiness;
        let Decided { mut report, next_review, .. } = *readiness.decided.lock();
        if let Some((_, progress)) = *readiness.copying.lock() {
            report.catch_up = Some(progress);
        }
        // With `--durability interval`, the event loop writes to the disk itself, and hangs if the disk does.
        let Some(due) = next_review.filter(|&due| self.uptime() > due + DISK_HANG_TIME) else {
            return report;
        };
        // Peers whose disks hang too have sent their last message at about the time when this node got stuck.
        let heard_at = Duration::from_secs(readiness.heard_in_second.load(Ordering::Relaxed));
        report.when_stuck(heard_at > due + DISK_HANG_TIME / 2)
    }

    /// Notes that a message of a peer has arrived, which shows that the peer's event loop runs.
    pub(crate) fn heard_peer(&self) {
        self.0.readiness.heard_in_second.store(self.uptime().as_secs(), Ordering::Relaxed);
    }

    /// Whether an answer that is read at this moment may be old, and so must be marked as stale.
    #[must_use]
    #[inline]
    pub fn is_stale(&self) -> bool {
        let readiness = &self.0.readiness;
        let until = readiness.stale_from_second.load(Ordering::Relaxed);
        (until != u64::MAX && readiness.uptime.now().as_secs() >= until) || self.is_refilling()
    }

    /// The time on the replica's clock.
    pub(crate) fn uptime(&self) -> Duration {
        self.0.readiness.uptime.now()
    }

    /// Whether the node is ready, and why not.
    #[must_use]
    pub fn status(&self) -> Status {
        if let Some(reason) = self.why_silent() {
            return Status {
                health: Health::Joining,
                ready_for_writes: false,
                readable: false,
                writable: self.read_only().is_none(),
                detail: reason.to_owned(),
            };
        }
        let report = self.health_report();
        let copies = self.copy_status();
        let draining = self.is_draining().then(|| "shutting down".to_owned());
        let readable = draining.is_none() && report.health.is_readable();
        let writable = self.read_only().is_none();
        let disk_problem = self.disk_problem();
        let shortage = copies.shortage().map(|shortage| shortage.to_string());
        let refill = self.is_refilling().then(|| RequestError::Refilling.to_string());
        let has_yet_to_confirm = copies.voters.is_some_and(|voters| voters.has_yet_to_confirm);
        let vote = has_yet_to_confirm.then(|| self.describe_missing_vote());
        let ready_for_writes =
            readable && [&disk_problem, &shortage, &refill, &vote].iter().all(|it| it.is_none());
        // The detail names one cause: the one that the operator has to remove first.
        let detail = draining
            .or_else(|| self.explain(report).filter(|_| !readable))
            .or(disk_problem)
            .or(shortage)
            .or(refill)
            .or(vote)
            .or_else(|| self.memory_problem())
            .or_else(|| self.explain(report))
            .unwrap_or_else(|| "recovered and writable".to_owned());
        Status { health: report.health, ready_for_writes, readable, writable, detail }
    }

    /// Why the disk of this node makes writes fail, if it does.
    #[must_use]
    pub fn disk_problem(&self) -> Option<String> {
        // A slow disk counts only with `--min-copies` above 1. Such writes have a deadline, and would fail. Other writes
        // have none, and only take longer.
        let has_deadline = self.copy_status().wanted > 1;
        self.read_only()
            .or_else(|| self.0.persisting.slowness(self.uptime()).filter(|_| has_deadline))
    }

    /// Whether the node can make the copies that its settings ask for.
    #[must_use]
    pub fn copy_status(&self) -> CopyStatus {
        self.0.readiness.decided.lock().copies
    }

    /// Returns when the health or the reachable zones have changed since the last call. Only one task may wait here.
    pub async fn readiness_changed(&self) {
        self.0.readiness.changed.notified().await;
    }

    /// Publishes a new decision of the replica, and tells the operator when a problem begins or ends.
    pub(crate) fn publish(&self, before: &Decided, now: &Decided) {
        self.0.readiness.set(*now);
        if before.report.health != now.report.health || before.copies != now.copies {
            self.0.readiness.changed.notify_one();
        }
        // A node that stops closes its links itself.
        if self.is_draining() {
            return;
        }
        let name = self.name();
        let was = before.report;
        let health = now.report.health;
        // The journal reports all other problems of the disk itself.
        let has_just_stalled = now.report.is_stalled && !was.is_stalled;
        if has_just_stalled && let Some(hang) = self.0.persisting.hang(self.uptime()) {
            tracing::error!("writes are refused, and reads go on: {hang}");
        }
        match now.report.cause() {
            _ if (health, now.report.doubt()) == (was.health, was.doubt()) => {}
            Some(cause) => tracing::warn!("{name} is {}: {cause}", health.name()),
            None if was.cause().is_some() => tracing::info!("{name} is current again"),
            None => {}
        }
        // This wait may need the operator.
        if let Some(wait @ (Wait::Absent(_) | Wait::OtherList(_) | Wait::LostShard)) =
            now.report.wait()
            && was.wait() != Some(wait)
        {
            tracing::warn!("{name} is {}: {}", health.name(), self.describe_wait(wait));
        }
        // The progress is logged only when it reaches another tenth, to keep the log short.
        let tenth = |catch_up: CatchUp| (catch_up.is_copying, catch_up.percent / 10);
        if let Some(catch_up) = now.report.catch_up
            && was.catch_up.map(tenth) != Some(tenth(catch_up))
        {
            tracing::info!("catching up with the cluster: {catch_up}");
        }
        match (before.copies.shortage(), now.copies.shortage()) {
            (None, Some(shortage)) => {
                tracing::warn!("writes are refused, and reads go on: {shortage}");
            }
            (Some(_), None) => {
                let zones = now.copies.reachable;
                tracing::info!(zones, "this node reaches enough zones, and takes writes");
            }
            _ => {}
        }
    }

    /// Limits the memory of the node. A second call has no effect.
    pub fn limit_memory(&self, limit: MemoryLimit) {
        let _ = self.0.memory_limit.set(limit);
        self.0.turns.events.send(Event::Input(Input::Tick));
    }

    /// The usage of the memory as of at most a second ago, if there is a limit. This takes no system call.
    #[must_use]
    pub fn recent_memory(&self) -> Option<MemoryUsage> {
        self.0.memory_limit.get().map(MemoryLimit::last)
    }

    /// The level of the memory and its usage, if there is a limit.
    #[must_use]
    pub fn memory(&self) -> Option<(Memory, MemoryUsage)> {
        let usage = self.0.memory_limit.get()?.measure_with(self.state(), || self.has_long_read());
        Some((*self.0.memory.lock(), usage))
    }

    /// Makes this the stand-in of a node that is copying an [image](crate::cluster::image) or its backup, and can't start
    /// before that is over. A stand-in is joining, has no links, and shows operators what its process is `doing`.
    pub fn stand_in(&self, doing: String, percent: u8) {
        let progress = CatchUp { is_copying: true, percent: percent.min(99) };
        *self.0.readiness.copying.lock() = Some((doing, progress));
    }

    /// Whether this is a [stand-in](Self::stand_in).
    #[must_use]
    pub fn is_stand_in(&self) -> bool {
        self.0.readiness.copying.lock().is_some()
    }

    /// Tells the replica that this node is alone, because the search for a peer has timed out. The node then counts as
    /// caught up, and may be the first of its cluster. This call does not wait.
    pub(crate) fn skip_catch_up(&self) {
        // Sending fails only if the node thread has ended, and then nothing becomes ready any more.
        self.0.turns.events.send(Event::Input(Input::Alone));
    }

    /// Blocks until the event loop has published the first decisions of the replica, which the first request must find.
    pub(crate) fn await_first_turn(&self) {
        let (done, published) = mpsc::sync_channel(0);
        self.0.turns.events.send(Event::Decide { done });
        // Nothing is ever sent. The event loop drops the sender after it has published the health, which ends this wait.
        let _ = published.recv();
    }

    /// Reports "not ready" from now on, so that load balancers send new requests to other nodes.
    pub fn drain(&self) {
        self.0.readiness.draining.store(true, Ordering::Relaxed);
        // Open event streams check for this when they wake up, and end.
        self.0.stream_log.interrupt();
    }

    /// Serves no likes from now on, because a [twin](crate::cluster::twins) has the id of this node. The node counts as
    /// *joining*, the state in which all ports refuse reads and writes. It also drains, which ends its open streams.
    pub(crate) fn silence(&self, reason: String) {
        let readiness = &self.0.readiness;
        let _ = readiness.why_silent.set(reason);
        let decided = *readiness.decided.lock();
        readiness.set(decided);
        self.drain();
    }

    /// The cause and the remedy, if the node has gone silent because a [twin](crate::cluster::twins) has its id.
    #[must_use]
    #[inline]
    pub fn why_silent(&self) -> Option<&str> {
        self.0.readiness.why_silent.get().map(String::as_str)
    }

    /// Whether the node is shutting down, or has gone silent.
    #[must_use]
    pub fn is_draining(&self) -> bool {
        self.0.readiness.draining.load(Ordering::Relaxed)
    }
}
