//! The start of an empty node in a cluster: it copies the [image](likewise_node::cluster::image) of a peer, if one offers it.

use std::sync::Arc;
use std::time::{Duration, Instant};

use likewise_journal::disk::file::FileDisk;
use likewise_journal::journal::Journal;
use likewise_journal::recovery::Recovery;
use likewise_node::cluster::image::receiver::{ImageError, ImageProgress, Lease};
use likewise_node::cluster::image::search::ImageOffer;
use likewise_node::cluster::joining;
use likewise_node::memory::{self, MemoryLimit};
use likewise_node::node::Node;
use likewise_state::digest::Digest;
use likewise_state::state::State;

use super::error::StartError;
use crate::config::Config;

/// The time between two lines of the log about the progress.
const LOG_INTERVAL: Duration = Duration::from_secs(5);

/// What a node starts with.
pub(super) struct Data {
    pub(super) state: Arc<State>,
    pub(super) journal: Option<Journal<FileDisk>>,
    pub(super) memory: Option<MemoryLimit>,
    /// Set if the state is the image of a peer.
    pub(super) lease: Option<Lease>,
}

impl Data {
    /// Whether the node has never held a like or a slot.
    pub(super) fn is_unused(&self, recovery: Option<&Recovery>) -> bool {
        // A node without a journal may have restored its backup.
        self.state.root_digest() == Digest::default()
            && self.journal.as_ref().is_none_or(Journal::is_unused)
            && recovery.is_none_or(|recovery| recovery.placement.is_none())
    }

    /// Replaces the empty state by the image of a donor, and makes that durable. If the image fails, the state stays empty.
    /// `stand_in` learns how far the copy is.
    pub(super) async fn copy(
        mut self,
        offer: ImageOffer,
        config: &Config,
        stand_in: Node,
    ) -> Result<Self, StartError> {
        // Mark the folder before the image is saved. After a restart without the mark, the node would find likes in its
        // folder and believe that it has caught up, although it lacks all changes since the image.
        config.data.as_deref().map(joining::mark).transpose().map_err(StartError::Joining)?;
        let copied = tokio::task::spawn_blocking(move || {
            self.copy_on_this_thread(offer, &stand_in)?;
            // Return the buffers of the transfer to the system, and after a failure also the incomplete state.
            memory::release();
            Ok(self)
        });
        copied.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
    }

    fn copy_on_this_thread(
        &mut self,
        offer: ImageOffer,
        stand_in: &Node,
    ) -> Result<(), StartError> {
        let (donor, began, mut last_logged) =
            (offer.donor.clone(), Instant::now(), None::<Instant>);
        let mut tell = |doing: String, percent: u8| {
            if last_logged.is_none_or(|at| at.elapsed() >= LOG_INTERVAL) {
                tracing::info!("{doing}");
                last_logged = Some(Instant::now());
            }
            stand_in.stand_in(format!("catching up with the cluster: {doing}"), percent);
        };
        let received = offer.receive(&self.state, self.memory.as_ref(), |stage| match stage {
            ImageProgress::Copying(percent) => {
                tell(format!("copying the likes of {donor}, {percent}% done"), percent)
            }
            ImageProgress::Checking => {
                tell(format!("checking the likes that were copied from {donor}"), 100)
            }
        });
        let instead = "this node starts empty, and gets the likes more slowly by repair";
        let (state, lease) = match received {
            Ok(received) => received,
            Err(error @ (ImageError::Damaged(_) | ImageError::Invalid(_))) => {
                tracing::error!(donor, "can't use the image of a peer: {error}; {instead}");
                return Ok(());
            }
            Err(error) => {
                tracing::warn!(donor, "can't use the image of a peer: {error}; {instead}");
                return Ok(());
            }
        };
        tell(format!("saving the likes that were copied from {donor}"), 100);
        match self.journal.as_mut().map(|journal| journal.adopt(&state)) {
            Some(Err(error)) if error.is_transient() => {
                tracing::warn!(donor, "can't save the image of a peer: {error}; {instead}");
            }
            Some(Err(error)) => return Err(StartError::Journal(error)),
            Some(Ok(())) | None => {
                let (likes, seconds) = (state.totals().likes, began.elapsed().as_secs_f64());
                tracing::info!(
                    donor,
                    likes,
                    seconds,
                    "copied the image of a peer; catching up with later changes"
                );
                (self.state, self.lease) = (Arc::new(state), Some(lease));
            }
        }
        Ok(())
    }
}
