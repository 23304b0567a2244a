//! Tests of `likewise import` and `likewise merge` with real programs. PostgreSQL, sqlite3, pandas, DuckDB, nginx and jq
//! must be installed.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod site;
mod round_trip;
mod manual;
mod redirects;
