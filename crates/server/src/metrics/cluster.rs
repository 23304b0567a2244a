//! Metrics of membership, gossip, links, outboxes and repair. The label `peer` is the name of a
//! member, plus its id if several have the same name, so there are as many series as members.

use std::collections::BTreeMap;
use std::fmt;
use std::sync::atomic::{AtomicU64, Ordering};

use likewise_api::check::names::Name;
use likewise_check::report::Report;
use likewise_node::cluster::status::verdict::{SyncState, Verdict};
use likewise_node::cluster::{Cluster, MemberView};
use likewise_replica::membership::MemberState;
use prometheus_client::registry::Unit;

use crate::metrics::lines::Lines;
use crate::metrics::shards;

pub(super) fn encode(lines: &mut Lines<'_>, cluster: &Cluster) -> fmt::Result {
    let members = cluster.members();
    let shards = cluster.shards();
    of_members(lines, &members, Verdict::of(&members, &shards).sync)?;
    shards::encode(lines, &shards)?;
    let moves = (!shards.is_empty()).then(|| cluster.node().move_status());
    moves.iter().try_for_each(|moves| shards::of_moves(lines, moves))?;
    let report = cluster.check();
    of_check(lines, &report)?;
    of_copies(lines, cluster, &report)?;
    of_peers(lines, &members)?;
    of_gossip(lines, cluster)?;
    of_links(lines, cluster)?;
    of_repair(lines, cluster)
}

fn of_members(lines: &mut Lines<'_>, members: &[MemberView], worst: SyncState) -> fmt::Result {
    let states = MemberState::ALL.map(|state| {
        let of_state = members.iter().filter(|member| member.state == state);
        (state.name(), of_state.count() as u64)
    });
    let help = "Members by state, this node included";
    lines.gauges("cluster_members", help, None, "state", states)?;
    let states = SyncState::ALL.map(|state| (state.name(), u64::from(state == worst)));
    let help =
        "Whether this node sees the cluster as in sync. The series of the current state is 1";
    lines.gauges("cluster_sync", help, None, "state", states)?;
    let missing = labelled(members, |member| member.missing);
    let help = "Estimated number of this node's changes that the peer lacks, even while the peer is disconnected";
    lines.gauges("cluster_missing_entries", help, None, "peer", missing)
}

/// The metrics need no token. So all nodes report the findings of the whole cluster, and neither name nor count the nodes.
fn of_check(lines: &mut Lines<'_>, report: &Report) -> fmt::Result {
    let findings = Name::ALL.iter().map(|&name| (name.as_str(), u64::from(report.alerts(name))));
    let help = "1 while `likewise check` has this finding for any node. `no-backup` stays 0 until all nodes have run for 26 hours";
    lines.gauges("check_finding", help, None, "finding", findings)
}

fn of_copies(lines: &mut Lines<'_>, cluster: &Cluster, report: &Report) -> fmt::Result {
    let help = "Zones that must have a write on disk before this node acknowledges it";
    lines.gauge("copies_min", help, cluster.node().copy_status().wanted as u64)?;
    let help = "Zones of this node's shard that can store a write now, its own included";
    lines.gauge("copies_zones", help, cluster.usable_zones() as u64)?;
    let help = "1 while members differ in --min-copies. Also 1 if several copies are required, but only some members set --zone";
    lines.gauge("copies_settings_differ", help, report.copy_settings_differ().into())
}

fn of_peers(lines: &mut Lines<'_>, members: &[MemberView]) -> fmt::Result {
    let linked = labelled(members, |member| member.link.as_ref());
    let outboxes = linked.iter().map(|(peer, link)| (peer, link.unacknowledged as u64));
    let help = "Entries that the peer has not acknowledged yet";
    lines.gauges("cluster_outbox_entries", help, None, "peer", outboxes)?;
    let lags = linked.iter().map(|(peer, link)| (peer, link.lag.as_secs_f64()));
    let help = "Age of the oldest entry that the peer has not acknowledged yet";
    lines.gauges("cluster_lag", help, Some(Unit::Seconds), "peer", lags)?;
    let equal = linked.iter().filter_map(|(peer, link)| Some((peer, u64::from(link.equal?))));
    let help = "1 if the peer last reported the same likes as this node";
    lines.gauges("cluster_equal", help, None, "peer", equal)?;
    // Hints at lost UDP packets, for example at a firewall that only passes TCP.
    let linked_but_down = members.iter().filter(|member| {
        !member.state.is_active() && member.link.as_ref().is_some_and(|link| link.incoming)
    });
    let help = "Members that are down according to gossip, although their links work";
    lines.gauge("cluster_linked_but_down", help, linked_but_down.count() as u64)
}

/// The members that have a value, each with a unique label: Prometheus rejects a response that contains
/// the same series twice.
fn labelled<'a, T>(
    members: &'a [MemberView],
    value: impl Fn(&'a MemberView) -> Option<T> + Copy,
) -> Vec<(String, T)> {
    let found = members.iter().filter_map(|member| Some((member, value(member)?)));
    let mut counts: BTreeMap<String, usize> = BTreeMap::new();
    found.clone().for_each(|(member, _)| *counts.entry(label(member)).or_default() += 1);
    let distinct = |member: &MemberView| match label(member) {
        label if counts[&label] > 1 => format!("{label} {}", member.node),
        label => label,
    };
    found.map(|(member, value)| (distinct(member), value)).collect()
}

fn label(member: &MemberView) -> String {
    member.name.clone().unwrap_or_else(|| member.node.to_string())
}

fn of_gossip(lines: &mut Lines<'_>, cluster: &Cluster) -> fmt::Result {
    let metrics = cluster.metrics();
    let help = "Gossip packets";
    let packets = both(&metrics.packets_sent, &metrics.packets_received);
    lines.counters("gossip_packets", help, None, "direction", packets)?;
    let help = "Bytes of gossip packets, without the headers of UDP and IP";
    let bytes = both(&metrics.packet_bytes_sent, &metrics.packet_bytes_received);
    lines.counters("gossip", help, Some(Unit::Bytes), "direction", bytes)?;
    let help = "Gossip packets that the operating system did not accept";
    lines.counter("gossip_dropped", help, read(&metrics.packets_dropped))?;
    let help = "Received gossip packets that were rejected, by reason";
    lines.counters("gossip_refused", help, None, "reason", metrics.packets_refused.all())
}

fn of_links(lines: &mut Lines<'_>, cluster: &Cluster) -> fmt::Result {
    let metrics = cluster.metrics();
    let view = cluster.node().cluster();
    let outgoing = view.peers.iter().filter(|peer| peer.outgoing).count() as u64;
    let incoming = view.peers.iter().filter(|peer| peer.incoming).count() as u64;
    let links = [("outgoing", outgoing), ("incoming", incoming)];
    lines.gauges("links", "Open links, by direction", None, "direction", links)?;
    let help = "Encrypted bytes on links, without the headers of TCP and IP";
    let bytes = both(&metrics.link_bytes_sent, &metrics.link_bytes_received);
    lines.counters("link", help, Some(Unit::Bytes), "direction", bytes)?;
    let help = "Attempts to open a link";
    lines.counter("link_attempts", help, read(&metrics.link_attempts))?;
    let help = "Failed attempts to open a link";
    lines.counter("link_failures", help, read(&metrics.link_failures))?;
    let help = "Links that failed during the handshake, by reason. `stranger` means the wrong node at an address, and `twin` means a duplicate node id";
    lines.counters("link_refused", help, None, "reason", metrics.links_refused.all())?;
    let help = "Established links that broke, by reason";
    lines.counters("link_broken", help, None, "reason", metrics.links_broken.all())?;
    let help = "Links closed because the peer did not read from them";
    lines.counter("link_overflows", help, view.links_overflowed)
}

fn of_repair(lines: &mut Lines<'_>, cluster: &Cluster) -> fmt::Result {
    let repair = cluster.node().cluster().repair;
    let rounds = [
        ("same", repair.equal),
        ("mended", repair.repaired),
        ("busy", repair.busy),
        ("failed", repair.failed),
    ];
    lines.counters(
        "repair_rounds",
        "Repair rounds started by this node, by result: same, mended (repaired), busy or failed",
        None,
        "result",
        rounds,
    )?;
    let help = "Bytes that repair sent to compare likes with peers. The missing entries themselves are not counted";
    lines.bytes("repair", help, repair.bytes_sent)?;
    let help = "Entries added to outboxes by repair rounds";
    lines.counter("repair_entries", help, repair.entries_sent)?;
    let help = "Slots (buckets of posts) that repair sent to a peer in full";
    lines.counter("repair_whole_slots", help, repair.transferred_slots)?;
    let help = "New entries received from peers, by replication or repair";
    lines.counter("cluster_merged_entries", help, repair.merged)?;
    let help = "Outboxes that overflowed. A later repair round sends their entries";
    lines.counter("outbox_overflows", help, repair.overflows)
}

fn both(sent: &AtomicU64, received: &AtomicU64) -> [(&'static str, u64); 2] {
    [("sent", read(sent)), ("received", read(received))]
}

fn read(counter: &AtomicU64) -> u64 {
    counter.load(Ordering::Relaxed)
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use likewise_replica::cluster::member::{NodeId, Peer};
    use likewise_replica::replication::peers::PeerStatus;

    use super::*;

    fn member(node: u64, name: &str, is_linked: bool) -> MemberView {
        let node = NodeId(node);
        let name = name.to_owned();
        let peer = Peer::named(node, name.clone());
        let link = PeerStatus { outgoing: true, incoming: true, ..PeerStatus::new(peer) };
        MemberView {
            health: None,
            cause: None,
            is_stalled: false,
            node,
            is_self: false,
            name: Some(name),
            address: None,
            http: None,
            state: MemberState::Alive,
            since: SystemTime::UNIX_EPOCH,
            incarnation: 1,
            version: None,
            uptime: None,
            shard: None,
            copies: None,
            link: is_linked.then_some(link),
            sync: None,
            missing: None,
            catch_up: None,
        }
    }

    #[test]
    fn members_with_the_same_name_have_separate_series() {
        let members = [
            member(1, "a", true),
            member(2, "b", true),
            member(3, "a", true),
            member(4, "b", false),
        ];
        let linked = labelled(&members, |member| member.link.as_ref());
        let labels: Vec<String> = linked.into_iter().map(|(label, _)| label).collect();
        let with_id = |node| format!("a {}", NodeId(node));
        assert_eq!(labels, [with_id(1), "b".to_owned(), with_id(3)]);
    }
}
