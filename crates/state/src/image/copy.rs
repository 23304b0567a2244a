//! Makes the state of a new node from the image of a peer, which is called the *donor*.
//!
//! The image is no picture of one moment, and no journal completes it. The new node therefore treats the copy like old
//! data of its own, and catches up by repair.

pub use super::audit::Audit;
use super::{ImageLoader, read_keys};
use crate::encoding::codec::{DecodeError, Format};
use crate::state::{Keys, State};

/// Loads the parts that [`try_write_for_peer`](super::try_write_for_peer) has written, beginning with `first`.
/// The state gets the table key of the donor, and otherwise the keys of `empty`. [`Audit`] the state before using it.
///
/// # Errors
/// If a part is invalid, or the first error of `others`.
pub fn load<E: From<DecodeError>>(
    empty: &State,
    first: &[u8],
    others: impl Iterator<Item = Result<Vec<u8>, E>>,
) -> Result<State, E> {
    let (table, _) = read_keys(first)?;
    let state = State::new(Keys { table, ..empty.keys });
    let loader = ImageLoader::new(&state, first, Format::V3)?;
    for part in others {
        loader.load(&part?)?;
    }
    loader.index(0, 1);
    let loaded = loader.loaded()?;
    loaded.link(0, 1)?;
    loaded.finish();
    // The image has the id of a user who was erased while the donor wrote it. The floors of users come last, so the image
    // has that floor too.
    state.settle_before_first_use();
    Ok(state)
}
