//! The encoding of messages, and invalid messages from peers.

use std::path::{Path, PathBuf};

use likewise_replica::cluster::health::{CatchUp, Standing};
use likewise_replica::cluster::identities::{VoterIdentities, VoterIdentity};
use likewise_replica::cluster::member::{Direction, LinkId, Peer};
use likewise_replica::cluster::voters::Voters;
use likewise_replica::limits::{CONTEXTS_MAX, QUORUM_MESSAGE_ITEMS_MAX};
use likewise_replica::message::moving::MoveMessage;
use likewise_replica::message::voter::{RoundId, VoterReply, VoterRequest};
use likewise_replica::message::{GROUP_SLOTS, GROUPS, Heartbeat, Message, Pull, Pulled, WriteSet};
use likewise_replica::request::majority::PostKey;
use likewise_replica::request::trace::TraceContext;
use likewise_replica::shards::query::rows;
use likewise_replica::voters::VotersConfig;
use likewise_state::digest::Digest;
use likewise_state::id::Kind;
use likewise_state::slot::SLOTS;
use likewise_state::value::{Time, Value};
use proptest::prelude::*;

use super::*;

/// A like whose time is known.
fn liked() -> Value {
    Value::new(CausalLength::LIKED_ONCE, Time::new(1_772_352_900))
}

fn every_message() -> Vec<Message> {
    let root = Digest::from_bytes(std::array::from_fn(|at| at as u8));
    let mut delta = Delta::default();
    delta.push(like("ann"), liked());
    vec![
        Message::Delta { frame: 300, delta },
        Message::Chunk { frame: 1, first: true, chunk: vec![1, 0] },
        Message::Ack { frame: 127 },
        Message::Compare {
            salt: 7,
            root,
            fingerprints: Box::new(std::array::from_fn(|at| at as u8)),
        },
        Message::Equal { bootstrapped: true },
        Message::Busy,
        Message::Slots {
            bootstrapped: false,
            groups: [3, 127].map(|number| (number, std::array::from_fn(|at| at as u8))).to_vec(),
        },
        Message::SketchSlots { salt: 7, slots: vec![0, 1, 700, 1_023], entries: 300 },
        Message::Sketch { first: 4, symbols: vec![0, 1, u64::MAX] },
        Message::More { until: 12 },
        Message::Want { elements: vec![1, u32::MAX], missing: 5 },
        Message::TransferSlots { missing: 10_000 },
    ]
}

/// The quorum messages, which were added later.
fn every_quorum_message() -> Vec<Message> {
    let voters_hash = 0x0102_0304_0506_0708;
    let id = RoundId(300);
    let digest = Digest::from_bytes(std::array::from_fn(|at| at as u8));
    let post = PostKey::new(like("ann").post, Kind::new("heart").unwrap());
    let mut entries = Delta::default();
    entries.push(like("ann"), liked());
    let read = VoterRequest::Read {
        id,
        post: post.clone(),
        digest,
        pauses_writes: true,
        entries_max: 128,
        users: vec!["ann".to_owned(), "bob".to_owned()],
        entries: entries.clone(),
    };
    let lengths = [0, 7].map(|length| CausalLength::new(length).unwrap()).to_vec();
    let mut identities = VoterIdentities::empty(3);
    let _ = identities.raise(1, VoterIdentity { generation: 2, node: NodeId(9), restarts: 300 });
    let merge = VoterRequest::Merge { id, entries: entries.clone() };
    let state = VoterReply::State { id, digest, likes: 1_000, lengths, entries: Box::new(entries) };
    vec![
        Message::VoterRequests {
            voters_hash,
            requests: vec![merge, read, VoterRequest::ResumeWrites { post }],
        },
        Message::VoterReplies { voters_hash, replies: vec![VoterReply::Merged { id }, state] },
        Message::Identities { voters_hash, is_active: true, identities },
        Message::CopyState { voters_hash, generation: 2, digests: Box::new([digest; SLOTS]) },
        Message::StateCopied { voters_hash, generation: 2, is_active: false },
    ]
}

/// The message with trace contexts. It is sent only to nodes that accept it.
fn contexts(count: usize) -> Message {
    let context = |number| TraceContext {
        trace: std::array::from_fn(|at| at as u8),
        span: [number as u8; 8],
        flags: 1,
    };
    Message::Contexts { frame: 300, contexts: (0..count).map(context).collect() }
}

/// The messages between shards.
fn every_shard_message() -> Vec<Message> {
    let item = |number, bytes: &[u8]| (number, bytes.into());
    vec![
        Message::Forward { questions: vec![item(1, &[0, 7]), item(9, &[])] },
        Message::Forwarded { replies: vec![item(u64::MAX, &[2])] },
    ]
}

/// One message of each kind for slots that move. `payloads.txt` has the others of the second kind.
fn moving_messages() -> Vec<Message> {
    let holding = MoveMessage::Holding { map: Default::default(), held: Default::default() };
    vec![
        Message::PushSlots { salt: 7, slots: vec![0, 1_023], entries: 300 },
        Message::Moving(Box::new(holding)),
    ]
}

/// The messages of a node that waits for copies, and of its peers.
fn copy_messages() -> Vec<Message> {
    let mut write_set = WriteSet::default();
    write_set.entries.push(like("ann"), liked());
    write_set.push_lookup(like("bob"));
    write_set.push_lookup(Like { kind: Kind::new_or_group("vote:").unwrap(), ..like("bob") });
    let delta = write_set.entries.clone();
    vec![Message::WriteSet { frame: 300, write_set }, Message::Newer { frame: 300, delta }]
}

/// A heartbeat with each standing.
fn heartbeats() -> Vec<Message> {
    let root = Digest::from_bytes(std::array::from_fn(|at| at as u8));
    let heartbeat = |standing| Message::Heartbeat {
        state: Heartbeat::Fit(root),
        standing,
        has_gap: standing == Standing::Current,
        shard_size: 3,
    };
    Standing::ALL.map(heartbeat).to_vec()
}

fn pull_messages() -> Vec<Message> {
    let slots = [3_usize, 1_000].into_iter().collect();
    let [first, second, floors] = [1, 2, 3].map(|byte| Digest::from_bytes([byte; 16]));
    vec![
        Message::Pull(Box::new(Pull { slots, digests: vec![first, second], floors: Some(floors) })),
        Message::Pulled(Box::new(Pulled { slots, bootstrapped: true })),
    ]
}

fn all_messages() -> impl Iterator<Item = Message> {
    let between_shards = every_shard_message();
    every_message()
        .into_iter()
        .chain(every_quorum_message())
        .chain(between_shards)
        .chain(moving_messages())
        .chain(copy_messages())
        .chain(pull_messages())
        .chain(heartbeats().pop())
        .chain([Message::Clicks])
        .chain([contexts(2), Message::CatchUp(CatchUp { is_copying: true, percent: 40 })])
}

#[test]
fn the_manual_lists_every_kind_of_message_and_every_query() {
    let mut kinds: Vec<(u8, String)> =
        all_messages().map(|message| (message.encode()[0], message.name().to_owned())).collect();
    kinds.sort();
    let queries = rows().map(|(tag, name, _)| (tag, name.replace("<'_>", "").replace("'_, ", "")));
    let rows = include_str!("../../../../docs/internals/protocol.md").lines().filter_map(|line| {
        let (number, rest) = line.strip_prefix("| ")?.split_once(" | `")?;
        Some((number.parse::<u8>().ok()?, rest.split_once('`')?.0.to_owned()))
    });
    assert_eq!(rows.collect::<Vec<_>>(), kinds.into_iter().chain(queries).collect::<Vec<_>>());
}

#[test]
fn messages_match_the_golden_files() {
    compare_with_golden("messages-3.bin", &every_message());
    compare_with_golden("ballots-3.bin", &every_quorum_message());
    compare_with_golden("contexts-1.bin", &[contexts(2)]);
    compare_with_golden("shards-2.bin", &every_shard_message());
    compare_with_golden("moving-3.bin", &moving_messages());
    compare_with_golden("copies-4.bin", &copy_messages());
    compare_with_golden("heartbeats-4.bin", &heartbeats());
    compare_with_golden("pulls-4.bin", &pull_messages());
    compare_with_golden("clicks-4.bin", &[Message::Clicks]);
}

/// The kind of the message `Status`, which no peer sends any more.
const RETIRED_KIND: u8 = 4;

/// The encoded messages of a golden file, except for the retired one.
fn golden_messages(name: &str) -> Vec<Vec<u8>> {
    let bytes = std::fs::read(golden_path(name)).unwrap();
    let mut rest = &*bytes;
    let mut messages = Vec::new();
    while let Some((len, tail)) = rest.split_first_chunk() {
        let (message, tail) = tail.split_at(u32::from_le_bytes(*len) as usize);
        if message[0] == RETIRED_KIND {
            assert!(Message::decode(message).is_err(), "a retired kind has got another meaning");
        } else {
            messages.push(message.to_vec());
        }
        rest = tail;
    }
    assert!(rest.is_empty(), "{name} ends within a length");
    messages
}

fn golden_path(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/golden").join(name)
}

/// Nodes of different releases exchange messages, so the encoding of a version never changes. `LIKEWISE_BLESS=1` writes
/// missing files, and never changes an existing one.
fn compare_with_golden(name: &str, messages: &[Message]) {
    let path = golden_path(name);
    let mut bytes = Vec::new();
    for message in messages {
        let encoded = message.encode();
        assert_eq!(Message::decode(&encoded).as_ref(), Ok(message), "{name}");
        bytes.extend_from_slice(&(encoded.len() as u32).to_le_bytes());
        bytes.extend_from_slice(&encoded);
    }
    if std::env::var_os("LIKEWISE_BLESS").is_some() && !path.exists() {
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, &bytes).unwrap();
    }
    assert!(messages.iter().map(Message::encode).eq(golden_messages(name)), "{name}");
    assert_eq!(GROUPS * GROUP_SLOTS, SLOTS);
}

/// A voter with an outgoing and an incoming link to another voter.
fn replica_with_links() -> Replica {
    let voters = Voters::new(["me", "p", "q"].map(str::to_owned)).unwrap();
    let voting = VotersConfig::first(voters, "me".to_owned());
    let replica = Replica::new(NodeId(0), Arc::new(State::new(Keys::for_tests())));
    let mut replica = replica.with_voters(NodeId(0), voting);
    for (link, direction) in [(1, Direction::Outgoing), (2, Direction::Incoming)] {
        let peer = Peer { takes_contexts: true, ..Peer::named(NodeId(9), "p") };
        replica.handle(
            Input::LinkOpened { link: LinkId(link), peer, direction },
            Duration::from_secs(1),
        );
    }
    while replica.poll_output().is_some() {}
    replica
}

#[test]
fn a_message_with_too_many_items_or_contexts_is_refused() {
    let replies = |count| Message::VoterReplies {
        voters_hash: 1,
        replies: vec![VoterReply::Merged { id: RoundId(1) }; count],
    };
    assert!(Message::decode(&replies(QUORUM_MESSAGE_ITEMS_MAX).encode()).is_ok());
    assert!(Message::decode(&replies(QUORUM_MESSAGE_ITEMS_MAX + 1).encode()).is_err());
    assert!(Message::decode(&contexts(CONTEXTS_MAX).encode()).is_ok());
    assert!(Message::decode(&contexts(CONTEXTS_MAX + 1).encode()).is_err());
}

#[test]
fn an_unexpected_message_closes_only_its_link() {
    for message in all_messages() {
        for link in [1, 2] {
            let mut replica = replica_with_links();
            let link = LinkId(link);
            let received = Input::Received { link, message: message.encode() };
            replica.handle(received, Duration::from_secs(1));
            while let Some(output) = replica.poll_output() {
                match output {
                    Output::Close { link: closed, .. } => assert_eq!(closed, link),
                    Output::Answer { .. } => panic!("a response without a request"),
                    Output::Read { .. } => panic!("there are no shards"),
                    Output::Send { .. } | Output::Persist { .. } | Output::Applied { .. } => {}
                }
            }
        }
    }
}

proptest! {
    #[test]
    fn a_context_is_encoded_as_trace_span_and_flags(bytes in any::<[u8; TraceContext::BYTES]>()) {
        let context = TraceContext::from_bytes(bytes);
        prop_assert_eq!(context.to_bytes(), bytes);
        prop_assert_eq!((&context.trace[..], &context.span[..]), (&bytes[..16], &bytes[16..24]));
        prop_assert_eq!(context.flags, bytes[24]);
    }

    #[test]
    fn arbitrary_messages_do_not_panic(
        tag in 0..20u8, bytes in prop::collection::vec(any::<u8>(), 0..200), link in 1..3u64
    ) {
        let message = [vec![tag], bytes].concat();
        if let Ok(decoded) = Message::decode(&message) {
            prop_assert_eq!(Message::decode(&decoded.encode()), Ok(decoded));
        }
        let mut replica = replica_with_links();
        replica.handle(Input::Received { link: LinkId(link), message }, Duration::from_secs(1));
        while replica.poll_output().is_some() {}
    }
}
