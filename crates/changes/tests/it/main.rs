//! Tests of the feed at one node, with a real state, a real replica and a real journal. The simulator has clusters.
#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod node;
mod consumers;
mod cursors;
mod replays;
