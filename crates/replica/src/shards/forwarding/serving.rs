//! The questions of other shards' clients, which this node answers like those of its own.

use std::collections::{BTreeMap, VecDeque};

use super::Reply;
use crate::cluster::member::LinkId;
use crate::limits::{FORWARDED_ANSWER_BYTES_MAX, FORWARDED_MESSAGE_BYTES};
use crate::message::{Message, Numbered};
use crate::request::id::ForwardedId;

/// Where the reply to a question goes.
#[derive(Clone, Copy)]
pub(crate) struct Asker {
    pub(crate) link: LinkId,
    /// The number that the other node has given to the question.
    pub(crate) number: u64,
}

/// The serving side.
#[derive(Default)]
pub(crate) struct Serving {
    /// The questions that wait, for the disk or for another thread.
    open: BTreeMap<ForwardedId, Asker>,
    /// How many of these questions came on each link.
    open_by_link: BTreeMap<LinkId, usize>,
    /// How many questions ever had to wait.
    begun: u64,
    /// Replies that leave with the next message.
    replies: BTreeMap<LinkId, VecDeque<(u64, Reply)>>,
    /// Whether this node is about to leave, and takes no more questions.
    pub(crate) is_leaving: bool,
}

impl Serving {
    /// A question has come in that must wait. Pass the result to [`Self::answered`].
    pub(crate) fn begin(&mut self, asker: Asker) -> ForwardedId {
        self.begun += 1;
        let id = ForwardedId(self.begun);
        self.open.insert(id, asker);
        *self.open_by_link.entry(asker.link).or_default() += 1;
        id
    }

    /// A question that had to wait has its reply. The reply is dropped if the link has closed meanwhile.
    pub(crate) fn answered(&mut self, id: ForwardedId, reply: Reply) {
        let Some(asker) = self.open.remove(&id) else { return };
        *self.open_by_link.get_mut(&asker.link).expect("the link has an open question") -= 1;
        self.reply(asker, reply);
    }

    /// Sends a reply with the next message.
    pub(crate) fn reply(&mut self, asker: Asker, mut reply: Reply) {
        if matches!(&reply, Reply::Read(answer) if answer.len() > FORWARDED_ANSWER_BYTES_MAX) {
            reply = Reply::Unanswerable;
        }
        self.replies.entry(asker.link).or_default().push_back((asker.number, reply));
    }

    /// A link is closed: nothing more can be replied on it.
    pub(crate) fn closed(&mut self, link: LinkId) {
        self.replies.remove(&link);
        self.open_by_link.remove(&link);
        self.open.retain(|_, asker| asker.link != link);
    }

    /// The next message to another shard.
    pub(crate) fn poll_message(&mut self) -> Option<(LinkId, Message)> {
        let mut entry = self.replies.first_entry()?;
        let (mut replies, mut bytes) = (Numbered::new(), 0);
        while bytes < FORWARDED_MESSAGE_BYTES
            && let Some((number, reply)) = entry.get_mut().pop_front()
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
