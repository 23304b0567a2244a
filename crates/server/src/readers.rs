//! Keeps readers from taking the connections and the memory that clicks need.
//!
//! | when | then |
//! |---|---|
//! | Streams hold seven of eight connections. | New streams of counts are refused. Other streams get half of the rest. |
//! | All connections are in use. | The one that has been idle the longest gives way to a new one. |
//! | The node uses three quarters of its capacity of memory. | New streams of counts are refused, and Redis clients beyond the limit of HTTP. |
//! | The node uses seven eighths of that capacity. | Streams of counts end, and idle connections are closed. |
//!
//! Streams of counts and idle connections may each keep an eighth of the capacity, by an estimate of their size. So a node
//! that is full of likes still has readers. What a proxy on the same machine takes for a stream counts as memory of that stream.

use std::sync::atomic::Ordering;
use std::time::Duration;

use likewise_node::memory::{MemoryUsage, release};
use prometheus_client::metrics::gauge::Gauge;
use tokio::task::spawn_blocking;
use tokio::time::sleep;

use crate::api::Api;
use crate::budgets::Exceeded;
use crate::budgets::pool::Resource;
use crate::limits::CLEAN_UP_INTERVAL;

/// Readers get no more memory once the node uses this many eighths of its capacity.
const SHORT_EIGHTHS: u64 = 6;

/// Readers must give memory back once the node uses this many eighths of its capacity.
const NEEDED_EIGHTHS: u64 = 7;

/// The memory of a connection without TLS, and with TLS and HTTP/2.
const PLAIN_BYTES: usize = 16 << 10;
const TLS_BYTES: usize = 48 << 10;

/// The memory for each post of a stream, and the copies of its id that come on top.
const POST_BYTES: usize = 400;
const ID_COPIES: usize = 5;

/// A connection is closed for its memory if it has been idle for this long. That spares the pool of a busy back end.
const IDLE_TIME: Duration = Duration::from_secs(2);

/// Freed memory is returned to the system when a quarter of the readers have left, and at least this many.
const LEFT_MIN: i64 = 64;

/// The estimated memory of one stream of counts, which is part of [`Api`]'s sum until this is dropped.
pub(crate) struct StreamMemory {
    sum: Gauge,
    bytes: i64,
}

impl StreamMemory {
    pub(crate) fn of(api: &Api, posts: &[impl AsRef<str>]) -> Self {
        let of_posts = posts.iter().map(|post| POST_BYTES + ID_COPIES * post.as_ref().len());
        let bytes = (connection_bytes(api) + of_posts.sum::<usize>()) as i64;
        api.stream_bytes.inc_by(bytes);
        note_arrival(api);
        Self { sum: api.stream_bytes.clone(), bytes }
    }
}

impl Drop for StreamMemory {
    fn drop(&mut self) {
        self.sum.dec_by(self.bytes);
    }
}

fn connection_bytes(api: &Api) -> usize {
    if api.tls.is_some() { TLS_BYTES } else { PLAIN_BYTES }
}

/// Whether the `bytes` of the readers exceed one eighth of the capacity, while at least `eighths` of the capacity are in use.
fn is_too_much(bytes: i64, usage: Option<MemoryUsage>, eighths: u64) -> bool {
    usage.is_some_and(|usage| bytes > (usage.capacity() / 8) as i64 && uses_eighths(usage, eighths))
}

/// [`is_too_much`] for the streams of counts, with the memory that they take in a proxy on this machine.
fn streams_take_too_much(api: &Api, mut usage: Option<MemoryUsage>, eighths: u64) -> bool {
    let in_proxy = api.metrics.streams.of_counts.get() as u64 * api.limits.proxy_bytes_per_stream;
    if let Some(usage) = &mut usage {
        usage.used += in_proxy;
    }
    is_too_much(api.stream_bytes.get() + in_proxy as i64, usage, eighths)
}

/// Whether at least `eighths` of the capacity are in use.
fn uses_eighths(usage: MemoryUsage, eighths: u64) -> bool {
    usage.used >= eighths * (usage.capacity() / 8)
}

/// Checks that the node has room for another stream from this pool.
pub(crate) fn admit_stream(api: &Api, resource: Resource) -> Result<(), Exceeded> {
    let is_of_counts = resource == Resource::CountStreams;
    let connections_max = if is_of_counts {
        api.limits.streaming_connections_max
    } else {
        api.limits.all_streaming_connections_max
    };
    let open = open_streams(api) as usize;
    // Many streams can share a connection of HTTP/2, so both numbers only bound the connections that streams hold.
    let other_connections = (api.metrics.connections.get() as usize).saturating_sub(1);
    // A burst of readers can fill a small node within a second, so this needs a new measurement.
    let usage = || api.node.memory().map(|(_, usage)| usage);
    let (lacking, remedy) = if open.min(other_connections) >= connections_max {
        ("connections", "raise --connections-max and the limit of open files")
    } else if is_of_counts && streams_take_too_much(api, usage(), SHORT_EIGHTHS) {
        ("memory", "add memory")
    } else {
        return Ok(());
    };
    Err(api.budgets.refuse(Exceeded::Streams { resource, open, lacking, remedy }))
}

/// Whether the node takes another Redis client beside the `open` ones.
pub(crate) fn has_room_for_redis_client(api: &Api, open: usize) -> bool {
    let has_memory =
        || api.node.memory().is_none_or(|(_, usage)| !uses_eighths(usage, SHORT_EIGHTHS));
    open < api.limits.connections_max || (open < api.limits.redis_connections_max && has_memory())
}

fn open_streams(api: &Api) -> i64 {
    api.metrics.streams.of_counts.get() + api.metrics.streams.of_changes.get()
}

/// Whether a stream of counts must end, because likes need its memory.
pub(crate) fn must_end_stream(api: &Api) -> bool {
    streams_take_too_much(api, api.node.recent_memory(), NEEDED_EIGHTHS)
}

/// Closes idle connections while likes need their memory. `close_idle` closes one that has been idle for the given time,
/// and returns whether there was one.
pub(crate) async fn close_idle_for_likes(api: &Api, close_idle: impl Fn(Duration) -> bool) -> ! {
    loop {
        sleep(CLEAN_UP_INTERVAL).await;
        let mut connections = api.metrics.connections.get() - open_streams(api);
        let bytes = connection_bytes(api) as i64;
        let usage = api.node.recent_memory();
        while is_too_much(connections * bytes, usage, NEEDED_EIGHTHS) && close_idle(IDLE_TIME) {
            connections -= 1;
        }
    }
}

/// Records the number of readers when one arrives. A burst can come and go between two rounds of [`return_memory`].
pub(crate) fn note_arrival(api: &Api) {
    api.readers_peak.fetch_max(open_readers(api), Ordering::Relaxed);
}

fn open_readers(api: &Api) -> i64 {
    api.metrics.connections.get() + api.metrics.streams.of_counts.get()
}

/// Returns the memory of readers who have left to the system. Until then, that memory counts as used.
///
/// `forget_closed` frees what is left of closed connections. Each such remnant would keep a whole page in use.
pub(crate) async fn return_memory(api: &Api, forget_closed: impl Fn()) -> ! {
    loop {
        sleep(CLEAN_UP_INTERVAL).await;
        let open = open_readers(api);
        let peak = api.readers_peak.load(Ordering::Relaxed);
        if peak - open >= LEFT_MIN.max(peak / 4) {
            api.readers_peak.store(open, Ordering::Relaxed);
            // The listener frees the tasks of closed connections within this time.
            sleep(CLEAN_UP_INTERVAL).await;
            forget_closed();
            let _ = spawn_blocking(release).await;
        }
    }
}
