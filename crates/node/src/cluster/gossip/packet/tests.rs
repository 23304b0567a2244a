//! Only nodes with the same secret can open a packet, and a changed packet never opens.

use std::assert_matches;

use likewise_replica::limits::GOSSIP_BYTES_MAX;
use likewise_state::hex;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use super::*;

const NOW: Duration = Duration::from_secs(1_790_000_000);

fn sealed(secret: &Secret) -> Vec<u8> {
    seal(secret, b"gossip", NOW, [7; NONCE_BYTES])
}

#[test]
fn a_packet_opens_with_any_key_of_the_file() {
    let [old, both, swapped, new] =
        [&["1"][..], &["1", "2"], &["2", "1"], &["2"]].map(|keys| Secret::for_tests("c", keys));
    for (from, to) in [(&old, &both), (&both, &old), (&both, &swapped), (&swapped, &both)] {
        assert_eq!(open(to, &sealed(from), NOW).unwrap(), b"gossip");
    }
    assert_eq!(open(&new, &sealed(&old), NOW), Err(PacketError::OtherSecret));
    assert_eq!(open(&Secret::none("c"), &sealed(&old), NOW), Err(PacketError::OtherSecret));
    assert_eq!(
        open(&Secret::for_tests("d", &["1"]), &sealed(&old), NOW),
        Err(PacketError::OtherCluster)
    );
}

#[test]
fn a_changed_or_truncated_packet_is_rejected() {
    let ours = Secret::for_tests("c", &["1"]);
    let packet = sealed(&ours);
    for bit in 0..packet.len() * 8 {
        let mut changed = packet.clone();
        changed[bit / 8] ^= 1 << (bit % 8);
        assert!(open(&ours, &changed, NOW).is_err(), "bit {bit}");
    }
    for length in 0..packet.len() {
        assert!(open(&ours, &packet[..length], NOW).is_err(), "{length} bytes");
    }
    assert!(open(&ours, &[&packet[..], &[0]].concat(), NOW).is_err());
}

#[test]
fn an_old_packet_is_rejected_if_the_cluster_has_a_secret() {
    let (ours, unprotected) = (Secret::for_tests("c", &["1"]), Secret::none("c"));
    for (later, earlier) in [(WINDOW, Duration::ZERO), (Duration::ZERO, WINDOW)] {
        assert!(open(&ours, &sealed(&ours), NOW + later - earlier).is_ok());
    }
    let late = NOW + WINDOW + Duration::from_secs(1);
    assert_matches!(open(&ours, &sealed(&ours), late), Err(PacketError::Stale { .. }));
    assert!(open(&unprotected, &sealed(&unprotected), late).is_ok());
}

#[test]
fn an_unknown_version_is_reported_whatever_follows_it() {
    let mut packet = sealed(&Secret::none("c"));
    packet[4] = 9;
    assert_eq!(open(&Secret::none("c"), &packet, NOW), Err(PacketError::Version { found: 9 }));
    assert_eq!(open(&Secret::none("c"), &packet[..5], NOW), Err(PacketError::Version { found: 9 }));
}

#[test]
fn the_longest_gossip_fits_and_arbitrary_bytes_do_no_harm() {
    const { assert!(GOSSIP_BYTES_MAX <= BODY_BYTES_MAX) };
    let ours = Secret::none("c");
    let longest = seal(&ours, &[1; BODY_BYTES_MAX], NOW, [0; NONCE_BYTES]);
    assert_eq!(longest.len(), PACKET_BYTES_MAX);
    assert_eq!(open(&ours, &longest, NOW).unwrap().len(), BODY_BYTES_MAX);
    let mut random = SmallRng::seed_from_u64(7);
    for length in 0..3_000 {
        let mut bytes = sealed(&ours);
        bytes.truncate(length % 80);
        bytes.extend((0..length % 1_500).map(|_| random.random::<u8>()));
        assert!(open(&ours, &bytes, NOW).is_err());
    }
}

#[test]
fn version_1_of_a_packet_is_as_it_was() {
    assert_eq!(hex::encode(&sealed(&Secret::none("c"))), PACKET);
}

const PACKET: &str = "4c57670001fe031db4e79cae2fadf172fa0973aac4070707070707070707070707070707070707070707070707f4ea7e3187fc9c2f3246eb5bd1387eabeb344d83af9b218941238057fb60";
