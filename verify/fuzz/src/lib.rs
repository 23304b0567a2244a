//! Fuzz targets for every decoder that reads from a socket, from a file or from user input.
//!
//! A target runs its decoder on any bytes, and panics if a guarantee is broken: decoded values must round-trip,
//! errors must have a message, and rejected input must not change the state if that is documented. [`TARGETS`] also
//! has the memory limit of each target.
//!
//! The targets run in two ways:
//! - `cargo test -p likewise-fuzz`, on any toolchain: seeded mutations of valid inputs, in `tests/it`;
//! - `cargo +nightly fuzz run TARGET`, guided by coverage: see `verify/fuzz/targets/README.md`.

pub mod state;
pub mod replica;
pub mod shards;
pub mod quorum;
pub mod gossip;
pub mod stream;
pub mod image;
pub mod journal;
pub mod http;
pub mod redis;
pub mod client;
pub mod middleware;
pub mod access;
pub mod backup;
pub mod settings;
mod script;

#[path = "../../../crates/journal/tests/it/forged.rs"]
mod forged;

pub use script::MAX_INPUT;

/// A fuzz target.
pub struct FuzzTarget {
    /// The name, also for cargo-fuzz and for its folder in `regressions`.
    pub name: &'static str,
    /// Runs the decoder.
    pub run: fn(&[u8]),
    /// Valid inputs. They must be the same in each run.
    pub seeds: fn() -> Vec<Vec<u8>>,
    /// The memory limit.
    pub bound: Bound,
    /// The run time relative to the fastest targets. The number of inputs is divided by it.
    pub slowness: usize,
}

/// A limit for the peak memory of a target, including its setup.
#[derive(Clone, Copy, Debug)]
pub struct Bound {
    /// Bytes for any input.
    pub constant: usize,
    /// Additional bytes for each byte of the input.
    pub factor: usize,
}

impl Bound {
    /// The limit for an input of `len` bytes.
    #[must_use]
    pub const fn bytes(self, len: usize) -> usize {
        self.constant + self.factor * len
    }
}

/// All targets. The reason for each limit is next to its constant.
pub const TARGETS: &[FuzzTarget] = &[
    state::CODEC,
    state::DELTA,
    state::CHUNK,
    state::SKETCH,
    state::SHORT_ID,
    replica::REPLICA_MESSAGE,
    replica::REPLICA_LINK,
    shards::SHARD_PAYLOAD,
    quorum::VOTER_STATE,
    gossip::GOSSIP_PACKET,
    gossip::GOSSIP_BODY,
    gossip::GOSSIP_NOTICE,
    stream::STREAM_FRAMES,
    stream::HANDSHAKE,
    stream::HELLO,
    image::IMAGE_FRAMES,
    journal::JOURNAL,
    journal::JOURNAL_SEALED,
    http::HTTP_CONNECTION,
    http::HTTP_BODY,
    http::HTTP_PARAMETERS,
    http::BULK_LINES,
    redis::REDIS_CONNECTION,
    redis::REDIS_COMMANDS,
    redis::REDIS_PATTERN,
    client::IMPORT_LINES,
    client::ANSWERS,
    client::LOAD_ANSWER,
    middleware::CLIENT_ADDRESS,
    middleware::CERTIFICATES,
    access::TOKENS_FILE,
    access::JWKS_FILE,
    access::AUTHORIZATION,
    backup::BACKUP_FILE,
    backup::BACKUP_SEALED,
    backup::RESTORE_BODY,
    settings::SETTINGS_FILE,
    settings::KEY_FILE,
    settings::PEERS_FILE,
];

/// Runs the target with this name.
///
/// # Panics
/// If the target panics, or if there is none with this name.
pub fn run(name: &str, data: &[u8]) {
    let target = TARGETS.iter().find(|target| target.name == name);
    (target.expect("cargo-fuzz has the same targets").run)(data);
}

fn assert_has_message(error: &impl std::fmt::Display) {
    assert!(!error.to_string().is_empty(), "an error without a message");
}
