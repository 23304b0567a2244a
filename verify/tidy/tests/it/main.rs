//! Rules for the sources and the pages. These tests only read text, so they need no compiled node.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod tidy;
mod layers;
mod links;
mod releases;
mod stages;
