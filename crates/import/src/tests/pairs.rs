//! Files of old and new ids.

use std::io::Write;

use flate2::Compression;
use flate2::write::GzEncoder;

use crate::merge::pairs::{self, PairsReading};
use crate::merge::size::{LINES_MAX_DEFAULT, PipeSize, Size};
use crate::reading::Ids;
use crate::source::Source;

pub(super) const READING: PairsReading =
    PairsReading { ids: None, quoting: None, encoding: None, lines_max: LINES_MAX_DEFAULT };

/// The pairs of a file, or why the file is refused.
fn read(file: &[u8]) -> Result<Vec<String>, String> {
    let pairs = pairs::read(&Source::of_bytes(file, None), &READING).map_err(|fault| fault.0)?;
    Ok(pairs.iter().map(|pair| format!("{}>{}", pair.old, pair.new)).collect())
}

#[test]
fn a_file_from_a_spreadsheet_has_the_same_pairs_as_a_clean_one() {
    for file in [
        "a/1,b\na/2,c\n",
        "a/1\tb\t\r\n\r\na/2\tc\t",
        "old,new\na/1,b\na/2,c\n",
        "\u{feff}\"Old\";\"New\"\r\n\"a/1\";\"b\"\r\n;\r\n\"a/2\";\"c\"\r\n",
        "Redirects,,\n\nTitle,New URL,Old URL\nBread,b,a/1\nSoup,c,a/2\n",
        "from, to\na/1, b\na/2, c\n",
    ] {
        assert_eq!(read(file.as_bytes()).unwrap(), ["a/1>b", "a/2>c"], "{file:?}");
    }
}

#[test]
fn a_first_pair_that_resembles_a_header_is_a_pair() {
    assert_eq!(read(b"old-post,new-post\n").unwrap(), ["old-post>new-post"]);
    assert_eq!(read(b"old,new\nnew-post,old-post\n").unwrap(), ["new-post>old-post"]);
    assert_eq!(read(b"0,1\n2,3\n").unwrap(), ["0>1", "2>3"]);
    assert_eq!(read(b"time,clocks\n7,soup\n").unwrap(), ["time>clocks", "7>soup"]);
}

#[test]
fn a_refusal_names_its_cause() {
    for (file, cause) in [
        (&b"\n"[..], "it is empty"),
        (b"new_slug,old_slug\nb,a\n", "has the new id first"),
        (b"Path (new);oldPath\nb;a\n", "has the new id first"),
        (b"old,new\n", "no pairs"),
        (b"old,new\na,\n", "line 2: it has no new id"),
        (b"Redirects,\na,b\n", "if the line is a title"),
        (b"1,a,b\n2,c,d\n", "line 1: it has more than two fields"),
        (b"a,b\nold,new\nc,d\n", "line 1 may be a pair"),
        (b"old,new\na,caf\xe9\n", "--encoding"),
        (b"old,new\n7,1.23457E+17\n", "a spreadsheet has rounded"),
        (b"old,new\na,b \nc,d\n", "--ids tidy"),
    ] {
        let problem = read(file).unwrap_err();
        assert!(problem.contains(cause), "{problem}");
    }
}

#[test]
fn ids_keep_their_spaces_number_signs_and_semicolons() {
    for (file, pairs) in [
        ("my post,your post\n", &["my post>your post"][..]),
        ("#tag,#topic\na # 5,b # 5\n", &["#tag>#topic", "a # 5>b # 5"]),
        ("a;b;\nc;d;\n", &["a>b", "c>d"]),
        ("a;\tb;\n", &["a;>b;"]),
        ("a\tb;\nc\td\n", &["a>b;", "c>d"]),
        ("/a/,/b/index.html\n", &["/a/>/b/index.html"]),
    ] {
        assert_eq!(read(file.as_bytes()).unwrap(), pairs, "{file:?}");
    }
}

#[test]
fn an_id_that_may_end_with_a_comment_or_a_semicolon_needs_a_flag() {
    let exact = PairsReading { ids: Some(Ids::Exact), ..READING };
    for (file, cause, id) in [
        ("a,b\nc,d # moved\n", "line 2 ends with a comment", "d # moved"),
        ("a\tb;\nc\td;\n", "line 1 ends with a semicolon", "d;"),
        ("old,new\na,caf&eacute;\n", "line 2 ends with a semicolon", "caf&eacute;"),
    ] {
        assert!(read(file.as_bytes()).unwrap_err().contains(cause), "{file}");
        let pairs = pairs::read(&Source::of_bytes(file.as_bytes(), None), &exact).unwrap();
        assert_eq!(pairs.last().unwrap().new, id);
    }
}

#[test]
fn few_long_lines_are_limited_by_their_bytes() {
    let mut line = vec![b'a'; 1_000_000];
    line[0] = b'\n';
    let lines_taken = |lines_max| {
        let mut size = Size::new(lines_max);
        (0..3_000).take_while(|_| size.add(&line).is_ok()).count()
    };
    assert_eq!(lines_taken(LINES_MAX_DEFAULT), 1_000);
    assert_eq!(lines_taken(2 * LINES_MAX_DEFAULT), 2_000);
}

#[test]
fn a_compressed_pipe_is_measured_by_its_text() {
    let mut encoder = GzEncoder::new(Vec::new(), Compression::default());
    encoder.write_all(&b"a,b\n".repeat(100_000)).unwrap();
    let packed = encoder.finish().unwrap();
    let mut size = PipeSize::new(250_000);
    size.add(&packed).unwrap();
    size.add(&packed).unwrap();
    let problem = size.add(&packed).unwrap_err().0;
    assert!(problem.contains("more than 250000 lines"), "{problem}");
}
