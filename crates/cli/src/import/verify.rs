//! `likewise import --verify`: compares the likes of a file with those of the cluster.

use std::io::{BufRead, BufReader, Read};

use likewise_api::time::At;
use likewise_api::wording::{counted, sanitized};
use likewise_import::analysis::Analysis;
use likewise_import::like::{LINE_BYTES_MAX, Line};
use likewise_import::source::Source;
use serde::{Deserialize, Serialize};

use crate::client::Client;
use crate::error::ClientError;
use crate::import::parts::Parts;
use crate::import::unusable;
use crate::import::versions::Versions;
use crate::output::{note, print_and_go_on};
use crate::transfer::BLOCK_BYTES;

/// An application that writes to both databases gets times that differ by less than this, in seconds.
const TIME_DIFFERENCE_MAX: u32 = 60;

/// Where a line is from.
#[derive(Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
enum Side {
    File,
    Cluster,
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
    client: &Client,
    source: &Source,
    analysis: &mut Analysis,
    as_json: bool,
) -> Result<(), ClientError> {
    let mut parts = Parts::new()?;
    analysis.for_each_line(
        source,
        |fault| unusable(source, fault),
        |_, line| parts.add(Side::File, &line),
    )?;
    source.bar.finish_and_clear();
    let apart = add_cluster(client, analysis, &mut parts)?;
    let rejected = analysis.rejected();
    let mut tally = Tally { apart, is_file_incomplete: rejected.count > 0, ..Tally::default() };
    let mut versions = Versions::new(client);
    parts.for_each_like(|lines| {
        let differences = tally.compare(&mut versions, lines, as_json)?;
        if differences.is_empty() { Ok(()) } else { print_and_go_on(differences) }
    })?;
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
    parts: &mut Parts<Side>,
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
    /// Compares the lines of one like. Returns the differences as text, or as lines that would remove them.
    fn compare(
        &mut self,
        versions: &mut Versions<'_>,
        lines: &[(Side, Line<'_>)],
        as_json: bool,
    ) -> Result<String, ClientError> {
        let [file, cluster] = [Side::File, Side::Cluster].map(|wanted| {
            let of_side = lines.iter().filter(|(side, _)| *side == wanted);
            of_side.map(|(_, line)| line).max_by_key(|&line| line.rank())
        });
        let [wanted, found] = [file, cluster].map(|line| line.filter(|line| line.liked));
        let mut text = String::new();
        let Some(like) = wanted.or(found) else { return Ok(text) };
        if let Some((wanted, found)) = wanted.zip(found).filter(|(a, b)| a.kind() == b.kind()) {
            let apart =
                wanted.at.zip(found.at).map(|(At(a), At(b))| a.seconds().abs_diff(b.seconds()));
            self.other_times += u64::from(apart > Some(TIME_DIFFERENCE_MAX));
            self.equal += 1;
            return Ok(text);
        }
        let seen = if as_json { versions.for_fix(like, cluster)? } else { 0 };
        if let Some(found) = found {
            self.only_in_cluster += 1;
            if !(as_json && self.is_file_incomplete) {
                text += &difference("only in Likewise", found, (false, seen), as_json);
            }
        }
        if let Some(wanted) = wanted {
            self.only_in_file += 1;
            self.removed += u64::from(cluster.is_some());
            let place = if cluster.is_some() { "removed in Likewise" } else { "only in the file" };
            text += &difference(place, wanted, (true, seen.next_multiple_of(2)), as_json);
        }
        Ok(text)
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
    if as_json {
        let remedy =
            Line { liked, seen: Some(seen), at: line.at.filter(|_| liked), ..line.clone() };
        return serde_json::to_string(&remedy).expect("likes serialize to JSON") + "\n";
    }
    sanitized(&format!("{place}: {}", line.describe())) + "\n"
}
