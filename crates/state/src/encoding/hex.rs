//! Bytes as hexadecimal text.

/// The two lowercase digits of a byte.
#[inline]
#[must_use]
pub const fn digits(byte: u8) -> [u8; 2] {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    [DIGITS[(byte >> 4) as usize], DIGITS[(byte & 15) as usize]]
}

/// Appends the digits of some bytes to a text.
#[inline]
pub fn append(bytes: &[u8], text: &mut String) {
    text.reserve(2 * bytes.len());
    for &byte in bytes {
        text.extend(digits(byte).map(char::from));
    }
}
