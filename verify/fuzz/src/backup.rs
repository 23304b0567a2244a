//! Backups: arbitrary files, frames with valid checksums, and bodies of restore requests.

use likewise_backup::error::BackupError;
use likewise_backup::format::{BLOCK_ENTRIES_MAX, FrameKind, Header, STORED_BYTES_MAX, frame};
use likewise_backup::reader::{Content, Part, Reader};
use likewise_backup::writer::Writer;
use likewise_state::delta::Delta;

use crate::http::{BODY_FACTOR, NODE_BYTES, serve};
use crate::script::{Script, put_piece};
use crate::state::some_likes;
use crate::{Bound, FuzzTarget, assert_has_message};

/// A deflated byte can inflate to a thousand, up to the limit of a block, in a buffer that doubles. This target keeps
/// both forms, and encodes them again.
const BOUND: Bound = Bound { constant: 4 << 20, factor: 4_096 };

/// [`backup_file`]
pub const BACKUP_FILE: FuzzTarget = FuzzTarget {
    name: "backup_file",
    run: backup_file,
    seeds: file_seeds,
    bound: BOUND,
    slowness: 4,
};

/// [`backup_sealed`]
pub const BACKUP_SEALED: FuzzTarget = FuzzTarget {
    name: "backup_sealed",
    run: backup_sealed,
    seeds: sealed_seeds,
    bound: BOUND,
    slowness: 8,
};

/// [`restore_body`]
pub const RESTORE_BODY: FuzzTarget = FuzzTarget {
    name: "restore_body",
    run: restore_body,
    seeds: sealed_seeds,
    bound: Bound { constant: NODE_BYTES + BOUND.constant, factor: BODY_FACTOR + BOUND.factor },
    slowness: 40,
};

type Read = Result<Vec<Part>, BackupError>;

fn read(bytes: &[u8], piece: usize) -> (Read, Reader) {
    let (mut reader, mut parts) = (Reader::default(), Vec::new());
    for piece in bytes.chunks(piece) {
        reader.push(piece);
        loop {
            match reader.next_part() {
                Ok(Some(part)) => parts.push(part),
                Ok(None) => break,
                Err(error) => return (Err(error), reader),
            }
        }
    }
    (Ok(parts), reader)
}

/// Checks that the parts don't depend on the pieces in which the file arrives, and that a complete file round-trips.
fn check_file(bytes: &[u8], piece: usize) {
    let (whole, reader) = read(bytes, bytes.len().max(1));
    let (pieces, _) = read(bytes, piece);
    assert!(whole == pieces, "the parts depend on the pieces in which the file arrives");
    let parts = match whole {
        Ok(parts) => parts,
        Err(error) => {
            assert!(
                error.offset <= bytes.len() as u64,
                "the offset of the error is beyond the end"
            );
            return assert_has_message(&error);
        }
    };
    let of_parts: usize = parts.iter().map(|part| part.bytes.len()).sum();
    assert!(of_parts <= bytes.len(), "the parts are longer than the file");
    let footer = match reader.finish() {
        Ok(footer) => footer,
        Err(error) => return assert_has_message(&error),
    };
    assert_eq!(of_parts, bytes.len(), "a part is missing");
    let mut entries = Delta::default();
    let mut header = Header::default();
    for part in parts {
        match part.content {
            Content::Header(found) => header = found,
            Content::Block(delta) => {
                assert!(delta.len() <= BLOCK_ENTRIES_MAX);
                delta.entries().for_each(|(like, length)| entries.push(like, length));
            }
            Content::Footer(found) => assert_eq!(found, footer),
        }
    }
    assert_eq!(entries.len() as u64, footer.entries);
    let encoded = written(&header, &entries);
    let (parts, reader) = read(&encoded, 1 << 20);
    let footer = reader.finish().expect("it was encoded here");
    assert_eq!(footer.entries, entries.len() as u64);
    assert_eq!(parts.expect("it was encoded here")[0].content, Content::Header(header));
}

fn written(header: &Header, entries: &Delta) -> Vec<u8> {
    let (mut writer, mut bytes) = Writer::begin(header);
    for (like, length) in entries.entries() {
        bytes.extend(writer.push(like, length).unwrap_or_default());
    }
    bytes.extend(writer.finish(7));
    bytes
}

/// Arbitrary bytes as a file.
pub fn backup_file(data: &[u8]) {
    let mut script = Script(data);
    let piece = 1 + usize::from(script.byte()) * 7;
    check_file(script.rest(), piece);
}

/// Frames from a script, with valid checksums. The first byte of each is its kind, and whether the content is already
/// deflated.
fn sealed(script: &mut Script<'_>) -> Vec<u8> {
    let (_, mut bytes) = Writer::begin(&Header::default());
    while let Some(piece) = script.piece() {
        let Some((&how, content)) = piece.split_first() else { continue };
        let content = &content[..content.len().min(STORED_BYTES_MAX)];
        let kind = [FrameKind::Block, FrameKind::Block, FrameKind::Footer, FrameKind::Header]
            [usize::from(how % 4)];
        bytes.extend(match how & 4 {
            0 if kind == FrameKind::Block => frame(kind, content.len(), &deflated(content)),
            // Already deflated, with an arbitrary length of the inflated content.
            _ => frame(kind, content.len() * usize::from(how >> 3) % (1 << 18), content),
        });
    }
    bytes
}

/// A stored block of the deflate format: up to 65,535 bytes after a header of five.
fn deflated(content: &[u8]) -> Vec<u8> {
    let content = &content[..content.len().min(usize::from(u16::MAX))];
    let len = content.len() as u16;
    [&[1][..], &len.to_le_bytes(), &(!len).to_le_bytes(), content].concat()
}

/// A file of frames with valid checksums.
pub fn backup_sealed(data: &[u8]) {
    let mut script = Script(data);
    let piece = 1 + usize::from(script.byte()) * 7;
    check_file(&sealed(&mut script), piece);
}

/// A restore request with such frames, sometimes truncated.
pub fn restore_body(data: &[u8]) {
    let mut script = Script(data);
    let cut = usize::from(script.byte());
    let mut body = sealed(&mut script);
    body.truncate(body.len() - if cut < 64 { cut.min(body.len()) } else { 0 });
    let head = format!(
        "POST /v1/restore HTTP/1.1\r\nhost: localhost\r\ncontent-length: {}\r\n\r\n",
        body.len()
    );
    serve(&[head.as_bytes(), &body].concat());
}

fn file_seeds() -> Vec<Vec<u8>> {
    let header = Header { cluster: "c".to_owned(), node: "n".to_owned(), ..Header::default() };
    let counts = [(0, 0), (0, 1), (0, 30), (0, 5_000)];
    let files = counts.map(|(from, count)| written(&header, &some_likes(from, count)));
    files.map(|file| [&[9][..], &file].concat()).to_vec()
}

fn sealed_seeds() -> Vec<Vec<u8>> {
    let plain = |from, count| [&[0][..], some_likes(from, count).as_bytes()].concat();
    let footer = {
        let (writer, _) = Writer::begin(&Header::default());
        let bytes = writer.finish(0);
        [&[2][..], &bytes[likewise_backup::format::FRAME_HEAD_BYTES..]].concat()
    };
    // Deflated zeros with a wrong length of the inflated content.
    let bomb =
        [&[4 | 31 << 3][..], &[0x63, 0x60, 0x18, 0x05, 0xa3, 0x60, 0x14, 0x0c, 0, 0]].concat();
    let scripts = [
        vec![plain(0, 3)],
        vec![plain(0, 40), plain(40, 2), footer.clone()],
        vec![footer],
        vec![bomb, plain(0, 1)],
    ];
    scripts
        .map(|pieces| {
            let mut script = vec![100];
            pieces.iter().for_each(|piece| put_piece(&mut script, piece));
            script
        })
        .to_vec()
}
