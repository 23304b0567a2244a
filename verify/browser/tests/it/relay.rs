//! A relay between a browser and a node that can drop responses, so that the outcome of a write is unknown to the
//! browser. Like the proxies of our recipes, the relay blocks the metrics.

use std::io::{Read, Write};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use likewise_harness::proxy;

/// A running relay.
pub(crate) struct Relay {
    pub(crate) url: String,
    /// The number of responses to writes that are still to be dropped.
    drops: Arc<AtomicUsize>,
    /// The request lines of the writes that have reached the node.
    writes: Arc<Mutex<Vec<String>>>,
}

impl Relay {
    /// Forwards requests to the node with this URL until the test ends.
    pub(crate) fn to(node: &str) -> Self {
        let drops = Arc::new(AtomicUsize::new(0));
        let writes = Arc::new(Mutex::new(Vec::new()));
        let (drops_left, seen_writes) = (Arc::clone(&drops), Arc::clone(&writes));
        let url = proxy::start(node, move |request| {
            let line = request.head.lines().next().unwrap_or_default().to_owned();
            if line.starts_with("GET /metrics ") {
                return request.respond(403, b"");
            }
            if !line.starts_with("PUT ") && !line.starts_with("DELETE ") {
                return request.forward();
            }
            let mut response = Vec::new();
            request.send_to_node()?.read_to_end(&mut response)?;
            seen_writes.lock().unwrap().push(line);
            let is_dropped = drops_left
                .try_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1))
                .is_ok();
            if is_dropped { Ok(()) } else { request.client.write_all(&response) }
        });
        Self { url, drops, writes }
    }

    /// Drops the responses to this many further writes.
    pub(crate) fn drop_responses(&self, answers: usize) {
        self.drops.store(answers, Ordering::SeqCst);
    }

    /// The writes that have reached the node: their methods and URLs.
    pub(crate) fn writes(&self) -> Vec<String> {
        self.writes.lock().unwrap().clone()
    }
}
