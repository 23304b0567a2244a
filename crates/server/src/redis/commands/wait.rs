//! `WAIT` and `WAITAOF`. The reply to a write has already waited for the copies that `min-copies` asks for, and the node
//! does not track further ones. So both commands reply at once, even if the client asks for more replicas.

use likewise_node::node::Node;

use crate::redis::arguments::NOT_AN_INTEGER;
use crate::redis::protocol::request::{Arguments, number};
use crate::redis::session::{CommandError, Session};

/// How many copies each write of a connection is sure to have. It is `None` before the first write, and 0 after a failed one.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Copies(Option<usize>);

impl Copies {
    /// Call this before and after each write, because a node with a lower setting may come or go in between.
    pub(crate) fn observe(&mut self, node: &Node) {
        // No setting is below 1. So without `min-copies`, only the first write of a connection takes the lock of the status.
        if self.0.is_none_or(|copies| copies > 1) {
            let lowest = node.copy_status().lowest_wanted;
            self.0 = Some(self.0.map_or(lowest, |copies| copies.min(lowest)));
        }
    }

    /// Notes that a write has failed.
    pub(crate) const fn fail(&mut self) {
        self.0 = Some(0);
    }

    /// The number of copies. Without any write, it is the number that the next write would get.
    fn count(self, node: &Node) -> u64 {
        self.0.unwrap_or_else(|| node.copy_status().lowest_wanted) as u64
    }
}

impl Session {
    /// `WAIT numreplicas timeout`
    pub(crate) fn wait(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        check_numbers(arguments)?;
        let copies = self.copies.count(&self.api.node);
        self.replies.count(copies.saturating_sub(1));
        Ok(())
    }

    /// `WAITAOF numlocal numreplicas timeout`
    pub(crate) fn waitaof(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        check_numbers(arguments)?;
        let copies = self.copies.count(&self.api.node);
        // Only nodes that sync can have a `min-copies` above 1.
        let is_synced = copies > 1 || (copies == 1 && self.api.cluster.syncs_all_writes());
        self.replies.list(2);
        self.replies.count(is_synced.into());
        self.replies.count(copies.saturating_sub(1));
        Ok(())
    }
}

/// The arguments change nothing, but invalid ones get the errors of Redis. The last one is the timeout.
fn check_numbers(arguments: Arguments<'_>) -> Result<(), CommandError> {
    let last = arguments.len() - 1;
    if (1..last).any(|at| number(arguments.at(at)).is_none()) {
        return Err(NOT_AN_INTEGER.into());
    }
    match number(arguments.at(last)) {
        None => Err("ERR timeout is not an integer or out of range".into()),
        Some(..0) => Err("ERR timeout is negative".into()),
        Some(_) => Ok(()),
    }
}
