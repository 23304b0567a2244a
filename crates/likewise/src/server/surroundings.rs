//! Measures the things on the machine that can change while a node runs.

use std::collections::BTreeSet;
use std::ffi::OsString;
use std::io::ErrorKind;
use std::path::Path;

use likewise_journal::placement::PLACEMENT_NAME;
use likewise_journal::voter_state::VOTER_STATE_NAME;
use likewise_journal::writer::watch::FolderWatch;
use likewise_node::memory;
use likewise_node::node::Node;

use super::{anonymous_secret, shard_file};
use crate::config::Config;

/// One measurement. The public fields are those of [`likewise_check::facts::Setup`].
#[derive(Clone, Default)]
pub(super) struct Surroundings {
    pub(super) missing_file: Option<String>,
    pub(super) is_folder_gone: bool,
    pub(super) disk_free_mib: Option<u64>,
    pub(super) lower_memory_limit_mib: Option<u64>,
    /// The small files that any measurement so far has found. Not every node has them, but no node removes them.
    small_files: BTreeSet<&'static str>,
}

impl Surroundings {
    /// Blocks while the disk hangs. If the file that takes new likes is destroyed, this also stops the node's journal.
    pub(super) fn measure_again(mut self, config: &Config, node: &Node) -> Self {
        let missing_of_journal = node.folder_watch().and_then(FolderWatch::inspect);
        let missing_small_file = self.find_missing_small_file(config);
        self.missing_file = missing_of_journal.or(missing_small_file);
        self.is_folder_gone =
            self.missing_file.is_some() && config.data.as_deref().is_some_and(is_gone);
        self.disk_free_mib = config.data.as_deref().and_then(free_mib);
        let lower_limit = memory::system_limit().filter(|&limit| limit < config.memory_max);
        self.lower_memory_limit_mib = lower_limit.map(|limit| limit >> 20);
        self
    }

    /// Looks at the files beside the journal that the next start needs.
    fn find_missing_small_file(&mut self, config: &Config) -> Option<String> {
        let folder = config.data.as_deref()?;
        let mut names = vec![shard_file::NAME, PLACEMENT_NAME, VOTER_STATE_NAME];
        if config.access.anonymous && config.access.anonymous_secret_file.is_none() {
            names.push(anonymous_secret::NAME);
        }
        for name in names {
            let has_content = match std::fs::metadata(folder.join(name)) {
                Ok(found) => found.len() > 0,
                Err(error) if error.kind() == ErrorKind::NotFound => false,
                // Another error proves nothing.
                Err(_) => continue,
            };
            if has_content {
                self.small_files.insert(name);
            } else if self.small_files.contains(name) {
                return Some(name.to_owned());
            }
        }
        None
    }
}

/// Whether a data folder does not exist, or has only what a node accepts at its first start.
fn is_gone(folder: &Path) -> bool {
    let is_harmless = |name: OsString| name == "lost+found" || name == anonymous_secret::NAME;
    match std::fs::read_dir(folder) {
        Ok(mut entries) => {
            entries.all(|entry| entry.is_ok_and(|entry| is_harmless(entry.file_name())))
        }
        Err(error) => error.kind() == ErrorKind::NotFound,
    }
}

/// Some file systems in a network report no size at all.
fn free_mib(folder: &Path) -> Option<u64> {
    let space = rustix::fs::statvfs(folder).ok().filter(|space| space.f_blocks > 0)?;
    Some(space.f_bavail.saturating_mul(space.f_frsize) >> 20)
}
