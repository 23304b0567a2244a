//! The frames in which a new node receives the image of a peer.

use likewise_node::fuzz;
use likewise_state::chunk::ChunkLoader;
use likewise_state::image::try_write_for_peer;
use likewise_state::state::{Keys, State};

use crate::script::{Script, pieces};
use crate::state::{STATE_BYTES, STATE_FACTOR, some_likes};
use crate::{Bound, FuzzTarget, assert_has_message};

/// [`image_frames`]
pub const IMAGE_FRAMES: FuzzTarget = FuzzTarget {
    name: "image_frames",
    run: image_frames,
    seeds: image_seeds,
    // The empty state of the node, the copy, and the state into which the copy is merged.
    bound: Bound { constant: 3 * STATE_BYTES + (512 << 10), factor: 3 * STATE_FACTOR },
    slowness: 50,
};

/// The frames of a donor. A copy that is accepted has the digest that a node gets by merging the same entries.
pub fn image_frames(data: &[u8]) {
    let (merged, mut script) = (State::new(Keys::for_tests()), Script(data));
    match fuzz::image(&merged, std::iter::from_fn(|| script.piece())) {
        Ok(copy) => {
            let mut loader = ChunkLoader::default();
            for chunk in copy.chunks() {
                loader.load(&merged, &chunk).expect("it was just written");
            }
            assert_eq!(copy.root_digest(), merged.root_digest());
        }
        Err(error) => assert_has_message(&error),
    }
}

fn image_seeds() -> Vec<Vec<u8>> {
    let seed = |(likes, piece_bytes)| {
        let state = State::new(Keys::for_tests());
        state.merge_delta(&some_likes(0, likes));
        let parts = try_write_for_peer(&state).expect("no other image is open");
        pieces(fuzz::image_frames(parts, piece_bytes).iter().map(Vec::as_slice))
    };
    [(0, 1_000), (12, 7), (200, 1_000)].map(seed).to_vec()
}
