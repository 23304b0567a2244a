//! Writes likes with `POST /v1/restore`, which is the fastest way into a node.
//!
//! `likewise_backup::format` and `likewise_state::packed` describe the bytes. The writer of real backups would compress and
//! hash each block, which takes CPU time from the node.

use std::io::Write;
use std::ops::Range;

use likewise_cli::load::http;
use miniz_oxide::deflate::compress_to_vec;

use crate::ids::Ids;
use crate::likes::Like;
use crate::load::in_parts;
use crate::protocol::Endpoint;

/// The likes of a request, which has one block. A block has at most 4,096.
const BLOCK_LIKES: u32 = 4_000;

/// The first bytes of a backup of version 3.
const PREAMBLE: &[u8] = b"LIKEWISE BACKUP\n\x03\0\0\0";

/// The level at which DEFLATE only copies bytes.
const NO_COMPRESSION: u8 = 0;

/// The kinds of frames.
const HEADER_FRAME: u8 = 1;
const BLOCK_FRAME: u8 = 2;

/// A header with two empty names, and 0 for the time and the three totals.
const HEADER: [u8; 6] = [0; 6];

/// The first byte of a list of entries.
const ENTRIES_VERSION: u8 = 3;

/// Stands for the post of the previous entry.
const SAME_POST: u8 = 0;

/// Stands for the kind `like`.
const DEFAULT_KIND: u8 = 0;

/// A causal length of 1, and the bit that announces a time.
const LIKED_WITH_TIME: u8 = 1 << 1 | 1;

/// Writes likes with short ids. `like` returns the like with a given number.
pub(crate) fn write_all(
    endpoint: Endpoint,
    numbers: Range<u32>,
    like: impl Fn(u32) -> Like + Send + Sync + 'static,
) {
    in_parts(endpoint, numbers, BLOCK_LIKES, move |part, to| {
        let entries = entries(part.map(&like));
        let mut body = PREAMBLE.to_vec();
        append_frame(&mut body, HEADER_FRAME, HEADER.len(), &HEADER);
        append_frame(
            &mut body,
            BLOCK_FRAME,
            entries.len(),
            &compress_to_vec(&entries, NO_COMPRESSION),
        );
        http::request(to, "POST", "/v1/restore", &body);
        1
    });
}

fn entries(likes: impl Iterator<Item = Like>) -> Vec<u8> {
    let mut bytes = vec![ENTRIES_VERSION];
    let mut previous_post = None;
    for Like { post, user, at } in likes {
        if previous_post == Some(post) {
            bytes.push(SAME_POST);
        } else {
            append_id(&mut bytes, Ids::Short.post(post));
            bytes.push(DEFAULT_KIND);
            previous_post = Some(post);
        }
        append_id(&mut bytes, Ids::Short.user(user));
        bytes.push(LIKED_WITH_TIME);
        bytes.extend_from_slice(&at.to_le_bytes());
    }
    bytes
}

/// Appends an id after its length. The length of a short id takes one byte.
fn append_id(to: &mut Vec<u8>, id: impl std::fmt::Display) {
    let length_at = to.len();
    to.push(0);
    write!(to, "{id}").expect("writing to a vector can't fail");
    to[length_at] = (to.len() - length_at - 1) as u8;
}

fn append_frame(to: &mut Vec<u8>, kind: u8, plain_bytes: usize, payload: &[u8]) {
    let start = to.len();
    to.push(kind);
    to.extend_from_slice(&(plain_bytes as u32).to_le_bytes());
    to.extend_from_slice(&(payload.len() as u32).to_le_bytes());
    let checksum = crc32c::crc32c_append(crc32c::crc32c(&to[start..]), payload);
    to.extend_from_slice(&checksum.to_le_bytes());
    to.extend_from_slice(payload);
}
