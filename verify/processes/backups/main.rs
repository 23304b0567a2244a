//! Tests of backups with real processes: the commands, the separate follower, and nodes with `--backup`.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod backup_commands;
mod continuous_backup;
#[cfg(target_os = "linux")]
mod own_backup;
#[cfg(target_os = "linux")]
mod backup_advice;
