//! Tests whose result depends on the release of another program. `.ci/run counterparts` installs these programs.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod redis;
mod curl;
mod full_memory;
