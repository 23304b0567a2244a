//! Measures the things on the machine that can change while a node runs.

use std::path::Path;

use likewise_journal::writer::watch::FolderWatch;
use likewise_node::memory;
use likewise_node::node::Node;

use crate::config::Config;

/// One measurement. The fields are those of [`likewise_check::facts::Setup`].
#[derive(Default)]
pub(super) struct Surroundings {
    pub(super) missing_file: Option<String>,
    pub(super) disk_free_mib: Option<u64>,
    pub(super) lower_memory_limit_mib: Option<u64>,
}

impl Surroundings {
    /// Blocks while the disk hangs. If the file that takes new likes is destroyed, this also stops the node's journal.
    pub(super) fn measure(config: &Config, node: &Node) -> Self {
        let lower_limit = memory::system_limit().filter(|&limit| limit < config.memory_max);
        Self {
            missing_file: node.folder_watch().and_then(FolderWatch::inspect),
            disk_free_mib: config.data.as_deref().and_then(free_mib),
            lower_memory_limit_mib: lower_limit.map(|limit| limit >> 20),
        }
    }
}

/// Some file systems in a network report no size at all.
fn free_mib(folder: &Path) -> Option<u64> {
    let space = rustix::fs::statvfs(folder).ok().filter(|space| space.f_blocks > 0)?;
    Some(space.f_bavail.saturating_mul(space.f_frsize) >> 20)
}
