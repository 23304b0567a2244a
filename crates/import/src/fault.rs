//! The error of this crate.

use std::io;

/// What is wrong with a whole file, and what to do.
#[derive(Debug)]
pub struct Fault(pub String);

impl From<&str> for Fault {
    fn from(problem: &str) -> Self {
        Self(problem.to_owned())
    }
}

impl From<io::Error> for Fault {
    fn from(error: io::Error) -> Self {
        Self(format!("it can't be read to its end: {error}"))
    }
}
