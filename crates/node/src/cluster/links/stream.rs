//! The messages of a link over an encrypted stream, each as one frame: a length and that many bytes.
//!
//! ```text
//! on the wire      u16 big-endian length, then a Noise message of that length
//! decrypted        u32 big-endian length, then a frame of that length
//! ```
//!
//! Frames and Noise messages need not align: small frames share a Noise message, and a long frame spans several. Each
//! Noise message is encrypted with a nonce that counts up from 0, so the receiver notices if one is changed, dropped,
//! repeated or reordered.
//!
//! A timeout here limits the time without any progress, and not the time of a frame. On a slow line, a long frame can take
//! minutes.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use bytes::{Buf, BytesMut};
use snow::StatelessTransportState;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::time::timeout;

use crate::cluster::links::link_error::LinkError;

/// Bytes of a frame. The sender rejects a longer one, and the receiver closes the link before it allocates anything.
pub const FRAME_BYTES_MAX: usize = 4 << 20;

/// The longest Noise message, as the Noise protocol defines it.
const SEALED_BYTES_MAX: usize = 65_535;

/// Bytes of an authentication tag.
const SEAL_BYTES: usize = 16;

/// Bytes of frames that fit into one Noise message.
pub(crate) const PLAIN_BYTES_MAX: usize = SEALED_BYTES_MAX - SEAL_BYTES;

const LENGTH_BYTES: usize = 2;
const FRAME_LENGTH_BYTES: usize = 4;

/// A buffer that has grown beyond this size is released once it is empty.
const BUFFER_BYTES_KEPT: usize = 256 << 10;

/// Encrypts and sends frames.
pub struct FrameWriter<W> {
    io: W,
    noise: Arc<StatelessTransportState>,
    number: u64,
    plain: Vec<u8>,
    sealed: Vec<u8>,
}

/// Receives and decrypts frames.
pub struct FrameReader<R> {
    io: R,
    noise: Arc<StatelessTransportState>,
    number: u64,
    sealed: BytesMut,
    plain: BytesMut,
}

impl<W: AsyncWrite + Unpin> FrameWriter<W> {
    pub(crate) const fn new(io: W, noise: Arc<StatelessTransportState>) -> Self {
        Self { io, noise, number: 0, plain: Vec::new(), sealed: Vec::new() }
    }

    /// Buffers a frame until the next [`Self::flush`].
    ///
    /// # Errors
    /// If it is longer than [`FRAME_BYTES_MAX`].
    pub fn write(&mut self, frame: &[u8]) -> Result<(), LinkError> {
        if frame.len() > FRAME_BYTES_MAX {
            let bytes = frame.len() as u64;
            return Err(LinkError::FrameTooLarge { bytes, bytes_max: FRAME_BYTES_MAX });
        }
        self.plain.extend_from_slice(&(frame.len() as u32).to_be_bytes());
        self.plain.extend_from_slice(frame);
        Ok(())
    }

    /// Encrypts and sends the buffered frames.
    ///
    /// Not cancel safe: if the future is dropped before it completes, the stream can't be used any more.
    ///
    /// # Errors
    /// If the connection fails.
    pub async fn flush(&mut self) -> Result<(), LinkError> {
        self.flush_unless_stuck(Duration::MAX).await
    }

    /// Like [`Self::flush`], but fails if the connection takes no byte for `pause_max`.
    pub(crate) async fn flush_unless_stuck(
        &mut self,
        pause_max: Duration,
    ) -> Result<(), LinkError> {
        for plain in self.plain.chunks(PLAIN_BYTES_MAX) {
            let start = self.sealed.len();
            let length = plain.len() + SEAL_BYTES;
            self.sealed.extend_from_slice(&(length as u16).to_be_bytes());
            self.sealed.resize(start + LENGTH_BYTES + length, 0);
            self.noise
                .write_message(self.number, plain, &mut self.sealed[start + LENGTH_BYTES..])
                .expect("the buffer fits the message, and 2^64 nonces do not run out");
            self.number += 1;
        }
        let mut unsent = self.sealed.as_slice();
        while !unsent.is_empty() {
            let written = timeout(pause_max, self.io.write_buf(&mut unsent)).await;
            if written.map_err(|_| LinkError::WriteTimeout)?? == 0 {
                return Err(LinkError::Io(io::ErrorKind::WriteZero.into()));
            }
        }
        self.io.flush().await?;
        for buffer in [&mut self.plain, &mut self.sealed] {
            buffer.clear();
            buffer.shrink_to(BUFFER_BYTES_KEPT);
        }
        Ok(())
    }
}

impl<R: AsyncRead + Unpin> FrameReader<R> {
    pub(crate) fn new(io: R, noise: Arc<StatelessTransportState>) -> Self {
        Self { io, noise, number: 0, sealed: BytesMut::new(), plain: BytesMut::new() }
    }

    /// The next frame; `None` if the peer has closed the connection after a complete one.
    ///
    /// Cancel safe: what was received stays buffered for the next call.
    ///
    /// # Errors
    /// If the connection fails or ends in the middle of a frame, or if a message fails authentication.
    pub async fn next(&mut self) -> Result<Option<Vec<u8>>, LinkError> {
        self.next_unless_silent(Duration::MAX).await
    }

    /// Like [`Self::next`], but fails if no byte arrives for `pause_max`.
    pub(crate) async fn next_unless_silent(
        &mut self,
        pause_max: Duration,
    ) -> Result<Option<Vec<u8>>, LinkError> {
        loop {
            if let Some(frame) = self.take_frame()? {
                return Ok(Some(frame));
            }
            if self.unseal()? {
                continue;
            }
            self.sealed.reserve(LENGTH_BYTES + SEALED_BYTES_MAX);
            let read = timeout(pause_max, self.io.read_buf(&mut self.sealed)).await;
            if read.map_err(|_| LinkError::ReadTimeout)?? == 0 {
                let is_between = self.sealed.is_empty() && self.plain.is_empty();
                return if is_between { Ok(None) } else { Err(LinkError::Truncated) };
            }
        }
    }

    /// Waits until the peer sends more, or closes the connection. [`Self::next`] still returns what was sent.
    pub(crate) async fn has_more(&mut self) -> Result<bool, LinkError> {
        Ok(self.has_buffered() || self.io.read_buf(&mut self.sealed).await? > 0)
    }

    /// Whether bytes have been read that [`Self::next`] has not returned yet.
    pub(crate) fn has_buffered(&self) -> bool {
        !self.sealed.is_empty() || !self.plain.is_empty()
    }

    /// Takes the next complete frame from the decrypted bytes, if there is one.
    fn take_frame(&mut self) -> Result<Option<Vec<u8>>, LinkError> {
        let Some(length) = self.plain.first_chunk::<FRAME_LENGTH_BYTES>() else { return Ok(None) };
        let bytes = u32::from_be_bytes(*length) as usize;
        if bytes > FRAME_BYTES_MAX {
            let bytes = bytes as u64;
            return Err(LinkError::FrameTooLarge { bytes, bytes_max: FRAME_BYTES_MAX });
        }
        if self.plain.len() < FRAME_LENGTH_BYTES + bytes {
            return Ok(None);
        }
        self.plain.advance(FRAME_LENGTH_BYTES);
        let frame = self.plain.split_to(bytes).to_vec();
        if self.plain.is_empty() && self.plain.capacity() > BUFFER_BYTES_KEPT {
            self.plain = BytesMut::new();
        }
        Ok(Some(frame))
    }

    /// Decrypts the next complete message, if there is one.
    fn unseal(&mut self) -> Result<bool, LinkError> {
        let Some(length) = self.sealed.first_chunk::<LENGTH_BYTES>() else { return Ok(false) };
        let length = usize::from(u16::from_be_bytes(*length));
        if self.sealed.len() < LENGTH_BYTES + length {
            return Ok(false);
        }
        self.sealed.advance(LENGTH_BYTES);
        let message = self.sealed.split_to(length);
        let start = self.plain.len();
        self.plain.resize(start + length, 0);
        let opened = self.noise.read_message(self.number, &message, &mut self.plain[start..]);
        let opened = opened.map_err(|_| LinkError::Forged)?;
        self.plain.truncate(start + opened);
        self.number += 1;
        Ok(true)
    }
}

#[cfg(test)]
mod tests;
