//! A peer joins the node, is away for longer than its backlog lasts, and returns.
//!
//! The peer joins with an empty folder, because a node must never run on a copy of another node's folder.

use std::path::Path;
use std::thread::sleep;
use std::time::{Duration, Instant};

use likewise_harness::node::Setup;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::data::{Data, Series};
use super::table::{Table, seconds};
use super::{PHASE_TIMEOUT, restore};
use crate::figures::{grouped, megabytes};
use crate::node::{Node, sent_bytes};
use crate::service::{Durability, START_TIMEOUT, Service};

/// The likes that the peer misses. A node drops a backlog after ten minutes (`BACKLOG_TIME`), or when the backlog has over a
/// million entries (`OUTBOX_ENTRIES_MAX`).
const MISSED_LIKES: u32 = 1_100_000;

/// The time between two checks of the digests. The checks count as CPU time of the nodes.
const CHECK_INTERVAL: Duration = Duration::from_millis(100);

/// Measures a peer, and then kills the peer and deletes its folder.
pub(super) fn measure(node: &mut Node, folder: &Path, data: Data, table: &mut Table) {
    let name = |row: &str| format!("with {} likes, {row}", grouped(data.likes()));

    let before = Before::read(node);
    let setup = Setup::new("peer", folder).join(&node.child.address);
    let mut peer = Node::start(setup, Durability::Never);
    report_catching_up(&name("an empty peer joins"), &before, node, &peer, table);

    let id = peer.child.id();
    peer.stop();
    wait_until_unlinked(node, &id);
    let missed = (data.likes() / 50).min(MISSED_LIKES);
    restore::write_all(node.http(), 0..missed, move |number| data.extra(Series::Missed, number));
    if missed < MISSED_LIKES {
        // The likes of a small run fit into the backlog. But a backlog is only in memory, so a restart drops it too.
        node.child.kill();
        node.child.restart();
    }

    let repaired_before = repaired(node);
    let before = Before::read(node);
    peer.child.restart();
    let row = name(&format!("the peer returns after {} missed likes", grouped(missed)));
    table.add(&format!("{row}: its start takes"), seconds(before.at.elapsed()));
    report_catching_up(&row, &before, node, &peer, table);
    wait_until("repair has found the likes, not the backlog", TIMEOUT, || {
        check(repaired(node) > repaired_before, || "repair has sent nothing".to_owned())
    });

    peer.child.wipe();
}

/// The counters of the node before the peer starts.
struct Before {
    at: Instant,
    cpu_seconds: f64,
    sent_bytes: f64,
}

impl Before {
    fn read(node: &Node) -> Self {
        let (cpu_seconds, sent_bytes) = (node.process().cpu_seconds(), sent_bytes(&node.child));
        Self { at: Instant::now(), cpu_seconds, sent_bytes }
    }
}

/// Waits until a peer that has just started has the digest of the node, and so the same counts. All figures include the start.
fn report_catching_up(row: &str, before: &Before, node: &Node, peer: &Node, table: &mut Table) {
    wait_until("the peer has the likes of the node", PHASE_TIMEOUT, || {
        sleep(CHECK_INTERVAL);
        let are_equal = node.child.view()?.digest == peer.child.view()?.digest;
        check(are_equal, || "the digests differ".to_owned())
    });
    table.add(&format!("{row}: same counts after"), seconds(before.at.elapsed()));
    let cpu = [node.process().cpu_seconds() - before.cpu_seconds, peer.process().cpu_seconds()];
    let cpu = cpu.map(|time| format!("{time:.1} s"));
    table.add(&format!("{row}: CPU time of the node / the peer"), cpu.join(" / "));
    let sent = [sent_bytes(&node.child) - before.sent_bytes, sent_bytes(&peer.child)];
    table.add(&format!("{row}: sent by the node / the peer"), sent.map(megabytes).join(" / "));
    let peak = peer.process().peak_anonymous_bytes() as f64;
    table.add(&format!("{row}: peak memory of the peer"), megabytes(peak));
}

/// The entries and the whole slots that the node has sent for repair.
fn repaired(node: &Node) -> f64 {
    node.metric("likewise_repair_entries_total", "")
        + node.metric("likewise_repair_whole_slots_total", "")
}

fn wait_until_unlinked(node: &Node, id: &str) {
    wait_until("the node has no link to the peer", START_TIMEOUT, || {
        let view = node.child.view()?;
        check(view.member(id).is_none_or(|member| !member.linked), || format!("{view:?}"))
    });
}
