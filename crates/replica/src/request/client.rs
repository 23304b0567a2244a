//! The client that waits for a write. A node [redoes a click](crate::replication) only while the client is still there.

use std::sync::Weak;

/// The client of a request, as the server sees it.
pub trait Client: Send + Sync {
    /// Whether the client has closed its side of the connection. The call must not block.
    fn has_gone(&self) -> bool;
}

/// Refers to the client of a request, for as long as the server waits for the answer.
#[derive(Clone, Debug)]
pub(crate) struct ClientRef(pub(crate) Weak<dyn Client>);

impl ClientRef {
    /// Whether the client has gone, or the server has stopped waiting for the answer.
    pub(crate) fn has_gone(&self) -> bool {
        self.0.upgrade().is_none_or(|client| client.has_gone())
    }
}

impl PartialEq for ClientRef {
    fn eq(&self, other: &Self) -> bool {
        self.0.ptr_eq(&other.0)
    }
}

impl Eq for ClientRef {}
