//! Backups in real S3: SeaweedFS, which must be on PATH as `weed`. `.ci/run s3` installs it.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod seaweed;
mod objects;
mod disaster;
mod own_backup;
mod cleanup;
