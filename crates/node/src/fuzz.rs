//! Entry points for data from other nodes, and for the key file and the list of known peers.

use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;

use likewise_replica::cluster::member::Peer;
use likewise_state::digest::DigestKey;
use likewise_state::image::Piece;
use likewise_state::state::State;
use snow::{Builder, StatelessTransportState};
use tokio::io::{AsyncRead, AsyncWrite};

use crate::cluster::gossip::seeds;
use crate::cluster::image::message::Message;
use crate::cluster::image::receiver::{self, ImageError};
use crate::cluster::keys::key_file::{KeyFile, KeyFileError};
use crate::cluster::keys::secret::Secret;
use crate::cluster::links::hello::Hello;
use crate::cluster::links::metadata::NodeMetadata;
use crate::cluster::links::stream::{FrameReader, FrameWriter};

/// Parses the first frame of a link, and returns its sender, which may run any release.
///
/// # Errors
/// If the frame is invalid.
pub fn hello(bytes: &[u8], key: &DigestKey) -> Result<Peer, String> {
    Hello::decode(bytes)
        .and_then(|hello| hello.into_sender(key, &Default::default()))
        .map(|(peer, _)| peer)
        .map_err(|error| error.to_string())
}

/// The first frame that `me` sends on a link.
#[must_use]
pub fn hello_of(me: &Peer, key: &DigestKey) -> Vec<u8> {
    Hello::new(me, NodeMetadata::default(), key, &Default::default()).encode()
}

/// Parses a key file.
///
/// # Errors
/// If the file is invalid.
pub fn key_file(bytes: &[u8]) -> Result<Secret, KeyFileError> {
    KeyFile::from_bytes(Path::new("FILE"), bytes).map(|file| Secret::from_keys("fuzz", &file))
}

/// Parses the file with the addresses of known peers.
#[must_use]
pub fn remembered(text: &str) -> Vec<SocketAddr> {
    seeds::parse_saved(text)
}

/// Both ends of a link after the handshake. Can be reused, because each stream starts counting at 0.
pub struct Noise {
    here: Arc<StatelessTransportState>,
    there: Arc<StatelessTransportState>,
}

impl Noise {
    /// Performs a handshake.
    ///
    /// # Panics
    /// Never: the handshake needs no keys.
    #[must_use]
    pub fn new() -> Self {
        let builder =
            || Builder::new("Noise_NN_25519_ChaChaPoly_SHA256".parse().expect("it is one"));
        let mut here = builder().build_initiator().expect("the pattern needs no key");
        let mut there = builder().build_responder().expect("the pattern needs no key");
        let (mut first, mut second) = ([0; 64], [0; 64]);
        let length = here.write_message(&[], &mut first).expect("it fits");
        there.read_message(&first[..length], &mut []).expect("it is whole");
        let length = there.write_message(&[], &mut second).expect("it fits");
        here.read_message(&second[..length], &mut []).expect("it is whole");
        let done = "both messages were exchanged";
        Self {
            here: Arc::new(here.into_stateless_transport_mode().expect(done)),
            there: Arc::new(there.into_stateless_transport_mode().expect(done)),
        }
    }

    /// A writer for [`Self::reader`].
    pub fn writer<W: AsyncWrite + Unpin>(&self, io: W) -> FrameWriter<W> {
        FrameWriter::new(io, self.here.clone())
    }

    /// A reader for the output of [`Self::writer`], or for any other bytes.
    pub fn reader<R: AsyncRead + Unpin>(&self, io: R) -> FrameReader<R> {
        FrameReader::new(io, self.there.clone())
    }

    /// Encrypts bytes as message `number` of the stream and adds the length: only members of the
    /// cluster can produce this, with any content.
    ///
    /// # Panics
    /// If they are too long for one message.
    #[must_use]
    pub fn sealed(&self, number: u64, plain: &[u8]) -> Vec<u8> {
        let mut sealed = vec![0; plain.len() + 16];
        self.here.write_message(number, plain, &mut sealed).expect("it fits");
        let length = u16::try_from(sealed.len()).expect("the caller divides what is longer");
        [&length.to_be_bytes()[..], &sealed].concat()
    }
}

impl Default for Noise {
    fn default() -> Self {
        Self::new()
    }
}

/// Loads and checks an image from the frames of a donor.
///
/// # Errors
/// If a frame or the image is invalid.
pub fn image<'a>(
    empty: &State,
    mut frames: impl Iterator<Item = &'a [u8]>,
) -> Result<State, ImageError> {
    let next_frame = || frames.next().map(<[u8]>::to_vec).ok_or(ImageError::Ended);
    receiver::load(empty, next_frame, |_, _| Ok(()))
}

/// The frames in which a donor sends these parts of an image, in pieces of this many bytes.
#[must_use]
pub fn image_frames(parts: impl Iterator<Item = Vec<u8>>, piece_bytes: usize) -> Vec<Vec<u8>> {
    let mut frames = Vec::new();
    for part in parts {
        let whole = Piece { bytes: &part, ends_part: true };
        frames.extend(Message::pieces(whole, piece_bytes, 0).map(|piece| piece.encode()));
    }
    frames.push(Message::End.encode());
    frames
}
