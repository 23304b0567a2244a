//! The command line of the drills.

use std::path::{Path, PathBuf};

/// The default number of rounds, which is small because every change runs the drills.
const ROUNDS: usize = 2;

/// The parsed command line.
#[derive(Debug)]
pub(crate) struct Options {
    pub(crate) rounds: usize,
    pub(crate) seed: u64,
    pub(crate) lists: bool,
    /// The binary of an earlier release, for the rolling update.
    pub(crate) old: Option<PathBuf>,
    pub(crate) names: Vec<String>,
}

impl Options {
    /// Whether to run the drill with this name. Each option matches a part of the name. Without options, all drills
    /// run.
    pub(crate) fn includes(&self, name: &str) -> bool {
        self.names.is_empty() || self.names.iter().any(|part| name.contains(part.as_str()))
    }

    /// Parses the command line. Options of libtest, which cargo passes to all test programs, are ignored.
    pub(crate) fn parse(mut words: impl Iterator<Item = String>) -> Result<Self, String> {
        let mut options =
            Self { rounds: ROUNDS, seed: 1, lists: false, old: None, names: Vec::new() };
        while let Some(word) = words.next() {
            if word == "--old" {
                let file = words.next().filter(|file| Path::new(file).is_file());
                let file = file.ok_or("--old needs the binary of an earlier release")?;
                options.old = Some(PathBuf::from(file));
                continue;
            }
            let mut number = || {
                let value = words.next().ok_or_else(|| format!("{word} needs a number"))?;
                let number = value.parse::<u64>().ok().filter(|&number| number > 0);
                number.ok_or_else(|| {
                    format!("invalid value {value:?} for {word}; use a number of at least 1")
                })
            };
            match word.as_str() {
                "--rounds" => options.rounds = number()? as usize,
                "--seed" => options.seed = number()?,
                "--list" => options.lists = true,
                "--test-threads" => drop(number()?),
                "--nocapture" | "--no-capture" | "--quiet" | "-q" | "--show-output" => {}
                _ if word.starts_with("--test-threads=") => {}
                _ if word.starts_with('-') => {
                    return Err(format!(
                        "unknown option {word:?}; use --list, --rounds N, --seed N, --old BINARY, or parts of the names of drills"
                    ));
                }
                _ => options.names.push(word),
            }
        }
        Ok(options)
    }
}
