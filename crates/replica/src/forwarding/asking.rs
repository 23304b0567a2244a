//! The questions of this node's clients to other shards, and the nodes there that get them.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use likewise_state::mistake;
use likewise_state::sketch::salted;

use super::{Question, Reply, ShardStatus};
use crate::error::RequestError;
use crate::limits::{
    FORWARDED_MESSAGE_BYTES, FORWARDED_WRITE_TIMEOUT, NOT_READY_TIME, NOT_WRITABLE_TIME,
};
use crate::member::{LinkId, NodeId};
use crate::message::{Message, Numbered};
use crate::output::Answer;
use crate::shards::{ONLY_SHARD, OwnShard, Shard};
use crate::write::RequestId;

/// The asking side.
pub(crate) struct Asking {
    me: NodeId,
    own: Option<OwnShard>,
    /// The most open questions to one shard.
    open_max: usize,
    /// The links that this node has opened to other nodes.
    routes: BTreeMap<LinkId, Route>,
    /// The link over which each shard gets its questions.
    chosen: BTreeMap<Shard, LinkId>,
    open: BTreeMap<u64, Open>,
    /// The writes by the time at which they were given to a link. Some have been answered since, or have another link.
    writes: VecDeque<(Duration, u64, LinkId)>,
    /// How many of them each shard has, and what became of the others. Those of streams and of the change feed are not counted: the node limits
    /// them, and their answers take as long as nothing happens.
    by_shard: BTreeMap<Shard, ShardStatus>,
    /// How many questions there ever were.
    asked: u64,
    answers: VecDeque<(RequestId, usize, Answer)>,
}

/// A link to another node.
struct Route {
    node: NodeId,
    shard: Shard,
    /// When the node last replied that it is not ready.
    refused_at: Option<Duration>,
    /// Until when it gets no writes.
    not_writable_until: Duration,
    /// Questions that leave with the next message.
    unsent: Vec<u64>,
}

impl Route {
    /// When the node replied that it is not ready, if that was within [`NOT_READY_TIME`].
    fn recent_refusal(&self, now: Duration) -> Option<Duration> {
        self.refused_at.filter(|&at| now < at + NOT_READY_TIME)
    }

    fn can_write(&self, now: Duration) -> bool {
        self.not_writable_until <= now
    }
}

/// A question without an answer.
struct Open {
    request: RequestId,
    part: usize,
    shard: Shard,
    question: Question,
    link: LinkId,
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
    pub(crate) fn new(me: NodeId, own: Option<OwnShard>, open_max: usize) -> Self {
        Self {
            me,
            own,
            open_max,
            routes: BTreeMap::new(),
            chosen: BTreeMap::new(),
            open: BTreeMap::new(),
            writes: VecDeque::new(),
            by_shard: BTreeMap::new(),
            asked: 0,
            answers: VecDeque::new(),
        }
    }

    /// This node has opened a link.
    pub(crate) fn opened(&mut self, link: LinkId, node: NodeId, shard: Shard) {
        let route = Route {
            node,
            shard,
            refused_at: None,
            not_writable_until: Duration::ZERO,
            unsent: Vec::new(),
        };
        self.routes.insert(link, route);
    }

    /// A link is closed.
    pub(crate) fn closed(&mut self, link: LinkId, now: Duration) {
        if self.routes.remove(&link).is_none() {
            return;
        }
        self.chosen.retain(|_, chosen| *chosen != link);
        let lost = self.open.iter().filter(|(_, open)| open.link == link);
        let lost: Vec<u64> = lost.map(|(&number, _)| number).collect();
        lost.into_iter().for_each(|number| self.ask_again(number, now));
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
    pub(crate) fn expire(&mut self, now: Duration) {
        while let Some(&(since, number, link)) = self.writes.front() {
            let is_open = self.open.get(&number).is_some_and(|open| open.link == link);
            if is_open && now < since + FORWARDED_WRITE_TIMEOUT {
                return;
            }
            self.writes.pop_front();
            if is_open {
                self.send_no_writes(link, now);
                self.ask_again(number, now);
            }
        }
    }

    /// When to call [`Self::expire`].
    pub(crate) fn next_deadline(&self) -> Option<Duration> {
        self.writes.front().map(|(since, ..)| *since + FORWARDED_WRITE_TIMEOUT)
    }

    /// A client asks another shard.
    pub(crate) fn ask(
        &mut self,
        request: RequestId,
        part: usize,
        shard: Shard,
        question: Question,
        now: Duration,
    ) {
        let status = self.by_shard.entry(shard).or_default();
        let is_overloaded = !question.may_wait() && status.waiting >= self.open_max;
        status.waiting += usize::from(!question.may_wait());
        self.asked += 1;
        let open = Open {
            request,
            part,
            shard,
            question,
            link: LinkId(0),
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

    /// Gives a question to the chosen node of its shard.
    fn route(&mut self, number: u64, now: Duration) {
        let Open { shard, ref question, may_be_done, since, .. } = self.open[&number];
        let is_write = question.is_write();
        let link = match question.node {
            Some(node) => self.link_to(node, since, now),
            None => self.choose(shard, is_write, since, now),
        };
        let link = match link {
            Ok(link) => link,
            Err(Failure::Unreachable) if may_be_done => {
                return self.fail(number, Failure::OutcomeUnknown);
            }
            Err(failure) => return self.fail(number, failure),
        };
        let open = self.open.get_mut(&number).expect("it was just looked up");
        (open.link, open.is_sent) = (link, false);
        self.routes.get_mut(&link).expect("only open links are chosen").unsent.push(number);
        if is_write {
            self.writes.push_back((now, number, link));
        }
    }

    /// The link to one node, unless the node has refused a question that has waited `since` then.
    fn link_to(&self, node: NodeId, since: Duration, now: Duration) -> Result<LinkId, Failure> {
        let is_open = |route: &Route| route.recent_refusal(now).is_none_or(|at| at < since);
        let found = self.routes.iter().rfind(|(_, route)| route.node == node && is_open(route));
        found.map(|(&link, _)| link).ok_or(Failure::Unreachable)
    }

    /// The link to the chosen node of a shard, for a read or write that has waited `since` then.
    fn choose(
        &mut self,
        shard: Shard,
        is_write: bool,
        since: Duration,
        now: Duration,
    ) -> Result<LinkId, Failure> {
        let chosen = self.chosen.get(&shard).copied();
        mistake!("a node asks another one each time" => let chosen = None);
        let link = chosen.or_else(|| self.best(shard, now)).ok_or(Failure::Unreachable)?;
        let route = &self.routes[&link];
        // A refusal from before the question may be outdated: a rolling update stops a node as soon as the previous one is
        // ready. If the best node has refused since then, all of them have.
        if route.recent_refusal(now).is_some_and(|at| at >= since) {
            return Err(Failure::Unreachable);
        }
        self.chosen.insert(shard, link);
        match is_write && !route.can_write(now) {
            true => Err(Failure::ReadOnly),
            false => Ok(link),
        }
    }

    /// The link to the node of a shard that is most likely to answer: one without a refusal, or else with the oldest. Each
    /// node breaks ties in another order.
    fn best(&self, shard: Shard, now: Duration) -> Option<LinkId> {
        let salt = self.me.0;
        mistake!("a node asks another one each time" => let salt = salt ^ self.asked);
        let rank =
            |it: &Route| (it.recent_refusal(now), !it.can_write(now), salted(it.node.0, salt));
        mistake!("the holder of a post depends on who is alive" =>
            return self.routes.iter().filter(|(_, it)| Some(it.shard) != self.own.as_ref().map(|own| own.shard)).min_by_key(|(_, route)| rank(route)).map(|(&link, _)| link));
        let routes = self.routes.iter().filter(|(_, route)| route.shard == shard);
        routes.min_by_key(|(_, route)| rank(route)).map(|(&link, _)| link)
    }

    /// Replies have come in. False if one is to a question that this node has not sent.
    pub(crate) fn replied(&mut self, link: LinkId, replies: &Numbered, now: Duration) -> bool {
        replies.iter().all(|(number, reply)| {
            let open = self.open.get(number).filter(|open| open.link == link && open.is_sent);
            let Some(open) = open else {
                // The node was too slow, and the question has gone to another one.
                return *number <= self.asked;
            };
            let is_write = open.question.is_write();
            match Reply::decode(reply) {
                Some(Reply::Read(answer)) if !is_write => {
                    self.finish(*number, Answer::Query(Ok(answer)), now)
                }
                Some(Reply::Written(outcomes)) if is_write => {
                    self.finish(*number, Answer::written(outcomes), now)
                }
                Some(Reply::Overloaded) => self.fail(*number, Failure::Overloaded),
                Some(Reply::NotReady) => {
                    self.avoid(link, now);
                    self.route(*number, now);
                }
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
        })
    }

    /// The node at the other end of a link is not ready. It gets new questions only if no other node is.
    fn avoid(&mut self, link: LinkId, now: Duration) {
        self.chosen.retain(|_, chosen| *chosen != link);
        if let Some(route) = self.routes.get_mut(&link) {
            route.refused_at = Some(now);
        }
    }

    /// The node at the other end of a link can't write to its disk. If no other node can, it still gets the reads.
    fn send_no_writes(&mut self, link: LinkId, now: Duration) {
        self.chosen.retain(|_, chosen| *chosen != link);
        if let Some(route) = self.routes.get_mut(&link) {
            route.not_writable_until = now + NOT_WRITABLE_TIME;
        }
    }

    fn finish(&mut self, number: u64, answer: Answer, now: Duration) {
        let Some(open) = self.open.remove(&number) else { return };
        if !open.question.may_wait() {
            let status = self.by_shard.entry(open.shard).or_default();
            status.waiting -= 1;
            status.answered += 1;
            status.answer_time += now.saturating_sub(open.since);
        }
        self.answers.push_back((open.request, open.part, answer));
    }

    fn fail(&mut self, number: u64, failure: Failure) {
        let Some(open) = self.open.remove(&number) else { return };
        let status = self.by_shard.entry(open.shard).or_default();
        let name = self.own.as_ref().map_or(ONLY_SHARD, |own| own.list.name(open.shard)).to_owned();
        let (error, count) = match failure {
            Failure::Unreachable => (RequestError::ShardUnreachable(name), &mut status.unreachable),
            Failure::Unanswerable => (RequestError::Unanswerable(name), &mut status.unreachable),
            Failure::Overloaded => (RequestError::ShardOverloaded(name), &mut status.overloaded),
            Failure::OutcomeUnknown => {
                (RequestError::OutcomeUnknown(name), &mut status.outcome_unknown)
            }
            Failure::ReadOnly => (RequestError::ShardReadOnly(name), &mut status.outcome_unknown),
        };
        if !open.question.may_wait() {
            status.waiting -= 1;
            *count += 1;
        }
        let is_write = open.question.is_write();
        let answer = if is_write { Answer::Write(Err(error)) } else { Answer::Query(Err(error)) };
        self.answers.push_back((open.request, open.part, answer));
    }

    /// The next answer, with its request and the number of the part.
    pub(crate) fn poll_answer(&mut self) -> Option<(RequestId, usize, Answer)> {
        self.answers.pop_front()
    }

    /// The next message to another shard. What clients have asked in one turn leaves together.
    pub(crate) fn poll_message(&mut self) -> Option<(LinkId, Message)> {
        let (&link, route) = self.routes.iter_mut().find(|(_, route)| !route.unsent.is_empty())?;
        let (mut questions, mut bytes, mut taken) = (Numbered::new(), 0, 0);
        for number in &route.unsent {
            if bytes >= FORWARDED_MESSAGE_BYTES {
                break;
            }
            taken += 1;
            if let Some(open) = self.open.get_mut(number).filter(|open| open.link == link) {
                open.is_sent = true;
                bytes += open.question.bytes.len();
                questions.push((*number, open.question.bytes.clone()));
            }
        }
        route.unsent.drain(..taken);
        Some((link, Message::Forward { questions }))
    }

    /// The node that a shard's questions go to at present.
    pub(crate) fn chosen_node(&self, shard: Shard) -> Option<NodeId> {
        let link = self.chosen.get(&shard)?;
        Some(self.routes.get(link)?.node)
    }

    /// The other shards that this node has a link to, or has asked.
    pub(crate) fn shards(&self, now: Duration) -> BTreeMap<Shard, ShardStatus> {
        let mut shards = self.by_shard.clone();
        for route in self.routes.values().filter(|route| route.recent_refusal(now).is_none()) {
            shards.entry(route.shard).or_default().is_reachable = true;
        }
        shards.retain(|&shard, _| self.own.as_ref().is_some_and(|own| own.shard != shard));
        shards
    }

    /// How many questions wait for an answer.
    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }
}
