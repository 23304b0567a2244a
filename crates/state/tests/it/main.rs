//! Tests of the lattice laws, of the state against a model, and of the formats against golden files.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]

mod ageing;
mod bulk;
mod steps;
mod by_time;
mod dropping;
mod erasure;
mod exclusive;
mod feeds;
mod generations;
mod floors;
mod golden;
mod huge_posts;
mod image;
mod image_copy;
mod indexes;
mod kept_pages;
mod scopes;
mod scores;
mod sketches;
mod states;
mod sweep;
mod laws;
mod lists;
mod reference;
mod timed_lists;
mod timelines;
mod transfer;
