//! The task that owns a node's membership: it handles packets, notices and timers, and sends packets.

use std::net::SocketAddr;

use likewise_replica::input::Input;
use likewise_replica::limits::VIEW_LINKS;
use likewise_replica::membership::{EventKind, Output};
use likewise_replica::replication::peers::PeerStatus;

use super::connections::Frame;
use super::{Event, World};
use crate::machine::GossipInput;

/// The most inputs that wait for a paused node. Further ones are dropped.
const DEFERRED_MAX: usize = 64;

/// The most seeds of a node.
const SEEDS_MAX: usize = 3;

impl World {
    pub(super) fn packet_arrives(&mut self, from: usize, to: SocketAddr, packet: Vec<u8>) {
        let Some(machine) = self.at_address(to) else { return };
        if !self.network.passes(from, machine) {
            return;
        }
        let epoch = self.machines[machine].epoch;
        self.handle_gossip(machine, epoch, GossipInput::Packet(packet));
    }

    pub(super) fn handle_gossip(&mut self, machine: usize, epoch: u64, input: GossipInput) {
        let now = self.now;
        let host = &mut self.machines[machine];
        let is_paused = host.is_paused();
        let local = host.monotonic.shows(now);
        let Some(node) = host.node.as_mut().filter(|_| host.epoch == epoch) else { return };
        if is_paused {
            if node.deferred.len() < DEFERRED_MAX {
                node.deferred.push_back(input);
            }
            return;
        }
        let is_notice = matches!(input, GossipInput::Notice(_));
        let result = match input {
            GossipInput::Packet(packet) => node.membership.handle_packet(&packet, local),
            GossipInput::Notice(notice) => node.membership.handle_notice(&notice, local),
            GossipInput::Seeds(seeds) => {
                node.membership.announce(seeds, local);
                Ok(())
            }
        };
        if let Err(error) = result {
            self.fail("all messages are valid", format!("n{machine}: {error}"));
        }
        self.drive_membership(machine);
        // A notice can name a member of this shard without causing an event.
        if is_notice {
            self.tell_counted_members(machine);
        }
    }

    pub(super) fn gossip_is_due(&mut self, machine: usize, epoch: u64) {
        let host = &mut self.machines[machine];
        let is_paused = host.is_paused();
        let Some(node) = host.node.as_mut().filter(|_| host.epoch == epoch) else { return };
        if node.gossip_at != Some(self.now) {
            return;
        }
        node.gossip_at = None;
        // The end of the pause wakes it.
        if !is_paused {
            self.drive_membership(machine);
        }
    }

    /// Handles due timers, executes the outputs, and schedules the next wake-up.
    pub(super) fn drive_membership(&mut self, machine: usize) {
        let now = self.now;
        let host = &mut self.machines[machine];
        let local = host.monotonic.shows(now);
        let Some(node) = &mut host.node else { return };
        node.membership.tick(local);
        while let Some(output) = self.next_output(machine) {
            self.execute_gossip(machine, output);
        }
        if let Some(node) = &mut self.machines[machine].node
            && node.membership.has_learners()
            && node.membership.promote_learners(
                node.replica.peers().iter().filter_map(PeerStatus::id_if_promoted),
            )
        {
            self.tell_counted_members(machine);
        }
        self.check_join_timeout(machine);
        self.follow_targets(machine);
        self.advance_leave(machine);
        self.schedule_gossip(machine);
    }

    fn next_output(&mut self, machine: usize) -> Option<Output> {
        self.machines[machine].node.as_mut()?.membership.poll_output()
    }

    pub(super) fn schedule_gossip(&mut self, machine: usize) {
        let host = &mut self.machines[machine];
        let epoch = host.epoch;
        let Some(node) = &mut host.node else { return };
        let at = host.monotonic.when(node.membership.next_deadline(), self.now);
        if node.gossip_at.is_none_or(|set| at < set) {
            node.gossip_at = Some(at);
            self.at(at, Event::Gossip { machine, epoch });
        }
    }

    fn execute_gossip(&mut self, machine: usize, output: Output) {
        match output {
            Output::Packet { to, packet } => self.send_packet(machine, to, &packet),
            Output::FindSeeds => {
                let epoch = self.machines[machine].epoch;
                let wait = self.network.one_way();
                let input = GossipInput::Seeds(self.seeds(machine));
                self.after(wait, Event::GossipInput { machine, epoch, input });
            }
            Output::Broadcast { notice } => {
                let Some(node) = &self.machines[machine].node else { return };
                for end in node.links.values().copied().collect::<Vec<_>>() {
                    self.send_frame(end, Frame::Notice(notice.clone()));
                }
            }
            Output::ShareView { notice } => {
                let Some(node) = &mut self.machines[machine].node else { return };
                let links = node.links.len().min(VIEW_LINKS);
                let in_turn = node.links.values().copied().cycle().skip(node.views_sent);
                let ends: Vec<_> = in_turn.take(links).collect();
                node.views_sent = (node.views_sent + links) % node.links.len().max(1);
                for end in ends {
                    self.send_frame(end, Frame::Notice(notice.clone()));
                }
            }
            Output::Event(event) => {
                let of = event.member.identity.node;
                self.record(machine, "member", of.0, || {
                    let name = event.member.name.clone().unwrap_or_default();
                    format!("{of} {name} {}", event.kind)
                });
                match event.kind {
                    EventKind::Down => self.stats.marked_down += 1,
                    EventKind::Renewed => self.renewed(machine, event.member.identity.incarnation),
                    _ => {}
                }
                if event.kind != EventKind::Renewed {
                    self.tell_members(machine);
                }
                self.check_member_event(machine, &event);
            }
            Output::DuplicateId { .. } => {
                self.record(machine, "twin", 0, || "another node has its id".to_owned())
            }
            Output::DuplicateName { name, .. } => {
                self.record(machine, "same-name", 0, || {
                    format!("two active members have the name {name}")
                });
            }
        }
    }

    fn renewed(&mut self, machine: usize, incarnation: u64) {
        self.stats.rejoined += 1;
        if let Some(node) = &mut self.machines[machine].node {
            node.me.incarnation = incarnation;
        }
    }

    fn send_packet(&mut self, machine: usize, to: SocketAddr, packet: &[u8]) {
        // Without a machine at the address the packet is lost.
        let Some(target) = self.at_address(to) else { return };
        for wait in self.network.datagram(machine, target) {
            let packet = packet.to_vec();
            self.after(wait, Event::Packet { from: machine, to, packet });
        }
    }

    /// The present addresses of the seeds, and the members that an earlier process knew.
    fn seeds(&self, machine: usize) -> Vec<SocketAddr> {
        let there = self.machines.iter().filter(|host| !host.is_gone).take(SEEDS_MAX);
        let mut seeds: Vec<SocketAddr> = there.map(|host| host.address).collect();
        seeds.extend(&self.machines[machine].known_addresses);
        seeds
    }

    fn check_join_timeout(&mut self, machine: usize) {
        let host = &mut self.machines[machine];
        let local = host.monotonic.shows(self.now);
        let Some(node) = &mut host.node else { return };
        if node.join_timeout.expires(
            &node.membership,
            &node.me.shard,
            node.replica.health_report(),
            |peer| node.replica.is_bootstrapped(peer),
            local,
        ) {
            node.may_be_ready = true;
            self.record(machine, "alone", 0, || "no other node was found".to_owned());
            self.enqueue(machine, Input::Alone);
        }
    }
}
