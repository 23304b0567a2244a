//! `likewise import --verify`: compares the likes of a file with those of the cluster.
//!
//! The likes of both sides are divided among temporary files by a hash of post and user. All lines about one like are
//! then in the same file, so the comparison needs only one file in memory at a time.

use std::collections::BTreeMap;
use std::fs::File;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::{self, BufRead, BufReader, BufWriter, Read, Seek, Write};

use likewise_api::time::At;
use likewise_api::wording::{counted, sanitized};
use likewise_import::analysis::Analysis;
use likewise_import::like::{LINE_BYTES_MAX, Line};
use likewise_import::source::Source;

use crate::client::Client;
use crate::error::ClientError;
use crate::import::unusable;
use crate::output::{note, print_and_go_on};
use crate::transfer::BLOCK_BYTES;

/// The temporary files. A billion likes then take about 2 GB of memory. macOS allows 256 open files by default.
const PARTS: usize = 200;

/// An application that writes to both databases gets times that differ by less than this, in seconds.
const TIME_DIFFERENCE_MAX: u32 = 60;

/// The first byte of a line in a part.
#[derive(Clone, Copy)]
enum Side {
    File = 0,
    Cluster = 1,
}

struct Parts(Vec<BufWriter<File>>);

/// The counts of a comparison.
#[derive(Default)]
struct Tally {
    equal: u64,
    only_in_file: u64,
    /// Those of them that a user has removed or switched in Likewise.
    removed: u64,
    only_in_cluster: u64,
    other_times: u64,
    /// Likes of the cluster whose kind or prefix the file does not have.
    apart: u64,
    /// Whether rows were rejected. A like of the cluster may be one of them.
    is_file_incomplete: bool,
}

/// Prints the differences, and fails if there are any.
pub(super) fn run(
    client: &Client,
    source: &Source,
    analysis: &mut Analysis,
    as_json: bool,
) -> Result<(), ClientError> {
    let mut parts = Parts::new().map_err(unwritten)?;
    analysis.for_each_line(
        source,
        |fault| unusable(source, fault),
        |_, line| parts.add(Side::File, &line),
    )?;
    source.bar.finish_and_clear();
    let apart = add_cluster(client, analysis, &mut parts)?;
    let rejected = analysis.rejected();
    let mut tally = Tally { apart, is_file_incomplete: rejected.count > 0, ..Tally::default() };
    for part in parts.0 {
        let bytes = read(part).map_err(unwritten)?;
        print_and_go_on(tally.compare(&bytes, as_json))?;
    }
    note(&rejected.text(analysis.unit()));
    if as_json {
        note(&tally.text());
    } else {
        print_and_go_on(tally.text())?;
    }
    match (tally.only_in_file + tally.only_in_cluster, rejected.count) {
        (0, 0) => Ok(()),
        (differences, rejected) => Err(ClientError::Different { differences, rejected }),
    }
}

/// Adds the export of the cluster. Returns how many of its likes can't be from this file.
fn add_cluster(
    client: &Client,
    analysis: &Analysis,
    parts: &mut Parts,
) -> Result<u64, ClientError> {
    let mut export = BufReader::with_capacity(BLOCK_BYTES, client.export()?);
    let (mut bytes, mut apart) = (Vec::new(), 0);
    loop {
        bytes.clear();
        let read = export.by_ref().take(LINE_BYTES_MAX as u64).read_until(b'\n', &mut bytes);
        if read.map_err(|error| client.disconnected(error))? == 0 {
            return Ok(apart);
        }
        let Ok(line) = serde_json::from_slice::<Line<'_>>(&bytes) else {
            let answer = String::from_utf8_lossy(&bytes).into();
            return Err(ClientError::Answer { url: client.url().to_owned(), answer });
        };
        if analysis.may_give(&line) {
            parts.add(Side::Cluster, &line)?;
        } else {
            apart += u64::from(line.liked);
        }
    }
}

impl Parts {
    fn new() -> io::Result<Self> {
        let files = (0..PARTS).map(|_| tempfile::tempfile().map(BufWriter::new));
        files.collect::<Result<_, _>>().map(Self)
    }

    fn add(&mut self, side: Side, line: &Line<'_>) -> Result<(), ClientError> {
        // Without a random key, two runs list their differences in the same order.
        let hash =
            BuildHasherDefault::<DefaultHasher>::default().hash_one([&line.post, &line.user]);
        let part = &mut self.0[hash as usize % PARTS];
        let mut write = || {
            part.write_all(&[side as u8])?;
            serde_json::to_writer(&mut *part, line)?;
            part.write_all(b"\n")
        };
        write().map_err(unwritten)
    }
}

fn read(part: BufWriter<File>) -> io::Result<Vec<u8>> {
    let (mut file, mut bytes) = (part.into_inner()?, Vec::new());
    file.rewind()?;
    file.read_to_end(&mut bytes).map(|_| bytes)
}

fn unwritten(source: io::Error) -> ClientError {
    let folder = std::env::temp_dir();
    ClientError::file(format!(
        "use {} for the comparison (TMPDIR names another folder)",
        folder.display()
    ))(source)
}

/// The version that a line gives a like: `seen`, or the next one if the line changes the like. Odd versions are liked.
fn version(line: &Line<'_>) -> u64 {
    let seen = line.seen.unwrap_or_default();
    seen.saturating_add(u64::from((seen % 2 == 1) != line.liked))
}

/// Of the lines for one post, group and user, a node keeps the one with the highest rank.
fn rank<'a>(line: &'a Line<'_>) -> (u64, &'a str, u64) {
    (version(line).div_ceil(2), line.kind(), version(line))
}

impl Tally {
    /// Compares the lines of one part. Returns the differences as text, or as lines that would remove them.
    fn compare(&mut self, part: &[u8], as_json: bool) -> String {
        let records = part.split(|&byte| byte == b'\n').filter_map(<[u8]>::split_first);
        let parse =
            |json| serde_json::from_slice::<Line<'_>>(json).expect("this process wrote the line");
        let lines = Vec::from_iter(records.map(|(&side, json)| (usize::from(side), parse(json))));
        let mut likes = BTreeMap::<_, [Option<&Line<'_>>; 2]>::new();
        for (side, line) in &lines {
            let kept = &mut likes.entry((&line.post, &line.user, line.group())).or_default()[*side];
            *kept = Some(kept.filter(|kept| rank(kept) > rank(line)).unwrap_or(line));
        }
        let mut text = String::new();
        for [file, cluster] in likes.into_values() {
            let seen = cluster.map_or(0, version);
            let [wanted, found] = [file, cluster].map(|line| line.filter(|line| line.liked));
            if let Some((wanted, found)) = wanted.zip(found).filter(|(a, b)| a.kind() == b.kind()) {
                let apart =
                    wanted.at.zip(found.at).map(|(At(a), At(b))| a.seconds().abs_diff(b.seconds()));
                self.other_times += u64::from(apart > Some(TIME_DIFFERENCE_MAX));
                self.equal += 1;
                continue;
            }
            if let Some(found) = found {
                self.only_in_cluster += 1;
                if !(as_json && self.is_file_incomplete) {
                    text += &difference("only in Likewise", found, (false, seen), as_json);
                }
            }
            if let Some(wanted) = wanted {
                self.only_in_file += 1;
                self.removed += u64::from(seen > 0);
                let place = if seen > 0 { "removed in Likewise" } else { "only in the file" };
                text += &difference(place, wanted, (true, seen.next_multiple_of(2)), as_json);
            }
        }
        text
    }

    fn text(&self) -> String {
        let Self { equal, only_in_file, removed, only_in_cluster, other_times, apart, .. } = *self;
        let unsure = if self.is_file_incomplete { only_in_cluster } else { 0 };
        let mut text = format!(
            "compared: {} in both, {only_in_file} only in the file, {only_in_cluster} only in Likewise\n",
            counted(equal, "like")
        );
        for (count, remark) in [
            (
                removed,
                "removed or switched in Likewise; if the file is right, import it with --again",
            ),
            (
                only_in_cluster - unsure,
                "only in Likewise; if your application has deleted the post or the user, run `likewise delete POST` \
                 or `likewise erase USER`; if an unlike was lost, run `likewise unlike POST USER`",
            ),
            (unsure, "only in Likewise may be among the rejected rows; --json leaves them out"),
            (other_times, "in both with times that differ by more than a minute"),
            (apart, "in Likewise not compared, because the file has no such kinds or prefixes"),
        ] {
            if count > 0 {
                text += &format!("{} {remark}\n", counted(count, "like"));
            }
        }
        text
    }
}

/// A difference as text, or as a line of a bulk write with this `liked` and `seen`.
fn difference(place: &str, line: &Line<'_>, (liked, seen): (bool, u64), as_json: bool) -> String {
    let (post, user) = (line.post.as_ref().into(), line.user.as_ref().into());
    let (kind, at) = (line.kind.as_deref().map(Into::into), line.at.filter(|_| liked));
    if as_json {
        let remedy = Line { post, user, kind, liked, seen: Some(seen), at };
        return serde_json::to_string(&remedy).expect("likes serialize to JSON") + "\n";
    }
    let [post, user] = [post, user].map(serde_json::Value::from);
    sanitized(&format!("{place}: {} of post {post} by user {user}", line.kind())) + "\n"
}
