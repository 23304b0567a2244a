//! What shards send each other inside of their messages: queries, writes, and the replies to both.

use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::member::{Direction, LinkId, NodeId, Peer};
use likewise_replica::cluster::shard::{OwnShard, Shards};
use likewise_replica::input::Input;
use likewise_replica::message::Message;
use likewise_replica::output::Output;
use likewise_replica::replica::Replica;
use likewise_replica::request::answer::{Answer, Lookup};
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::Writes;
use likewise_replica::shards::forwarding::Question;
use likewise_replica::shards::query::{self, entries};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::slot::Slots;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};

use crate::state::{STATE_BYTES, STATE_FACTOR};
use crate::{Bound, FuzzTarget};

/// [`shard_payload`]
pub const SHARD_PAYLOAD: FuzzTarget = FuzzTarget {
    name: "shard_payload",
    run: shard_payload,
    seeds,
    // A few bytes can ask for 100,000 random users, in a list that doubles.
    bound: Bound { constant: STATE_BYTES + (8 << 20), factor: 2 * STATE_FACTOR },
    slowness: 4,
};

const OUTGOING: LinkId = LinkId(0);
const INCOMING: LinkId = LinkId(1);

/// A ready node of one shard, with links to a node of the other.
struct Node {
    state: Arc<State>,
    replica: Replica,
    /// The slots of the other shard.
    others: Slots,
    /// How many replies it has sent, links it has closed, and answers its clients have got.
    replies: usize,
    closed: usize,
    answers: usize,
}

/// A like of the post that the seeds ask about.
fn like(user: &str) -> Like<'_> {
    Like::new("post", "heart", user).expect("the ids are valid")
}

impl Node {
    fn new() -> Self {
        let state = Arc::new(State::new(Keys::for_tests()));
        for (user, at) in [("al", 0), ("ann", 1_772_352_900), ("bob", 1_772_352_901)] {
            let value = Value::new(CausalLength::LIKED_ONCE, Time::new(at));
            let _ = state.raise(like(user), |_| Some(value));
        }
        let list = Shards::new(["a", "b"].map(str::to_owned)).expect("the names differ");
        let [own, other] = match list.owner(state.slot(like("al").post)).name() {
            "a" => ["a", "b"],
            _ => ["b", "a"],
        };
        let others = list.slots(&other.into());
        let own = OwnShard { list: Some(list), shard: own.into() };
        let replica = Replica::new(NodeId(9), state.clone()).with_shard(NodeId(9), &own, None);
        let mut node = Self { state, replica, others, replies: 0, closed: 0, answers: 0 };
        node.handle(Input::Alone);
        for (link, direction) in [(OUTGOING, Direction::Outgoing), (INCOMING, Direction::Incoming)]
        {
            let peer = Peer { shard: other.into(), ..Peer::named(NodeId(1), "b-1") };
            node.handle(Input::LinkOpened { link, peer, direction });
        }
        node
    }

    fn receive(&mut self, link: LinkId, message: &Message) {
        self.handle(Input::Received { link, message: message.encode() });
    }

    fn handle(&mut self, input: Input) {
        self.replica.handle(input, Duration::ZERO);
        while let Some(output) = self.replica.poll_output() {
            match output {
                Output::Persist { batch, .. } => self.handle(Input::Persisted { batch }),
                Output::Read { request, query, slots } => {
                    let answer = query::answer(&query, &self.state, &slots, true);
                    // A request to the node gets an empty answer.
                    let answer =
                        answer.expect("the replica has read the query").unwrap_or_default();
                    self.handle(Input::Read { request, answer });
                }
                Output::Send { message, .. } => {
                    let message = Message::decode(&message).expect("the message is valid");
                    self.replies += usize::from(matches!(message, Message::Forwarded { .. }));
                }
                Output::Close { .. } => self.closed += 1,
                Output::Answer { answer, .. } => {
                    self.answers += 1;
                    if let Answer::Query(Ok(Lookup::Answered(read))) = answer {
                        for (_, _, is_answer) in query::rows() {
                            is_answer(&read.answer);
                        }
                    }
                }
                Output::Applied { .. } => {}
            }
        }
    }
}

/// As a question, the bytes get one reply, or close the link and change nothing. As the reply to a query and to a write, they
/// never close the link, and each client gets one answer.
pub fn shard_payload(data: &[u8]) {
    let mut node = Node::new();
    let before = node.state.root_digest();
    node.receive(INCOMING, &Message::Forward { questions: vec![(1, data.into())] });
    assert_eq!(node.replies + node.closed, 1, "a question has one effect");
    let is_valid = std::mem::take(&mut node.closed) == 0;
    assert!(is_valid || node.state.root_digest() == before, "an invalid question was written");

    let question = Question::read(&entries::CountAll, node.others);
    node.handle(Input::Ask { request: RequestId(1), question });
    let mut writes = Writes::default();
    writes.push_floor(Floor::User(like("ann").user), FloorChange::Clear, 1_000);
    node.handle(Input::Write { request: RequestId(2), writes });
    let replies = vec![(1, data.into()), (2, data.into())];
    node.receive(OUTGOING, &Message::Forwarded { replies });
    node.handle(Input::LinkClosed { link: OUTGOING });
    assert_eq!((node.answers, node.closed), (2, 0), "answers to clients, and closed links");
}

/// The golden bytes of every payload.
fn seeds() -> Vec<Vec<u8>> {
    let golden = include_str!("../../../crates/replica/tests/it/golden/payloads.txt");
    let bytes = |hex: &str| {
        let byte = |at: usize| u8::from_str_radix(&hex[at..at + 2], 16).expect("it is hexadecimal");
        (0..hex.len()).step_by(2).map(byte).collect()
    };
    golden.lines().flat_map(|line| line.split(' ').skip(1)).map(bytes).collect()
}
