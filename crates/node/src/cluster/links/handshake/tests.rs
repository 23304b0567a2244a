//! Nodes that share a cluster, a secret and a version get a link. Others learn why not.

use std::assert_matches;
use std::path::Path;

use likewise_state::digest::Digest;
use likewise_state::hex;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use tokio::io::{DuplexStream, duplex};

use super::*;
use crate::cluster::keys::key_file::{KeyFile, generate};

const ONE: Versions = Versions { oldest: 1, newest: 1 };

async fn meet(
    opener: &Secret,
    accepter: &Secret,
) -> (Result<SecureChannel<DuplexStream>, LinkError>, Result<SecureChannel<DuplexStream>, LinkError>)
{
    let (left, right) = duplex(1 << 12);
    tokio::join!(open(left, opener, b"I open", ONE), accept(right, accepter, b"I accept", ONE))
}

#[tokio::test(start_paused = true)]
async fn nodes_of_one_cluster_exchange_hellos() {
    let text = generate().unwrap();
    let secret = Secret::from_keys("c", &KeyFile::parse(Path::new("FILE"), &text).unwrap());
    for secret in [&secret, &Secret::none("c")] {
        let (opened, accepted) = meet(secret, secret).await;
        let (opened, accepted) = (opened.unwrap(), accepted.unwrap());
        assert_eq!((&*opened.hello, &*accepted.hello), (&b"I accept"[..], &b"I open"[..]));
        assert_eq!((opened.version, accepted.version), (1, 1));
    }
}

#[tokio::test(start_paused = true)]
async fn both_sides_report_another_cluster_and_another_secret() {
    let ours = Secret::for_tests("c", &["1"]);
    for (theirs, reason) in [
        (Secret::for_tests("other", &["1"]), "cluster"),
        (Secret::none("other"), "cluster"),
        (Secret::for_tests("c", &["2"]), "secret"),
        (Secret::none("c"), "secret"),
    ] {
        for (opener, accepter) in [(&ours, &theirs), (&theirs, &ours)] {
            let (opened, accepted) = meet(opener, accepter).await;
            assert_eq!(opened.err().unwrap().reason(), reason);
            assert_eq!(accepted.err().unwrap().reason(), reason);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn two_nodes_can_always_connect_while_keys_are_rotated() {
    let steps = [&["1"][..], &["1", "2"], &["2", "1"], &["2"]];
    for pair in steps.windows(2) {
        let (before, after) = (Secret::for_tests("c", pair[0]), Secret::for_tests("c", pair[1]));
        for (opener, accepter) in [(&before, &after), (&after, &before)] {
            let (opened, accepted) = meet(opener, accepter).await;
            assert!(opened.is_ok() && accepted.is_ok(), "{pair:?}");
        }
        let tag = |secret: &Secret| Digest::default().tag(&secret.digest_key());
        assert_eq!(tag(&before), tag(&after), "the digest key stays");
    }
    let (opened, _) =
        meet(&Secret::for_tests("c", steps[0]), &Secret::for_tests("c", steps[3])).await;
    assert_eq!(opened.err().unwrap().reason(), "secret");
}

/// The accepter's reply to an opener that speaks these versions, and its error.
async fn answer_to((oldest, newest): (u8, u8)) -> (Vec<u8>, Option<LinkError>) {
    let secret = Secret::none("c");
    let (mut left, right) = duplex(1 << 12);
    let versions = Versions { oldest, newest };
    let preamble = preamble(versions, secret.cluster(), secret.first().tag);
    let opener = async {
        left.write_all(&preamble).await.unwrap();
        let mut reply = vec![0; REPLY_BYTES];
        left.read_exact(&mut reply).await.unwrap();
        drop(left);
        reply
    };
    let (reply, accepted) = tokio::join!(opener, accept(right, &secret, b"", ONE));
    (reply, accepted.err())
}

#[tokio::test(start_paused = true)]
async fn a_link_uses_the_newest_common_version_and_fails_without_one() {
    let (reply, _) = answer_to((1, 3)).await;
    assert_eq!(reply[4..], [ACCEPTED, 1, 1, 1]);
    let (reply, error) = answer_to((2, 3)).await;
    assert_eq!(reply[4..], [OTHER_VERSIONS, 0, 1, 1]);
    let text = error.unwrap().to_string();
    assert!(text.contains("versions 2 to 3") && text.contains("1 to 1"), "{text}");
    let reply = reply.try_into().unwrap();
    assert_matches!(check_reply(&reply, ONE), Err(LinkError::Version { theirs: ONE, .. }));
}

/// The version that the two sides agree on; `None` if they have none in common.
async fn spoken(opener: Versions, accepter: Versions) -> Option<u8> {
    let secret = Secret::none("c");
    let (left, right) = duplex(1 << 12);
    let (opened, accepted) = tokio::join!(
        open(left, &secret, b"I open", opener),
        accept(right, &secret, b"I accept", accepter)
    );
    match (opened, accepted) {
        (Ok(opened), Ok(accepted)) => {
            assert_eq!(opened.version, accepted.version);
            Some(opened.version)
        }
        (Err(opened), Err(accepted)) => {
            assert_eq!((opened.reason(), accepted.reason()), ("version", "version"));
            None
        }
        (opened, accepted) => panic!("only one of them: {:?} {:?}", opened.err(), accepted.err()),
    }
}

/// A rolling update: each release also speaks the previous version, so it can talk to its neighbours in either role.
#[tokio::test(start_paused = true)]
async fn each_release_connects_to_the_previous_and_the_next_one() {
    let release = |newest: u8| Versions { oldest: newest.saturating_sub(1).max(1), newest };
    for newest in 1..=200 {
        let (this, next) = (release(newest), release(newest + 1));
        assert_eq!(spoken(this, next).await, Some(newest));
        assert_eq!(spoken(next, this).await, Some(newest));
        assert_eq!(spoken(next, next).await, Some(newest + 1));
    }
    assert_eq!(spoken(release(1), release(3)).await, None);
    assert_eq!(spoken(release(3), release(1)).await, None);
}

#[tokio::test(start_paused = true)]
async fn this_release_speaks_version_4_and_tells_how_to_update_older_peers() {
    let previous = Versions { oldest: 4, newest: 4 };
    assert_eq!(spoken(previous, Versions::SPOKEN).await, Some(4));
    assert_eq!(spoken(Versions::SPOKEN, previous).await, Some(4));
    for theirs in [1, 2, 3].map(|newest| Versions { oldest: 1, newest }) {
        assert_eq!(spoken(theirs, Versions::SPOKEN).await, None);
        assert_eq!(spoken(Versions::SPOKEN, theirs).await, None);
        let text = LinkError::Version { theirs, ours: Versions::SPOKEN }.to_string();
        assert!(text.contains("one release at a time, or stop all nodes"), "{text}");
    }
}

#[tokio::test(start_paused = true)]
async fn other_protocols_are_disconnected_without_a_reply() {
    for first in [&b"GET / HTTP/1.1\r\nHost: a\r\n\r\n"[..], &[0; 64], &[0xff; 64]] {
        let (mut left, right) = duplex(1 << 12);
        left.write_all(first).await.unwrap();
        let error = accept(right, &Secret::none("c"), b"", ONE).await.err().unwrap();
        assert_eq!(error.reason(), "not_likewise");
        let mut answer = Vec::new();
        left.read_to_end(&mut answer).await.unwrap();
        assert!(answer.is_empty());
    }
}

#[tokio::test(start_paused = true)]
async fn arbitrary_bytes_after_the_preamble_end_in_an_error() {
    let secret = Secret::none("c");
    let mut random = SmallRng::seed_from_u64(7);
    for length in 0..400 {
        let (mut left, right) = duplex(1 << 12);
        let mut bytes = preamble(ONE, secret.cluster(), secret.first().tag);
        bytes.extend((0..length).map(|_| random.random::<u8>()));
        left.write_all(&bytes).await.unwrap();
        left.shutdown().await.unwrap();
        assert!(accept(right, &secret, b"", ONE).await.is_err());
    }
}

#[test]
fn version_1_of_preamble_and_reply_is_as_it_was() {
    let secret = Secret::none("c");
    let preamble = preamble(ONE, secret.cluster(), secret.first().tag);
    assert_eq!(hex::encode(&preamble), PREAMBLE);
    assert_eq!(hex::encode(&reply(ACCEPTED, 1, ONE)), "4c576c0000010101");
}

const PREAMBLE: &str = "4c576c000101fe031db4e79cae2fadf172fa0973aac4";

#[tokio::test(start_paused = true)]
async fn a_silent_connection_is_closed_after_the_preamble_timeout() {
    for said in [&b""[..], &MAGIC] {
        let (mut left, right) = duplex(1 << 12);
        left.write_all(said).await.unwrap();
        let began = tokio::time::Instant::now();
        let accepted = accept(right, &Secret::none("c"), b"I accept", ONE).await;
        assert_eq!(accepted.err().unwrap().reason(), "silent");
        assert!(began.elapsed() >= PREAMBLE_TIMEOUT);
    }
}
