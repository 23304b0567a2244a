//! The simulated world: machines, the network between them, and clients. All future events are in one queue, ordered
//! by time and then by creation. Together with the seed this makes a run deterministic.

use std::collections::BTreeMap;
use std::fmt;
use std::net::SocketAddr;
use std::time::Duration;

use likewise_replica::cluster::member::NodeId;
use likewise_replica::cluster::shard::Shards;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::replication::shared_batch::Merged;
use likewise_replica::request::id::RequestId;

use crate::clients::Client;
use crate::machine::{ConnectionEnd, GossipInput, Machine};
use crate::model::{Key, Model, Violation};
use crate::network::Network;
use crate::options::{Options, SCENE_START};
use crate::quorum_clients::QuorumClients;
use crate::rng::Rng;
use crate::schedule::{Kind, Planned};
use crate::storage::Work;
use crate::trace::Trace;
use crate::voter_tracker::VoterTracker;

mod faults;
mod nodes;
mod turn;
mod gossip;
mod links;
mod connections;
mod requests;
mod copies;
mod load;
mod health;
mod marks;
mod routine;
mod images;
mod joins;
mod replacing;
mod deletions;
mod choices;
mod feed;
mod following;
mod shards;
mod moves;
mod handovers;
mod returning;
mod stories;
mod quorum_calls;
mod voters;
mod electorates;
mod slips;
mod confirmations;
mod recovery;

pub(crate) use choices::Request as ChoiceRequest;
pub(crate) use confirmations::Confirmations;
pub(crate) use deletions::{Request as DeletionRequest, Versions};
pub(crate) use electorates::Ballot;
pub(crate) use following::Waiting;
pub(crate) use health::Observed;
pub(crate) use quorum_calls::CallAttempt;
pub(crate) use shards::ShardRequests;

use choices::Choices;
use connections::Connection;
use copies::Clicks;
use deletions::Deletions;
use faults::FaultEnd;
use feed::Feed;
use handovers::Handovers;
use marks::Marks;
use moves::Moves;
use quorum_calls::Step;
use returning::Returning;
use stories::Stories;

/// The most events of a run. Successful runs need a tenth of it.
const EVENTS_MAX: u64 = 3_000_000;

/// A run in progress.
pub struct World {
    pub(crate) options: Options,
    pub(crate) now: Duration,
    queue: BTreeMap<(Duration, u64), Event>,
    queued: u64,
    events_handled: u64,
    pub(crate) machines: Vec<Machine>,
    connections: BTreeMap<u64, Connection>,
    connections_opened: u64,
    network: Network,
    clients: Vec<Client>,
    /// Exists if the run has voters.
    quorum_clients: Option<QuorumClients>,
    voter_tracker: VoterTracker,
    /// Exists if the run has zones.
    clicks: Option<Clicks>,
    /// Exists if posts are deleted in the run.
    deletions: Option<Deletions>,
    /// Exists if users switch between exclusive kinds in the run.
    choices: Option<Choices>,
    /// Exists if a consumer reads the change feed in the run.
    feed: Option<Feed>,
    /// The owners of the slots: at first, and again when all nodes agree.
    owners: Shards,
    /// Exists if shards are opened and closed in the run.
    moves: Option<Moves>,
    handovers: Option<Handovers>,
    returning: Option<Returning>,
    /// Exists in the runs about plain clicks.
    stories: Option<Stories>,
    marks: Marks,
    /// Whether an operator has made the cluster forget a member.
    has_forgotten: bool,
    /// The lists of voters that an operator has given to machines after their first ones.
    lists_handed_out: Vec<Voters>,
    model: Model,
    planned: Vec<Planned>,
    rng: Rng,
    /// Decides what the threads of clients do.
    merge_rng: Rng,
    /// Decides what is read in other shards.
    read_rng: Rng,
    /// Whether the recovery phase has begun.
    is_recovering: bool,
    trace: Trace,
    failure: Option<Failure>,
    stats: Stats,
}

/// Something that happens at a given time.
enum Event {
    Fault(usize),
    FaultEnd(FaultEnd),
    Start { machine: usize, epoch: u64 },
    Packet { from: usize, to: SocketAddr, packet: Vec<u8> },
    GossipInput { machine: usize, epoch: u64, input: GossipInput },
    Gossip { machine: usize, epoch: u64 },
    Turn { machine: usize, epoch: u64 },
    Merged { machine: usize, epoch: u64, request: RequestId, merged: Merged },
    Disk { machine: usize, epoch: u64, work: Work },
    Dial { machine: usize, epoch: u64, member: NodeId, attempt: u64 },
    Dialled { machine: usize, epoch: u64, member: NodeId, attempt: u64 },
    Frame { connection: u64, side: usize },
    KeepAlive { connection: u64, side: usize },
    NextRequest { client: usize },
    Request { client: usize, operation: usize, machine: usize },
    Answered { client: usize, operation: usize, lengths: Vec<u64> },
    Refused { client: usize, operation: usize, attempt: u32 },
    QuorumCall(Step),
    Deletion,
    Choice,
    Consume { attempts: u64 },
    Returning,
    Story { post: usize },
    ReadElsewhere,
    ReadBack { machine: usize, key: Key },
    ChangeShards,
    GiveList { machine: usize, list: Voters },
    CheckComplete,
    CheckHealth,
    CheckMarks,
    Routine { step: usize },
    Replace,
    Break(ConnectionEnd),
}

/// A failed check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Failure {
    /// The name of the check.
    pub check: &'static str,
    /// What is wrong.
    pub detail: String,
    /// The time in the simulation.
    pub at: Duration,
}

impl fmt::Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} at {:.6} s: {}", self.check, self.at.as_secs_f64(), self.detail)
    }
}

/// The statistics of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Stats {
    /// The simulated time.
    pub simulated: Duration,
    /// How long it took in the recovery phase until all nodes agreed on state and members.
    pub converged_after: Duration,
    /// Likes and unlikes acknowledged to clients.
    pub acknowledged: u64,
    /// Injected faults.
    pub faults: u64,
    /// The same by kind, in the order of [`Kind::ALL`].
    pub faults_by_kind: [u64; Kind::ALL.len()],
    /// Starts of nodes.
    pub starts: u64,
    /// Outboxes that overflowed.
    pub overflows: u64,
    /// Links that were closed because of a full queue.
    pub links_overflowed: u64,
    /// Requests that were rejected because of overload.
    pub rejected: u64,
    /// Requests that were merged on the thread of the client.
    pub merged: u64,
    /// Syncs that a node has put off.
    pub put_off_syncs: u64,
    /// Times that a disk was full or could open no more files.
    pub stalls: u64,
    /// Snapshots.
    pub snapshots: u64,
    /// Repairs that found differences.
    pub repairs: u64,
    /// Slots that were transferred as a whole.
    pub transferred_slots: u64,
    /// Members that were marked down.
    pub marked_down: u64,
    /// Nodes that were marked down by others, and continued with a new incarnation.
    pub rejoined: u64,
    /// Replies to quorum requests.
    pub quorum_replies: u64,
    /// Checked histories: of a post, or of a single like at level `quorum`.
    pub histories: u64,
    /// Histories that the check could not decide.
    pub undecided: u64,
    /// Reads by their number of rounds: one, two, three, more.
    pub rounds: [u64; 4],
    /// Quorum requests that timed out.
    pub timed_out: u64,
    /// Reads that gave up because the voters never agreed.
    pub contended: u64,
    /// Writes that waited for a write pause to end.
    pub paused_writes: u64,
    /// Voters that lost their data.
    pub voters_wiped: u64,
    /// Voters that restarted with an older image of their disk.
    pub voters_rolled_back: u64,
    /// Voters that became active again after they had lost their data.
    pub voters_recovered: u64,
    /// Times that the consumer had caught up with a shard, and was compared with its node.
    pub pages_compared: u64,
    /// Slots with entries that nodes have dropped.
    pub dropped_slots: u64,
    /// Nodes that the script has emptied because all nodes were ready.
    pub replaced: u64,
    /// Empty nodes that began with the image of a peer.
    pub images: u64,
    /// Acknowledged steps in the stories of plain clicks.
    pub plain_clicks: u64,
    /// Plain clicks that a proxy has given up on.
    pub abandoned_clicks: u64,
    /// Checks at which a node lacked a like that was due, and had the mark.
    pub marked_lags: u64,
    /// Bundles of reads that another shard has answered.
    pub answered_bundles: u64,
    /// Bundles whose reads had to be asked one by one.
    pub failed_bundles: u64,
    /// The likes that new nodes had to have when they became ready.
    pub likes_due_at_joins: u64,
    /// Restarts with another list of voters.
    pub changed_lists: u64,
    /// Those of them at which the node refused the list.
    pub refused_lists: u64,
    /// Slips of an operator after which the cluster has worked as before.
    pub undone_slips: u64,
    /// Lines of the trace.
    pub lines: u64,
    /// The hash of the trace.
    pub hash: u64,
}

impl World {
    /// The world at the start of a run with these faults.
    #[must_use]
    pub fn new(options: Options, planned: Vec<Planned>, trace: Trace) -> Self {
        let mut world = Self {
            now: Duration::ZERO,
            queue: BTreeMap::new(),
            queued: 0,
            events_handled: 0,
            machines: Vec::new(),
            connections: BTreeMap::new(),
            connections_opened: 0,
            network: Network::new(&options),
            clients: Client::all(&options),
            quorum_clients: options
                .quorum
                .as_ref()
                .map(|quorum| QuorumClients::new(&options, quorum)),
            voter_tracker: VoterTracker::new(options.voters().max(1)),
            clicks: Clicks::of(&options),
            deletions: Deletions::of(&options),
            choices: Choices::of(&options),
            feed: Feed::of(&options),
            model: Model::new(options.all_posts(), options.all_users(), options.padding),
            owners: shards::own_shard(&options, 0).first_shards().unwrap_or_default(),
            moves: Moves::of(&options),
            handovers: Handovers::of(&options),
            returning: Returning::of(&options),
            stories: Stories::of(&options),
            marks: Marks::default(),
            has_forgotten: false,
            lists_handed_out: Vec::new(),
            planned,
            rng: Rng::new(options.seed, "world"),
            merge_rng: Rng::new(options.seed, "merges"),
            read_rng: Rng::new(options.seed, "reads"),
            is_recovering: false,
            trace,
            failure: None,
            stats: Stats::default(),
            options,
        };
        if world.options.quorum.as_ref().is_some_and(|quorum| quorum.clears) {
            world.model.cleared_from = world.options.posts;
        }
        for machine in 0..world.options.machines {
            world.add_machine(world.options.durability[machine]);
            let after = world.rng.duration(Duration::ZERO..Duration::from_millis(300));
            world.after(after, Event::Start { machine, epoch: 0 });
        }
        for number in 0..world.planned.len() {
            let at = world.planned[number].at;
            world.at(at, Event::Fault(number));
        }
        world.begin_workloads();
        world
    }

    /// Plans the first step of each client and check that this run has.
    fn begin_workloads(&mut self) {
        for client in 0..self.clients.len() {
            self.after(Duration::from_millis(400), Event::NextRequest { client });
        }
        self.begin_quorum_calls();
        if self.deletions.is_some() {
            self.after(Duration::from_millis(400), Event::Deletion);
        }
        if self.choices.is_some() {
            self.after(Duration::from_millis(400), Event::Choice);
        }
        if self.feed.is_some() {
            self.after(Duration::from_millis(400), Event::Consume { attempts: 0 });
        }
        self.plan_moves();
        if self.options.health.is_some() {
            self.after(Duration::ZERO, Event::CheckHealth);
            self.after(Duration::ZERO, Event::Replace);
        }
        if self.options.scene.is_some() {
            self.after(Duration::ZERO, Event::CheckMarks);
            self.after(SCENE_START, Event::Routine { step: 0 });
        } else if self
            .options
            .copies
            .is_some_and(|it| it.only_fails_disk || self.options.health.is_some())
        {
            self.after(Duration::ZERO, Event::CheckComplete);
        }
        if self.options.shards > 1 {
            self.after(Duration::from_millis(400), Event::ReadElsewhere);
        }
        if self.returning.is_some() {
            self.after(Duration::from_millis(400), Event::Returning);
        }
        self.begin_stories();
    }

    /// Runs both phases.
    ///
    /// # Errors
    /// The first failed check.
    pub fn run(&mut self) -> Result<Stats, Failure> {
        let until = self.options.fault_phase;
        self.run_until(until);
        self.undo_slip();
        if self.failure.is_none() {
            self.recover();
        }
        let stats = self.sum_up();
        self.failure.clone().map_or(Ok(stats), Err)
    }

    /// The time in the simulation.
    #[must_use]
    pub const fn time(&self) -> Duration {
        self.now
    }

    /// The trace so far.
    #[must_use]
    pub fn into_trace(self) -> Trace {
        self.trace
    }

    /// Handles all events up to this time, or until a check fails.
    fn run_until(&mut self, end: Duration) {
        while self.failure.is_none() {
            let Some((&(at, number), _)) = self.queue.first_key_value() else { break };
            if at > end {
                break;
            }
            self.now = at;
            self.events_handled += 1;
            if self.events_handled > EVENTS_MAX {
                return self.fail("a run ends", format!("{EVENTS_MAX} events"));
            }
            let event = self.queue.remove(&(at, number)).expect("the key was just read");
            self.handle_event(event);
        }
        self.now = self.now.max(end);
    }

    fn handle_event(&mut self, event: Event) {
        match event {
            Event::Fault(number) => self.inject_planned(number),
            Event::FaultEnd(fault_end) => self.end_fault(fault_end),
            Event::Start { machine, epoch } => self.start(machine, epoch),
            Event::Packet { from, to, packet } => self.packet_arrives(from, to, packet),
            Event::GossipInput { machine, epoch, input } => {
                self.handle_gossip(machine, epoch, input)
            }
            Event::Gossip { machine, epoch } => self.gossip_is_due(machine, epoch),
            Event::Turn { machine, epoch } => self.turn(machine, epoch),
            Event::Merged { machine, epoch, request, merged } => {
                self.merged(machine, epoch, request, merged);
            }
            Event::Disk { machine, epoch, work } => self.disk_works(machine, epoch, work),
            Event::Dial { machine, epoch, member, attempt } => {
                self.dial(machine, epoch, member, attempt);
            }
            Event::Dialled { machine, epoch, member, attempt } => {
                self.dialled(machine, epoch, member, attempt);
            }
            Event::Frame { connection, side } => self.frame_arrives(connection, side),
            Event::KeepAlive { connection, side } => self.keep_alive(connection, side),
            Event::NextRequest { client } => self.next_request(client),
            Event::Request { client, operation, machine } => {
                self.request(client, operation, machine);
            }
            Event::Answered { client, operation, lengths } => {
                self.answered(client, operation, &lengths);
            }
            Event::Refused { client, operation, attempt } => {
                self.refused(client, operation, attempt);
            }
            Event::QuorumCall(step) => self.quorum_call_step(step),
            Event::Deletion => self.delete_or_like(),
            Event::Choice => self.choose(),
            Event::Consume { attempts } => self.consume(attempts),
            Event::Returning => self.return_owner(),
            Event::Story { post } => self.continue_story(post),
            Event::ReadElsewhere => self.read_elsewhere(),
            Event::ReadBack { machine, key } => self.read_like(machine, key),
            Event::ChangeShards => self.change_any_shard(),
            Event::GiveList { machine, list } => self.give_list(machine, list),
            Event::Routine { step } => self.continue_routine(step),
            Event::CheckMarks => self.check_marks(),
            Event::CheckComplete => self.check_complete(),
            Event::CheckHealth => self.check_health(),
            Event::Replace => self.replace_if_all_are_ready(),
            Event::Break(end) => self.close_end(end, "a fault"),
        }
    }

    fn at(&mut self, at: Duration, event: Event) {
        self.queued += 1;
        self.queue.insert((at, self.queued), event);
    }

    fn after(&mut self, wait: Duration, event: Event) {
        self.at(self.now + wait, event);
    }

    fn fail(&mut self, check: &'static str, detail: impl Into<String>) {
        if self.failure.is_none() {
            self.failure = Some(Failure { check, detail: detail.into(), at: self.now });
        }
    }

    fn check(&mut self, check: &'static str, machine: usize, checked: Result<(), Violation>) {
        if let Err(violation) = checked {
            self.fail(check, format!("n{machine}: {violation}"));
        }
    }

    fn record(
        &mut self,
        machine: usize,
        what: &'static str,
        number: u64,
        line: impl FnOnce() -> String,
    ) {
        self.trace.record(self.now, machine, what, number, line);
    }

    fn sum_up(&mut self) -> Stats {
        for machine in 0..self.machines.len() {
            self.collect_stats(machine);
        }
        self.stats.simulated = self.now;
        self.stats.voters_recovered = self.voter_tracker.voters_recovered;
        self.stats.acknowledged = self.model.acknowledged;
        self.stats.lines = self.trace.lines();
        self.stats.hash = self.trace.hash();
        self.stats
    }
}
