//! Finds out whether a cluster has all that an earlier backup has, before a new backup replaces that one.
//!
//! A dry run of a restore compares every entry. A proxy may keep the dry run from the nodes.
//! Then a sample of the likes is compared.

use std::io::Read;
use std::time::Duration;

use likewise_api::query::QueryAnswer;
use likewise_api::writes::RestoredAnswer;
use likewise_archive::error::ArchiveError;
use likewise_archive::reading::for_each_part;
use likewise_backup::format::{Header, MEDIA_TYPE};
use likewise_backup::reader::{Content, Reader};
use likewise_backup::writer::Writer;
use likewise_import::analysis::batch::REQUEST_BYTES_MAX;
use likewise_state::delta::Delta;
use likewise_state::id::Like;
use serde_json::json;

use crate::client::Client;
use crate::error::ClientError;
use crate::output::note;

const DRY_RUN: &str = "/v1/restore?dry_run=true";

/// How many blocks a sample is taken from, spread evenly over the backup.
pub(super) const SAMPLED_BLOCKS_MAX: usize = 16;

/// How many likes of each such block are compared, spread evenly over the block.
const LIKES_PER_BLOCK_MAX: usize = 8;

pub(super) struct Comparison<'a> {
    client: &'a Client,
    /// Whether every entry is compared.
    pub(super) is_exact: bool,
    /// The blocks for the next dry run.
    waiting: Vec<u8>,
    /// Some likes of each block so far, unless the comparison is exact.
    samples: Vec<Delta>,
    /// The entries that the cluster is known to lack. After the first ones, nothing more is compared.
    pub(super) lacking: u64,
    compared: u64,
}

impl<'a> Comparison<'a> {
    /// Compares the backups that `fill` [adds](Self::add), exactly if the caller `wants_exact` and the cluster can do that.
    /// Returns how many entries the cluster lacks, and how many were compared.
    pub(super) fn run(
        client: &'a Client,
        wants_exact: bool,
        fill: impl Fn(&mut Self) -> Result<(), ClientError>,
    ) -> Result<(u64, u64), ClientError> {
        let compare = |is_exact| {
            let (waiting, samples) = Default::default();
            let mut comparison =
                Self { client, is_exact, waiting, samples, lacking: 0, compared: 0 };
            fill(&mut comparison)?;
            comparison.finish()
        };
        if !wants_exact {
            return compare(false);
        }
        match compare(true) {
            Err(error) if is_blocked(&error) => {
                let sampled = compare(false)?;
                note(&format!(
                    "warning: only a sample of the previous backup was compared with the cluster, so a small loss can go \
                     unnoticed; let POST /v1/restore reach the nodes, with bodies of 1 MiB ({error})"
                ));
                Ok(sampled)
            }
            compared => compared,
        }
    }

    /// Adds a backup. Of a damaged one, the blocks before the damage count.
    pub(super) fn add(&mut self, name: &str, backup: impl Read) -> Result<(), ClientError> {
        let reader = if self.is_exact { Reader::without_entries() } else { Reader::default() };
        let read = for_each_part(reader, name, backup, |part| {
            let Content::Block(block) = part.content else { return Ok(()) };
            if self.is_exact {
                return self.add_to_dry_run(&part.bytes);
            }
            let mut sample = Delta::default();
            for (like, value) in spread(block.likes().collect(), LIKES_PER_BLOCK_MAX) {
                sample.push(like, value);
            }
            self.samples.push(sample);
            Ok(())
        });
        match read {
            Err(ClientError::Archive(ArchiveError::Damaged { .. })) => Ok(()),
            read => read,
        }
    }

    fn finish(mut self) -> Result<(u64, u64), ClientError> {
        if self.is_exact {
            self.send_dry_run()?;
        } else {
            self.compare_samples()?;
        }
        Ok((self.lacking, self.compared))
    }

    fn add_to_dry_run(&mut self, block: &[u8]) -> Result<(), ClientError> {
        if self.waiting.len() + block.len() > REQUEST_BYTES_MAX {
            self.send_dry_run()?;
        }
        if self.waiting.is_empty() {
            self.waiting = Writer::begin(&Header::default()).1;
        }
        self.waiting.extend_from_slice(block);
        Ok(())
    }

    fn send_dry_run(&mut self) -> Result<(), ClientError> {
        let body = std::mem::take(&mut self.waiting);
        if body.is_empty() || self.lacking > 0 {
            return Ok(());
        }
        let answer = self.client.post(DRY_RUN, MEDIA_TYPE, &body)?;
        let RestoredAnswer { entries, changed, .. } = answer.read()?;
        self.compared = self.compared.saturating_add(entries);
        self.lacking = changed;
        Ok(())
    }

    fn compare_samples(&mut self) -> Result<(), ClientError> {
        // A node that is not ready would answer without its likes.
        let url = self.client.fetch("/readyz/reads", Duration::ZERO)?.url;
        let ready = self.client.only(url);
        let samples = spread(std::mem::take(&mut self.samples), SAMPLED_BLOCKS_MAX);
        for (like, saved) in samples.iter().flat_map(Delta::likes) {
            if let Some(version) = version(&ready, like)? {
                self.compared += 1;
                self.lacking += u64::from(version < saved.length().value());
            }
        }
        Ok(())
    }
}

/// Whether a request was refused for good, or by a proxy that passes only some routes, or only small bodies.
fn is_blocked(error: &ClientError) -> bool {
    match error {
        // Every refusal of a node names its problem.
        ClientError::Refused { problem, .. } => problem.is_empty() || !error.is_transient(),
        // A proxy may also close the connection. If the node is really gone, the sample fails too.
        ClientError::Unreachable { .. } => true,
        _ => false,
    }
}

/// At most so many of the items, spread evenly over all.
pub(super) fn spread<T>(items: Vec<T>, max: usize) -> Vec<T> {
    let step = items.len().div_ceil(max).max(1);
    items.into_iter().step_by(step).collect()
}

/// The version of a like in the cluster. `None` if the node answers for another spelling of the kind, which `--kinds` lists.
fn version(client: &Client, like: Like<'_>) -> Result<Option<u64>, ClientError> {
    let Like { post, kind, user } = like;
    // The user may be erased, so the id must not be in a path, which access logs have.
    let query = json!({ "posts": [post.as_str()], "kind": kind.as_str(), "user": user.as_str() });
    let path = "/v1/query?consistency=local";
    let answer = client.post(path, "application/json", query.to_string().as_bytes())?;
    let QueryAnswer { kind: answered, posts } = answer.read()?;
    let version = posts.first().and_then(|post| post.version).unwrap_or_default();
    Ok(answered.is_none_or(|answered| answered == kind.as_str()).then_some(version))
}
