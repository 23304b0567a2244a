//! The receiving end of a bulk transfer. Its chunks refer to users of earlier ones, who can't be removed from memory meanwhile.
//! No chunk says that it is the last, so a transfer ends when none has come for a while.

use std::time::Duration;

use likewise_state::chunk::ChunkLoader;

use super::Peers;
use crate::cluster::member::LinkId;
use crate::limits::TRANSFER_OVER_AFTER;

pub(super) struct Transfer {
    loader: ChunkLoader,
    last_chunk: Duration,
}

impl Peers {
    /// A part of a bulk transfer has come in on a link. Returns the loader of that transfer, unless it is over.
    pub(crate) fn chunk_received(
        &mut self,
        link: LinkId,
        first: bool,
        now: Duration,
    ) -> Option<&mut ChunkLoader> {
        self.receivers.schedule.transfer_from(self.links.get(&link)?.peer.node, now);
        let transfer = &mut self.links.get_mut(&link)?.chunks;
        if first {
            *transfer = Some(Transfer { loader: ChunkLoader::default(), last_chunk: now });
        }
        let transfer = transfer.as_mut()?;
        transfer.last_chunk = now;
        Some(&mut transfer.loader)
    }

    /// Ends the transfers of links on which no frame waits, and no chunk has come for [`TRANSFER_OVER_AFTER`].
    pub(super) fn end_transfers(&mut self, now: Duration) {
        for link in self.links.values_mut().filter(|link| link.frames == 0) {
            link.chunks.take_if(|transfer| now >= transfer.last_chunk + TRANSFER_OVER_AFTER);
        }
    }
}
