//! The backup format: it can be read in pieces of any size, and all damage is detected.
//!
//! Golden files are never changed. To add a format version, add new files with its number in their names, and let the
//! test of the old version only read. `LIKEWISE_GOLDEN=write` writes missing files, and never changes existing ones.

use std::ops::ControlFlow;
use std::path::PathBuf;

use likewise_backup::error::{BackupError, Cause};
use likewise_backup::format::{
    self, BLOCK_ENTRIES_MAX, BLOCK_PLAIN_BYTES_MAX, FRAME_HEAD_BYTES, Footer, FrameKind, Header,
    PREAMBLE_BYTES, STORED_BYTES_MAX,
};
use likewise_backup::reader::{Content, Part, Reader};
use likewise_backup::writer::Writer;
use likewise_state::codec::Format;
use likewise_state::delta::Delta;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::slot::SLOTS;
use likewise_state::state::{Keys, State};
use likewise_state::value::{Time, Value};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

/// The number of random positions at which a test damages a backup.
const DAMAGES: usize = 400;

fn header() -> Header {
    let (cluster, node) = ("likewise".to_owned(), "a".to_owned());
    Header { cluster, node, begun: 1_790_000_000_000, posts: 3, likes: 2, users: 4 }
}

/// Some likes: posts with many users and with one, kinds, arbitrary ids, and lengths of any size.
fn likes(count: usize) -> State {
    let state = State::new(Keys::for_tests());
    for n in 0..count {
        let post = if n % 3 == 0 { "hot".to_owned() } else { format!("\u{1f600}/{}", n / 2) };
        let kind = if n % 5 == 0 { "heart" } else { "like" };
        let length = match n % 100 {
            1 => CausalLength::FROZEN.value(),
            2 => 123_456,
            3..10 => 2,
            _ => 1,
        };
        let user = format!("user {n}\0");
        let like = Like::new(&post, kind, &user).unwrap();
        let at = Time::new(n as u32 % 7 * 400_000_000);
        let _ = state.raise(like, |_| Some(Value::new(CausalLength::new(length).unwrap(), at)));
    }
    state
}

/// The parts of a backup as the writer returns them: header, blocks, footer.
fn pieces(state: &State) -> Vec<Vec<u8>> {
    let (mut writer, first) = Writer::begin(&header());
    let mut pieces = vec![first];
    for slot in 0..SLOTS {
        let _: ControlFlow<()> = state.try_for_each_entry(slot, |like, length| {
            pieces.extend(writer.push(like, length));
            ControlFlow::Continue(())
        });
    }
    pieces.push(writer.finish(1_790_000_000_500));
    pieces
}

/// Reads a backup in pieces of this size.
fn read(bytes: &[u8], piece: usize) -> Result<(Vec<Part>, Footer), BackupError> {
    let (mut reader, mut parts) = (Reader::default(), Vec::new());
    for piece in bytes.chunks(piece) {
        reader.push(piece);
        while let Some(part) = reader.next_part()? {
            parts.push(part);
        }
    }
    Ok((parts, reader.finish()?))
}

fn merged(parts: &[Part]) -> State {
    let state = State::new(Keys::for_tests());
    for part in parts {
        if let Content::Block(delta) = &part.content {
            state.merge_delta(delta);
        }
    }
    state
}

/// The offsets of the frames of a backup, and of its end.
fn boundaries(parts: &[Part]) -> Vec<usize> {
    let mut at = 0;
    let ends = parts.iter().map(|part| {
        at += part.bytes.len();
        at
    });
    let ends: Vec<usize> = ends.collect();
    [&[0, PREAMBLE_BYTES][..], &ends].concat()
}

#[test]
fn a_backup_can_be_read_in_pieces_of_any_size() {
    for count in [0, 1, 2, 20_000] {
        let state = likes(count);
        let bytes = pieces(&state).concat();
        let (parts, footer) = read(&bytes, bytes.len()).unwrap();
        assert_eq!(parts[0].content, Content::Header(header()));
        assert_eq!(merged(&parts).root_digest(), state.root_digest(), "{count} likes");
        assert_eq!((footer.entries, footer.likes), (count as u64, state.totals().likes));
        assert_eq!(footer.blocks as usize, count.div_ceil(BLOCK_ENTRIES_MAX));
        assert_eq!(parts.iter().map(|part| &part.bytes[..]).collect::<Vec<_>>().concat(), bytes);
        for piece in [1, 13, 4_096, 100_000] {
            assert_eq!(read(&bytes, piece).unwrap(), (read(&bytes, bytes.len()).unwrap()));
        }
    }
}

#[test]
fn whole_pages_give_the_same_blocks_as_single_entries() {
    let state = likes(20_000);
    // Long ids fill a block before it has all its entries.
    for user in (0..1_000).map(|n| format!("{n:0>500}")) {
        let like = Like::new("long", "heart", &user).unwrap();
        let _ = state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
    }
    let expected = pieces(&state);
    for slots_of_page in [1, 100, SLOTS] {
        let (mut writer, first) = Writer::begin(&header());
        let mut pieces = vec![first];
        for first_slot in (0..SLOTS).step_by(slots_of_page) {
            let mut page = Delta::default();
            for slot in first_slot..SLOTS.min(first_slot + slots_of_page) {
                state.for_each_entry(slot, |entry, value| page.push(entry, value));
            }
            pieces.extend(writer.push_all(&page));
        }
        pieces.push(writer.finish(1_790_000_000_500));
        assert!(pieces == expected, "pages of {slots_of_page} slots");
    }
}

#[test]
fn a_reader_without_entries_notices_a_missing_block() {
    let pieces = pieces(&likes(10_000));
    let pass_on = |pieces: &[Vec<u8>]| {
        let (mut reader, mut bytes) = (Reader::without_entries(), Vec::new());
        reader.push(&pieces.concat());
        while let Some(part) = reader.next_part()? {
            bytes.extend(part.bytes);
        }
        reader.finish().map(|_| bytes)
    };
    assert_eq!(pass_on(&pieces), Ok(pieces.concat()));
    let without_first_block = [&pieces[..1], &pieces[2..]].concat();
    assert_eq!(pass_on(&without_first_block).unwrap_err().cause, Cause::Sum);
}

#[test]
fn long_ids_do_not_exceed_the_size_of_a_block() {
    let state = State::new(Keys::for_tests());
    for n in 0..2_000 {
        let (post, user) = (format!("{n:0>512}"), format!("{n:x>512}"));
        let like = Like::new(&post, "a-kind-of-thirty-two-characters-", &user).unwrap();
        state.raise(like, |_| CausalLength::new((1 << 51) + 1));
    }
    let bytes = pieces(&state).concat();
    let (parts, footer) = read(&bytes, 1 << 20).unwrap();
    assert_eq!(merged(&parts).root_digest(), state.root_digest());
    assert!(footer.blocks > 5, "{} blocks", footer.blocks);
}

#[test]
fn a_truncated_backup_is_detected_at_every_byte() {
    let bytes = pieces(&likes(10_000)).concat();
    let (parts, _) = read(&bytes, bytes.len()).unwrap();
    let boundaries = boundaries(&parts);
    let mut random = SmallRng::seed_from_u64(1);
    let near = boundaries.iter().flat_map(|&at| [at.saturating_sub(1), at, at + 1]);
    let anywhere = std::iter::repeat_with(|| random.random_range(0..bytes.len())).take(DAMAGES);
    let cuts: Vec<usize> = near.chain(anywhere).filter(|&at| at < bytes.len()).collect();
    for at in cuts {
        let error = read(&bytes[..at], 50_000).expect_err(&format!("cut at {at}"));
        let is_known = matches!(error.cause, Cause::Truncated(_) | Cause::NoFooter);
        assert!(is_known && error.offset as usize <= at, "cut at {at}: {error}");
        assert!(boundaries.contains(&(error.offset as usize)), "cut at {at}: {error}");
    }
    let longer = [&bytes[..], b"\0"].concat();
    let error = read(&longer, 10).unwrap_err();
    assert_eq!((error.offset, error.cause), (bytes.len() as u64, Cause::Trailing));
}

#[test]
fn a_flipped_bit_is_detected_at_every_position() {
    let bytes = pieces(&likes(10_000)).concat();
    let (parts, _) = read(&bytes, bytes.len()).unwrap();
    let boundaries = boundaries(&parts);
    let mut random = SmallRng::seed_from_u64(2);
    let mut positions: Vec<usize> = (0..PREAMBLE_BYTES + 60).collect();
    for &at in &boundaries {
        positions.extend(at.saturating_sub(2)..at + FRAME_HEAD_BYTES + 2);
    }
    positions.extend(std::iter::repeat_with(|| random.random_range(0..bytes.len())).take(DAMAGES));
    positions.retain(|&at| at < bytes.len());
    for at in positions {
        let mut damaged = bytes.clone();
        damaged[at] ^= 1 << random.random_range(0..8);
        let error = read(&damaged, 50_000).expect_err(&format!("flipped at {at}"));
        assert!(error.offset as usize <= at, "flipped at {at}: {error}");
        assert!(!error.to_string().is_empty());
    }
}

#[test]
fn missing_repeated_and_reordered_blocks_are_detected() {
    let original = pieces(&likes(20_000));
    assert!(original.len() > 4);
    let changed = |change: &dyn Fn(&mut Vec<Vec<u8>>)| {
        let mut pieces = original.clone();
        change(&mut pieces);
        read(&pieces.concat(), 50_000).unwrap_err().cause
    };
    let count = |cause| matches!(cause, Cause::Count { what: "blocks", .. });
    assert!(count(changed(&|pieces| drop(pieces.remove(2)))));
    assert!(count(changed(&|pieces| pieces.insert(2, pieces[1].clone()))));
    assert_eq!(changed(&|pieces| pieces.swap(1, 2)), Cause::Sum);
    // The header of another backup, with a correct checksum.
    let (_, other) = Writer::begin(&Header { node: "b".to_owned(), ..header() });
    assert_eq!(changed(&|pieces| pieces[0].clone_from(&other)), Cause::Sum);
    let twice = changed(&|pieces| pieces.insert(1, pieces[0][PREAMBLE_BYTES..].to_vec()));
    assert_eq!(twice, Cause::Unexpected(FrameKind::Header));
    assert_eq!(changed(&|pieces| drop(pieces.pop())), Cause::NoFooter);
    assert_eq!(changed(&|pieces| drop(pieces.remove(0))), Cause::BadMagic);
}

/// A frame with a correct checksum, after a header.
fn with_frame(
    kind: FrameKind,
    plain: usize,
    payload: &[u8],
) -> Result<(Vec<Part>, Footer), BackupError> {
    let (_, first) = Writer::begin(&header());
    read(&[first, format::frame(kind, plain, payload)].concat(), 1_000)
}

#[test]
fn a_block_that_exceeds_a_limit_is_rejected() {
    let deflated = |bytes: &[u8]| miniz_oxide::deflate::compress_to_vec(bytes, 1);
    let bomb = deflated(&vec![0; 100 << 20]);
    assert!(bomb.len() < 1 << 20);
    let bomb = &bomb[..bomb.len().min(STORED_BYTES_MAX)];
    for plain in [0, 1, BLOCK_PLAIN_BYTES_MAX] {
        let error = with_frame(FrameKind::Block, plain, bomb).unwrap_err();
        assert_eq!(error.cause, Cause::Unpacked { plain: plain as u32 });
    }
    let mut frame = format::frame(FrameKind::Block, 1, b"");
    frame[1..5].copy_from_slice(&(BLOCK_PLAIN_BYTES_MAX as u32 + 1).to_le_bytes());
    let (_, first) = Writer::begin(&header());
    let error = read(&[&first[..], &frame].concat(), 1_000).unwrap_err();
    assert!(matches!(error.cause, Cause::TooLong { kind: FrameKind::Block, .. }), "{error}");

    let mut many = Delta::default();
    let length = CausalLength::LIKED_ONCE;
    let like = Like::new("p", "like", "u").unwrap();
    (0..=BLOCK_ENTRIES_MAX).for_each(|_| many.push(like, length));
    let error = with_frame(FrameKind::Block, many.as_bytes().len(), &deflated(many.as_bytes()))
        .unwrap_err();
    assert_eq!(error.cause, Cause::TooManyEntries(BLOCK_ENTRIES_MAX + 1));
    let error = with_frame(FrameKind::Block, 3, &deflated(b"\x01\0\0")).unwrap_err();
    assert!(matches!(error.cause, Cause::Content(FrameKind::Block, _)), "{error}");
    assert!(error.to_string().contains("names no post"), "{error}");
}

#[test]
fn other_files_and_newer_formats_are_rejected() {
    let error = read(b"{\"post\":\"p\"}", 100).unwrap_err();
    assert_eq!(error.to_string(), "at byte 0: not a Likewise backup: bad magic bytes");
    let mut later = pieces(&likes(1)).concat();
    later[format::MAGIC.len()] = 4;
    let error = read(&later, 21).unwrap_err().to_string();
    assert!(error.contains("format version 4 is not supported, only versions up to 3"), "{error}");
    assert_eq!(read(b"", 1).unwrap_err().cause, Cause::Truncated("header"));
}

#[test]
fn every_version_can_be_read() {
    for (name, format) in
        [("backup-1.bin", Format::V1), ("backup-2.bin", Format::V2), ("backup-3.bin", Format::V3)]
    {
        check_golden(name, format);
    }
}

fn check_golden(name: &str, format: Format) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("tests/it/golden").join(name);
    let state = likes(300);
    if !path.exists() && std::env::var_os("LIKEWISE_GOLDEN").is_some_and(|what| what == "write") {
        std::fs::write(&path, pieces(&state).concat()).unwrap();
    }
    let golden = std::fs::read(&path).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
    let (parts, footer) = read(&golden, 64).unwrap();
    assert_eq!(parts[0].content, Content::Header(header()));
    // Compare only the header: the compressed bytes of a block depend on the library.
    if format == Format::V3 {
        assert_eq!(parts[0].bytes, pieces(&state)[0]);
    }
    assert_eq!((footer.entries, footer.ended), (300, 1_790_000_000_500));
    // Version 1 has no times.
    let digest =
        if format == Format::V1 { State::root_digest_without_times } else { State::root_digest };
    assert_eq!(digest(&merged(&parts)), digest(&state));
}
