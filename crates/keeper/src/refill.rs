//! Merges blocks of the target into a node that already serves. The writes of clients pause from the first block that the node
//! lacks until the end of the refill.

use likewise_node::node::Node;
use likewise_state::delta::Delta;

use crate::shared::Shared;
use crate::trouble::Trouble;

/// One refill. Dropping it lets clients write again.
pub(crate) struct Refill<'a> {
    shared: &'a Shared,
    node: &'a Node,
    has_begun: bool,
}

impl<'a> Refill<'a> {
    pub(crate) const fn new(shared: &'a Shared, node: &'a Node) -> Self {
        Self { shared, node, has_begun: false }
    }

    /// Whether the node has lacked anything so far.
    pub(crate) const fn has_begun(&self) -> bool {
        self.has_begun
    }

    /// Merges a block unless the node has all of it. `permit` is called before the first such merge.
    pub(crate) fn merge(
        &mut self,
        block: &Delta,
        permit: impl FnOnce() -> Result<(), Trouble>,
    ) -> Result<(), Trouble> {
        let is_lacking = self.node.state().lacking(block) > 0;
        if is_lacking && !self.has_begun {
            permit()?;
            self.has_begun = true;
        }
        if self.has_begun {
            self.node.pause_for_refill(self.shared.settings.pause_time_max());
        }
        if is_lacking { self.write(block) } else { Ok(()) }
    }

    /// Returns when all that the node has is durable. After a failed write, the memory is ahead of the journal.
    pub(crate) fn wait_until_durable(&self) -> Result<(), Trouble> {
        self.write(&Delta::default())
    }

    fn write(&self, block: &Delta) -> Result<(), Trouble> {
        let written = self.shared.wait_for(self.node.refill(block)).ok_or(Trouble::Late)?;
        written.map_err(|error| Trouble::Lacking(error.to_string()))
    }
}

impl Drop for Refill<'_> {
    fn drop(&mut self) {
        if self.has_begun {
            self.node.end_refill();
        }
    }
}
