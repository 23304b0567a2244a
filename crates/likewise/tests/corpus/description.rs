//! Describes the content of frames as text. The text is stored next to the recorded frames, so its format never
//! changes. That is why it does not use the `Debug` format of the product's types.

use likewise_node::fuzz;
use likewise_replica::cluster::identities::VoterIdentities;
use likewise_replica::cluster::member::Peer;
use likewise_replica::message::Message;
use likewise_replica::message::voter::{VoterReply, VoterRequest};
use likewise_replica::request::majority::PostKey;
use likewise_state::chunk::ChunkLoader;
use likewise_state::delta::Delta;
use likewise_state::digest::{Digest, DigestKey};
use likewise_state::id::Like;
use likewise_state::state::{Keys, State};
use likewise_state::value::Value;

/// One side of a link. It has state, because a chunk refers to earlier chunks.
pub(crate) struct Side {
    chunks: ChunkLoader,
    state: State,
}

impl Side {
    pub(crate) fn new() -> Self {
        Self { chunks: ChunkLoader::default(), state: State::new(Keys::for_tests()) }
    }

    /// Describes a message of the replica.
    pub(crate) fn message(&mut self, message: &Message) -> String {
        let name = recorded_name(message);
        let text = match message {
            Message::Delta { frame, delta } => format!("frame {frame}: {}", entry_list(delta)),
            Message::Chunk { frame, first, chunk } => {
                let entries = self.chunk(*first, chunk);
                format!("frame {frame}, first {first}: {entries}")
            }
            Message::Ack { frame } => format!("frame {frame}"),
            Message::Compare { salt, root, fingerprints: marks } => {
                format!("salt {salt:016x}, root {}, marks {}", digest_hex(root), hex(&marks[..]))
            }
            Message::Equal { bootstrapped } => format!("settled {bootstrapped}"),
            Message::CatchUp(catch_up) => catch_up.to_string(),
            Message::Busy | Message::Clicks => String::new(),
            Message::Slots { bootstrapped, groups } => {
                let groups = groups.iter().map(|(group, marks)| format!("{group} {}", hex(marks)));
                format!("settled {bootstrapped}, groups {}", list(groups))
            }
            Message::Moving(message) => format!("{message:?}"),
            Message::WriteSet { .. } | Message::Newer { .. } => format!("{message:?}"),
            Message::Heartbeat { state, standing, has_gap, shard_size } => format!(
                "Heartbeat {{ root: {:?}, standing: {standing:?}, has_gap: {has_gap}, shard_size: {shard_size} }}",
                state.to_digest()
            ),
            Message::Pull(_) | Message::Pulled(_) => format!("{message:?}"),
            Message::SketchSlots { salt, slots, entries }
            | Message::PushSlots { salt, slots, entries } => {
                let slots = list(slots.iter().map(u16::to_string));
                format!("salt {salt:016x}, entries {entries}, slots {slots}")
            }
            Message::Sketch { first, symbols } => {
                let symbols = list(symbols.iter().map(|symbol| format!("{symbol:016x}")));
                format!("from {first}, symbols {symbols}")
            }
            Message::More { until } => format!("until {until}"),
            Message::Want { elements: words, missing } => {
                let words = list(words.iter().map(|word| format!("{word:08x}")));
                format!("lacking {missing}, words {words}")
            }
            Message::TransferSlots { missing } => format!("lacking {missing}"),
            Message::VoterRequests { voters_hash, requests } => {
                format!("list {voters_hash:016x}, {}", list(requests.iter().map(voter_request)))
            }
            Message::VoterReplies { voters_hash, replies } => {
                format!("list {voters_hash:016x}, {}", list(replies.iter().map(voter_reply)))
            }
            Message::Identities { voters_hash, is_active, identities } => {
                let seats = identity_list(identities);
                format!("list {voters_hash:016x}, active {is_active}, seats {seats}")
            }
            Message::CopyState { voters_hash, generation, digests } => {
                format!(
                    "list {voters_hash:016x}, term {generation}, {}",
                    slot_summary(&digests[..])
                )
            }
            Message::StateCopied { voters_hash, generation, is_active } => {
                format!("list {voters_hash:016x}, term {generation}, active {is_active}")
            }
            Message::Contexts { frame, contexts } => {
                let contexts = contexts.iter().map(|context| hex(&context.to_bytes()));
                format!("frame {frame}, contexts {}", list(contexts))
            }
            Message::Forward { questions: numbered } | Message::Forwarded { replies: numbered } => {
                list(numbered.iter().map(|(number, bytes)| format!("{number} {}", hex(bytes))))
            }
        };
        format!("{name} {text}").trim_end().to_owned()
    }

    fn chunk(&mut self, first: bool, chunk: &[u8]) -> String {
        if first {
            *self = Self::new();
        }
        let mut text = Vec::new();
        let loaded = self.chunks.load_with(&self.state, chunk, |like, value| {
            text.push(entry(like.like().unwrap(), value));
        });
        assert_eq!(loaded.unwrap(), text.len(), "a recorded stream contains each like once");
        list(text)
    }
}

/// The name of a message in the recorded texts. They use the names from the time of the recording.
const fn recorded_name(message: &Message) -> &'static str {
    match message {
        Message::Equal { .. } => "Same",
        Message::SketchSlots { .. } => "Gather",
        Message::TransferSlots { .. } => "Whole",
        Message::VoterRequests { .. } => "Ask",
        Message::VoterReplies { .. } => "Vote",
        Message::Identities { .. } => "Roll",
        Message::CopyState { .. } => "Copy",
        Message::StateCopied { .. } => "Copied",
        other => other.name(),
    }
}

/// Describes a hello.
pub(crate) fn hello(bytes: &[u8], key: &DigestKey) -> String {
    let Peer { node, name, http, incarnation, takes_contexts, .. } =
        fuzz::hello(bytes, key).unwrap();
    let traces = if takes_contexts { ", takes contexts" } else { "" };
    format!("Hello node {node}, name {name}, http {http}, incarnation {incarnation}{traces}")
}

fn slot_summary(digests: &[Digest]) -> String {
    let whole: Vec<u8> = digests.iter().flat_map(|digest| digest.to_bytes()).collect();
    let filled = digests.iter().filter(|&&slot| slot != Digest::default()).count();
    format!("{filled} slots filled, crc32c {:08x}", crc32c::crc32c(&whole))
}

fn voter_request(request: &VoterRequest) -> String {
    match request {
        VoterRequest::Merge { id, entries } => format!("merge {}: {}", id.0, entry_list(entries)),
        VoterRequest::Read { id, post, digest, pauses_writes, entries_max, users, entries } => {
            let post = post_key(post);
            let digest = digest_hex(digest);
            let users = list(users.iter().map(|user| quote(user)));
            let entries = entry_list(entries);
            format!(
                "pull {}: {post}, digest {digest}, holds {pauses_writes}, at most {entries_max}, users {users}, entries {entries}",
                id.0
            )
        }
        VoterRequest::ResumeWrites { post } => format!("release {}", post_key(post)),
    }
}

fn voter_reply(reply: &VoterReply) -> String {
    match reply {
        VoterReply::Merged { id } => format!("merged {}", id.0),
        VoterReply::State { id, digest, likes, lengths, entries } => {
            let lengths = list(lengths.iter().map(|length| length.value().to_string()));
            let digest = digest_hex(digest);
            let entries = entry_list(entries);
            format!(
                "report {}: digest {digest}, likes {likes}, lengths {lengths}, entries {entries}",
                id.0
            )
        }
    }
}

fn identity_list(identities: &VoterIdentities) -> String {
    let identity = |voter| {
        let identity = identities.of(voter);
        format!("term {} node {} boot {}", identity.generation, identity.node, identity.restarts)
    };
    list((0..identities.len()).map(identity))
}

fn post_key(post: &PostKey) -> String {
    format!("{} {}", quote(post.id().as_str()), quote(post.kind().as_str()))
}

fn entry_list(delta: &Delta) -> String {
    let mut encoded = Delta::default();
    let mut text = Vec::new();
    for (like, value) in delta.likes() {
        encoded.push(like, value);
        text.push(entry(like, value));
    }
    assert_eq!(encoded.as_bytes(), delta.as_bytes(), "the entries encode to different bytes");
    list(text)
}

/// A like with its value: post, kind, user, version, and the time if it is known.
pub(crate) fn entry(Like { post, kind, user }: Like<'_>, value: Value) -> String {
    let (post, kind, user) = (quote(post.as_str()), quote(kind.as_str()), quote(user.as_str()));
    let at = value.at().map_or(String::new(), |at| format!(" at {}", at.seconds()));
    format!("{post} {kind} {user} {}{at}", value.length())
}

/// The text as a JSON string.
fn quote(text: &str) -> String {
    serde_json::to_string(text).unwrap()
}

fn digest_hex(digest: &Digest) -> String {
    hex(&digest.to_bytes())
}

pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}

fn list(parts: impl IntoIterator<Item = String>) -> String {
    format!("[{}]", parts.into_iter().collect::<Vec<_>>().join("; "))
}
