//! The node's own metrics, read on each scrape.

use std::fmt;

use likewise_node::cluster::Cluster;
use likewise_node::node::Node;
use likewise_node::traces::Traces;
use likewise_replica::cluster::health::Health;
use likewise_replica::request::memory::Memory;
use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;

use crate::metrics::lines::Lines;
use crate::metrics::{cluster, quorum};

/// Reads the metrics of the node on each scrape.
pub(super) struct NodeCollector(pub(super) Cluster);

impl fmt::Debug for NodeCollector {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("NodeCollector").field(&self.0.node().name()).finish()
    }
}

impl Collector for NodeCollector {
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let mut lines = Lines(encoder);
        let node = self.0.node();
        let totals = node.state().totals();
        let help = "Posts with a like or an unlike, counted once per kind; with shards, those of this node's shard";
        lines.gauge("posts", help, totals.posts)?;
        let help = "Deleted posts, which keep about 50 bytes each; with shards, those of this node's shard";
        lines.gauge("deleted_posts", help, node.state().deleted_posts())?;
        let help = "Current likes; with shards, those of this node's shard";
        lines.gauge("likes", help, totals.likes)?;
        let help = "Users with a like or an unlike; with shards, in this node's shard";
        lines.gauge("users", help, totals.users)?;
        let status = node.status();
        lines.gauge(
            "ready",
            "1 while the node is ready for requests",
            status.ready_for_writes.into(),
        )?;
        lines.gauge(
            "writable",
            "1 while the disk of the node takes writes",
            status.writable.into(),
        )?;
        encode_health(&mut lines, node)?;
        encode_memory(&mut lines, node)?;
        let metrics = node.metrics();
        cluster::encode(&mut lines, &self.0)?;
        node.quorum().map_or(Ok(()), |view| quorum::encode(&mut lines, &view))?;
        lines.gauge(
            "queue_length",
            "Writes that are waiting for the node's thread",
            metrics.queued,
        )?;
        lines.counter("writes_shed", "Writes rejected because the queue was full", metrics.shed)?;
        if let Some(traces) = node.traces().map(Traces::metrics) {
            lines.counter(
                "trace_spans_sent",
                "Spans that the trace collector accepted",
                traces.sent(),
            )?;
            lines.counter("trace_spans_lost", "Spans that were lost", traces.lost())?;
        }
        let Some(journal) = metrics.journal else { return Ok(()) };
        lines.counter("journal_commits", "Group commits", journal.commits)?;
        lines.bytes(
            "journal_committed",
            "Bytes written by group commits",
            journal.committed_bytes,
        )?;
        lines.counter("journal_entries", "Entries written by group commits", journal.entries)?;
        lines.counter("journal_syncs", "Syncs of the journal to the disk", journal.syncs)?;
        let help = "Time spent on group commits";
        lines.seconds("journal_commit", help, journal.commit_total.as_secs_f64())?;
        let help = "How long the current group commit has been running";
        lines.time("journal_waiting", help, metrics.persisting.as_secs_f64())?;
        lines.counter("journal_snapshots", "Snapshots written", journal.snapshots)?;
        let help = "Damaged snapshots that this process has set aside at its start";
        lines.counter("journal_damaged_snapshots", help, journal.damaged_snapshots)?;
        let help = "Size of the journal since the start of the newest snapshot";
        lines.size("journal_size", help, journal.journal_bytes)?;
        lines.size("snapshot_size", "Size of the newest snapshot", journal.snapshot_bytes)?;
        let help = "Size of the journal files that are kept only for the change feed";
        lines.size("journal_retained", help, journal.retained_bytes)?;
        lines.gauge("journal_segments", "Segment files of the journal in use", journal.segments)
    }
}

fn encode_health(lines: &mut Lines<'_>, node: &Node) -> fmt::Result {
    let health = node.health_report().health;
    let states = Health::ALL.map(|state| (state.name(), u64::from(state == health)));
    let help = "Whether the likes of this node are current. The series of the present state is 1";
    lines.gauges("health", help, None, "state", states)?;
    let help = "1 while this node lacks likes of its peers, because its disk hangs, has failed or is full, or its memory is full";
    lines.gauge("behind", help, (health == Health::Behind).into())
}

fn encode_memory(lines: &mut Lines<'_>, node: &Node) -> fmt::Result {
    let Some((level, usage)) = node.memory() else { return Ok(()) };
    lines.size(
        "memory_used",
        "Memory in use, without the caches of reads, which give way to likes",
        usage.used,
    )?;
    let help = "Used memory at which new likes are refused";
    lines.size("memory_capacity", help, usage.capacity())?;
    lines.size("memory_max", "The memory limit", usage.max)?;
    let help = "1 while new likes are refused for lack of memory";
    lines.gauge("memory_full", help, (level >= Memory::Full).into())
}
