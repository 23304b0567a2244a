//! Three voters, one of them with a failing disk. That node has its own clients, and must hold on its own disk what it
//! acknowledged to them.

use std::path::Path;

use likewise_harness::bulk::Refusal;
use likewise_harness::client::{agent, fetch, send};
use likewise_harness::cluster::{form, urls, wait_until_formed};
use likewise_harness::load::Load;
use likewise_harness::node::{Node, Setup};
use likewise_harness::record::Record;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::Value;
use tempfile::TempDir;

use super::tally::Tally;

/// The first user of the clients of the healthy nodes.
const OTHER_USERS: usize = 1_000_000;

/// Three voters under load.
pub(crate) struct Trio {
    /// The node with the failing disk.
    pub(crate) faulty: Node,
    others: [Node; 2],
    pub(crate) load: Load,
    pub(crate) other_load: Load,
    _folder: TempDir,
}

impl Trio {
    /// Starts the nodes, the faulty one with its data on `disk`.
    pub(crate) fn start(disk: &Path) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let homes = [("faulty", disk), ("second", folder.path()), ("third", folder.path())];
        let setups = homes.map(|(name, home)| Setup::new(name, home));
        let [faulty, others @ ..]: [Node; 3] = form(setups).try_into().unwrap();
        let load = Load::start(vec![faulty.url.clone()], 0);
        let other_load = Load::start(urls(&others), OTHER_USERS);
        Self { faulty, others, load, other_load, _folder: folder }
    }

    /// Writes to the faulty node until it refuses, and returns the response.
    pub(crate) fn refused(&self) -> Refusal {
        let url = format!("{}/v1/posts/probe/likes/ann?seen=0", self.faulty.url);
        wait_until("writes are refused", TIMEOUT, || {
            let (status, body) = send(&agent(TIMEOUT), "PUT", &url, "")?;
            check(status != 200, || body.clone())?;
            Ok(Refusal::parse(status, &body))
        })
    }

    /// Asserts that all nodes serve reads, and that the healthy ones accept writes.
    pub(crate) fn assert_served(&self, count: usize) {
        self.other_load.wait_for_writes(count);
        for node in self.others.iter().chain([&self.faulty]) {
            let (status, body) = fetch(&format!("{}/v1/posts/post-0", node.url)).unwrap();
            assert_eq!(status, 200, "{body}");
            assert!(serde_json::from_str::<Value>(&body).unwrap()["likes"].is_u64(), "{body}");
        }
    }

    /// Checks that `holder`, which is the faulty node or a copy of it, has every like that the faulty node acknowledged.
    pub(crate) fn audit_faulty(&self, holder: &Node, tally: &mut Tally, before: &Record) {
        let now = || {
            let mut now = self.load.record();
            now.merge(&self.other_load.record());
            now
        };
        tally.audit(&holder.url, before, now);
    }

    /// Stops the clients and audits all nodes.
    pub(crate) fn finish(self, tally: &mut Tally) -> (Vec<Node>, TempDir) {
        let mut record = tally.stop(self.load);
        record.merge(&tally.stop(self.other_load));
        let nodes = Vec::from_iter(self.others.into_iter().chain([self.faulty]));
        wait_until_formed(&Vec::from_iter(&nodes));
        tally.audit_all(&Vec::from_iter(&nodes), &record);
        (nodes, self._folder)
    }
}
