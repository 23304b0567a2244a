//! Collects the facts of a [`Start`] from the data folder and the settings.
//!
//! The file `joining` marks the data folder until the node has caught up. A node that is restarted in the middle of its first
//! copy is not empty any more, and without the file it would take a part of the likes for all of them.

use std::fs::File;
use std::io;
use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use likewise_replica::cluster::member::Peer;
use likewise_replica::cluster::start::Start;
use likewise_replica::membership::Remembered;

use crate::cluster::gossip::members_file::{self, Kept};
use crate::cluster::gossip::seeds::Seeds;
use crate::node::Node;

/// The name of the file. It has no content.
const JOINING_NAME: &str = "joining";

/// Time between two checks whether the node has caught up.
const CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Marks a data folder before it gets the image of a peer. An image is only the beginning of a copy.
///
/// # Errors
/// If the folder can't be marked.
pub fn mark(folder: &Path) -> io::Result<()> {
    File::create(folder.join(JOINING_NAME))?.sync_all()
}

/// Whether the node of a data folder has not finished its first copy.
#[must_use]
pub fn is_marked(folder: &Path) -> bool {
    folder.join(JOINING_NAME).exists()
}

/// The other members that the node of a data folder remembers.
#[must_use]
pub fn remembered(folder: &Path) -> Vec<Remembered> {
    members_file::read(folder).members
}

/// What a node knows about its cluster before its first link.
pub struct Beginning {
    /// The facts from which the replica decides how to start.
    pub start: Start,
    pub(super) members: Vec<Remembered>,
    pub(super) seeds: Seeds,
    /// The address of the node that has last run on this data folder.
    pub(super) previous_address: Option<SocketAddr>,
}

impl Beginning {
    /// Reads the data folder, and marks the folder if the node must copy from peers. `join` has the seeds of the settings.
    ///
    /// # Errors
    /// If the folder can't be marked.
    pub fn read(
        me: &Peer,
        folder: Option<&Path>,
        join: Vec<String>,
        expected_nodes: usize,
        has_met_donor: bool,
    ) -> io::Result<Self> {
        let Kept { members, is_learner, address } =
            folder.map(members_file::read).unwrap_or_default();
        let seeds = Seeds::new(join, folder);
        let counts_voters = me.copies.min_copies > 1;
        let was_learner = (!members.is_empty()).then_some(is_learner);
        // A shard may have no likes yet. Its nodes must not join anew at each start, because a new node accepts any list.
        let has_joined = counts_voters && was_learner == Some(false) && me.incarnation > 1;
        let start = Start {
            is_new: me.started_empty && !has_joined || folder.is_some_and(is_marked),
            expected_nodes,
            counts_voters,
            was_learner,
            has_seeds: !seeds.is_empty(),
            has_met_donor,
        };
        folder.filter(|_| start.must_copy()).map(mark).transpose()?;
        Ok(Self { start, members, seeds, previous_address: address })
    }
}

/// Removes the mark of a data folder as soon as its node has caught up.
pub fn unmark_when_caught_up(node: Node, folder: &Path) {
    let mark = folder.join(JOINING_NAME);
    if !mark.exists() {
        return;
    }
    tokio::spawn(async move {
        while !node.health().has_caught_up() {
            tokio::time::sleep(CHECK_INTERVAL).await;
        }
        // If the mark stays, the next start only waits for the peers again.
        tokio::task::spawn_blocking(|| std::fs::remove_file(mark));
    });
}
