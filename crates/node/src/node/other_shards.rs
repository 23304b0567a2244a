//! Reads everything that the other shards hold, for a backup or an export at this node.

use std::collections::VecDeque;

use likewise_replica::query::entries::{Entries, Wanted};
use likewise_replica::shards::Shard;
use likewise_state::delta::Delta;
use likewise_state::state::entries::Position;

use super::{Node, RequestError};

/// The entries of the other shards, page by page.
pub struct OtherShards {
    node: Node,
    /// Those that are not read yet, the present one first.
    shards: VecDeque<Shard>,
    page: Entries,
}

impl Node {
    /// What the other shards hold: nothing if there are none.
    #[must_use]
    pub fn other_shards(&self, wanted: Wanted) -> OtherShards {
        let own = self.own_shard();
        let others = own.into_iter().flat_map(|own| own.list.all().filter(|&it| it != own.shard));
        let page = Entries { wanted, position: Position::default(), instance: 0 };
        OtherShards { node: self.clone(), shards: others.collect(), page }
    }
}

impl OtherShards {
    /// The next page, or `None` at the end. A page can be empty.
    ///
    /// # Errors
    /// If a shard does not answer: what was read until then is not everything.
    pub async fn next(&mut self) -> Result<Option<Delta>, RequestError> {
        let (Some(&shard), Some(own)) = (self.shards.front(), self.node.own_shard()) else {
            return Ok(None);
        };
        let page = self.node.send_query(shard, &self.page).receive().await?;
        self.page.instance = page.instance;
        self.page.position = page.next.unwrap_or_default();
        if page.next.is_none() {
            self.shards.pop_front();
        }
        let invalid = |_| RequestError::ShardUnreachable(own.list.name(shard).to_owned());
        Delta::decode(page.delta).map(Some).map_err(invalid)
    }
}
