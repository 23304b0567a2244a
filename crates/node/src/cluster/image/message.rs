//! The frames between a newcomer and a donor. The first byte is the kind, and an empty frame is a keep-alive.

use std::net::SocketAddr;

use likewise_state::codec::{DecodeCause, DecodeError, Reader, put_varint};
use likewise_state::image::Piece;

/// The addresses in a refusal. A frame with more is invalid.
pub(crate) const REFERRALS_MAX: usize = 8;

/// One frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Message<'a> {
    /// The sender is still there.
    KeepAlive,
    /// The donor can send an image. It uses this many bytes of memory, or 0 if it can't tell.
    Offer { memory_bytes: u64 },
    /// The node gives no image. These members of the newcomer's shard may give one.
    Refusal(Vec<SocketAddr>),
    /// The newcomer takes the offer. It will join with this address.
    Accept(SocketAddr),
    /// Some bytes of a part. A part can be much longer than a frame.
    Piece { ends_part: bool, percent: u8, bytes: &'a [u8] },
    /// The image is complete.
    End,
}

impl<'a> Message<'a> {
    /// Divides some bytes of a part into pieces of at most this many bytes.
    pub(crate) fn pieces(
        whole: Piece<'a>,
        piece_bytes: usize,
        percent: u8,
    ) -> impl Iterator<Item = Self> {
        let count = whole.bytes.len().div_ceil(piece_bytes);
        let numbered = (1..).zip(whole.bytes.chunks(piece_bytes));
        numbered.map(move |(number, bytes)| Self::Piece {
            ends_part: whole.ends_part && number == count,
            percent,
            bytes,
        })
    }

    pub(crate) fn encode(&self) -> Vec<u8> {
        match self {
            Self::KeepAlive => Vec::new(),
            Self::Offer { memory_bytes } => {
                let mut frame = vec![1];
                put_varint(&mut frame, *memory_bytes);
                frame
            }
            Self::Refusal(addresses) => with_addresses(2, addresses),
            Self::Accept(address) => with_addresses(3, &[*address]),
            Self::Piece { ends_part, percent, bytes } => {
                [&[4, u8::from(*ends_part), *percent], *bytes].concat()
            }
            Self::End => vec![5],
        }
    }

    pub(crate) fn decode(frame: &'a [u8]) -> Result<Self, DecodeError> {
        if frame.is_empty() {
            return Ok(Self::KeepAlive);
        }
        let mut reader = Reader::new(frame);
        let message = match reader.byte()? {
            1 => Self::Offer { memory_bytes: reader.varint()? },
            2 => Self::Refusal(addresses(&mut reader)?),
            3 => Self::Accept(address(&mut reader)?),
            4 => Self::Piece {
                ends_part: reader.byte()? != 0,
                percent: reader.byte()?.min(100),
                bytes: reader.rest(),
            },
            5 => Self::End,
            found => return Err(reader.error(DecodeCause::UnknownVersion { found, known: 5 })),
        };
        if reader.is_at_end() {
            Ok(message)
        } else {
            Err(reader.error(DecodeCause::Image("end of a frame")))
        }
    }
}

/// A frame of this kind with addresses as text, each after its length.
fn with_addresses(kind: u8, addresses: &[SocketAddr]) -> Vec<u8> {
    let mut frame = vec![kind];
    for address in addresses.iter().map(SocketAddr::to_string) {
        put_varint(&mut frame, address.len() as u64);
        frame.extend_from_slice(address.as_bytes());
    }
    frame
}

fn addresses(reader: &mut Reader<'_>) -> Result<Vec<SocketAddr>, DecodeError> {
    let mut addresses = Vec::new();
    while !reader.is_at_end() && addresses.len() < REFERRALS_MAX {
        addresses.push(address(reader)?);
    }
    Ok(addresses)
}

fn address(reader: &mut Reader<'_>) -> Result<SocketAddr, DecodeError> {
    let len = reader.varint()?;
    let address = std::str::from_utf8(reader.bytes(len)?).ok().and_then(|text| text.parse().ok());
    address.ok_or_else(|| reader.error(DecodeCause::Image("address")))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Later releases must read these bytes.
    #[test]
    fn each_message_has_fixed_bytes() {
        let frames: [(Message<'_>, &[u8]); 6] = [
            (Message::KeepAlive, b""),
            (Message::Offer { memory_bytes: 300 }, b"\x01\xac\x02"),
            (Message::Refusal(vec!["10.0.0.1:9".parse().unwrap()]), b"\x02\x0a10.0.0.1:9"),
            (Message::Accept("10.0.0.2:9".parse().unwrap()), b"\x03\x0a10.0.0.2:9"),
            (Message::Piece { ends_part: true, percent: 7, bytes: b"ab" }, b"\x04\x01\x07ab"),
            (Message::End, b"\x05"),
        ];
        for (message, bytes) in frames {
            assert_eq!((message.encode(), Message::decode(bytes)), (bytes.to_vec(), Ok(message)));
        }
    }

    #[test]
    fn a_refusal_with_too_many_addresses_is_invalid() {
        let refusal = Message::Refusal(vec!["10.0.0.1:9".parse().unwrap(); REFERRALS_MAX + 1]);
        assert!(Message::decode(&refusal.encode()).is_err());
    }
}
