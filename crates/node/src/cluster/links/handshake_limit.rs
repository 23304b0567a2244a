//! Limits how many incoming connections can be in their handshake, in total and from one address.
//!
//! Before the handshake is done, anyone can open a connection. Without the limit for each address, a single machine
//! that opens connections and stays silent could take all slots, and keep the nodes from connecting to each other.

use std::net::IpAddr;
use std::sync::{Arc, Weak};

use parking_lot::Mutex;
use tokio::sync::{OwnedSemaphorePermit, Semaphore};

/// Handshakes in total. Further connections wait in the backlog of the listener.
const HANDSHAKES_MAX: usize = 64;

/// Handshakes from one address. Further connections are closed at once; a node retries after a pause.
const HANDSHAKES_PER_ADDRESS_MAX: usize = 8;

/// The handshakes in progress.
pub(crate) struct HandshakeLimit {
    slots: Arc<Semaphore>,
    /// The address and the permit of each handshake. [`Self::admit`] removes those that have ended.
    admitted: Mutex<Vec<(IpAddr, Weak<OwnedSemaphorePermit>)>>,
}

/// Permission for one handshake. Dropping it frees its slot.
pub(crate) type HandshakePermit = Arc<OwnedSemaphorePermit>;

impl HandshakeLimit {
    pub(crate) fn new() -> Self {
        Self { slots: Arc::new(Semaphore::new(HANDSHAKES_MAX)), admitted: Mutex::default() }
    }

    /// Waits for a free slot. Call this before accepting the next connection.
    pub(crate) async fn slot(&self) -> OwnedSemaphorePermit {
        self.slots.clone().acquire_owned().await.expect("it is never closed")
    }

    /// Uses a slot for a connection from `address`; `None` if there are too many from it.
    pub(crate) fn admit(
        &self,
        address: IpAddr,
        slot: OwnedSemaphorePermit,
    ) -> Option<HandshakePermit> {
        let address = address.to_canonical();
        let mut admitted = self.admitted.lock();
        admitted.retain(|(_, permit)| permit.strong_count() > 0);
        let from_address = admitted.iter().filter(|(from, _)| *from == address).count();
        if from_address >= HANDSHAKES_PER_ADDRESS_MAX {
            return None;
        }
        let permit = Arc::new(slot);
        admitted.push((address, Arc::downgrade(&permit)));
        Some(permit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn one_address_cannot_take_all_slots() {
        let limit = HandshakeLimit::new();
        let (one, other) = (IpAddr::from([10, 0, 0, 1]), IpAddr::from([10, 0, 0, 2]));
        let mapped = IpAddr::from([0, 0, 0, 0, 0, 0xffff, 0x0a00, 1]);
        let mut permits = Vec::new();
        for number in 0..HANDSHAKES_PER_ADDRESS_MAX {
            let address = if number % 2 == 0 { one } else { mapped };
            permits.push(limit.admit(address, limit.slot().await).unwrap());
        }
        assert!(limit.admit(one, limit.slot().await).is_none());
        assert!(limit.admit(other, limit.slot().await).is_some());
        assert_eq!(limit.slots.available_permits(), HANDSHAKES_MAX - HANDSHAKES_PER_ADDRESS_MAX);
        permits.pop();
        assert!(limit.admit(one, limit.slot().await).is_some());
        permits.clear();
        assert!(limit.admit(other, limit.slot().await).is_some());
        assert_eq!(limit.admitted.lock().len(), 1, "ended handshakes are forgotten");
        assert_eq!(limit.slots.available_permits(), HANDSHAKES_MAX);
    }
}
