//! The owner's side of the [late files](likewise_archive::late): it merges each, and deletes it after the next restore point.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError, Sender};
use std::time::Instant;

use likewise_archive::late::LateName;
use likewise_archive::target::Target;
use likewise_state::delta::Delta;

use crate::refill::Refill;
use crate::source::OwnNode;
use crate::trouble::Trouble;

/// What the metrics and the check call this work.
const TASK: &str = "merging the last changes of a replaced node";

/// The late files of one history.
pub(crate) fn names(target: &Target, history: u64) -> Result<Vec<LateName>, Trouble> {
    let mut names = LateName::all(target)?;
    names.retain(|name| name.history == history);
    Ok(names)
}

/// Passes the readable blocks of a late file to `visit`, and returns any damage. A bad file must not stop the node.
pub(crate) fn for_each_block(
    target: &Target,
    name: LateName,
    visit: impl FnMut(&Delta) -> Result<(), Trouble>,
) -> Result<Option<String>, Trouble> {
    name.read(target)?.map_or(Ok(None), |file| file.for_each_block(visit))
}

/// Looks for late files on a thread of its own, until the result is dropped. The pauses grow, because such a file is most
/// likely right after a takeover.
pub(crate) fn watch(owner: OwnNode) -> Sender<()> {
    let (watching, dropped) = mpsc::channel();
    std::thread::spawn(move || {
        let shared = Arc::clone(&owner.shared);
        let (settings, metrics) = (&shared.settings, &shared.follower.metrics);
        let mut watcher = Watcher { owner, merged: BTreeMap::new() };
        let mut pause = settings.poll();
        loop {
            match watcher.merge_new() {
                Ok(has_merged) => {
                    metrics.succeed(TASK);
                    let longer = (pause * 2).min(settings.long_pause());
                    pause = if has_merged { settings.tick } else { longer };
                }
                Err(trouble) => {
                    metrics.fail(TASK, trouble.to_string());
                    pause = settings.tick;
                }
            }
            if dropped.recv_timeout(pause) != Err(RecvTimeoutError::Timeout) {
                return metrics.succeed(TASK);
            }
            if let Err(trouble) = watcher.delete_saved() {
                tracing::warn!("backup: can't delete a late file that is merged: {trouble}");
            }
        }
    });
    watching
}

struct Watcher {
    owner: OwnNode,
    /// The files that are merged and not deleted, each with the end of its merge.
    merged: BTreeMap<LateName, Instant>,
}

impl Watcher {
    /// Returns whether there was a new file. A bad file stays, so that the check reports it until the operator has decided.
    fn merge_new(&mut self) -> Result<bool, Trouble> {
        let OwnNode { shared, cluster, history, .. } = &self.owner;
        let target = &shared.follower.target;
        let mut new = names(target, *history)?;
        new.retain(|name| !self.merged.contains_key(name));
        let mut refill = Refill::new(shared, cluster.node());
        let mut result = Ok(!new.is_empty());
        for name in new {
            let damage = for_each_block(target, name, |block| refill.merge(block, || Ok(())))?;
            if let Some(damage) = damage {
                result = Err(Trouble::BadLateFile(damage));
                continue;
            }
            refill.wait_until_durable()?;
            self.merged.insert(name, Instant::now());
            tracing::info!(file = %name, "backup: merged the last changes of a replaced node");
        }
        result
    }

    /// Deletes the files whose changes are in a restore point.
    fn delete_saved(&mut self) -> Result<(), Trouble> {
        let OwnNode { shared, lock, .. } = &self.owner;
        let saved_until = *shared.saved_until.lock();
        for (name, merged) in self.merged.clone() {
            if saved_until > Some(merged) {
                // A node that has taken the lock meanwhile may have missed that restore point.
                lock.check()?;
                name.delete(&shared.follower.target)?;
                self.merged.remove(&name);
            }
        }
        Ok(())
    }
}
