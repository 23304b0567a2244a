//! Tests of a single node through its public interfaces: API, limits, command line and recovery.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod sharded;
mod anew;
mod api;
mod access;
mod strangers;
mod public;
mod http_limits;
mod overload;
mod crowd;
mod ui;
mod middleware;
mod redirects;
mod redis;
mod config;
mod hosting;
mod check;
mod missing_files;
mod cli;
mod behind_proxy;
mod periods;
mod refusals;
mod remarks;
mod remove;
mod tokens_file;
mod revocation;
mod init;
mod help;
mod import;
mod export;
mod watch;
mod changes;
mod changes_command;
#[cfg(target_os = "linux")]
mod top;
mod backup;
mod own_backup;
mod original;
mod crash;
mod data_commands;
mod file_modes;
mod restarts;
mod joining;
mod copies;
mod disk;
mod voter;
#[cfg(target_os = "linux")]
mod open_files;
#[cfg(target_os = "linux")]
mod name_server;
mod promql;
#[cfg(target_os = "linux")]
mod dashboards;
mod compose;
mod chart;
mod reference;
