//! Errors in the files of access control. Messages never quote the file: a mistake may have
//! put a secret anywhere in it.

use std::io;
use std::path::{Path, PathBuf};

/// The invalid lines that one error describes. Further ones are only counted.
const LINES_SHOWN_MAX: usize = 5;

/// An invalid file of access control.
#[derive(Debug, thiserror::Error)]
#[error(transparent)]
pub struct AccessFileError(Problem);

/// The files of access control.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileKind {
    /// `--tokens-file`
    Tokens,
    /// `--tokens`, which has the lines of a tokens file
    TokensSetting,
    /// `--jwks-file`
    Jwks,
    /// `--jwks-url`
    JwksUrl,
    /// `--jwks-ca-file`
    JwksCa,
    /// `--anonymous-secret-file`, or the same file in the data folder
    AnonymousSecret,
}

/// Each problem begins with the expected kind of file, and its path.
#[derive(Debug, thiserror::Error)]
enum Problem {
    /// It can't be read.
    #[error("can't read the {name} {1}: {2}; {remedy}", name = .0.name(), remedy = .0.remedy())]
    Read(FileKind, PathBuf, #[source] io::Error),
    /// A line or a key is invalid: which one, and what to do. Further invalid lines follow.
    #[error("{name} {1}: {2} {3}", name = .0.name())]
    Part(FileKind, PathBuf, String, String),
    /// The file as a whole is invalid: why, and what to do.
    #[error("{name} {1} {2}", name = .0.name())]
    Whole(FileKind, PathBuf, String),
    /// It is a JWK Set without a usable key: why none is usable, and what to do.
    #[error("{name} {1} {2}", name = .0.name())]
    NoUsableKey(FileKind, PathBuf, String),
}

impl FileKind {
    const fn name(self) -> &'static str {
        match self {
            Self::Tokens => "tokens file",
            Self::TokensSetting => "setting",
            Self::Jwks => "JWKS file",
            Self::JwksUrl => "JWKS",
            Self::JwksCa => "CA file",
            Self::AnonymousSecret => "secret file of anonymous visitors",
        }
    }

    /// What to do if it can't be read.
    const fn remedy(self) -> &'static str {
        match self {
            Self::Tokens | Self::TokensSetting => {
                "check the path in --tokens-file, and that the node's user may read the file"
            }
            Self::Jwks => {
                "check the path in --jwks-file, and that the node's user may read the file"
            }
            Self::JwksUrl => {
                "check --jwks-url, that this machine can reach it, and for a private authority --jwks-ca-file"
            }
            Self::JwksCa => {
                "check the path in --jwks-ca-file, and that the node's user may read the file"
            }
            Self::AnonymousSecret => {
                "check the path in --anonymous-secret-file, and that the node's user may read the file"
            }
        }
    }

    /// The error for a file that can't be read.
    pub(crate) fn unreadable(self, file: &Path, source: io::Error) -> AccessFileError {
        AccessFileError(Problem::Read(self, file.to_owned(), source))
    }

    /// The error for a line or a key.
    pub(crate) fn wrong_at(
        self,
        file: &Path,
        part: impl Into<String>,
        problem: impl Into<String>,
    ) -> AccessFileError {
        AccessFileError(Problem::Part(self, file.to_owned(), part.into(), problem.into()))
    }

    /// Passes each line that is neither empty nor a comment to `take`, with its number. Returns the error for all lines that
    /// are no text, or that `take` has refused.
    pub(crate) fn take_lines(
        self,
        file: &Path,
        bytes: &[u8],
        mut take: impl FnMut(usize, &str) -> Result<(), String>,
    ) -> Option<AccessFileError> {
        let mut shown = Vec::new();
        let mut invalid = 0;
        for (number, line) in (1..).zip(bytes.split(|&byte| byte == b'\n')) {
            let taken = match std::str::from_utf8(line).map(str::trim) {
                Ok(line) if line.is_empty() || line.starts_with('#') => Ok(()),
                Ok(line) => take(number, line),
                Err(_) => {
                    Err("is not UTF-8 text; check the path, or save the file as UTF-8".into())
                }
            };
            let Err(problem) = taken else { continue };
            invalid += 1;
            if shown.len() < LINES_SHOWN_MAX {
                shown.push((number, problem));
            }
        }
        let ((first, problem), others) = shown.split_first()?;
        let mut problems = vec![problem.clone()];
        for (number, problem) in others {
            problems.push(format!("line {number} {problem}"));
        }
        if invalid > LINES_SHOWN_MAX {
            problems.push(format!("in all, {invalid} lines are invalid"));
        }
        Some(self.wrong_at(file, format!("line {first}"), problems.join("; ")))
    }

    /// The error for the whole file.
    pub(crate) fn wrong(self, file: &Path, problem: impl Into<String>) -> AccessFileError {
        AccessFileError(Problem::Whole(self, file.to_owned(), problem.into()))
    }

    /// The error for a JWK Set without a usable key.
    pub(crate) fn no_usable_key(self, file: &Path, problem: String) -> AccessFileError {
        AccessFileError(Problem::NoUsableKey(self, file.to_owned(), problem))
    }
}

impl AccessFileError {
    /// Whether the file is a valid JWK Set, and only lacks a usable key.
    pub(crate) const fn lacks_usable_key(&self) -> bool {
        matches!(self.0, Problem::NoUsableKey(..))
    }
}
