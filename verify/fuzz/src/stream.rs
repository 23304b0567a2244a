//! Links between nodes: the handshake, the first frame, and later frames.

use std::pin::Pin;
use std::sync::LazyLock;
use std::task::{Context, Poll};

use likewise_node::cluster::keys::secret::Secret;
use likewise_node::cluster::links::handshake::{self, Versions};
use likewise_node::cluster::links::link_error::LinkError;
use likewise_node::cluster::links::stream::FRAME_BYTES_MAX;
use likewise_node::fuzz::{self, Noise};
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_state::digest::DigestKey;
use tokio::io::{AsyncRead, ReadBuf};
use tokio::runtime::{Builder, Runtime};

use crate::script::Script;
use crate::{Bound, FuzzTarget, assert_has_message};

/// [`stream_frames`]
pub const STREAM_FRAMES: FuzzTarget = FuzzTarget {
    name: "stream_frames",
    run: stream_frames,
    seeds: frame_seeds,
    // A reader has a buffer for one message of 64 KiB, which doubles once. The factor includes the encrypted bytes, the
    // decrypted ones in a buffer that doubles, and two copies of each frame.
    bound: Bound { constant: 384 << 10, factor: 16 },
    slowness: 4,
};

/// [`handshake`](fn@handshake)
pub const HANDSHAKE: FuzzTarget = FuzzTarget {
    name: "handshake",
    run: handshake,
    seeds: handshake_seeds,
    // The state of Noise, the preamble and the hello. Their sizes are fixed until the peer has proved that it has the
    // key.
    bound: Bound { constant: 16 << 10, factor: 1 },
    slowness: 10,
};

/// [`hello`]
pub const HELLO: FuzzTarget = FuzzTarget {
    name: "hello",
    run: hello,
    seeds: hello_seeds,
    // Each text is copied, in a growing string if it has escapes, and then encoded and decoded again.
    bound: Bound { constant: 4 << 10, factor: 16 },
    slowness: 1,
};

thread_local! {
    static RUNTIME: Runtime =
        Builder::new_current_thread().enable_time().build().expect("the runtime starts");
}

/// Runs a future that needs no I/O.
pub(crate) fn block_on<T>(future: impl Future<Output = T>) -> T {
    RUNTIME.with(|runtime| runtime.block_on(future))
}

/// A stream that arrives in pieces.
struct Pieces<'a> {
    rest: &'a [u8],
    piece: usize,
}

impl AsyncRead for Pieces<'_> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        _: &mut Context<'_>,
        to: &mut ReadBuf<'_>,
    ) -> Poll<std::io::Result<()>> {
        let (now, later) = self.rest.split_at(self.piece.min(self.rest.len()).min(to.remaining()));
        to.put_slice(now);
        self.rest = later;
        Poll::Ready(Ok(()))
    }
}

static NOISE: LazyLock<Noise> = LazyLock::new(Noise::new);

/// The frames of a stream, and the result at its end.
fn read(wire: &[u8], piece: usize) -> (Vec<Vec<u8>>, Result<(), LinkError>) {
    block_on(async {
        let mut reader = NOISE.reader(Pieces { rest: wire, piece });
        let mut frames = Vec::new();
        loop {
            match reader.next().await {
                Ok(Some(frame)) => frames.push(frame),
                Ok(None) => return (frames, Ok(())),
                Err(error) => return (frames, Err(error)),
            }
        }
    })
}

/// Arbitrary bytes as an encrypted stream, and the same bytes encrypted by a node with the secret.
pub fn stream_frames(data: &[u8]) {
    let (frames, end) = read(data, usize::MAX);
    assert!(frames.is_empty(), "unauthenticated frames are accepted");
    match end {
        Ok(()) => assert!(data.is_empty()),
        Err(error) => assert_has_message(&error),
    }
    let mut script = Script(data);
    // 1 to 60,000 bytes. Frames and messages need not align.
    let message = 1 + usize::from(script.byte()) * usize::from(script.byte()) % 60_000;
    let piece = 1 + usize::from(script.byte()) * 37;
    let mut plain = script.rest();
    // Each message has a tag of 16 bytes, so the number of short ones is limited.
    plain = &plain[..plain.len().min(message * 200)];
    let sealed: Vec<u8> =
        (0..).zip(plain.chunks(message)).flat_map(|(n, part)| NOISE.sealed(n, part)).collect();
    let (frames, end) = read(&sealed, piece);
    for frame in frames {
        let (length, rest) = plain.split_first_chunk().expect("a frame has a length");
        let length = u32::from_be_bytes(*length) as usize;
        assert!(frame == rest[..length], "a frame has changed");
        plain = &rest[length..];
    }
    let length = plain.first_chunk().map(|length| u32::from_be_bytes(*length) as usize);
    match end {
        Ok(()) => assert!(plain.is_empty(), "the end of the stream is missing"),
        Err(LinkError::FrameTooLarge { .. }) => assert!(length > Some(FRAME_BYTES_MAX)),
        Err(LinkError::Truncated) => {
            assert!(
                length.is_none_or(|length| length <= FRAME_BYTES_MAX && plain.len() < 4 + length)
            );
        }
        Err(error) => panic!("a valid stream fails: {error}"),
    }
}

fn frame_seeds() -> Vec<Vec<u8>> {
    let frame = |bytes: &[u8]| [&(bytes.len() as u32).to_be_bytes()[..], bytes].concat();
    let plain = [frame(b""), frame(b"\x03\x01"), frame(&[9; 300]), frame(b"x")].concat();
    let shapes = [[0, 0, 0], [1, 7, 0], [255, 235, 255], [10, 10, 1]];
    let sealed = NOISE.sealed(0, b"1234").len() as u16;
    let outsider = [&sealed.to_be_bytes()[..], &[0; 18]].concat();
    let seeds = shapes.iter().map(|shape| [&shape[..], &plain].concat());
    seeds.chain([outsider, frame(&[7; 5_000])]).collect()
}

/// A handshake with a peer that doesn't have the secret, as server and as client.
pub fn handshake(data: &[u8]) {
    let (secret, hello) = (&*SECRET, &b"hello"[..]);
    let mut answered = Vec::new();
    let accepted = block_on(handshake::accept(
        tokio::io::join(data, &mut answered),
        secret,
        hello,
        Versions::SPOKEN,
    ));
    let Err(error) = accepted else { panic!("a link without the secret is accepted") };
    assert_has_message(&error);
    // An unauthenticated peer gets at most a reply and one message of the handshake.
    assert!(answered.len() <= 64, "an unauthenticated peer gets {} bytes", answered.len());
    let mut sent = Vec::new();
    let opened = block_on(handshake::open(
        tokio::io::join(data, &mut sent),
        secret,
        hello,
        Versions::SPOKEN,
    ));
    let Err(error) = opened else { panic!("a link without the secret is accepted") };
    assert_has_message(&error);
}

static SECRET: LazyLock<Secret> = LazyLock::new(|| Secret::none("fuzz"));

fn handshake_seeds() -> Vec<Vec<u8>> {
    let preamble = |secret: &Secret| {
        let mut sent = Vec::new();
        let no_peer = tokio::io::join(&[][..], &mut sent);
        let opened = block_on(handshake::open(no_peer, secret, b"hello", Versions::SPOKEN));
        assert!(opened.is_err(), "the handshake succeeded without a peer");
        sent
    };
    let ours = preamble(&SECRET);
    let with_noise = [&ours[..], &[9; 48]].concat();
    let replies = (0..5).map(|verdict| [b"LWl\0", &[verdict, 1, 1, 1][..], &[9; 48]].concat());
    let preambles = [ours.clone(), with_noise, preamble(&Secret::none("other"))];
    preambles.into_iter().chain(replies).collect()
}

/// The first frame of a link.
pub fn hello(data: &[u8]) {
    let key = DigestKey::of_cluster("fuzz");
    match fuzz::hello(data, &key) {
        Ok(peer) => assert_eq!(fuzz::hello(&fuzz::hello_of(&peer, &key), &key), Ok(peer)),
        Err(error) => assert_has_message(&error),
    }
}

fn hello_seeds() -> Vec<Vec<u8>> {
    let peer = |node, name: &str| Peer {
        http: "127.0.0.1:8080".to_owned(),
        incarnation: node,
        takes_contexts: node == 7,
        ..Peer::named(NodeId(node), name)
    };
    let key = DigestKey::of_cluster("fuzz");
    let peers = [peer(1, "a"), peer(u64::MAX, "\u{1f600}\\\""), peer(7, &"n".repeat(512))];
    let later = fuzz::hello_of(&peers[0], &key);
    let later =
        String::from_utf8(later).expect("JSON is UTF-8").replacen('{', r#"{"more":[{},[1]],"#, 1);
    peers.iter().map(|peer| fuzz::hello_of(peer, &key)).chain([later.into_bytes()]).collect()
}
