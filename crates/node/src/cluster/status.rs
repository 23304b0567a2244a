//! How the cluster is doing, in words for people. These modules describe, and decide nothing about readiness.
//!
//! [`verdict`] says whether the members are in sync, and `outage` why new likes fail. Both build on the
//! [status of this node](crate::node::Node::status).

pub mod verdict;
pub(super) mod outage;
