//! Tests of `likewise mirror` with real nodes and a real PostgreSQL and PgBouncer, which must be installed.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod site;
mod contents;
mod tables;
mod connections;
mod manual;
mod guest;
mod policies;
mod drill;
mod moving;
