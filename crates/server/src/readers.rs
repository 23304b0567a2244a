//! Keeps readers from taking the connections and the memory that clicks need.
//!
//! | when | then |
//! |---|---|
//! | Streams hold seven of eight connections. | New streams are refused. |
//! | All connections are in use. | The one that has been idle the longest gives way to a new one. |
//! | The node has used three quarters of the memory for likes. | New streams of counts are refused, and idle connections give way. |
//! | The node has used seven eighths of that memory. | Streams of counts end. |
//!
//! The two rules about memory leave readers a quarter of their limits, so that a node that is full of likes still has some.

use std::convert::Infallible;
use std::time::Duration;

use likewise_node::memory::release;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::api::Api;
use crate::budgets::Exceeded;
use crate::budgets::pool::Resource;

/// The parts of the memory for likes at which readers get no more of it, and at which they must give it back.
const MEMORY_SHORT: f64 = 0.75;
const MEMORY_NEEDED: f64 = 0.875;

/// The divisor for the limits that are left while memory is short.
const SHORT_PART: usize = 4;

/// The time between two looks at how many readers have left.
const RELEASE_INTERVAL: Duration = Duration::from_secs(1);

/// Freed memory is returned to the system when a quarter of the readers have left, and at least this many.
const LEFT_MIN: i64 = 256;

/// Checks that the node has room for another stream from this pool.
pub(crate) fn admit_stream(api: &Api, resource: Resource) -> Result<(), Exceeded> {
    let (limits, metrics) = (&api.limits, &api.metrics);
    let of_counts = metrics.streams.of_counts.get() as usize;
    let streams = of_counts + metrics.streams.of_changes.get() as usize;
    // Many streams can share a connection of HTTP/2, so both numbers only bound the connections that streams hold.
    let others = (metrics.connections.get() as usize).saturating_sub(1);
    let is_memory_short = resource == Resource::CountStreams
        && of_counts >= limits.count_streams_max / SHORT_PART
        && api.node.memory_filled() >= MEMORY_SHORT;
    let (lacking, remedy) = if streams.min(others) >= limits.streaming_connections_max {
        ("connections", "raise --connections-max and the limit of open files")
    } else if is_memory_short {
        ("memory", "add memory")
    } else {
        return Ok(());
    };
    Err(api.budgets.refuse(Exceeded::Streams { open: streams, lacking, remedy }))
}

/// Whether a stream of counts must end, because likes need its memory.
pub(crate) fn must_end_stream(api: &Api) -> bool {
    api.metrics.streams.of_counts.get() as usize > api.limits.count_streams_max / SHORT_PART
        && api.node.memory_filled() >= MEMORY_NEEDED
}

/// Whether this many connections take memory that likes will need.
pub(crate) fn crowd_out_likes(api: &Api, connections: usize) -> bool {
    connections >= api.limits.count_streams_max / SHORT_PART
        && api.node.memory_filled() >= MEMORY_SHORT
}

/// Returns the memory of readers who have left to the system. Until then, that memory counts as used.
pub(crate) async fn return_memory(api: &Api) -> Infallible {
    let mut most = 0;
    loop {
        sleep(RELEASE_INTERVAL).await;
        let open = api.metrics.connections.get() + api.metrics.streams.of_counts.get();
        most = open.max(most);
        if most - open >= LEFT_MIN.max(most / 4) {
            most = open;
            // The listener frees the tasks of closed connections within this time.
            sleep(crate::listener::CLEAN_UP_INTERVAL).await;
            let _ = spawn_blocking(release).await;
        }
    }
}
