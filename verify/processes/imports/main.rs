//! Tests of `likewise import` with files of real programs. PostgreSQL, sqlite3, pandas and DuckDB must be installed.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod site;
mod round_trip;
mod manual;
