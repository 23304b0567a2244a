//! Starts real nodes for tests and benchmarks, sends them requests, and puts them under load.
//!
//! A node is a process of the binary that cargo builds for the tested package. Failures panic, as in a test.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]
#![expect(clippy::print_stderr, reason = "a failed test shows what its nodes logged")]

pub mod wait;
pub mod binary;
pub mod command;
pub mod log;
mod port;
pub mod process;
pub mod relay;
pub mod node;
pub mod proxy;
pub mod intercept;
pub mod cluster;
pub mod growing;
pub mod demo;
pub mod postgres;
pub mod pgbouncer;
pub mod nginx;
pub mod bucket;
pub mod manual;
pub mod mirror;
pub mod client;
pub mod redis;
pub mod view;
pub mod record;
pub mod random;
pub mod stock;
pub mod bulk;
pub mod load;
pub mod export;
pub mod follower;
pub mod writes;
pub mod site;
pub mod rolling;
pub mod benchmark;
pub mod jwt;
