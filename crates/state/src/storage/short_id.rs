//! A compact encoding of ids in memory. Most services name users and posts by a prefix and a number, or by UUID.
//!
//! | id                                 | encoded as                                      | bytes                     |
//! |------------------------------------|-------------------------------------------------|---------------------------|
//! | `user-123456`, `42`, `post:0007`   | number of the prefix, then the number as varint | 2 to 11                   |
//! | a UUID in lower case, with hyphens | its value                                       | 17                        |
//! | anything else                      | its length, then its text                       | 1 or 2 more than the text |
//!
//! The encoding is lossless. An id that could not be restored exactly, such as one with a number of more than 64 bits
//! or a UUID in upper case, is kept as text. Zeros before a number belong to the prefix.
//!
//! Ids are compared in their encoded form, so an id must have the same encoding as long as the process runs.
//! Therefore a prefix gets its number when the first id with it is inserted, or never, if its positions in the table
//! of prefixes are taken. Encoded ids mean nothing to other nodes.

use std::sync::OnceLock;

pub(crate) mod image;

/// The most prefixes with a number, which has seven bits. Ids with further prefixes are kept as text.
const PREFIXES_MAX: usize = 128;

/// How many positions of the table a prefix can take. More of them would fill the table further, but slow down lookups.
const POSITIONS: usize = 4;

/// The longest prefix, in bytes. Ids with a longer one are kept as text.
const PREFIX_BYTES_MAX: usize = 32;

/// The digits of the largest 64-bit number.
const DIGITS_MAX: usize = 20;

const UUID_BYTES: usize = 36;
const HYPHENS: [usize; 4] = [8, 13, 18, 23];

// The first byte of an encoded id tells its form.

/// Up to this value, the first byte is the length of a text.
const TEXT_MAX: u8 = 0x5f;
/// From this value on, it holds the upper bits of the length of a longer text. The lower bits follow in a byte.
const LONG_TEXT: u8 = 0x60;
const UUID: u8 = 0x78;
/// A label comes before the id: its length in a byte, then its text.
const LABEL: u8 = 0x79;
/// From this value on, it holds the number of a prefix.
const PREFIX: u8 = 0x80;

/// The bytes of an erased id. They are in no UTF-8.
const ERASED: u8 = 0xff;

/// The longest encoding that is not a text is that of a UUID.
const SHORT_BYTES_MAX: usize = 17;

/// The prefixes that have a number. Prefixes are never removed, and reading takes no lock.
pub struct Prefixes(Box<[OnceLock<Box<str>>; PREFIXES_MAX]>);

/// An id with its encoding.
#[derive(Clone, Copy)]
pub struct ShortId<'a> {
    text: &'a str,
    bytes: [u8; SHORT_BYTES_MAX],
    /// The length of the encoding in `bytes`, or 0 if the id is kept as text.
    len: u8,
}

/// Space for the text of a decoded id.
pub struct TextBuffer([u8; PREFIX_BYTES_MAX + DIGITS_MAX]);

impl Default for TextBuffer {
    fn default() -> Self {
        Self([0; PREFIX_BYTES_MAX + DIGITS_MAX])
    }
}

impl Default for Prefixes {
    fn default() -> Self {
        Self(Box::new(std::array::from_fn(|_| OnceLock::new())))
    }
}

impl Prefixes {
    /// Encodes an id of 1 to 512 bytes for a lookup.
    #[must_use]
    pub fn encode<'a>(&self, id: &'a str) -> ShortId<'a> {
        Self::encode_with(id, |prefix| self.find(prefix))
    }

    /// Encodes an id of 1 to 512 bytes that may be inserted. If its prefix has no number, it gets one.
    #[must_use]
    pub fn encode_to_insert<'a>(&self, id: &'a str) -> ShortId<'a> {
        Self::encode_with(id, |prefix| self.find_or_add(prefix))
    }

    fn encode_with<'a>(text: &'a str, number_of: impl FnOnce(&str) -> Option<u8>) -> ShortId<'a> {
        let mut bytes = [0; SHORT_BYTES_MAX];
        let mut len = 0;
        if let Some(uuid) = uuid_of(text) {
            bytes[0] = UUID;
            bytes[1..].copy_from_slice(&uuid.to_be_bytes());
            len = SHORT_BYTES_MAX;
        } else if let Some((prefix, mut number)) = split(text)
            && let Some(position) = number_of(prefix)
        {
            bytes[0] = PREFIX | position;
            len = 1;
            while number >= 0x80 {
                bytes[len] = number as u8 | 0x80;
                number >>= 7;
                len += 1;
            }
            bytes[len] = number as u8;
            len += 1;
        }
        ShortId { text, bytes, len: len as u8 }
    }

    /// The text of an id that [`ShortId::write`] wrote. O(bytes of the text).
    #[must_use]
    pub fn text<'a>(&self, encoded: &'a [u8], buffer: &'a mut TextBuffer) -> &'a str {
        std::str::from_utf8(self.bytes(encoded, buffer)).expect("only texts are encoded")
    }

    /// The bytes of that text, without the cost of a check for UTF-8.
    pub(crate) fn bytes<'a>(&self, encoded: &'a [u8], buffer: &'a mut TextBuffer) -> &'a [u8] {
        let (_, id) = label_and_id(encoded);
        match id[0] {
            head if head >= PREFIX => self.prefix_and_number(head, &id[1..], &mut buffer.0),
            UUID => uuid_text(&id[1..], &mut buffer.0),
            _ => &id[text_head_len(id[0])..],
        }
    }

    fn prefix_and_number<'a>(&self, head: u8, varint: &[u8], buffer: &'a mut [u8]) -> &'a [u8] {
        let mut number = 0u64;
        for &byte in varint.iter().rev() {
            number = number << 7 | u64::from(byte & 0x7f);
        }
        let mut at = buffer.len();
        while number >= 100 {
            at -= 2;
            buffer[at..at + 2].copy_from_slice(&digits((number % 100) as u8));
            number /= 100;
        }
        at -= 2;
        buffer[at..at + 2].copy_from_slice(&digits(number as u8));
        at += usize::from(number < 10);
        let prefix = self.0[usize::from(head - PREFIX)].get().expect("its number was given to it");
        let start = at - prefix.len();
        buffer[start..at].copy_from_slice(prefix.as_bytes());
        &buffer[start..]
    }

    fn find(&self, prefix: &str) -> Option<u8> {
        for position in positions(prefix) {
            // Prefixes are never removed, so the prefix can't come after a free position.
            if **self.0[position].get()? == *prefix {
                return Some(position as u8);
            }
        }
        None
    }

    fn find_or_add(&self, prefix: &str) -> Option<u8> {
        let is_own =
            |&position: &usize| **self.0[position].get_or_init(|| prefix.into()) == *prefix;
        positions(prefix).find(is_own).map(|position| position as u8)
    }
}

/// The positions that a prefix can take, in the order in which they are tried. A client that causes collisions on
/// purpose only gets longer encodings.
fn positions(prefix: &str) -> impl Iterator<Item = usize> {
    let fold = |hash: u32, byte: u8| (hash ^ u32::from(byte)).wrapping_mul(0x0100_0193);
    let first = (prefix.bytes().fold(0x811c_9dc5, fold) >> 16) as usize;
    (first..first + POSITIONS).map(|position| position % PREFIXES_MAX)
}

/// Splits a text into a prefix and a number. A prefix has no digits except zeros at its end, which rules out most
/// random ids: each of them would use up a number.
fn split(text: &str) -> Option<(&str, u64)> {
    let bytes = text.as_bytes();
    let digits = bytes.iter().rev().take_while(|byte| byte.is_ascii_digit()).count();
    let zeros = bytes[bytes.len() - digits..].iter().take_while(|&&byte| byte == b'0').count();
    // If all digits are zeros, the last one is the number.
    let digits = if zeros == digits { digits.min(1) } else { digits - zeros };
    let (prefix, number) = text.split_at(bytes.len() - digits);
    let is_prefix = prefix.len() <= PREFIX_BYTES_MAX
        && !prefix.trim_end_matches('0').bytes().any(|byte| byte.is_ascii_digit());
    if is_prefix { number.parse().ok().map(|number| (prefix, number)) } else { None }
}

fn uuid_of(text: &str) -> Option<u128> {
    let bytes = text.as_bytes();
    if bytes.len() != UUID_BYTES || HYPHENS.iter().any(|&at| bytes[at] != b'-') {
        return None;
    }
    let mut value = 0u128;
    for (at, &byte) in bytes.iter().enumerate() {
        let digit = match byte {
            b'0'..=b'9' => byte - b'0',
            b'a'..=b'f' => byte - b'a' + 10,
            _ if HYPHENS.contains(&at) => continue,
            _ => return None,
        };
        value = value << 4 | u128::from(digit);
    }
    Some(value)
}

fn uuid_text<'a>(value: &[u8], buffer: &'a mut [u8]) -> &'a [u8] {
    let mut at = 0;
    for (n, byte) in value.iter().enumerate() {
        if matches!(n, 4 | 6 | 8 | 10) {
            buffer[at] = b'-';
            at += 1;
        }
        buffer[at] = b"0123456789abcdef"[usize::from(byte >> 4)];
        buffer[at + 1] = b"0123456789abcdef"[usize::from(byte & 15)];
        at += 2;
    }
    &buffer[..at]
}

/// The digits of a number below 100. Writing two at a time is twice as fast.
const fn digits(number: u8) -> [u8; 2] {
    [b'0' + number / 10, b'0' + number % 10]
}

/// The bytes before the text of an id that is kept as text.
const fn text_head_len(head: u8) -> usize {
    if head <= TEXT_MAX { 1 } else { 2 }
}

/// The label, or nothing, and the encoding without it.
fn label_and_id(encoded: &[u8]) -> (&[u8], &[u8]) {
    if encoded[0] == LABEL {
        encoded[2..].split_at(usize::from(encoded[1]))
    } else {
        (&[], encoded)
    }
}

/// The label of an id that [`ShortId::write`] wrote, or an empty text.
#[must_use]
pub fn label(encoded: &[u8]) -> &str {
    std::str::from_utf8(label_and_id(encoded).0).expect("labels are texts")
}

/// The length of the encoded id at the beginning of `bytes`. O(1).
#[must_use]
pub fn encoded_len(bytes: &[u8]) -> usize {
    match bytes[0] {
        head if head >= PREFIX => {
            let more = bytes[1..].iter().take_while(|&&byte| byte >= 0x80).count();
            more + 2
        }
        head if head <= TEXT_MAX => 1 + usize::from(head),
        UUID => SHORT_BYTES_MAX,
        LABEL => {
            let id_at = 2 + usize::from(bytes[1]);
            id_at + encoded_len(&bytes[id_at..])
        }
        head => {
            let over = usize::from(head - LONG_TEXT) << 8 | usize::from(bytes[1]);
            2 + usize::from(TEXT_MAX) + 1 + over
        }
    }
}

/// Overwrites an encoded id, whose length stays the same. No id matches it then.
pub(crate) fn erase(encoded: &mut [u8]) {
    if !(LONG_TEXT..UUID).contains(&encoded[0]) {
        encoded[0] = encoded.len() as u8 - 1;
    }
    let head_len = text_head_len(encoded[0]);
    encoded[head_len..].fill(ERASED);
}

/// Whether [`erase`] has overwritten this id.
pub(crate) fn is_erased(encoded: &[u8]) -> bool {
    encoded[0] < UUID && encoded[text_head_len(encoded[0])] == ERASED
}

impl<'a> ShortId<'a> {
    /// The id as text.
    #[must_use]
    pub const fn text(&self) -> &'a str {
        self.text
    }

    /// How many bytes [`Self::write`] appends.
    #[must_use]
    pub const fn encoded_len(&self, label: &str) -> usize {
        let label_len = if label.is_empty() { 0 } else { 2 + label.len() };
        let id_len = match self.len {
            0 if self.text.len() <= TEXT_MAX as usize => 1 + self.text.len(),
            0 => 2 + self.text.len(),
            len => len as usize,
        };
        label_len + id_len
    }

    /// Appends the encoded id after a label of up to 255 bytes. An empty label takes no space.
    pub fn write(&self, label: &str, bytes: &mut Vec<u8>) {
        if !label.is_empty() {
            bytes.extend_from_slice(&[LABEL, label.len() as u8]);
            bytes.extend_from_slice(label.as_bytes());
        }
        if self.len > 0 {
            bytes.extend_from_slice(&self.bytes[..usize::from(self.len)]);
            return;
        }
        match self.text.len().checked_sub(usize::from(TEXT_MAX) + 1) {
            None => bytes.push(self.text.len() as u8),
            Some(over) => bytes.extend_from_slice(&[LONG_TEXT | (over >> 8) as u8, over as u8]),
        }
        bytes.extend_from_slice(self.text.as_bytes());
    }

    /// Whether `encoded` is this id with this label.
    #[must_use]
    pub fn matches(&self, label: &str, encoded: &[u8]) -> bool {
        let (other_label, id) = label_and_id(encoded);
        if other_label != label.as_bytes() {
            return false;
        }
        match self.len {
            0 => id[0] < UUID && id[text_head_len(id[0])..] == *self.text.as_bytes(),
            len => id == &self.bytes[..usize::from(len)],
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// Encodes a text and checks that everything about its encoding is consistent.
    fn checked(prefixes: &Prefixes, text: &str) -> Vec<u8> {
        let id = prefixes.encode_to_insert(text);
        let mut encoded = Vec::new();
        id.write("", &mut encoded);
        assert_eq!(id.encoded_len(""), encoded.len(), "{text:?}");
        assert_eq!(encoded_len(&[&encoded[..], &[0xff; 3]].concat()), encoded.len(), "{text:?}");
        assert_eq!(prefixes.text(&encoded, &mut TextBuffer::default()), text);
        assert!(
            id.matches("", &encoded) && prefixes.encode(text).matches("", &encoded),
            "{text:?}"
        );
        assert!(!id.matches("heart", &encoded) && label(&encoded).is_empty(), "{text:?}");
        let mut labelled = Vec::new();
        id.write("heart", &mut labelled);
        assert_eq!(encoded_len(&labelled), id.encoded_len("heart"), "{text:?}");
        assert_eq!(prefixes.text(&labelled, &mut TextBuffer::default()), text);
        assert!(id.matches("heart", &labelled) && !id.matches("", &labelled), "{text:?}");
        assert_eq!(label(&labelled), "heart");
        encoded
    }

    #[test]
    fn ids_take_as_many_bytes_as_documented() {
        let prefixes = Prefixes::default();
        let longest_prefix = "w".repeat(PREFIX_BYTES_MAX);
        for (text, bytes) in [
            ("user-123456", 4),
            ("user-0", 2),
            ("0", 2),
            ("00", 2),
            ("user-00", 2),
            ("user-007", 2),
            ("18446744073709551615", 11),
            ("18446744073709551616", 21),
            ("user-99999999999999999999999", 29),
            ("\u{e4}\u{1f600}17", 2),
            ("a1b22", 6),
            ("0191d5c8-7e2f-7abc-8def-0123456789ab", 17),
            ("0191D5C8-7E2F-7ABC-8DEF-0123456789AB", 37),
            ("0191d5c8-7e2f-7abc-8def-0123456789ag", 37),
            ("0191d5c8+7e2f-7abc-8def-0123456789ab", 37),
            ("-191d5c8-7e2f-7abc-8def-0123456789ab", 37),
            ("aaaaaaaa-aaaa-aaaa-aaaa-aaaaaaaaaaa1", 17),
            ("-", 2),
            ("user-", 6),
            (&format!("{longest_prefix}5"), 2),
            (&format!("{longest_prefix}x5"), 35),
            (&"x".repeat(95), 96),
            (&"x".repeat(96), 98),
            (&"x".repeat(512), 514),
        ] {
            assert_eq!(checked(&prefixes, text).len(), bytes, "{text:?}");
        }
    }

    #[test]
    fn ids_with_more_prefixes_than_there_is_space_for_are_kept_as_text() {
        let prefixes = Prefixes::default();
        let name = |n: u32| {
            let letter = |n: u32| char::from_u32(u32::from('a') + n % 26).unwrap();
            format!("{}{}{}7", letter(n), letter(n / 26), letter(n / 676))
        };
        let all_encoded: Vec<Vec<u8>> = (0..2_000).map(|n| checked(&prefixes, &name(n))).collect();
        assert!(all_encoded.iter().filter(|encoded| encoded.len() == 2).count() > PREFIXES_MAX / 2);
        assert!(all_encoded.iter().filter(|encoded| encoded.len() == 5).count() > 1_000);
        for (n, encoded) in (0..).zip(&all_encoded) {
            assert_eq!(
                &checked(&prefixes, &name(n)),
                encoded,
                "the encoding of {} changed",
                name(n)
            );
        }
    }

    #[test]
    fn a_lookup_gives_a_prefix_no_number() {
        let prefixes = Prefixes::default();
        let mut encoded = Vec::new();
        prefixes.encode("user-1").write("", &mut encoded);
        assert_eq!(encoded.len(), 7);
        assert_eq!(checked(&prefixes, "user-1").len(), 2);
    }

    fn any_id() -> impl Strategy<Value = String> {
        prop_oneof![
            ".{1,40}",
            "[a-z:_-]{0,4}[0-9]{1,22}",
            "[a-z]{0,2}0{0,3}[0-9]{0,3}x?",
            "[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}",
            "[0-9a-fA-F-]{36}",
            any::<u64>().prop_map(|n| format!("u{n}")),
        ]
        .prop_filter("an id has 1 to 512 bytes", |text| (1..=512).contains(&text.len()))
    }

    proptest! {
        #[test]
        fn two_ids_have_the_same_encoding_only_if_they_are_equal(
            ids in prop::collection::vec(any_id(), 1..40)
        ) {
            let prefixes = Prefixes::default();
            let all_encoded: Vec<Vec<u8>> = ids.iter().map(|id| checked(&prefixes, id)).collect();
            for (id, encoded) in ids.iter().zip(&all_encoded) {
                for (other, other_encoded) in ids.iter().zip(&all_encoded) {
                    prop_assert_eq!(id == other, encoded == other_encoded);
                    prop_assert_eq!(prefixes.encode(id).matches("", other_encoded), id == other);
                }
            }
        }
    }
}
