//! An independent implementation of the handshake. During a rolling update, nodes of the previous release must be able
//! to connect to this release, and to accept its connections.

use hkdf::Hkdf;
use likewise_node::cluster::links::handshake::{Versions, accept, open};
use sha2::Sha256;
use snow::{Builder, HandshakeState, TransportState};
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt, duplex};

use super::description::hex;
use super::version::{CLUSTER, Version, lines};

/// The initiator's ephemeral key in the recording. It is fixed to make the handshake deterministic.
const EPHEMERAL: [u8; 32] = [7; 32];

const NOISE: &str = "Noise_NNpsk0_25519_ChaChaPoly_SHA256";

/// The oldest and the newest version of the protocol that the previous release speaks.
const PREVIOUS: [u8; 2] = [4, 4];

const PREAMBLE_BYTES: usize = 22;
const REPLY_BYTES: usize = 8;
const NOISE_BYTES: usize = 48;

/// The messages of a handshake. In the file they are hexadecimal; `> ` marks those of the initiator, `< ` those of the
/// responder.
#[derive(Debug)]
pub(crate) struct Handshake {
    pub(crate) preamble: Vec<u8>,
    pub(crate) reply: Vec<u8>,
    first: Vec<u8>,
    second: Vec<u8>,
    initiator_hello: Vec<u8>,
    responder_hello: Vec<u8>,
}

impl Handshake {
    const PARTS: [&str; 6] = ["> ", "< ", "> ", "< ", "> ", "< "];

    /// The text of the file.
    pub(crate) fn text(&self) -> String {
        let Self { preamble, reply, first, second, initiator_hello, responder_hello } = self;
        let parts = [preamble, reply, first, second, initiator_hello, responder_hello];
        let lines = Self::PARTS.iter().zip(parts);
        lines.map(|(side, bytes)| format!("{side}{}\n", hex(bytes))).collect()
    }

    pub(crate) fn of(version: &Version) -> Self {
        let parts = lines(version, "handshake.txt").into_iter().zip(Self::PARTS);
        let mut parts = parts.map(|(line, side)| unhex(line.strip_prefix(side).unwrap()));
        let mut part = || parts.next().unwrap();
        Self {
            preamble: part(),
            reply: part(),
            first: part(),
            second: part(),
            initiator_hello: part(),
            responder_hello: part(),
        }
    }
}

fn unhex(digits: &str) -> Vec<u8> {
    let pair = |at| u8::from_str_radix(&digits[at..at + 2], 16).unwrap();
    (0..digits.len()).step_by(2).map(pair).collect()
}

/// A key that is derived from the first line of the key file.
fn key<const N: usize>(version: &Version, purpose: &str) -> [u8; N] {
    let text = version.text("cluster.key");
    let line = text.lines().find_map(|line| line.strip_prefix("key ")).unwrap();
    let mut derived = [0; N];
    let secret = unhex(line.trim());
    Hkdf::<Sha256>::new(Some(CLUSTER.as_bytes()), &secret)
        .expand(purpose.as_bytes(), &mut derived)
        .unwrap();
    derived
}

fn noise(version: &Version, preamble: &[u8], reply: &[u8], opens: bool) -> HandshakeState {
    let (prologue, psk) = ([preamble, reply].concat(), key(version, "likewise streams"));
    let builder = Builder::new(NOISE.parse().unwrap()).psk(0, &psk).unwrap();
    let builder = builder.prologue(&prologue).unwrap();
    match opens {
        true => builder.fixed_ephemeral_key_for_testing_only(&EPHEMERAL).build_initiator(),
        false => builder.build_responder(),
    }
    .unwrap()
}

/// The first message of a stream with this frame.
fn seal(stream: &mut TransportState, frame: &[u8]) -> Vec<u8> {
    let plain = [&(frame.len() as u32).to_be_bytes()[..], frame].concat();
    let mut sealed = vec![0; plain.len() + 16];
    stream.write_message(&plain, &mut sealed).unwrap();
    [&(sealed.len() as u16).to_be_bytes()[..], &sealed].concat()
}

/// The frame in the first message of a stream.
fn unseal(stream: &mut TransportState, message: &[u8]) -> Vec<u8> {
    let mut plain = vec![0; message.len()];
    let length = stream.read_message(&message[2..], &mut plain).unwrap();
    let frame = &plain[4..length];
    let frame_length = u32::from_be_bytes(*plain.first_chunk().unwrap()) as usize;
    frame[..frame_length].to_vec()
}

async fn message<S: AsyncRead + Unpin>(io: &mut S) -> Vec<u8> {
    let mut length = [0; 2];
    io.read_exact(&mut length).await.unwrap();
    let mut sealed = vec![0; usize::from(u16::from_be_bytes(length))];
    io.read_exact(&mut sealed).await.unwrap();
    [&length[..], &sealed].concat()
}

async fn exactly<S: AsyncRead + Unpin>(io: &mut S, length: usize) -> Vec<u8> {
    let mut bytes = vec![0; length];
    io.read_exact(&mut bytes).await.unwrap();
    bytes
}

/// The preamble of a node that supports these protocol versions.
pub(crate) fn preamble(version: &Version, oldest: u8, newest: u8) -> Vec<u8> {
    use sha2::Digest as _;
    let cluster: [u8; 32] =
        Sha256::new().chain_update(b"likewise cluster\0").chain_update(CLUSTER).finalize().into();
    let tag: [u8; 8] = key(version, "likewise key tag");
    [&b"LWl\0"[..], &[oldest, newest], &cluster[..8], &tag].concat()
}

/// Opens a link like a node of the previous release, with this hello.
pub(crate) async fn open_as_previous<S>(
    io: &mut S,
    version: &Version,
    hello: &[u8],
) -> (Handshake, Vec<u8>)
where
    S: AsyncRead + AsyncWrite + Unpin,
{
    let preamble = preamble(version, PREVIOUS[0], PREVIOUS[1]);
    io.write_all(&preamble).await.unwrap();
    let reply = exactly(io, REPLY_BYTES).await;
    let mut noise = noise(version, &preamble, &reply, true);
    let mut first = vec![0; NOISE_BYTES];
    assert_eq!(noise.write_message(&[], &mut first).unwrap(), NOISE_BYTES);
    io.write_all(&first).await.unwrap();
    let second = exactly(io, NOISE_BYTES).await;
    noise.read_message(&second, &mut []).unwrap();
    let mut stream = noise.into_transport_mode().unwrap();
    let initiator_hello = seal(&mut stream, hello);
    io.write_all(&initiator_hello).await.unwrap();
    let responder_hello = message(io).await;
    let received = unseal(&mut stream, &responder_hello);
    (Handshake { preamble, reply, first, second, initiator_hello, responder_hello }, received)
}

#[tokio::test]
async fn the_responder_accepts_an_initiator_of_the_previous_release() {
    let version = Version::written();
    let (mut left, right) = duplex(1 << 12);
    let secret = version.secret();
    let ((handshake, received), accepted) = tokio::join!(
        open_as_previous(&mut left, &version, b"I open"),
        accept(right, &secret, b"I accept", Versions::SPOKEN)
    );
    let accepted = accepted.unwrap();
    assert_eq!(
        (&*received, &*accepted.hello, accepted.version),
        (&b"I accept"[..], &b"I open"[..], PREVIOUS[1])
    );
    let recorded = Handshake::of(&version);
    assert_eq!(handshake.preamble[6..], recorded.preamble[6..], "the tags differ");
    assert_eq!(handshake.reply[..5], recorded.reply[..5], "the responder did not accept");
}

#[tokio::test]
async fn the_initiator_accepts_a_responder_of_the_previous_release() {
    let version = Version::written();
    let (left, mut right) = duplex(1 << 12);
    let (secret, recorded) = (version.secret(), Handshake::of(&version));
    let responder = async {
        let preamble = exactly(&mut right, PREAMBLE_BYTES).await;
        assert_eq!(preamble[..4], recorded.preamble[..4]);
        assert!((preamble[4]..=preamble[5]).contains(&PREVIOUS[1]), "no common version");
        assert_eq!(preamble[6..], recorded.preamble[6..], "the tags differ");
        let reply = [&recorded.reply[..5], &PREVIOUS[1..], &PREVIOUS].concat();
        right.write_all(&reply).await.unwrap();
        let mut noise = noise(&version, &preamble, &reply, false);
        noise.read_message(&exactly(&mut right, NOISE_BYTES).await, &mut []).unwrap();
        let mut second = vec![0; NOISE_BYTES];
        noise.write_message(&[], &mut second).unwrap();
        right.write_all(&second).await.unwrap();
        let mut stream = noise.into_transport_mode().unwrap();
        right.write_all(&seal(&mut stream, b"I accept")).await.unwrap();
        unseal(&mut stream, &message(&mut right).await)
    };
    let (opened, received) =
        tokio::join!(open(left, &secret, b"I open", Versions::SPOKEN), responder);
    let opened = opened.unwrap();
    assert_eq!(
        (&*received, &*opened.hello, opened.version),
        (&b"I open"[..], &b"I accept"[..], PREVIOUS[1])
    );
}

#[test]
fn a_recorded_handshake_is_reproduced() {
    let version = Version::written();
    let Handshake { preamble, reply, first, second, initiator_hello, responder_hello } =
        Handshake::of(&version);
    assert_eq!(preamble, self::preamble(&version, 3, 3));
    let mut noise = noise(&version, &preamble, &reply, true);
    let mut encoded = vec![0; NOISE_BYTES];
    noise.write_message(&[], &mut encoded).unwrap();
    assert_eq!(encoded, first);
    noise.read_message(&second, &mut []).unwrap();
    let mut stream = noise.into_transport_mode().unwrap();
    let key = version.secret().digest_key();
    let received =
        likewise_node::fuzz::hello(&unseal(&mut stream, &responder_hello), &key).unwrap();
    assert_eq!(received.name, "b");
    assert_eq!(seal(&mut stream, b"I open"), initiator_hello);
}
