//! Bytes as hexadecimal text.

/// The two lowercase digits of a byte.
#[inline]
#[must_use]
pub const fn digits(byte: u8) -> [u8; 2] {
    const DIGITS: &[u8; 16] = b"0123456789abcdef";
    [DIGITS[(byte >> 4) as usize], DIGITS[(byte & 15) as usize]]
}

/// The 32 lowercase digits of a number, with leading zeros.
#[inline]
#[must_use]
pub fn digits_of_u128(number: u128) -> [u8; 32] {
    let pairs = number.to_be_bytes().map(digits);
    std::array::from_fn(|at| pairs[at / 2][at % 2])
}

/// Appends the digits of some bytes to a text.
#[inline]
pub fn append(bytes: &[u8], text: &mut String) {
    text.reserve(2 * bytes.len());
    for &byte in bytes {
        for digit in digits(byte) {
            // The mask tells the compiler that the character takes one byte.
            text.push(char::from(digit & 0x7f));
        }
    }
}

/// The digits of some bytes.
#[must_use]
pub fn encode(bytes: &[u8]) -> String {
    let mut text = String::new();
    append(bytes, &mut text);
    text
}

/// The bytes that some digits stand for. `None` if the text has another character, or half a byte.
#[must_use]
pub fn decode(text: &str) -> Option<Vec<u8>> {
    let digit = |byte: u8| char::from(byte).to_digit(16).map(|digit| digit as u8);
    let pairs = text.as_bytes().chunks(2);
    pairs.map(|pair| Some(digit(pair[0])? << 4 | digit(*pair.get(1)?)?)).collect()
}
