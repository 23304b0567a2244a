//! The file with the voter state, and quorum messages as seeds for other targets.

use likewise_replica::cluster::identities::{PersistedIdentities, VoterIdentities, VoterIdentity};
use likewise_replica::cluster::member::NodeId;
use likewise_replica::message::Message;
use likewise_replica::message::voter::{RoundId, VoterReply, VoterRequest};
use likewise_replica::request::majority::PostKey;
use likewise_state::digest::Digest;
use likewise_state::id::{Kind, PostId};
use likewise_state::length::CausalLength;
use likewise_state::slot::SLOTS;

use crate::state::some_likes;
use crate::{Bound, FuzzTarget, assert_has_message};

/// [`voter_state`]
pub const VOTER_STATE: FuzzTarget = FuzzTarget {
    name: "voter_state",
    run: voter_state,
    seeds: voter_state_seeds,
    // Each voter has at least ten bytes, and takes 24 in a list that doubles. The state is decoded twice.
    bound: Bound { constant: 8 << 10, factor: 8 },
    slowness: 1,
};

/// The state of a voter round-trips.
pub fn voter_state(data: &[u8]) {
    match PersistedIdentities::decode(data) {
        Ok(state) => assert_eq!(PersistedIdentities::decode(&state.encode()), Ok(state)),
        Err(error) => {
            assert!(error.offset <= data.len(), "the offset of the error is beyond the end");
            assert_has_message(&error);
        }
    }
}

/// The identities of `count` voters.
fn identities(count: u64) -> VoterIdentities {
    let mut identities = VoterIdentities::empty(count as usize);
    for voter in 0..count {
        let identity = VoterIdentity { generation: voter, node: NodeId(9), restarts: 300 };
        let _ = identities.raise(voter as usize, identity);
    }
    identities
}

fn voter_state_seeds() -> Vec<Vec<u8>> {
    let state = [(0, true), (1, false), (3, true), (15, false)];
    let encode = |(count, is_complete)| {
        let identities = identities(count);
        PersistedIdentities { voters_hash: 7, is_complete, identities }.encode()
    };
    state.map(encode).to_vec()
}

/// One message of each kind.
pub(crate) fn messages() -> Vec<Message> {
    let (voters_hash, digest) = (0x0706_0504_0302_0100, Digest::from_bytes([7; 16]));
    let post = PostKey::new(PostId::new("post").expect("the id is valid"), Kind::LIKE);
    let read = VoterRequest::Read {
        id: RoundId(300),
        post: post.clone(),
        digest,
        pauses_writes: true,
        entries_max: 128,
        users: vec!["ann".to_owned(), "bob".to_owned()],
        entries: some_likes(0, 3),
    };
    let merge = VoterRequest::Merge { id: RoundId(1), entries: some_likes(0, 1) };
    let state = VoterReply::State {
        id: RoundId(300),
        digest,
        likes: 2,
        lengths: vec![CausalLength::LIKED_ONCE, CausalLength::UNTOUCHED],
        entries: Box::default(),
    };
    vec![
        Message::VoterRequests {
            voters_hash,
            requests: vec![merge, read, VoterRequest::ResumeWrites { post }],
        },
        Message::VoterReplies {
            voters_hash,
            replies: vec![VoterReply::Merged { id: RoundId(1) }, state],
        },
        Message::Identities { voters_hash, is_active: true, identities: identities(3) },
        Message::CopyState { voters_hash, generation: 2, digests: Box::new([digest; SLOTS]) },
        Message::StateCopied { voters_hash, generation: 2, is_active: false },
    ]
}
