//! The key file, which holds the secret of a cluster. It is text, so that operators can copy and edit it.
//!
//! ```text
//! # comments and empty lines are ignored
//! key     64 hexadecimal digits       1 to 8 lines: the first one encrypts, all of them decrypt
//! digests 64 hexadecimal digits       exactly 1 line: stays the same when keys are rotated
//! ```
//!
//! Errors never contain any of its content: a secret must not end up in a log.

use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use likewise_state::hex;

/// `key` lines in a file. More are an error: a rotation needs two, so the others are old keys that were not removed,
/// and any of them may have leaked.
pub const KEYS_MAX: usize = 8;

/// Bytes of a file. A longer one is an error, so that a wrong path does not load a huge file into memory.
const FILE_BYTES_MAX: u64 = 64 << 10;

/// The bytes of a `key` or `digests` line.
pub(crate) type Key = [u8; 32];

/// The content of a key file. It has no `Debug`, so that nothing can print it.
pub struct KeyFile {
    /// The key that this node encrypts with.
    pub(crate) first: Key,
    /// Further keys that it accepts.
    pub(crate) others: Vec<Key>,
    /// The key of state digests.
    pub(crate) digests: Key,
}

/// Why a key file was rejected. It contains nothing of the file's content.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// The file can't be read.
    #[error(
        "can't read the key file {file}: {source}; check the path that --cluster-key-file gives, and that the node's \
         user may read it"
    )]
    Read {
        /// The file.
        file: PathBuf,
        /// The error of the system.
        source: io::Error,
    },
    /// A line is invalid.
    #[error("key file {file}: line {line} {problem}")]
    Line {
        /// The file.
        file: PathBuf,
        /// The number of the line, from 1.
        line: usize,
        /// What is wrong with it, and what to do.
        problem: String,
    },
    /// The file as a whole is invalid.
    #[error("key file {file} {problem}")]
    Whole {
        /// The file.
        file: PathBuf,
        /// What is wrong with it, and what to do.
        problem: &'static str,
    },
}

/// Generates a new secret. Returns the text of a key file with it.
///
/// # Errors
/// If the system can't provide random numbers.
pub fn generate() -> Result<String, getrandom::Error> {
    let (mut key, mut digests) = ([0; 32], [0; 32]);
    getrandom::fill(&mut key)?;
    getrandom::fill(&mut digests)?;
    let (key, digests) = (hex::encode(&key), hex::encode(&digests));
    Ok(format!(
        "\
# The secret of a Likewise cluster. Anyone who has this file can join the cluster and read and write all
# likes. Protect it like a password: only the user that runs the node should be able to read it.
# Give the same file to every node (--cluster-key-file FILE).
#
# To replace the key of a running cluster, do these steps one by one. After each, restart all nodes, one
# at a time, so that any two of them can always talk to each other.
#   1. Generate a new file (`likewise keygen`) and add its `key` line below the one here. From now on,
#      nodes accept both keys.
#   2. Swap the two lines. Nodes encrypt with the first one.
#   3. Remove the old line.
key {key}

# Don't change this line when you replace the key. Nodes compare their data with it, so all of them need
# the same one.
digests {digests}
"
    ))
}

impl KeyFile {
    /// Reads a key file. Logs a warning if users other than the owner can read it.
    pub fn read(path: &Path) -> Result<Self, KeyFileError> {
        let failed = |source| KeyFileError::Read { file: path.to_owned(), source };
        let file = File::open(path).map_err(failed)?;
        warn_if_others_may_read(path, &file);
        let mut bytes = Vec::new();
        file.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes).map_err(failed)?;
        Self::from_bytes(path, &bytes)
    }

    /// Parses the bytes of a key file. `path` is only for errors.
    pub(crate) fn from_bytes(path: &Path, bytes: &[u8]) -> Result<Self, KeyFileError> {
        let whole = |problem| KeyFileError::Whole { file: path.to_owned(), problem };
        if bytes.len() as u64 > FILE_BYTES_MAX {
            return Err(whole("is longer than any key file: check the path"));
        }
        if matches!(
            bytes,
            [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [_, 0, _, 0, ..] | [0, _, 0, _, ..]
        ) {
            return Err(whole("is in UTF-16: save it as UTF-8"));
        }
        let Ok(text) = std::str::from_utf8(bytes) else {
            return Err(whole("is not text: check the path"));
        };
        Self::parse(path, text)
    }

    /// Parses the text of a key file. `path` is only for errors.
    pub(crate) fn parse(path: &Path, text: &str) -> Result<Self, KeyFileError> {
        let mut keys: Vec<(usize, Key)> = Vec::new();
        let mut digests: Option<(usize, Key)> = None;
        // Some editors write a byte order mark.
        let text = text.trim_start_matches('\u{feff}');
        for (line, content) in (1..).zip(text.lines()) {
            let wrong = |problem| KeyFileError::Line { file: path.to_owned(), line, problem };
            let mut words = content.split_whitespace();
            let name = match words.next() {
                None => continue,
                Some(name) if name.starts_with('#') => continue,
                Some(name @ ("key" | "digests")) => name,
                // The error does not quote the word: if the line lost its beginning, that word is the secret.
                Some(_) => return Err(wrong("is not a line of a key file, which starts with `key`, `digests` or `#`; copy the file again from another node, or make the key of a new cluster with `likewise keygen`".to_owned())),
            };
            let key = value(words.next(), words.next()).map_err(|found| {
                wrong(format!("should be the word {name}, a space and 64 hexadecimal digits, but {found}; copy the line again"))
            })?;
            if let Some((first, _)) = keys.iter().chain(&digests).find(|(_, other)| *other == key) {
                return Err(wrong(format!(
                    "repeats the secret of line {first}; remove one of the two, or generate another with `likewise keygen`"
                )));
            }
            if name == "key" {
                if keys.len() == KEYS_MAX {
                    return Err(wrong(format!(
                        "is one key more than the maximum of {KEYS_MAX}; remove keys that no node uses any more"
                    )));
                }
                keys.push((line, key));
            } else if let Some((first, _)) = digests.replace((line, key)) {
                return Err(wrong(format!(
                    "is a second digests line, after line {first}: keep the one that the other nodes use"
                )));
            }
        }
        Self::whole(path, &keys, digests)
    }

    fn whole(
        path: &Path,
        keys: &[(usize, Key)],
        digests: Option<(usize, Key)>,
    ) -> Result<Self, KeyFileError> {
        let lacks = |problem| KeyFileError::Whole { file: path.to_owned(), problem };
        let Some(((_, first), others)) = keys.split_first() else {
            return Err(lacks(
                "has no key line; copy the file of another node, or generate one with `likewise keygen`",
            ));
        };
        let Some((_, digests)) = digests else {
            return Err(lacks(
                "has no digests line; copy that of the other nodes, or generate a new file with `likewise keygen`",
            ));
        };
        Ok(Self { first: *first, others: others.iter().map(|(_, key)| *key).collect(), digests })
    }
}

/// Parses 64 hexadecimal digits. The error describes what was found, without quoting it.
fn value(digits: Option<&str>, rest: Option<&str>) -> Result<Key, String> {
    let digits = digits.ok_or("nothing follows the word")?;
    if rest.is_some() {
        return Err("something follows the digits".to_owned());
    }
    let found = digits.chars().count();
    if found != 64 {
        return Err(format!("has {found} digits"));
    }
    let key = hex::decode(digits).and_then(|bytes| bytes.try_into().ok());
    key.ok_or_else(|| "has other characters among the digits".to_owned())
}

fn warn_if_others_may_read(path: &Path, file: &File) {
    use std::os::unix::fs::MetadataExt;
    // No warning without metadata: if there is a problem with the file, reading it reports that next.
    let Ok(metadata) = file.metadata() else { return };
    let mode = metadata.mode();
    let is_ours = metadata.uid() == rustix::process::geteuid().as_raw();
    if lets_others_in(mode, is_ours) {
        tracing::warn!(
            file = %path.display(),
            mode = format_args!("{:03o}", mode & 0o777),
            "users other than its owner can access the key file; run `chmod 600` on it",
        );
    }
}

/// Whether the mode of a file gives access to more users than the node needs. If the file belongs to another user,
/// the node itself needs read access through the group. An example are secrets that Kubernetes mounts, which belong
/// to root.
const fn lets_others_in(mode: u32, is_ours: bool) -> bool {
    mode & if is_ours { 0o077 } else { 0o037 } != 0
}

#[cfg(test)]
mod tests;
