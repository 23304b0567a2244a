//! The questions of this node's clients to other nodes, until they have their answers.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use likewise_state::slot::Slots;

use super::routes::{Routes, Way};
use super::{Question, Reply, ShardStatus};
use crate::cluster::directory::Directory;
use crate::cluster::member::{LinkId, NodeId};
use crate::cluster::shard::Shard;
use crate::limits::{
    FORWARDED_MESSAGE_BYTES, FORWARDED_WRITE_TIMEOUT, NOT_READY_TIME, NOT_WRITABLE_TIME,
};
use crate::message::{Message, Numbered};
use crate::request::answer::{Answer, Lookup, Read};
use crate::request::error::RequestError;
use crate::request::id::{Origin, RequestId};
use crate::request::write::Writes;
use crate::shards::moving::Moving;

/// The asking side.
pub(crate) struct Asking {
    pub(crate) routes: Routes,
    /// The most open questions to one shard.
    open_max: usize,
    /// The boxes keep the map from moving its large values at each removal.
    open: BTreeMap<u64, Box<Open>>,
    /// The numbers of the open questions that wait for a handover to end.
    parked: Vec<u64>,
    /// The writes by the time at which they were given to a link. Some have been answered since, or have another link.
    writes: VecDeque<(Duration, u64, LinkId)>,
    /// How many open questions each shard has, and what became of the earlier ones. The questions of streams and of the
    /// change feed are not counted: the node limits them, and their answers wait until something changes.
    by_shard: BTreeMap<Shard, ShardStatus>,
    /// The highest number that a question has or may get.
    asked: u64,
    /// How many single writes the open questions have.
    singles: usize,
    finished: VecDeque<Finished>,
}

/// How a question has ended.
#[derive(Debug)]
pub(crate) enum Finished {
    Answered(Origin, Answer),
    /// The question has writes, and none of them was done. Their slots have moved: to this node, or to several nodes.
    DivideAgain(Origin),
    /// The write was not done, because its slot has moved to this node.
    WriteAgain(SingleWrite),
}

/// A request of a client that has one write to one post.
#[derive(Debug)]
pub(crate) struct SingleWrite {
    pub(crate) request: RequestId,
    pub(crate) write: Writes,
    pub(crate) slot: usize,
}

/// Who waits for the answer to a question.
enum Askers {
    /// One request, or one part of a request.
    Request(Origin),
    /// The requests of one or several clients, each with one write. Several of them are a *bundle of clicks*.
    Singles(Vec<SingleWrite>),
}

impl Askers {
    /// The number of single writes.
    const fn singles(&self) -> usize {
        match self {
            Self::Request(_) => 0,
            Self::Singles(singles) => singles.len(),
        }
    }
}

/// A question without an answer.
struct Open {
    askers: Askers,
    /// The shard that answered for its first slot when it was asked.
    shard: Shard,
    question: Question,
    /// The link that has the question. `None` while the question is parked.
    link: Option<LinkId>,
    /// The slots of the question that the node on that link is asked about.
    slots: Slots,
    is_sent: bool,
    /// Whether a node may have done the writes without an answer.
    may_be_done: bool,
    /// The links whose nodes have replied that they can't answer this read.
    unable: Vec<LinkId>,
    since: Duration,
}

/// Why a question has no answer.
#[derive(Clone, Copy)]
enum Failure {
    Unreachable,
    Unanswerable,
    Overloaded,
    OutcomeUnknown,
    ReadOnly,
}

impl Asking {
    pub(crate) fn new(me: NodeId, directory: Arc<Directory>, open_max: usize) -> Self {
        Self {
            routes: Routes::new(me, directory),
            open_max,
            open: BTreeMap::new(),
            parked: Vec::new(),
            writes: VecDeque::new(),
            by_shard: BTreeMap::new(),
            asked: 0,
            singles: 0,
            finished: VecDeque::new(),
        }
    }

    /// This node or a peer serves other slots than before.
    pub(crate) fn follow(&mut self, moving: &Moving, now: Duration) {
        self.routes.follow(moving, now);
        self.drain(now);
    }

    /// Lets questions follow the slots that have left a node, once that node has answered the earlier questions.
    fn drain(&mut self, now: Duration) {
        let slots_asked_on = |link| -> Slots {
            let on_link = self.open.values().filter(|open| open.link == Some(link));
            on_link.filter(|open| open.question.is_counted()).map(|open| open.slots).collect()
        };
        self.routes.drain(slots_asked_on, now);
        self.unpark(now);
    }

    /// Routes the parked questions again. Those that must still wait are parked again.
    fn unpark(&mut self, now: Duration) {
        for number in std::mem::take(&mut self.parked) {
            self.route(number, now);
        }
    }

    /// Divides slots by the nodes that answer for them.
    pub(crate) fn groups(&self, slots: Slots, now: Duration) -> impl Iterator<Item = Slots> {
        self.routes.plan(slots, now).into_iter().map(|(_, slots)| slots)
    }

    /// A link is closed.
    pub(crate) fn closed(&mut self, link: LinkId, now: Duration) {
        if self.routes.links.remove(&link).is_none() {
            return;
        }
        self.routes.publish(now);
        let lost = self.open.iter().filter(|(_, open)| open.link == Some(link));
        let lost: Vec<u64> = lost.map(|(&number, _)| number).collect();
        lost.into_iter().for_each(|number| self.ask_again(number, now));
        self.unpark(now);
    }

    /// Routes a question again, because its node will not answer. If that node may have done a write that must not be done
    /// twice, the question fails instead, with an unknown outcome.
    fn ask_again(&mut self, number: u64, now: Duration) {
        let open = self.open.get_mut(&number).expect("only open questions are asked again");
        open.may_be_done |= open.is_sent && open.question.is_write();
        match open.may_be_done && !open.question.is_repeatable {
            true => self.fail(number, Failure::OutcomeUnknown),
            false => self.route(number, now),
        }
    }

    /// Gives up on nodes that don't answer a write: their disks hang, while their links live.
    ///
    /// A network that has just failed looks the same until the link times out. So for a few seconds, clients can be told that
    /// the shard is read-only when it is unreachable.
    #[inline]
    pub(crate) fn expire(&mut self, now: Duration) {
        if self.routes.expire(now) {
            self.unpark(now);
        }
        while let Some(&(since, number, link)) = self.writes.front() {
            let is_open = self.open.get(&number).is_some_and(|open| open.link == Some(link));
            if is_open && now < since + FORWARDED_WRITE_TIMEOUT {
                return;
            }
            self.writes.pop_front();
            if is_open {
                self.send_no_writes(link, now);
                self.ask_again(number, now);
                self.unpark(now);
            }
        }
    }

    /// When to call [`Self::expire`].
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        let write = self.writes.front().map(|(since, ..)| *since + FORWARDED_WRITE_TIMEOUT);
        write.into_iter().chain(self.routes.next_deadline()).min()
    }

    /// A client asks another node.
    pub(crate) fn ask(&mut self, origin: Origin, question: Question, now: Duration) {
        self.begin(Askers::Request(origin), question, now);
    }

    /// Asks for the single writes of one or several clients, in one question.
    pub(crate) fn ask_for_singles(&mut self, singles: Vec<SingleWrite>, now: Duration) {
        self.singles += singles.len();
        let question = question_of(&singles);
        self.begin(Askers::Singles(singles), question, now);
    }

    /// Whether an open question has single writes.
    pub(crate) const fn has_singles(&self) -> bool {
        self.singles > 0
    }

    fn begin(&mut self, askers: Askers, question: Question, now: Duration) {
        let layout = self.routes.directory.layout();
        let first = question.slots.iter().next();
        let shard = first.map_or(&self.routes.own, |slot| layout.shards.owner(slot)).clone();
        let status = self.by_shard.entry(shard.clone()).or_default();
        // The peer refuses more than `open_max` questions, and a bundle of clicks may still fall apart into one for each.
        let questions = askers.singles().max(1);
        let is_overloaded = question.is_counted() && status.waiting + questions > self.open_max;
        if question.is_counted() {
            status.waiting += question.requests as usize;
        }
        let number = self.asked + 1;
        // A bundle reserves the next numbers for its clicks, in case it falls apart.
        self.asked = if questions > 1 { number + questions as u64 } else { number };
        let open = Open {
            askers,
            shard,
            slots: *question.slots,
            question,
            link: None,
            is_sent: false,
            may_be_done: false,
            unable: Vec::new(),
            since: now,
        };
        self.open.insert(number, Box::new(open));
        if is_overloaded {
            return self.fail(number, Failure::Overloaded);
        }
        self.route(number, now);
    }

    /// Gives each click of a bundle a question of its own, at once, so that no click waits for the slot of another.
    ///
    /// A later write that was already sent may have overtaken the bundle. No client relies on that order: the two requests overlap,
    /// and a single write is the last one that its request or its Redis connection has in flight.
    fn take_apart(&mut self, number: u64, now: Duration) {
        let bundle = *self.open.remove(&number).expect("only open questions are taken apart");
        let Askers::Singles(singles) = bundle.askers else {
            unreachable!("only a bundle of clicks is taken apart")
        };
        for (number, single) in (number + 1..).zip(singles) {
            let alone = vec![single];
            let question = question_of(&alone);
            let open = Open {
                askers: Askers::Singles(alone),
                shard: bundle.shard.clone(),
                slots: question.slots(),
                question,
                unable: Vec::new(),
                ..bundle
            };
            self.open.insert(number, Box::new(open));
            self.route(number, now);
        }
    }

    /// Gives a question to the node that answers for its first slot, parks the question, or ends it.
    fn route(&mut self, number: u64, now: Duration) {
        let open = self.open.get_mut(&number).expect("only open questions are routed");
        open.link = None;
        open.is_sent = false;
        let open = &self.open[&number];
        let routes = &self.routes;
        let question = &open.question;
        let (way, slots) = routes.way_of(question, now);
        // A question for one node does not wait for other nodes to take over.
        let is_for_missing_node = way == Way::Nowhere && question.node.is_some();
        let must_wait = routes.must_wait(way, &slots) && !is_for_missing_node;
        let fits_no_bundle = must_wait || slots != *question.slots || way == Way::Here;
        if fits_no_bundle && open.askers.singles() > 1 {
            return self.take_apart(number, now);
        }
        // The reads of a bundle are then asked one by one, so that none of them waits for the slot of another.
        if question.is_bundle_of_reads() && (must_wait || slots != *question.slots) {
            return self.fail(number, Failure::Unreachable);
        }
        if must_wait {
            return self.parked.push(number);
        }
        // A read can be answered for some of its slots. Writes must go to one node as a whole.
        let is_scattered = question.is_write() && slots != *question.slots;
        // A refusal from before the question may be outdated: a rolling update stops a node as soon as the previous one is
        // ready. The best node is the one with the oldest refusal. If that node has refused since then, all nodes have.
        let has_refused = |link| routes.links[&link].recent_refusal(now) >= Some(open.since);
        match way {
            Way::Link(link) if !has_refused(link) && !is_scattered => {
                self.send(number, link, slots, now)
            }
            // The results below all say that nothing was done.
            _ if open.may_be_done => self.fail(number, Failure::OutcomeUnknown),
            Way::Here if !question.is_write() => {
                self.answer(number, Answer::Query(Ok(Lookup::ReadHere)), now)
            }
            _ if way == Way::Here || is_scattered => match self.finish(number, now).askers {
                Askers::Request(origin) => self.finished.push_back(Finished::DivideAgain(origin)),
                Askers::Singles(singles) => {
                    self.finished.extend(singles.into_iter().map(Finished::WriteAgain))
                }
            },
            _ => self.fail(number, Failure::Unreachable),
        }
    }

    /// Puts a question into the next message on a link.
    fn send(&mut self, number: u64, link: LinkId, slots: Slots, now: Duration) {
        let open = self.open.get_mut(&number).expect("only open questions are sent");
        if open.question.node.is_none() {
            self.routes.choose(link, &slots, now);
        }
        let route = self.routes.links.get_mut(&link).expect("only open links are chosen");
        if open.question.is_write() {
            // Nodes that can write are preferred, so no other node of the shard can write either.
            if !route.can_write(now) {
                return self.fail(number, Failure::ReadOnly);
            }
            self.writes.push_back((now, number, link));
        }
        open.link = Some(link);
        open.slots = slots;
        route.unsent.push(number);
    }

    /// Replies have come in. Returns false if one is to a question that this node has never asked.
    pub(crate) fn replied(&mut self, link: LinkId, replies: &Numbered, now: Duration) -> bool {
        if replies.iter().any(|&(number, _)| number > self.asked) {
            return false;
        }
        let is_draining = self.routes.is_draining(link);
        for (number, reply) in replies {
            // If the question is not open on this link, the node was too slow, and the question has gone to another one.
            if self.open.get(number).is_some_and(|open| open.link == Some(link) && open.is_sent) {
                self.take_reply(*number, link, Reply::decode(reply), now);
            }
        }
        if is_draining {
            self.drain(now);
        }
        true
    }

    /// Takes the reply to an open question. `None` stands for a reply that this release can't read.
    fn take_reply(&mut self, number: u64, link: LinkId, reply: Option<Reply>, now: Duration) {
        let open = &self.open[&number];
        let is_write = open.question.is_write();
        match reply {
            Some(Reply::Read(answer)) if !is_write => {
                let read = Box::new(Read { slots: open.slots, answer });
                self.answer(number, Answer::Query(Ok(Lookup::Answered(read))), now);
            }
            Some(Reply::Written(mut outcomes)) if is_write => {
                for written in outcomes.iter_mut().flatten() {
                    written.was_resent = open.may_be_done;
                }
                self.answer(number, Answer::written(outcomes), now);
            }
            Some(Reply::Overloaded) => self.fail(number, Failure::Overloaded),
            Some(Reply::NotReady) => {
                self.routes.give_up(link, now, |route| route.refused_at = Some(now));
                self.route(number, now);
            }
            // The node has told its new slots before this reply, so the routes already know where to go.
            Some(Reply::Moved) => self.route(number, now),
            // The node waits for a peer. A peer is usually back sooner than a disk is mended, so this wait is the shorter one.
            Some(Reply::TooFewCopies) => {
                self.routes
                    .give_up(link, now, |route| route.not_writable_until = now + NOT_READY_TIME);
                self.route(number, now);
            }
            Some(Reply::Unavailable) => {
                self.send_no_writes(link, now);
                self.ask_again(number, now);
            }
            Some(Reply::Unanswerable) if !is_write => self.ask_stand_in(number, link, now),
            // A later release has other replies. The links must live through an update.
            Some(Reply::Read(_) | Reply::Written(_) | Reply::Unanswerable) | None => {
                let why = if is_write { Failure::OutcomeUnknown } else { Failure::Unanswerable };
                self.fail(number, why);
            }
        }
    }

    /// A node can't answer a read, usually because its release is older than the query. During an update, another node of its
    /// shard may know the query, so each is asked once. The first node stays the choice for all other questions.
    fn ask_stand_in(&mut self, number: u64, link: LinkId, now: Duration) {
        let open = self.open.get_mut(&number).expect("only open questions get replies");
        open.unable.push(link);
        // The reads of a bundle are asked one by one after a failure.
        let takes_any_node = open.question.node.is_none() && !open.question.is_bundle_of_reads();
        let stand_in = self.routes.stand_in(link, &open.slots, &open.unable, now);
        let Some(stand_in) = stand_in.filter(|_| takes_any_node) else {
            return self.fail(number, Failure::Unanswerable);
        };
        open.link = Some(stand_in);
        open.is_sent = false;
        let route = self.routes.links.get_mut(&stand_in).expect("only open links stand in");
        route.unsent.push(number);
    }

    /// The node at the other end of a link can't write to its disk. If no other node can, it still gets the reads.
    fn send_no_writes(&mut self, link: LinkId, now: Duration) {
        self.routes.give_up(link, now, |route| route.not_writable_until = now + NOT_WRITABLE_TIME);
    }

    fn answer(&mut self, number: u64, answer: Answer, now: Duration) {
        let open = self.finish(number, now);
        self.hand_out(open, answer);
    }

    /// Gives an answer to those who wait for it. Each single write gets its own outcome, or the error of the question.
    fn hand_out(&mut self, open: Open, answer: Answer) {
        let singles = match open.askers {
            Askers::Request(origin) => {
                return self.finished.push_back(Finished::Answered(origin, answer));
            }
            Askers::Singles(singles) => singles,
        };
        let Answer::Write(result) = answer else { unreachable!("writes get the answer of writes") };
        let mut outcomes =
            result.map(|durable| durable.of_writes(singles.len()).outcomes.into_iter());
        for SingleWrite { request, .. } in singles {
            let answer = match &mut outcomes {
                Ok(outcomes) => Answer::written(outcomes.take(1).collect()),
                Err(error) => Answer::Write(Err(error.clone())),
            };
            self.finished.push_back(Finished::Answered(Origin::Client(request), answer));
        }
    }

    fn remove(&mut self, number: u64) -> Open {
        let open = *self.open.remove(&number).expect("only open questions end");
        self.singles -= open.askers.singles();
        open
    }

    /// Ends a question that has not failed, and returns it.
    fn finish(&mut self, number: u64, now: Duration) -> Open {
        let open = self.remove(number);
        if open.question.is_counted() {
            let status = self.by_shard.entry(open.shard.clone()).or_default();
            let requests = open.question.requests;
            status.waiting -= requests as usize;
            status.answered += u64::from(requests);
            status.answer_time += now.saturating_sub(open.since) * requests;
        }
        open
    }

    fn fail(&mut self, number: u64, failure: Failure) {
        let open = self.remove(number);
        let status = self.by_shard.entry(open.shard.clone()).or_default();
        let name = open.shard.name().to_owned();
        let (error, count) = match failure {
            Failure::Unreachable => (RequestError::ShardUnreachable(name), &mut status.unreachable),
            Failure::Unanswerable => (RequestError::Unanswerable(name), &mut status.unanswerable),
            Failure::Overloaded => (RequestError::ShardOverloaded(name), &mut status.overloaded),
            Failure::OutcomeUnknown => {
                (RequestError::OutcomeUnknown(name), &mut status.outcome_unknown)
            }
            Failure::ReadOnly if open.may_be_done => {
                (RequestError::ShardReadOnly(name), &mut status.outcome_unknown)
            }
            Failure::ReadOnly => (RequestError::ShardReadOnly(name), &mut status.read_only),
        };
        if open.question.is_counted() {
            status.waiting -= open.question.requests as usize;
            // The reads of a bundle are now asked one by one, and count if they fail again.
            if !open.question.is_bundle_of_reads() {
                *count += u64::from(open.question.requests);
            }
        }
        let is_write = open.question.is_write();
        let answer = if is_write { Answer::Write(Err(error)) } else { Answer::Query(Err(error)) };
        self.hand_out(open, answer);
    }

    /// The next question that has ended.
    pub(crate) fn poll_finished(&mut self) -> Option<Finished> {
        self.finished.pop_front()
    }

    /// The next message to another shard. What clients have asked in one turn leaves together.
    pub(crate) fn poll_message(&mut self) -> Option<(LinkId, Message)> {
        let (&link, route) =
            self.routes.links.iter_mut().find(|(_, route)| !route.unsent.is_empty())?;
        let mut questions = Numbered::new();
        let mut bytes = 0;
        let mut taken = 0;
        for number in &route.unsent {
            if bytes >= FORWARDED_MESSAGE_BYTES {
                break;
            }
            taken += 1;
            // A question may have ended since it was put here, or may have gone to another link.
            if let Some(open) = self.open.get_mut(number)
                && open.link == Some(link)
                && !open.is_sent
            {
                open.is_sent = true;
                bytes += open.question.bytes.len();
                questions.push((*number, open.question.encode(&open.slots)));
            }
        }
        route.unsent.drain(..taken);
        Some((link, Message::Forward { questions }))
    }

    /// The other shards that this node has a link to, or has asked.
    pub(crate) fn shards(&self, now: Duration) -> BTreeMap<Shard, ShardStatus> {
        let mut shards = self.by_shard.clone();
        let routes = self.routes.links.values();
        for route in routes.filter(|route| route.recent_refusal(now).is_none()) {
            shards.entry(route.peer.shard.clone()).or_default().is_reachable = true;
        }
        shards.remove(&self.routes.own);
        shards
    }

    /// How many questions wait for an answer.
    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }
}

/// The question that has these writes.
fn question_of(singles: &[SingleWrite]) -> Question {
    let slots = singles.iter().map(|single| single.slot).collect();
    let question = match singles {
        [single] => Question::write(&single.write, slots),
        all => Question::write(&Writes::joined(all.iter().map(|single| &single.write)), slots),
    };
    question.of_requests(singles.len())
}
