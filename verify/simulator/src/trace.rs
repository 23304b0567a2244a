//! The trace of a run: lines for people, and a hash that shows whether two runs are the same.

use std::fmt::Display;
use std::hash::Hasher;
use std::time::Duration;

use crate::rng::Fnv;

/// How many lines are kept to be printed after a failure.
const KEPT_MAX: usize = 400;

type Print = Box<dyn FnMut(&str) + Send>;

/// The trace of a run.
pub struct Trace {
    hash: Fnv,
    lines: u64,
    /// Receives each line. Without it no text is made.
    print: Option<Print>,
    kept: std::collections::VecDeque<String>,
    keeps: bool,
}

impl Trace {
    /// A trace that only has a hash.
    #[must_use]
    pub fn hashing() -> Self {
        Self { hash: Fnv::default(), lines: 0, print: None, kept: Default::default(), keeps: false }
    }

    /// A trace that passes each line to `print`.
    #[must_use]
    pub fn printing(print: impl FnMut(&str) + Send + 'static) -> Self {
        Self { print: Some(Box::new(print)), ..Self::hashing() }
    }

    /// A trace that keeps its last lines.
    #[must_use]
    pub fn recording() -> Self {
        Self { keeps: true, ..Self::hashing() }
    }

    /// Records an event of `node`. `what` and `number` identify it for the hash, and `line` describes it.
    pub fn record<L: Display>(
        &mut self,
        now: Duration,
        node: usize,
        what: &'static str,
        number: u64,
        line: impl FnOnce() -> L,
    ) {
        self.lines += 1;
        self.hash.write_u64(now.as_nanos() as u64);
        self.hash.write_u64(node as u64);
        self.hash.write(what.as_bytes());
        self.hash.write_u64(number);
        if self.print.is_none() && !self.keeps {
            return;
        }
        let text = format!("{:>12.6} n{node} {what:<9} {}", now.as_secs_f64(), line());
        if let Some(print) = &mut self.print {
            print(&text);
        }
        if self.keeps {
            self.kept.push_back(text);
            if self.kept.len() > KEPT_MAX {
                self.kept.pop_front();
            }
        }
    }

    /// The hash of all lines so far.
    #[must_use]
    pub fn hash(&self) -> u64 {
        self.hash.finish()
    }

    /// The number of lines.
    #[must_use]
    pub const fn lines(&self) -> u64 {
        self.lines
    }

    /// The last lines, if they are kept.
    pub fn kept(&self) -> impl Iterator<Item = &str> {
        self.kept.iter().map(String::as_str)
    }
}
