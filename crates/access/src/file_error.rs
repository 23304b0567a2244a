//! Errors in the files of access control. Messages never quote the file: a mistake may have
//! put a secret anywhere in it.

use std::fmt;
use std::io;
use std::path::{Path, PathBuf};

/// An invalid file of access control.
#[derive(Debug)]
pub struct AccessFileError {
    /// The expected kind of file.
    kind: FileKind,
    file: PathBuf,
    problem: Problem,
}

/// The files of access control.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FileKind {
    /// `--tokens-file`
    Tokens,
    /// `--jwks-file`
    Jwks,
    /// `--jwks-url`
    JwksUrl,
    /// `--jwks-ca-file`
    JwksCa,
    /// `--anonymous-secret-file`, or the same file in the data folder
    AnonymousSecret,
}

#[derive(Debug)]
enum Problem {
    /// It can't be read.
    Read(io::Error),
    /// A line or a key is invalid: which one, and what to do.
    Part(String, String),
    /// The file as a whole is invalid: why, and what to do.
    Whole(String),
    /// It is a JWK Set without a usable key: why none is usable, and what to do.
    NoUsableKey(String),
}

impl FileKind {
    const fn name(self) -> &'static str {
        match self {
            Self::Tokens => "tokens file",
            Self::Jwks => "JWKS file",
            Self::JwksUrl => "JWKS",
            Self::JwksCa => "CA file",
            Self::AnonymousSecret => "secret file of anonymous visitors",
        }
    }

    /// What to do if it can't be read.
    const fn remedy(self) -> &'static str {
        match self {
            Self::Tokens => {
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
        self.error(file, Problem::Read(source))
    }

    /// The error for a line or a key.
    pub(crate) fn wrong_at(
        self,
        file: &Path,
        part: impl Into<String>,
        problem: impl Into<String>,
    ) -> AccessFileError {
        self.error(file, Problem::Part(part.into(), problem.into()))
    }

    /// The error for the whole file.
    pub(crate) fn wrong(self, file: &Path, problem: impl Into<String>) -> AccessFileError {
        self.error(file, Problem::Whole(problem.into()))
    }

    /// The error for a JWK Set without a usable key.
    pub(crate) fn no_usable_key(self, file: &Path, problem: String) -> AccessFileError {
        self.error(file, Problem::NoUsableKey(problem))
    }

    fn error(self, file: &Path, problem: Problem) -> AccessFileError {
        AccessFileError { kind: self, file: file.to_owned(), problem }
    }
}

impl AccessFileError {
    /// Whether the file is a valid JWK Set, and only lacks a usable key.
    pub(crate) const fn lacks_usable_key(&self) -> bool {
        matches!(self.problem, Problem::NoUsableKey(_))
    }
}

impl fmt::Display for AccessFileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (name, file) = (self.kind.name(), self.file.display());
        match &self.problem {
            Problem::Read(source) => {
                write!(f, "can't read the {name} {file}: {source}; {}", self.kind.remedy())
            }
            Problem::Part(part, problem) => write!(f, "{name} {file}: {part} {problem}"),
            Problem::Whole(problem) | Problem::NoUsableKey(problem) => {
                write!(f, "{name} {file} {problem}")
            }
        }
    }
}

impl std::error::Error for AccessFileError {
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        match &self.problem {
            Problem::Read(source) => Some(source),
            Problem::Part(..) | Problem::Whole(_) | Problem::NoUsableKey(_) => None,
        }
    }
}
