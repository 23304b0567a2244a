//! The questions of other shards' clients, which this node answers like those of its own.

use std::collections::{BTreeMap, VecDeque};

use super::Reply;
use crate::cluster::member::LinkId;
use crate::limits::{FORWARDED_ANSWER_BYTES_MAX, FORWARDED_MESSAGE_BYTES};
use crate::message::{Message, Numbered};
use crate::output::Output;
use crate::request::id::RequestId;

/// This bit marks the requests that come from another shard. Those of this node's clients never set it.
const FORWARDED: u64 = 1 << 63;

/// The serving side.
#[derive(Default)]
pub(crate) struct Serving {
    /// The link and the number of each question that is being answered, and how often slots had left before it.
    open: BTreeMap<RequestId, (LinkId, u64, u64)>,
    /// How many of them came on each link.
    open_by_link: BTreeMap<LinkId, usize>,
    /// How many requests there ever were.
    requests: u64,
    /// Replies that leave with the next message.
    replies: BTreeMap<LinkId, VecDeque<(u64, Reply)>>,
    /// Long reads for other threads.
    pub(crate) reads: VecDeque<Output>,
    /// Whether this node is about to leave, and takes no more questions.
    pub(crate) is_leaving: bool,
}

impl Serving {
    /// A question came in that takes a while. Its answer comes under this request.
    pub(crate) fn begin(&mut self, (link, number): (LinkId, u64), departures: u64) -> RequestId {
        self.requests += 1;
        let request = RequestId(FORWARDED | self.requests);
        self.open.insert(request, (link, number, departures));
        *self.open_by_link.entry(link).or_default() += 1;
        request
    }

    /// Whether a request is of another shard.
    pub(crate) const fn is_forwarded(request: RequestId) -> bool {
        request.0 & FORWARDED != 0
    }

    /// A request has its answer.
    pub(crate) fn answered(&mut self, request: RequestId, reply: Reply, departures: u64) {
        let Some((link, number, before)) = self.open.remove(&request) else { return };
        let is_void = matches!(reply, Reply::Read(_)) && before != departures;
        let reply = if is_void { Reply::Moved } else { reply };
        *self.open_by_link.entry(link).or_insert(1) -= 1;
        self.reply(link, number, reply);
    }

    pub(crate) fn reply(&mut self, link: LinkId, number: u64, mut reply: Reply) {
        if matches!(&reply, Reply::Read(answer) if answer.len() > FORWARDED_ANSWER_BYTES_MAX) {
            reply = Reply::Unanswerable;
        }
        self.replies.entry(link).or_default().push_back((number, reply));
    }

    /// A link is closed: nothing more can be replied on it.
    pub(crate) fn closed(&mut self, link: LinkId) {
        self.replies.remove(&link);
        self.open_by_link.remove(&link);
        self.open.retain(|_, (of, ..)| *of != link);
    }

    /// The next message to another shard.
    pub(crate) fn poll_message(&mut self) -> Option<(LinkId, Message)> {
        let mut entry = self.replies.first_entry()?;
        let (mut replies, mut bytes) = (Numbered::new(), 0);
        while let Some((number, reply)) =
            entry.get_mut().pop_front_if(|_| bytes < FORWARDED_MESSAGE_BYTES)
        {
            let reply = reply.encode();
            bytes += reply.len();
            replies.push((number, reply.into()));
        }
        let link = *entry.key();
        if entry.get().is_empty() {
            entry.remove();
        }
        Some((link, Message::Forwarded { replies }))
    }

    /// How many questions of one link are being answered.
    pub(crate) fn open_on(&self, link: LinkId) -> usize {
        self.open_by_link.get(&link).copied().unwrap_or(0)
    }

    /// How many questions are being answered.
    pub(crate) fn len(&self) -> usize {
        self.open.len()
    }
}
