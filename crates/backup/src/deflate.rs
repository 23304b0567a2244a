//! The compression of blocks.
//!
//! Deflate makes a block smaller than lz4 does, and as small as the pure Rust encoder for zstd does, in half the time.
//! The library is libdeflate, which is written in C. `miniz_oxide` takes about half as long again to write and read a block,
//! and `zlib-rs` is as fast as libdeflate only if it writes a quarter more.

use libdeflater::{CompressionLvl, Compressor, Decompressor};

/// Compresses a block at the fastest level, because the node that makes a backup also serves clients.
pub(crate) fn compress(plain: &[u8]) -> Vec<u8> {
    let mut compressor = Compressor::new(CompressionLvl::new(1).expect("the level exists"));
    let mut payload = vec![0; compressor.deflate_compress_bound(plain.len())];
    let len = compressor.deflate_compress(plain, &mut payload).expect("the bound is enough");
    payload.truncate(len);
    payload
}

/// Decompresses a block. `None` unless the payload is valid, and has exactly `plain_len` bytes.
pub(crate) fn decompress(payload: &[u8], plain_len: usize) -> Option<Vec<u8>> {
    let mut plain = vec![0; plain_len];
    let len = Decompressor::new().deflate_decompress(payload, &mut plain).ok()?;
    (len == plain_len).then_some(plain)
}
