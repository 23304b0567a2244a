//! An *element* stands for an entry in a sketch. It has 48 bits of a hash of the entry, and a checksum of 16 bits.
//!
//! The exclusive or of several elements has a valid checksum once in 65,536 times. So a decoder can nearly always tell
//! whether a symbol has a single element.

/// The bits of an element that are a hash. The higher ones are its checksum.
const HASH_BITS: u32 = 48;

/// The element of an entry with this hash, in a round with this salt.
#[must_use]
pub const fn element(hash: u64, salt: u64) -> u64 {
    let hash = salted(hash, salt) & ((1 << HASH_BITS) - 1);
    hash | checksum(hash) << HASH_BITS
}

/// A hash that is independent for each salt.
#[must_use]
pub const fn salted(hash: u64, salt: u64) -> u64 {
    mix(hash ^ salt)
}

/// Whether a symbol looks like a single element.
pub(super) const fn is_element(symbol: u64) -> bool {
    symbol != 0 && checksum(symbol & ((1 << HASH_BITS) - 1)) == symbol >> HASH_BITS
}

/// A mixer of 64 bits (S. Vigna's splitmix64): every bit of the input moves every bit of the output.
const fn mix(mut z: u64) -> u64 {
    z = z.wrapping_add(0x9e37_79b9_7f4a_7c15);
    z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

const fn checksum(hash: u64) -> u64 {
    mix(hash ^ 0x6c69_6b65_7769_7365) >> HASH_BITS
}
