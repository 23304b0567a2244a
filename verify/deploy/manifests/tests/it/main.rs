//! Tests of the Kubernetes objects that schemas can't check: whether they match each other, the image, and the settings
//! and routes of a node.
//!
//! The tests run the script `render`, which needs Helm 4 and kubectl, or `micromamba` to install them into `target/tools`.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod rendering;
mod contents;
mod services;
mod pods;
mod security;
mod settings;
mod shards;
mod helm_test;
mod backup;
mod node_backup;
mod chart;
mod image;
