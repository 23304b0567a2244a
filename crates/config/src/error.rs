//! Why settings are invalid.

use std::path::PathBuf;

use likewise_access::file_error::AccessFileError;
use thiserror::Error;

/// Why settings are invalid.
#[derive(Debug, Error)]
pub enum ConfigError {
    /// The settings file can't be read.
    #[error("can't read the settings file {}: {source}; check --config or LIKEWISE_CONFIG", file.display())]
    Read {
        /// The file.
        file: PathBuf,
        /// The system's error.
        source: std::io::Error,
    },
    /// The settings file is not valid TOML, or has an unknown key or a value of the wrong type.
    #[error("settings file {}{}: {problem}", file.display(), at_line(*line))]
    Parse {
        /// The file.
        file: PathBuf,
        /// The line, from 1, if it is known.
        line: Option<usize>,
        /// What is wrong.
        problem: String,
    },
    /// A path begins with `~`, and the home folder that it means is unknown.
    #[error("{setting} is {path:?}: can't find this home folder; use the full path")]
    Home {
        /// The setting, as in the settings file.
        setting: String,
        /// Its value.
        path: String,
    },
    /// The setting `tokens` has an invalid line.
    #[error(transparent)]
    Tokens(AccessFileError),
    /// A node of a cluster has no voters, and its operator has not chosen to go without them.
    #[error(
        "cluster needs voters: three nodes that confirm each write, so that no click is lost. Give all nodes the same \
         names, as in\n\n    --voters {example}\n\nor as `voters = [...]` in the settings file. To let each node \
         acknowledge writes alone, set min-copies to 1; see docs/operating/voters.md"
    )]
    NoVoters {
        /// A list that begins with this node.
        example: String,
    },
    /// Writes are to wait for copies, and no voters say whose copies count.
    #[error(
        "min-copies is {copies}, which needs voters: three nodes that confirm each write. Give all nodes the same names, as \
         in\n\n    --voters {example}\n\nor as `voters = [...]` in the settings file. If other nodes still run release 0.10.0 \
         without voters, go back to that release, and add the list there first; see docs/operating/upgrading.md"
    )]
    CopiesWithoutVoters {
        /// The setting `min-copies`.
        copies: usize,
        /// A list of the known nodes.
        example: String,
    },
    /// A setting has an invalid value.
    #[error("{setting} is {value:?}: {remedy}")]
    Value {
        /// The setting, as in the settings file.
        setting: &'static str,
        /// Its value.
        value: String,
        /// What to do about it.
        remedy: String,
    },
}

fn at_line(line: Option<usize>) -> String {
    line.map_or_else(String::new, |line| format!(", line {line}"))
}

/// The error for a setting with an invalid value.
pub(super) fn invalid(setting: &'static str, value: impl ToString, remedy: &str) -> ConfigError {
    ConfigError::Value { setting, value: value.to_string(), remedy: remedy.to_owned() }
}
