//! Empty states, and the transfer of one state into another.

use likewise_state::chunk::ChunkLoader;
use likewise_state::state::{Keys, State};
use likewise_state::table_key::TableKey;

pub(crate) fn state() -> State {
    State::new(Keys::for_tests())
}

/// The state of one of several nodes. Each has its own table key, and so gives other numbers to the same users.
pub(crate) fn node(number: u8) -> State {
    State::new(Keys { table: TableKey::new([number; 16]), ..Keys::for_tests() })
}

/// Merges all entries of one state into another one, as a bulk transfer does.
pub(crate) fn load_chunks(from: &State, to: &State) {
    let mut loader = ChunkLoader::default();
    for chunk in from.chunks() {
        loader.load(to, &chunk).unwrap();
    }
}
