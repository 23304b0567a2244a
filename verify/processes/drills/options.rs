//! The command line of the drills.

use std::path::PathBuf;

use clap::builder::RangedU64ValueParser;

/// Runs failure drills.
#[derive(Debug, clap::Parser)]
#[command(args_override_self = true)]
pub(crate) struct Options {
    /// The rounds of each drill.
    #[arg(long, default_value_t = 2, value_parser = RangedU64ValueParser::<usize>::new().range(1..))]
    pub(crate) rounds: usize,
    /// The seed of the random choices.
    #[arg(long, default_value_t = 1)]
    pub(crate) seed: u64,
    /// Lists the drills, and runs none.
    #[arg(long)]
    pub(crate) list: bool,
    /// The binary of an earlier release, for the rolling update.
    #[arg(long, value_name = "BINARY", value_parser = |path: &str| std::fs::canonicalize(path))]
    pub(crate) old: Option<PathBuf>,
    /// Parts of the names of the drills to run. Without any, all drills run.
    pub(crate) names: Vec<String>,
    // Cargo passes the options of libtest to all test programs, so the drills accept and ignore them.
    #[arg(long = "test-threads", hide = true)]
    _threads: Option<usize>,
    #[arg(long = "quiet", short = 'q', aliases = ["nocapture", "no-capture", "show-output"], hide = true)]
    _output: bool,
}

impl Options {
    /// Whether to run the drill with this name.
    pub(crate) fn includes(&self, name: &str) -> bool {
        self.names.is_empty() || self.names.iter().any(|part| name.contains(part.as_str()))
    }
}
