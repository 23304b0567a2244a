//! Key files round-trip, and errors name the problem without showing a secret.

use super::*;

const KEY: &str = "00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff";

fn problem(text: &str) -> String {
    let problem = KeyFile::parse(Path::new("FILE"), text).err().unwrap().to_string();
    assert!(problem.contains("FILE"), "{problem}");
    assert!(!problem.contains(&KEY[..16]), "{problem}");
    problem
}

#[test]
fn a_generated_file_is_valid_and_unique() {
    let (one, other) = (generate().unwrap(), generate().unwrap());
    let [one, other] = [one, other].map(|text| KeyFile::parse(Path::new("FILE"), &text).unwrap());
    assert!(one.first != other.first && one.digests != other.digests);
    assert!(one.first != one.digests && one.others.is_empty());
}

#[test]
fn comments_and_blanks_are_ignored_and_keys_keep_their_order() {
    let (one, two, three) = (KEY, KEY.replace('0', "1"), KEY.replace('0', "2"));
    let text = format!("# c\n\n  key {one}\nkey\t{two}  \ndigests {three}\n");
    let file = KeyFile::parse(Path::new("FILE"), &text).unwrap();
    assert_eq!((hex::encode(&file.first), hex::encode(&file.others[0])), (one.to_owned(), two));
    assert_eq!(hex::encode(&file.digests), three);
}

#[test]
fn an_invalid_file_is_reported_with_the_line_and_a_remedy() {
    let digests = format!("digests {}", KEY.replace('0', "3"));
    for (text, expected) in [
        (digests.clone(), "no key line"),
        (format!("key {KEY}"), "no digests line"),
        (
            format!("key {KEY}\n{digests}\n{}", digests.replace('3', "4")),
            "line 3 is a second digests",
        ),
        (format!("{digests}\nkey {KEY}\nkey {KEY}"), "line 3 repeats the secret of line 2"),
        (format!("{digests}\nkey {}", &KEY[1..]), "line 2 should be the word key"),
        (format!("{digests}\nkey {}x", &KEY[1..]), "other characters among the digits"),
        (format!("{digests}\nkey {KEY} {KEY}"), "something follows the digits"),
        (format!("{digests}\nkey"), "nothing follows the word"),
        (format!("{digests}\n{KEY}"), "line 2 is not a line of a key file"),
    ] {
        let problem = problem(&text);
        assert!(problem.contains(expected), "{problem}");
    }
    let keys = (0..=KEYS_MAX).map(|n| format!("key {}\n", format!("{n:x}").repeat(64)));
    assert!(problem(&keys.collect::<String>()).contains("one key more than the maximum of 8"));
}

#[test]
fn a_path_to_another_file_is_reported() {
    let folder = tempfile::tempdir().unwrap();
    let missing = KeyFile::read(&folder.path().join("none")).err().unwrap().to_string();
    assert!(missing.contains("none") && missing.contains("--cluster-key-file"), "{missing}");
    let long = folder.path().join("long");
    std::fs::write(&long, vec![b'#'; 70 << 10]).unwrap();
    assert!(KeyFile::read(&long).err().unwrap().to_string().contains("longer than any key file"));
    std::fs::write(&long, b"\xff\xfek\0e\0").unwrap();
    assert!(KeyFile::read(&long).err().unwrap().to_string().contains("is in UTF-16"));
    std::fs::write(&long, [0xff, 0x80]).unwrap();
    assert!(KeyFile::read(&long).err().unwrap().to_string().contains("is not text"));
}

#[cfg(unix)]
#[test]
fn a_file_of_another_user_may_be_readable_by_its_group() {
    for (mode, is_ours, expected) in [
        (0o600, true, false),
        (0o640, true, true),
        (0o440, false, false),
        (0o640, false, false),
        (0o660, false, true),
        (0o444, false, true),
    ] {
        assert_eq!(lets_others_in(mode, is_ours), expected, "{mode:o} {is_ours}");
    }
}
