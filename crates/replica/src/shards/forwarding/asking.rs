//! The questions of this node's clients to other nodes, until they have their answers.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use likewise_state::slot::Slots;

use super::routes::{Route, Routes, Way};
use super::{Question, Reply, ShardStatus};
use crate::cluster::directory::Directory;
use crate::cluster::member::{LinkId, NodeId};
use crate::cluster::shard::Shard;
use crate::limits::{FORWARDED_MESSAGE_BYTES, FORWARDED_WRITE_TIMEOUT, NOT_WRITABLE_TIME};
use crate::message::{Message, Numbered};
use crate::request::answer::{Answer, Lookup, Read};
use crate::request::error::RequestError;
use crate::request::id::RequestId;
use crate::shards::moving::Moving;

/// The asking side.
pub(crate) struct Asking {
    pub(crate) routes: Routes,
    /// The most open questions to one shard.
    open_max: usize,
    open: BTreeMap<u64, Open>,
    /// Those of them that wait for a handover to end.
    parked: Vec<u64>,
    /// The writes by the time at which they were given to a link. Some have been answered since, or have another link.
    writes: VecDeque<(Duration, u64, LinkId)>,
    /// How many of them each shard has, and what became of the others. Those of streams and of the change feed are not counted: the node limits
    /// them, and their answers take as long as nothing happens.
    by_shard: BTreeMap<Shard, ShardStatus>,
    /// How many questions there ever were.
    asked: u64,
    answers: VecDeque<(RequestId, Answer)>,
}

/// A question without an answer.
struct Open {
    request: RequestId,
    /// The shard that answered for its first slot when it was asked.
    shard: Shard,
    question: Question,
    /// `None` while it is parked.
    link: Option<LinkId>,
    /// Those of its slots that the node on that link is asked about.
    slots: Slots,
    is_sent: bool,
    /// Whether a node may have done it without an answer.
    may_be_done: bool,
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
            answers: VecDeque::new(),
        }
    }

    /// This node or a peer serves other slots than before.
    pub(crate) fn follow(&mut self, moving: &Moving, now: Duration) {
        self.routes.follow(moving, now);
        self.drain(now);
    }

    /// Lets questions follow the slots that have left a node, as far as it has answered the earlier ones.
    fn drain(&mut self, now: Duration) {
        let counted = self.open.values().filter(|it| it.question.is_counted());
        let asked =
            |link| counted.clone().filter(|it| it.link == Some(link)).map(|it| it.slots).collect();
        self.routes.drain(asked, now);
        self.unpark(now);
    }

    fn unpark(&mut self, now: Duration) {
        std::mem::take(&mut self.parked).into_iter().for_each(|number| self.route(number, now));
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

    /// The node that has a question will not answer it. If it may have done a write that must not be done twice, the
    /// outcome stays unknown.
    fn ask_again(&mut self, number: u64, now: Duration) {
        let open = self.open.get_mut(&number).expect("only open questions are asked again");
        open.may_be_done |= open.is_sent && open.question.is_write();
        match open.may_be_done && !open.question.is_repeatable {
            true => self.fail(number, Failure::OutcomeUnknown),
            false => self.route(number, now),
        }
    }

    /// Gives up on nodes that don't answer a write: their disks hang, while their links live.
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
    pub(crate) fn ask(&mut self, request: RequestId, question: Question, now: Duration) {
        let layout = self.routes.directory.layout();
        let first = question.slots.iter().next();
        let shard = first.map_or(&self.routes.own, |slot| layout.shards.holder(slot)).clone();
        let status = self.by_shard.entry(shard.clone()).or_default();
        let is_overloaded = question.is_counted() && status.waiting >= self.open_max;
        status.waiting += usize::from(question.is_counted());
        self.asked += 1;
        let open = Open {
            request,
            shard,
            slots: *question.slots,
            question,
            link: None,
            is_sent: false,
            may_be_done: false,
            since: now,
        };
        self.open.insert(self.asked, open);
        if is_overloaded {
            return self.fail(self.asked, Failure::Overloaded);
        }
        self.route(self.asked, now);
    }

    /// Gives a question to the node that answers for its first slot.
    fn route(&mut self, number: u64, now: Duration) {
        let open = self.open.get_mut(&number).expect("only open questions are routed");
        (open.link, open.is_sent) = (None, false);
        let (open, routes) = (&self.open[&number], &self.routes);
        let (all, is_write) = (*open.question.slots, open.question.is_write());
        let (way, slots) = match (open.question.node, all.iter().next()) {
            (None, Some(first)) => {
                let mut plan = routes.plan(all, now).into_iter();
                match plan.find(|(_, slots)| slots.contains(first)).expect("each slot has a way") {
                    // The slots of a shard may be chosen at several of its nodes.
                    (Way::Link(link), _)
                        if open.question.is_whole
                            && routes.links[&link].held.serving.includes(&all) =>
                    {
                        (Way::Link(link), all)
                    }
                    part => part,
                }
            }
            (node, _) => {
                let is_it =
                    |it: &Route| Some(it.peer.node) == node && it.held.serving.includes(&all);
                let found = routes.links.iter().rfind(|(_, route)| is_it(route));
                (found.map_or(Way::Nowhere, |(&link, _)| Way::Link(link)), all)
            }
        };
        if routes.must_wait(way, &slots) && (way != Way::Nowhere || open.question.node.is_none()) {
            return self.parked.push(number);
        }
        // A refusal from before the question may be outdated: a rolling update stops a node as soon as the previous one is
        // ready. If the best node has refused since then, all of them have.
        let has_refused = |link| routes.links[&link].recent_refusal(now) >= Some(open.since);
        match way {
            Way::Link(link) if !has_refused(link) && (!is_write || slots == all) => {
                self.send(number, link, slots, now)
            }
            _ if open.may_be_done => self.fail(number, Failure::OutcomeUnknown),
            Way::Here => self.finish(number, Answer::Query(Ok(Lookup::ReadHere)), now),
            _ if is_write && slots != all => {
                self.finish(number, Answer::Query(Ok(Lookup::ReadHere)), now)
            }
            Way::Link(_) | Way::Nowhere => self.fail(number, Failure::Unreachable),
        }
    }

    fn send(&mut self, number: u64, link: LinkId, slots: Slots, now: Duration) {
        let open = self.open.get_mut(&number).expect("only open questions are sent");
        if open.question.node.is_none() {
            self.routes.choose(link, &slots, now);
        }
        let route = self.routes.links.get_mut(&link).expect("only open links are chosen");
        if open.question.is_write() {
            if !route.can_write(now) {
                return self.fail(number, Failure::ReadOnly);
            }
            self.writes.push_back((now, number, link));
        }
        (open.link, open.slots) = (Some(link), slots);
        route.unsent.push(number);
    }

    /// Replies have come in. False if one is to a question that this node has not sent.
    pub(crate) fn replied(&mut self, link: LinkId, replies: &Numbered, now: Duration) -> bool {
        let is_draining = self.routes.is_draining(link);
        let are_valid = replies.iter().all(|(number, reply)| {
            let open = self.open.get(number).filter(|open| open.link == Some(link) && open.is_sent);
            let Some(open) = open else {
                // The node was too slow, and the question has gone to another one.
                return *number <= self.asked;
            };
            let is_write = open.question.is_write();
            match Reply::decode(reply) {
                Some(Reply::Read(answer)) if !is_write => {
                    let read = Box::new(Read { slots: open.slots, answer });
                    self.finish(*number, Answer::Query(Ok(Lookup::Answered(read))), now)
                }
                Some(Reply::Written(outcomes)) if is_write => {
                    self.finish(*number, Answer::written(outcomes), now)
                }
                Some(Reply::Overloaded) => self.fail(*number, Failure::Overloaded),
                Some(Reply::NotReady) => {
                    self.routes.give_up(link, now, |route| route.refused_at = Some(now));
                    self.route(*number, now);
                }
                Some(Reply::Moved) => self.route(*number, now),
                Some(Reply::Unavailable) => {
                    self.send_no_writes(link, now);
                    self.ask_again(*number, now);
                }
                // A later release has other replies. The links must live through an update.
                Some(Reply::Read(_) | Reply::Written(_) | Reply::Unanswerable) | None => {
                    let why =
                        if is_write { Failure::OutcomeUnknown } else { Failure::Unanswerable };
                    self.fail(*number, why);
                }
            }
            true
        });
        if is_draining {
            self.drain(now);
        }
        are_valid
    }

    /// The node at the other end of a link can't write to its disk. If no other node can, it still gets the reads.
    fn send_no_writes(&mut self, link: LinkId, now: Duration) {
        self.routes.give_up(link, now, |route| route.not_writable_until = now + NOT_WRITABLE_TIME);
    }

    fn finish(&mut self, number: u64, answer: Answer, now: Duration) {
        let Some(open) = self.open.remove(&number) else { return };
        if open.question.is_counted() {
            let status = self.by_shard.entry(open.shard.clone()).or_default();
            status.waiting -= 1;
            status.answered += 1;
            status.answer_time += now.saturating_sub(open.since);
        }
        self.answers.push_back((open.request, answer));
    }

    fn fail(&mut self, number: u64, failure: Failure) {
        let Some(open) = self.open.remove(&number) else { return };
        let status = self.by_shard.entry(open.shard.clone()).or_default();
        let name = open.shard.name().to_owned();
        let (error, count) = match failure {
            Failure::Unreachable => (RequestError::ShardUnreachable(name), &mut status.unreachable),
            Failure::Unanswerable => (RequestError::Unanswerable(name), &mut status.unreachable),
            Failure::Overloaded => (RequestError::ShardOverloaded(name), &mut status.overloaded),
            Failure::OutcomeUnknown => {
                (RequestError::OutcomeUnknown(name), &mut status.outcome_unknown)
            }
            Failure::ReadOnly => (RequestError::ShardReadOnly(name), &mut status.outcome_unknown),
        };
        if open.question.is_counted() {
            status.waiting -= 1;
            *count += 1;
        }
        let is_write = open.question.is_write();
        let answer = if is_write { Answer::Write(Err(error)) } else { Answer::Query(Err(error)) };
        self.answers.push_back((open.request, answer));
    }

    /// The next answer, with its request. Writes that have to be divided anew get that of a read that is to be asked again.
    pub(crate) fn poll_answer(&mut self) -> Option<(RequestId, Answer)> {
        self.answers.pop_front()
    }

    /// The next message to another shard. What clients have asked in one turn leaves together.
    pub(crate) fn poll_message(&mut self) -> Option<(LinkId, Message)> {
        let (&link, route) =
            self.routes.links.iter_mut().find(|(_, route)| !route.unsent.is_empty())?;
        let (mut questions, mut bytes, mut taken) = (Numbered::new(), 0, 0);
        for number in &route.unsent {
            if bytes >= FORWARDED_MESSAGE_BYTES {
                break;
            }
            taken += 1;
            if let Some(open) =
                self.open.get_mut(number).filter(|it| it.link == Some(link) && !it.is_sent)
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
        for route in self.routes.links.values().filter(|it| it.recent_refusal(now).is_none()) {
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
