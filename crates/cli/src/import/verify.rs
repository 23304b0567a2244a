//! `likewise import --verify`: compares the likes of a file with those of the cluster.

use std::cmp::Reverse;
use std::io::{BufRead, BufReader, Read};

use likewise_api::time::At;
use likewise_api::wording::{counted, sanitized};
use likewise_archive::reading::BLOCK_BYTES;
use likewise_args::import::ImportArgs;
use likewise_import::analysis::Analysis;
use likewise_import::like::{LINE_BYTES_MAX, Line};
use likewise_import::source::Source;
use serde::{Deserialize, Serialize};

use crate::bulk::by_like::ByLike;
use crate::bulk::file::unusable;
use crate::client::Client;
use crate::error::ClientError;
use crate::import::fixes::Fixes;
use crate::output::{note, print_and_go_on};

/// An application that writes to both databases gets times that differ by less than this, in seconds.
const TIME_DIFFERENCE_MAX: u32 = 60;

/// Where a line is from.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Side {
    File,
    Cluster,
}

/// A post, user and group on which the file and the cluster disagree. For a switched vote, both have a like.
struct Difference<'a> {
    /// The like of the file.
    wanted: Option<&'a Line<'a>>,
    /// The like or the unlike of the cluster.
    exported: Option<&'a Line<'a>>,
}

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
    args: &ImportArgs,
    client: &Client,
    source: &Source,
    analysis: &Analysis,
) -> Result<(), ClientError> {
    let mut parts = ByLike::new()?;
    analysis.for_each_line(
        source,
        |fault| unusable(source, fault),
        |_, line| parts.add(Side::File, &line),
    )?;
    source.bar.finish_and_clear();
    let apart = add_cluster(client, analysis, &mut parts)?;
    let rejected = analysis.rejected();
    let mut tally = Tally { apart, is_file_incomplete: rejected.count > 0, ..Tally::default() };
    if args.json {
        let mut fixes = Fixes::new(client, args.anew);
        parts.for_each_like(|lines| match tally.compare(lines) {
            Some(difference) => difference.fix(&mut fixes, tally.is_file_incomplete),
            None => Ok(()),
        })?;
        let remarks = fixes.finish()?;
        note(&rejected.text(analysis.unit()));
        note(&(tally.text() + &remarks));
    } else {
        parts.for_each_like(|lines| match tally.compare(lines) {
            Some(difference) => print_and_go_on(difference.text()),
            None => Ok(()),
        })?;
        note(&rejected.text(analysis.unit()));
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
    parts: &mut ByLike<Side>,
) -> Result<u64, ClientError> {
    let mut export = BufReader::with_capacity(BLOCK_BYTES, client.export()?);
    let mut bytes = Vec::new();
    let mut apart = 0;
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

impl Tally {
    /// Compares the lines of one like, and counts the result.
    fn compare<'a>(&mut self, lines: &'a [(Side, Line<'a>)]) -> Option<Difference<'a>> {
        let [file, cluster] = [Side::File, Side::Cluster].map(|wanted| {
            let of_side = lines.iter().filter(|(side, _)| *side == wanted);
            // As at a node, the earlier of two times wins.
            let rank = |line: &&'a Line<'a>| (line.rank(), line.at.map(|at| Reverse(at.0)));
            of_side.map(|(_, line)| line).max_by_key(rank)
        });
        let [wanted, found] = [file, cluster].map(|line| line.filter(|line| line.liked));
        if wanted.is_none() && found.is_none() {
            return None;
        }
        if let Some((wanted, found)) = wanted.zip(found).filter(|(a, b)| a.kind() == b.kind()) {
            let apart =
                wanted.at.zip(found.at).map(|(At(a), At(b))| a.seconds().abs_diff(b.seconds()));
            self.other_times += u64::from(apart > Some(TIME_DIFFERENCE_MAX));
            self.equal += 1;
            return None;
        }
        self.only_in_cluster += u64::from(found.is_some());
        self.only_in_file += u64::from(wanted.is_some());
        self.removed += u64::from(wanted.is_some() && cluster.is_some());
        Some(Difference { wanted, exported: cluster })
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

impl Difference<'_> {
    /// The like of the cluster.
    fn found(&self) -> Option<&Line<'_>> {
        self.exported.filter(|line| line.liked)
    }

    /// A line for each like that only one side has.
    fn text(&self) -> String {
        let line = |place: &str, like: &Line<'_>| {
            sanitized(&format!("{place}: {}", like.describe())) + "\n"
        };
        let mut text = String::new();
        if let Some(found) = self.found() {
            text += &line("only in Likewise", found);
        }
        if let Some(wanted) = self.wanted {
            let place =
                if self.exported.is_some() { "removed in Likewise" } else { "only in the file" };
            text += &line(place, wanted);
        }
        text
    }

    /// Adds the fix. If the file is incomplete, a like of the cluster may be in a rejected row, and so must stay.
    fn fix(&self, fixes: &mut Fixes<'_>, is_file_incomplete: bool) -> Result<(), ClientError> {
        let removed = if is_file_incomplete { None } else { self.found() };
        fixes.add(removed, self.wanted, self.exported)
    }
}
