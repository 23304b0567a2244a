//! A consumer that reads the change feed at any node, and what docs/building/changes.md promises it.
//!
//! [`following`](super::following) is the side of the followed nodes.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use likewise_changes::answer::Answer;
use likewise_changes::cursor::Cursor;
use likewise_changes::page::{FeedPage, Item};
use likewise_changes::question::{Followed, Question, Read, Source, WantedItems};
use likewise_changes::request::Request;
use likewise_journal::journal::Durability;
use likewise_replica::cluster::member::NodeId;
use likewise_replica::input::Input;
use likewise_replica::shards::forwarding;
use likewise_replica::shards::query::node_request::NodeRequest;
use likewise_state::id::PostId;
use likewise_state::slot::Slots;
use likewise_state::state::State;

use super::following::{Asker, Waiting};
use super::{Event, World};
use crate::consumer::{Likes, Tables, likes_in};
use crate::options::Options;
use crate::rng::Rng;

const EQUAL: &str = "a consumer that has caught up equals its nodes";

/// How long a request may take. Shards that have not answered by then are unavailable.
const TIMEOUT: Duration = Duration::from_secs(1);

/// The longest time between two requests. Some journals keep their changes for less.
const REST_MAX: Duration = Duration::from_secs(8);

/// The consumer.
pub(super) struct Feed {
    rng: Rng,
    wanted: WantedItems,
    patience: Duration,
    /// The usual time between two requests.
    rest: Duration,
    /// Whether it falls behind, with small pages and no hurry.
    lags: bool,
    /// Whether it sometimes applies a page and then fails to save its cursor.
    forgets: bool,
    cursor: Option<String>,
    tables: Tables,
    /// The sources of the saved cursor, unless a sweep is to come.
    settled: BTreeSet<Source>,
    attempts: u64,
    attempt: Option<Attempt>,
    /// By the slots of a shard: the last answer of a node that had nothing more, and the likes of that node.
    pub(super) complete: BTreeMap<Slots, (Vec<u8>, Likes)>,
    /// By source: the likes that its node has held whenever the replay was asked.
    pub(super) held: BTreeMap<Source, Likes>,
}

/// A request at a node.
struct Attempt {
    machine: usize,
    epoch: u64,
    state: Arc<State>,
    request: Request,
    /// The slots of each shard.
    shards: Vec<Slots>,
    /// By shard, once it has answered or failed.
    answers: BTreeMap<usize, Option<Answer>>,
}

/// One question of an attempt.
#[derive(Clone, Copy)]
pub(crate) struct Asked {
    attempt: u64,
    shard: usize,
    pub(super) slots: Slots,
    /// The node that it is for, unless any node can answer it.
    node: Option<Followed>,
}

impl Feed {
    pub(super) fn of(options: &Options) -> Option<Self> {
        let mut rng = Rng::new(options.seed, "feed");
        let is_durable = options.durability.iter().all(|disk| *disk == Some(Durability::Always));
        let loses_no_records = is_durable && !options.may_roll_back();
        options.has_feed().then(|| Self {
            wanted: *rng.choose(&[
                WantedItems::Likes,
                WantedItems::Likes,
                WantedItems::Likes,
                WantedItems::Counts,
            ]),
            patience: Duration::from_secs(*rng.choose(if loses_no_records {
                &[0, 0, 5]
            } else {
                &[0, 15, 15]
            })),
            rest: Duration::from_millis(*rng.choose(&[10, 100, 1_000])),
            lags: !loses_no_records && rng.chance(0.5),
            forgets: loses_no_records && options.moves == 0,
            rng,
            cursor: None,
            tables: Tables::default(),
            settled: BTreeSet::new(),
            attempts: 0,
            attempt: None,
            complete: BTreeMap::new(),
            held: BTreeMap::new(),
        })
    }
}

impl World {
    /// Sends the next request to a ready node. Ends the last one if it has taken too long.
    pub(super) fn consume(&mut self, attempts: u64) {
        let Some(feed) = self.feed.as_mut().filter(|feed| feed.attempts == attempts) else {
            return;
        };
        if feed.attempt.is_some() {
            return self.end_attempt();
        }
        // The first node that answers is followed, and the first machine crashes most.
        let is_first =
            feed.cursor.is_none() && self.machines[0].node.is_some() && !self.is_recovering;
        let machine = if is_first { 0 } else { feed.rng.below(self.machines.len()) };
        let host = &self.machines[machine];
        let Some(node) = host.node.as_ref().filter(|_| host.is_ready() && !host.is_paused()) else {
            return self.after(Duration::from_millis(20), Event::Consume { attempts });
        };
        let layout = node.replica.directory().layout();
        let names = Vec::from_iter(layout.labels.iter().map(String::as_str));
        let shards = Vec::from_iter(layout.shards.iter().map(|(_, slots)| slots));
        let open = |text| Cursor::open(text, &names, &node.state).expect("a node has made it");
        let limits: &[u32] = match (self.is_recovering, feed.lags && !feed.settled.is_empty()) {
            (true, _) => &[1_000],
            (_, true) => &[1, 4],
            (_, false) => &[1, 4, 16, 100],
        };
        let request = Request {
            cursor: feed.cursor.as_deref().map_or_else(|| Cursor::start(feed.wanted, &names), open),
            limit: *feed.rng.choose(limits),
            patience: feed.patience,
            now: self.now.as_secs() as u32,
            random: feed.rng.u64(),
        };
        let questions = Vec::from_iter((0..names.len()).map(|shard| request.question(shard)));
        let (epoch, state, answers) = (host.epoch, node.state.clone(), BTreeMap::new());
        feed.attempt =
            Some(Attempt { machine, epoch, state, request, shards: shards.clone(), answers });
        self.after(TIMEOUT, Event::Consume { attempts });
        for (shard, (node, read)) in questions.into_iter().enumerate() {
            self.ask_for_changes(
                machine,
                Asked { attempt: attempts, shard, slots: shards[shard], node },
                read,
            );
        }
    }

    fn ask_for_changes(&mut self, machine: usize, asked: Asked, read: Read) {
        let node = self.machines[machine].node.as_mut().expect("the node has the request");
        let is_here = node.replica.directory().here().includes(&asked.slots);
        match asked.node.map_or(is_here, |followed| followed.id == node.me.node.0) {
            true if is_here => {
                return self.read_changes(machine, &read, asked.slots, Asker::Consumer(asked));
            }
            true => return self.changes_answered(asked, None),
            false => {}
        }
        let question = forwarding::Question::request(
            &NodeRequest::Changes(&Question::Read(read).encode()),
            asked.slots,
        );
        let question =
            asked.node.iter().fold(question.whole(), |question, to| question.to(NodeId(to.id)));
        let request = node.next_request();
        node.waiting.insert(request.0, Waiting::Answer(asked));
        self.enqueue(machine, Input::Ask { request, question });
    }

    /// A question has its answer, or has failed.
    pub(super) fn changes_answered(&mut self, asked: Asked, answer: Option<Answer>) {
        let feed = self.feed.as_mut().filter(|feed| feed.attempts == asked.attempt);
        let Some(attempt) = feed.and_then(|feed| feed.attempt.as_mut()) else { return };
        if let (None, Some(followed)) = (&answer, asked.node) {
            let node = self.machines[attempt.machine].node.as_ref().expect("it has answered");
            let peers = node.replica.peers().into_iter().map(|it| it.peer).chain([node.me.clone()]);
            let mut known = peers.map(|peer| Followed::new(peer.node.0, &peer.name));
            let is_gone = known.any(|other| followed.is_replaced_by(other));
            if let Some(read) = attempt.request.second_question(asked.shard, is_gone) {
                let machine = attempt.machine;
                return self.ask_for_changes(machine, Asked { node: None, ..asked }, read);
            }
        }
        attempt.answers.insert(asked.shard, answer);
        if attempt.answers.len() == attempt.shards.len() {
            self.end_attempt();
        }
    }

    /// Gives the consumer its page, unless the node has stopped.
    fn end_attempt(&mut self) {
        let feed = self.feed.as_mut().expect("the run has a consumer");
        let Attempt { machine, epoch, state, request, shards, mut answers } =
            feed.attempt.take().expect("it has asked");
        feed.attempts += 1;
        let (attempts, mut rest) = (feed.attempts, feed.rng.jitter(feed.rest, 0.1).min(REST_MAX));
        let lags = feed.lags && !feed.settled.is_empty() && !self.is_recovering;
        if self.machines[machine].is_current(epoch) {
            let answers = Vec::from_iter((0..shards.len()).map(|it| answers.remove(&it).flatten()));
            let encoded = Vec::from_iter(answers.iter().map(|it| it.as_ref().map(Answer::encode)));
            let page = request.finish(answers);
            self.apply(&page, &state);
            self.compare(&page, shards.into_iter().zip(encoded), &state);
            let items = page.items().count() as u64;
            self.record(machine, "page", items, || format!("{items} items, more: {}", page.more));
            rest = if page.more && !lags { rest.min(Duration::from_millis(10)) } else { rest };
            // A node that has lost records gets time to write others with their numbers.
            if !page.unavailable.is_empty() && attempts % 2 == 0 && !self.is_recovering {
                rest = REST_MAX;
            }
        }
        // A late duplicate of a request can still change a like, and the consumer must see that before the last check.
        let rest = if self.is_recovering { rest.min(TIMEOUT) } else { rest };
        self.after(rest, Event::Consume { attempts });
    }

    fn apply(&mut self, page: &FeedPage, state: &State) {
        let feed = self.feed.as_mut().expect("the run has a consumer");
        let mut items = Vec::from_iter(page.items());
        let sweep = items.pop_if(|item| matches!(item, Item::Sweep(_)));
        for end in (0..items.len()).rev() {
            feed.tables.apply(items.swap_remove(feed.rng.below(end + 1)), state);
        }
        sweep.into_iter().for_each(|sweep| feed.tables.apply(sweep, state));
        let saves = feed.rng.chance(if page.is_replaying() { 0.4 } else { 0.8 });
        if self.is_recovering || !feed.forgets || saves {
            feed.cursor = Some(page.cursor.seal(state));
            feed.settled.extend(page.followed().map(|(.., progress)| progress.source()));
            feed.settled.retain(|_| !page.is_replaying());
        }
        let (Some(Item::Sweep(keep)), WantedItems::Likes) = (sweep, feed.wanted) else { return };
        let mut held = keep.iter().filter_map(|source| feed.held.get(source)).flat_map(Likes::keys);
        if let Some(like) = held.find(|like| !feed.tables.has_row(like)).cloned() {
            self.fail("a sweep keeps the likes that a node has held", format!("{like:?}"));
        }
    }

    /// A node goes on with a source, so no sweep will come. Checks that the consumer has no row that this node has never had.
    pub(super) fn check_rows(
        &mut self,
        machine: usize,
        source: Source,
        state: &State,
        slots: &Slots,
    ) {
        let Some(feed) = self.feed.as_ref().filter(|feed| feed.settled.contains(&source)) else {
            return;
        };
        let is_held =
            |post: &str| PostId::new(post).is_ok_and(|post| slots.contains(state.slot(post)));
        let mut rows = feed.tables.rows().filter(|(((post, _), _), _)| is_held(post));
        let lost = rows.find(|(like, version)| !self.machines[machine].ledger.has(like, *version));
        drop(rows);
        if let Some(detail) = lost.map(|row| format!("n{machine}: {row:?}")) {
            self.fail("a consumer loses the rows that its node has lost", detail);
        }
    }

    /// Compares the tables with each node that had nothing more for this page.
    fn compare(
        &mut self,
        page: &FeedPage,
        answers: impl Iterator<Item = (Slots, Option<Vec<u8>>)>,
        state: &State,
    ) {
        for (shard, answer) in answers.filter(|_| !page.is_replaying()) {
            let feed = self.feed.as_ref().expect("the run has a consumer");
            let complete = feed.complete.get(&shard).filter(|it| Some(&it.0) == answer.as_ref());
            let Some((_, likes)) = complete else { continue };
            let compared = self.compare_shard(&shard, likes, state);
            self.stats.pages_compared += 1;
            compared.unwrap_or_else(|detail| self.fail(EQUAL, detail));
        }
    }

    fn compare_shard(&self, slots: &Slots, likes: &Likes, state: &State) -> Result<(), String> {
        let Some(feed) = &self.feed else { return Ok(()) };
        feed.tables.compare(likes, feed.wanted == WantedItems::Likes, |post| {
            slots.contains(state.slot(post))
        })
    }

    /// Checks that the consumer has what all nodes have.
    pub(super) fn check_consumer(&self) -> Result<(), String> {
        for machine in self.running().filter(|_| self.feed.is_some()) {
            let Some(node) = &self.machines[machine].node else { continue };
            let (shard, likes) =
                (self.shard_of(machine), likes_in(&node.state, self.model.slots()));
            let compared = self.compare_shard(&self.owners.slots(&shard), &likes, &node.state);
            compared.map_err(|detail| format!("the consumer differs from n{machine}: {detail}"))?;
        }
        Ok(())
    }
}
