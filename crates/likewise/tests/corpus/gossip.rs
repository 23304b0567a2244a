//! An independent decoder for gossip packets and notices. So a change of the product's decoder can't go unnoticed.

use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

use likewise_node::cluster::gossip::packet::{self, NONCE_BYTES};
use likewise_node::cluster::keys::secret::Secret;
use likewise_replica::cluster::member::NodeId;
use likewise_replica::membership::{Identity, Membership};

use super::version::{Version, compare, lines};

/// The offset of the nonce in a packet, after magic, version and two tags.
const NONCE_AT: usize = 21;

/// Reads bytes from the front.
struct Bytes<'a>(&'a [u8]);

impl Bytes<'_> {
    fn take<const N: usize>(&mut self) -> [u8; N] {
        let (taken, rest) = self.0.split_first_chunk().expect("the packet is incomplete");
        self.0 = rest;
        *taken
    }

    fn byte(&mut self) -> u8 {
        self.take::<1>()[0]
    }

    fn identity(&mut self) -> Identity {
        let (node, incarnation) =
            (u64::from_le_bytes(self.take()), u64::from_le_bytes(self.take()));
        let ip = match self.byte() {
            4 => IpAddr::from(self.take::<4>()),
            6 => IpAddr::from(self.take::<16>()),
            tag => panic!("invalid address type {tag}"),
        };
        let address = SocketAddr::new(ip, u16::from_le_bytes(self.take()));
        Identity { node: NodeId(node), incarnation, address }
    }

    fn member(&mut self) -> String {
        let identity = identity(self.identity());
        let refutations = u16::from_le_bytes(self.take());
        let state = ["alive", "suspect", "down"][usize::from(self.byte())];
        format!("{identity} {state} {refutations}")
    }
}

fn identity(Identity { node, incarnation, address }: Identity) -> String {
    format!("{node} incarnation {incarnation} at {address}")
}

/// Describes the body of a packet, and returns its recipient.
fn body(bytes: &[u8]) -> (String, Identity) {
    let mut bytes = Bytes(bytes);
    let from = identity(bytes.identity());
    let refutations = u16::from_le_bytes(bytes.take());
    let to = bytes.identity();
    let tag = usize::from(bytes.byte());
    let number = if tag <= 6 { format!(" {}", bytes.byte()) } else { String::new() };
    let other = match tag {
        3..=6 => format!(" about {}", identity(bytes.identity())),
        _ => String::new(),
    };
    let what = [
        "ping",
        "ack",
        "ping-request",
        "indirect ping",
        "indirect ack",
        "forwarded ack",
        "announce",
        "feed",
        "gossip",
        "broadcast",
        "turn undead",
    ][tag - 1];
    let mut text = format!(
        "{what}{number}{other} from {from}, refutations {refutations}, to {}",
        identity(to)
    );
    if !bytes.0.is_empty() {
        let members = u16::from_be_bytes(bytes.take());
        let members: Vec<String> = (0..members).map(|_| bytes.member()).collect();
        text += &format!(", members [{}]", members.join("; "));
    }
    assert!(bytes.0.is_empty(), "unexpected data after the packet");
    (text, to)
}

/// Describes a notice. `bytes` does not include the byte that marks the frame as a notice.
pub(crate) fn notice(bytes: &[u8]) -> String {
    let mut bytes = Bytes(bytes);
    assert_eq!(bytes.byte(), 1, "the version of a notice");
    match bytes.byte() {
        1 => {
            let mut members = Vec::new();
            while !bytes.0.is_empty() {
                let member = bytes.member();
                members.push(format!("{member} left {}", bytes.byte() != 0));
            }
            format!("Notice members [{}]", members.join("; "))
        }
        2 => format!("Notice leaving {}", bytes.member()),
        3 => {
            let (node, incarnation) = (u64::from_le_bytes(bytes.take()), bytes.take());
            let incarnation = u64::from_le_bytes(incarnation);
            format!("Notice forget {} incarnation {incarnation}", NodeId(node))
        }
        kind => panic!("unknown kind of notice {kind}"),
    }
}

/// Recorded packets: the time in milliseconds since 1970, and the bytes.
pub(crate) type Packets = Vec<(u64, Vec<u8>)>;

/// Describes the packets. Checks that this release decrypts each packet at the time of its recording, and that the
/// membership of its recipient accepts it.
pub(crate) fn describe(packets: &Packets, secret: &Secret) -> String {
    let mut text = String::new();
    for (at, sealed) in packets {
        let now = Duration::from_millis(*at);
        let opened = packet::open(secret, sealed, now).unwrap();
        let (what, to) = body(&opened);
        let to = Identity { node: NodeId(to.node.0.max(1)), ..to };
        Membership::new(to, 1, Duration::ZERO).handle_packet(&opened, Duration::ZERO).unwrap();
        text += &format!("{what}\n");
    }
    text
}

pub(crate) fn encode(packets: &Packets) -> Vec<u8> {
    let mut bytes = Vec::new();
    for (at, packet) in packets {
        bytes.extend(at.to_le_bytes());
        bytes.extend((packet.len() as u32).to_le_bytes());
        bytes.extend(packet);
    }
    bytes
}

fn decode(bytes: &[u8]) -> Packets {
    let (mut bytes, mut packets) = (Bytes(bytes), Vec::new());
    while !bytes.0.is_empty() {
        let at = u64::from_le_bytes(bytes.take());
        let length = u32::from_le_bytes(bytes.take()) as usize;
        let (packet, rest) = bytes.0.split_at(length);
        packets.push((at, packet.to_vec()));
        bytes.0 = rest;
    }
    packets
}

#[test]
fn recorded_packets_decrypt_to_the_same_messages() {
    let version = Version::written();
    let packets = decode(&version.read("packets.bin"));
    assert!(packets.len() > 10, "{}: {} packets", version.name, packets.len());
    compare(&version, "packets.txt", &describe(&packets, &version.secret()));
}

#[test]
fn a_recorded_packet_encrypts_to_the_same_bytes() {
    let version = Version::written();
    let secret = version.secret();
    for (at, sealed) in decode(&version.read("packets.bin")) {
        let body = packet::open(&secret, &sealed, Duration::from_millis(at)).unwrap();
        let nonce: [u8; NONCE_BYTES] = *sealed[NONCE_AT..].first_chunk().unwrap();
        // The packet contains the time of sending, which must be close to that of the recording.
        let is_reproduced = (0..=1_000)
            .map(|earlier| Duration::from_millis(at - earlier))
            .any(|sent| packet::seal(&secret, &body, sent, nonce) == sealed);
        assert!(is_reproduced, "a packet of {} bytes", sealed.len());
    }
}

#[test]
fn the_text_has_a_line_for_each_recorded_packet() {
    let version = Version::written();
    let text = lines(&version, "packets.txt");
    assert_eq!(text.len(), decode(&version.read("packets.bin")).len());
    for what in ["ping", "ack", "announce", "feed"] {
        assert!(text.iter().any(|line| line.starts_with(what)), "no {what}");
    }
}
