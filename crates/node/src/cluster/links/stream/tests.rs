//! Frames arrive complete however the network splits the bytes, and damage is always detected.

use std::assert_matches;
use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, duplex};

use super::*;
use crate::cluster::keys::secret::Secret;
use crate::cluster::links::handshake::{SecureChannel, Versions, accept, open};

async fn pair(buffer: usize) -> (SecureChannel<DuplexStream>, SecureChannel<DuplexStream>) {
    let (left, right) = duplex(buffer);
    let secret = Secret::none("tested");
    let versions = Versions::SPOKEN;
    let (opened, accepted) = tokio::join!(
        open(left, &secret, b"left", versions),
        accept(right, &secret, b"right", versions)
    );
    (opened.unwrap(), accepted.unwrap())
}

fn frame(length: usize) -> Vec<u8> {
    (0..length).map(|at| (at * 31 % 251) as u8).collect()
}

#[tokio::test(start_paused = true)]
async fn frames_of_every_length_arrive_complete_and_in_order() {
    // Two buffers that split the bytes in odd positions, and one that holds everything.
    for buffer in [7, 1_000, 8 << 20] {
        let (mut left, mut right) = pair(buffer).await;
        let longest = if buffer == 7 { 200_000 } else { FRAME_BYTES_MAX };
        let lengths = [0, 1, 65_514, 65_515, 65_519, 65_520, 0, 1 << 17, longest];
        let sent = async {
            for length in lengths {
                left.writer.write(&frame(length)).unwrap();
                if length % 2 == 0 {
                    left.writer.flush().await.unwrap();
                }
            }
            left.writer.flush().await.unwrap();
        };
        let received = async {
            for length in lengths {
                assert!(right.reader.next().await.unwrap().unwrap() == frame(length), "{length}");
            }
        };
        tokio::join!(sent, received);
        drop(left);
        assert!(right.reader.next().await.unwrap().is_none());
    }
}

#[tokio::test(start_paused = true)]
async fn a_frame_that_is_too_long_is_rejected_before_it_is_sent() {
    let (mut left, _right) = pair(64).await;
    let error = left.writer.write(&vec![0; FRAME_BYTES_MAX + 1]).unwrap_err();
    assert!(error.to_string().contains("4194305"), "{error}");
}

#[tokio::test(start_paused = true)]
async fn a_frame_that_claims_to_be_too_long_is_rejected_before_it_is_read() {
    let (mut left, mut right) = pair(1 << 16).await;
    // A faulty peer may announce more than the maximum.
    left.writer.plain.extend_from_slice(&u32::MAX.to_be_bytes());
    left.writer.flush().await.unwrap();
    let error = right.reader.next().await.unwrap_err();
    assert_matches!(error, LinkError::FrameTooLarge { bytes: 4_294_967_295, .. });
}

#[tokio::test(start_paused = true)]
async fn reading_a_frame_is_cancel_safe() {
    let (mut left, mut right) = pair(5).await;
    let sent = tokio::spawn(async move {
        left.writer.write(&frame(10_000)).unwrap();
        left.writer.flush().await.unwrap();
        left
    });
    let mut cancelled = 0;
    let received = loop {
        tokio::select! {
            biased;
            received = right.reader.next() => break received.unwrap().unwrap(),
            () = tokio::task::yield_now() => cancelled += 1,
        }
    };
    assert!(received == frame(10_000));
    assert!(cancelled > 10, "{cancelled}");
    drop(sent.await.unwrap());
}

/// What the right node reads when a man in the middle applies `change` to a message from the left one.
async fn tapped(change: impl FnOnce(&mut Vec<u8>)) -> Result<Option<Vec<u8>>, LinkError> {
    let (left, tap) = duplex(1 << 16);
    let (forward, right) = duplex(1 << 16);
    let secret = Secret::none("tested");
    let (mut from_left, mut to_left) = tokio::io::split(tap);
    let (mut from_right, mut to_right) = tokio::io::split(forward);
    let back = tokio::spawn(async move { tokio::io::copy(&mut from_right, &mut to_left).await });
    let taken = tokio::spawn(async move {
        // The handshake and the hello pass as they are: preamble, Noise, and a frame of 4 bytes.
        for _ in 0..22 + 48 + 2 + 4 + 4 + 16 {
            let byte = from_left.read_u8().await.unwrap();
            to_right.write_u8(byte).await.unwrap();
        }
        (from_left, to_right)
    });
    let versions = Versions::SPOKEN;
    let (opened, accepted) = tokio::join!(
        open(left, &secret, b"left", versions),
        accept(right, &secret, b"right", versions)
    );
    let (mut opened, mut accepted) = (opened.unwrap(), accepted.unwrap());
    let (mut from_left, mut to_right) = taken.await.unwrap();
    opened.writer.write(b"a frame to be changed").unwrap();
    opened.writer.flush().await.unwrap();
    let mut message = vec![0; 2 + 4 + 21 + 16];
    from_left.read_exact(&mut message).await.unwrap();
    change(&mut message);
    to_right.write_all(&message).await.unwrap();
    to_right.shutdown().await.unwrap();
    let next = timeout(Duration::from_secs(10), accepted.reader.next()).await;
    back.abort();
    next.expect("a changed stream ends in time")
}

#[tokio::test(start_paused = true)]
async fn a_message_that_is_changed_in_transit_is_detected() {
    assert_eq!(tapped(|_| {}).await.unwrap().unwrap(), b"a frame to be changed");
    for at in 0..43 {
        assert!(tapped(|bytes| bytes[at] ^= 0x10).await.is_err(), "byte {at}");
    }
    assert_matches!(tapped(|bytes| bytes.truncate(20)).await, Err(LinkError::Truncated));
    let repeated = tapped(|bytes| bytes.extend(bytes.clone())).await;
    assert_eq!(repeated.unwrap().unwrap(), b"a frame to be changed");
}

#[tokio::test(start_paused = true)]
async fn a_frame_may_take_long_while_its_bytes_flow() {
    let (SecureChannel { writer, .. }, SecureChannel { reader, .. }) = pair(1_000).await;
    let (sending, mut line_start) = duplex(1_000);
    let (mut line_end, receiving) = duplex(1_000);
    let mut writer =
        FrameWriter { number: writer.number, ..FrameWriter::new(sending, writer.noise) };
    let mut reader =
        FrameReader { number: reader.number, ..FrameReader::new(receiving, reader.noise) };
    // The line carries 1,000 bytes a second.
    tokio::spawn(async move {
        let mut bytes = [0; 1_000];
        while let Ok(length @ 1..) = line_start.read(&mut bytes).await {
            tokio::time::sleep(Duration::from_secs(1)).await;
            line_end.write_all(&bytes[..length]).await.unwrap();
        }
    });
    let pause_max = Duration::from_secs(2);
    writer.write(&frame(200_000)).unwrap();
    let (sent, received) =
        tokio::join!(writer.flush_unless_stuck(pause_max), reader.next_unless_silent(pause_max));
    sent.unwrap();
    assert!(received.unwrap() == Some(frame(200_000)));

    assert_matches!(reader.next_unless_silent(pause_max).await, Err(LinkError::ReadTimeout));
    writer.write(&frame(200_000)).unwrap();
    assert_matches!(writer.flush_unless_stuck(pause_max).await, Err(LinkError::WriteTimeout));
}
