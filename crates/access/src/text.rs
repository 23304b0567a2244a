//! Small text files as editors save them.

/// The UTF-8 of a file that has a byte order mark, or is in UTF-16, as PowerShell and Notepad write it. Other bytes stay as
/// they are, so a secret of random bytes does too.
#[must_use]
pub fn as_utf8(bytes: Vec<u8>) -> Vec<u8> {
    let (pairs, rest) = bytes.as_chunks();
    // The file may have no byte order mark, so try both byte orders. Only the right one gives mostly ASCII characters.
    let decoded = [u16::from_le_bytes, u16::from_be_bytes].into_iter().find_map(|unit| {
        let units = Vec::from_iter(pairs.iter().copied().map(unit));
        let ascii = units.iter().filter(|unit| (1..128).contains(*unit)).count();
        String::from_utf16(&units).ok().filter(|_| rest.is_empty() && 2 * ascii > units.len())
    });
    let bytes = decoded.map_or(bytes, String::into_bytes);
    bytes.strip_prefix("\u{feff}".as_bytes()).map(<[u8]>::to_vec).unwrap_or(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn utf_16_is_read_with_and_without_a_mark_and_other_bytes_stay() {
        let text = "name = \"josé\"\r\n";
        for written in [text.to_owned(), format!("\u{feff}{text}")] {
            for unit in [u16::to_le_bytes, u16::to_be_bytes] {
                assert_eq!(
                    as_utf8(written.encode_utf16().flat_map(unit).collect()),
                    text.as_bytes()
                );
            }
            assert_eq!(as_utf8(written.into()), text.as_bytes());
        }
        let secret = b"\xff\xfe\x91\x07\x33\x41\x20\x00";
        assert_eq!(as_utf8(secret.to_vec()), secret);
    }
}
