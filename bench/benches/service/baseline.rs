//! The tested binary next to the one that `LIKEWISE_BENCH_BASELINE` names: do clicks wait longer, or likes take more memory?
//!
//! The speed of a shared machine changes from one second to the next. So the binaries take many short turns, and a row has
//! the median of the turns' ratios. Without that variable, the binary is compared with itself, which shows the noise.

mod turns;
mod voters;
mod regions;
mod memory;

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicU32, Ordering};

use likewise_harness::binary;

use crate::Scale;
use crate::figures::print_head;
use crate::likes::{END, Like, Random};
use crate::protocol::Request;

/// The posts of the clicks, which follow Zipf's law.
const POSTS: u32 = 100_000;

/// The baseline, and then the tested binary.
type Binaries = [PathBuf; 2];

pub(crate) fn run(folder: &Path, scale: Scale) {
    let (name, baseline) = match std::env::var_os("LIKEWISE_BENCH_BASELINE") {
        Some(path) => ("baseline", PathBuf::from(path)),
        None => ("this binary again", binary::path()),
    };
    let binaries = [baseline, binary::path()];
    print_head(
        "The p99 of clicks, and the memory for each like: less is better",
        &["", name, "this binary", "median of the ratios", "middle half of the ratios"],
    );
    voters::compare(&binaries, &folder.join("voters"), scale);
    regions::compare(&binaries, &folder.join("regions"), scale);
    memory::compare(&binaries, &folder.join("memory"), scale);
}

/// A like that no node has yet.
fn new_like() -> Request {
    static NEXT: AtomicU32 = AtomicU32::new(0);
    let user = NEXT.fetch_add(1, Ordering::Relaxed);
    Request::Like(Like { post: Random::new(user.into()).zipf(POSTS), user, at: *END })
}
