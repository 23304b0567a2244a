//! The change feed at a node: it asks the followed nodes for its consumers, and answers when it is followed.
//!
//! [`likewise_changes`] decides everything. This file adds the threads, the waits and the network.

use std::time::Duration;

use likewise_changes::answer::{Answer, Draft};
use likewise_changes::page::FeedPage;
use likewise_changes::question::{FeedProgress, Followed, Question, Read};
use likewise_changes::request::Request;
use likewise_replica::cluster::directory::Layout;
use likewise_replica::cluster::member::NodeId;
use likewise_replica::request::answer::Lookup;
use likewise_replica::shards::forwarding;
use likewise_replica::shards::query::decode_answer;
use likewise_replica::shards::query::node_request::NodeRequest;
use likewise_state::slot::Slots;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::Node;

/// How long a node may take for an answer. Then its shard counts as unavailable, because its disk may hang.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// The longest wait of one question. A question stays open when another shard has changes first, and an unavailable shard
/// is tried again after this time.
const WAIT_STEP: Duration = Duration::from_millis(250);

/// The [work](likewise_state::query::Query::work) of reading or writing a page: it goes to a blocking thread, in the first lane.
pub const PAGE_WORK: u64 = 30_000;

impl Node {
    /// Whether it has a link with any other node.
    #[must_use]
    pub fn has_links(&self) -> bool {
        !self.0.cluster.lock().peers.is_empty()
    }

    /// Asks the shards of a layout for the next page of a consumer. `is_standalone` tells that there is no other node to wait for.
    pub async fn read_page(
        &self,
        layout: &Layout,
        request: Request,
        is_standalone: bool,
    ) -> FeedPage {
        let mut asked = JoinSet::new();
        for (shard, (_, slots)) in layout.shards.iter().enumerate() {
            let (node, request) = (self.clone(), request.clone());
            asked.spawn(async move {
                (shard, node.read_shard(&request, (shard, slots), is_standalone).await)
            });
        }
        let mut answers = asked.join_all().await;
        answers.sort_by_key(|&(shard, _)| shard);
        request.finish(answers.into_iter().map(|(_, answer)| answer).collect())
    }

    /// Waits until a shard may have changes after a page, for a part of this time.
    pub async fn wait_after(&self, layout: &Layout, page: &FeedPage, time: Duration) {
        let (mut waits, time) = (JoinSet::new(), time.min(WAIT_STEP));
        for (shard, followed, progress) in page.followed() {
            let node = self.clone();
            let slots = layout.shards.iter().nth(shard).map_or(Slots::NONE, |(_, slots)| slots);
            waits.spawn(async move {
                let question = Question::Wait(progress, time);
                if followed == node.0.me {
                    node.wait_here(progress, time).await;
                    return;
                }
                if node.ask_node(followed, question, slots).await.is_none() {
                    sleep(time).await;
                }
            });
        }
        if waits.is_empty() {
            return sleep(time).await;
        }
        let _ = timeout(time, waits.join_next()).await;
    }

    async fn read_shard(
        &self,
        request: &Request,
        (shard, slots): (usize, Slots),
        is_standalone: bool,
    ) -> Option<Answer> {
        let (followed, question) = request.question(shard);
        if let Some(answer) = self.read_at_node(slots, followed, question).await {
            return Some(answer);
        }
        let followed = followed?;
        let is_gone = self.is_removed(followed, is_standalone) || self.is_replaced(followed);
        self.read_at_node(slots, None, request.second_question(shard, is_gone)?).await
    }

    /// Asks one node, or else any ready node that has the slots.
    async fn read_at_node(
        &self,
        slots: Slots,
        node: Option<Followed>,
        read: Read,
    ) -> Option<Answer> {
        match node {
            Some(node) if node.id == self.0.me.id => {
                self.begin_read(slots.iter())?.finish(self.answer_here(read, slots).await)?
            }
            Some(node) => Answer::decode(&self.ask_node(node, Question::Read(read), slots).await?),
            None => timeout(ANSWER_TIMEOUT, self.read_anywhere(slots, read)).await.ok()?,
        }
    }

    /// Reads here if this node has the slots, and else asks a node that has them. Starts again if they move meanwhile.
    async fn read_anywhere(&self, slots: Slots, read: Read) -> Option<Answer> {
        loop {
            if let Some(local) = self.begin_read(slots.iter()) {
                if let Some(answer) = local.finish(self.answer_here(read, slots).await) {
                    return answer;
                }
                continue;
            }
            let question = to_forward(&Question::Read(read), slots);
            if let Lookup::Answered(read) = self.forward_waiting(question).await.ok()? {
                return Answer::decode(&encoded_page(&read.answer)?);
            }
        }
    }

    /// Asks one other node, and returns its encoded answer.
    async fn ask_node(&self, node: Followed, question: Question, slots: Slots) -> Option<Vec<u8>> {
        let question = to_forward(&question, slots).to(NodeId(node.id));
        match timeout(ANSWER_TIMEOUT, self.forward_waiting(question)).await {
            Ok(Ok(Lookup::Answered(read))) => encoded_page(&read.answer),
            _ => None,
        }
    }

    /// Whether a node has left at an operator's request, or was forgotten. A node of a cluster that has no link may only be
    /// unaware of the followed node.
    fn is_removed(&self, followed: Followed, is_standalone: bool) -> bool {
        let knows_members = is_standalone || self.has_links();
        let members = self.0.members.lock();
        match members.iter().find(|member| member.identity.node.0 == followed.id) {
            Some(member) => !member.is_expected(),
            None => knows_members && followed != self.0.me,
        }
    }

    fn is_replaced(&self, followed: Followed) -> bool {
        let peers = &self.0.cluster.lock().peers;
        let peers = peers.iter().map(|link| Followed::new(link.peer.node.0, &link.peer.name));
        peers.chain([self.0.me]).any(|other| followed.is_replaced_by(other))
    }

    /// Answers an encoded question of another node.
    pub(super) async fn answer_for_feed(&self, question: &[u8], slots: Slots) -> Option<Vec<u8>> {
        match Question::decode(question)? {
            Question::Read(read) => Some(self.answer_here(read, slots).await?.encode()),
            Question::Wait(progress, time) => {
                self.wait_here(progress, time.min(WAIT_STEP)).await;
                Some(Vec::new())
            }
        }
    }

    /// `None` if this node can't read its journal, or can't write to it.
    async fn answer_here(&self, read: Read, slots: Slots) -> Option<Answer> {
        let log = self.0.log.clone();
        let draft =
            self.scan(PAGE_WORK, move |state| Draft::read(&read, &*log, state, &slots)).await;
        let draft =
            draft.inspect_err(|error| tracing::warn!(%error, "the change feed waits")).ok()?;
        // The draft has values from the memory, which may not be in the journal yet. A consumer must not get a value that a
        // crash could take back.
        timeout(ANSWER_TIMEOUT, self.barrier()).await.ok()?.ok()?;
        if let Some(reason) = &draft.lost {
            tracing::warn!(%reason, "a consumer of the change feed gets a replay");
        }
        Some(draft.finish(&*self.0.log, self.0.me))
    }

    async fn wait_here(&self, progress: FeedProgress, time: Duration) {
        let mut watcher = self.stream_log().watch();
        let changed = async {
            while progress.has_reached(self.0.log.end()) && !self.is_draining() {
                watcher.changed().await.expect("the node keeps the sender");
            }
        };
        let _ = timeout(time, changed).await;
    }
}

fn to_forward(question: &Question, slots: Slots) -> forwarding::Question {
    forwarding::Question::request(&NodeRequest::Changes(&question.encode()), slots)
}

/// The page in the answer of another node, unless that node had none to give.
fn encoded_page(answer: &[u8]) -> Option<Vec<u8>> {
    decode_answer(answer).ok()?
}
