//! Whether enough zones can store writes, as this node sees it. The API, the pages, the commands and the metrics all say this.

use std::collections::BTreeMap;

use likewise_replica::cluster::copies::{CopySettings, CopyStatus, Storage, count_zones};

use super::ShardView;
use super::verdict::{SyncState, names};
use super::{Cluster, MemberView};

/// The copies that writes get.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CopiesView {
    /// The `min-copies` of this node.
    pub min: usize,
    /// The zones that would get a write of this node now.
    pub zones: usize,
    /// Whether the active members have settings that don't fit together.
    pub settings_differ: bool,
    /// What an operator should know, in sentences.
    pub warnings: Vec<String>,
}

impl CopiesView {
    /// The view of a node with this `status`. `members` begins with that node, and `shards` has all shards, if there are any.
    #[must_use]
    pub fn of(status: CopyStatus, members: &[MemberView], shards: &[ShardView]) -> Self {
        // A node that can't store likes does not count as a copy, here as at its peers.
        let is_stalled = members.first().is_some_and(|me| me.is_stalled);
        let zones = status.reachable.saturating_sub(is_stalled.into());
        let own = match status.shortage() {
            Some(shortage) => Some(format!("This node refuses writes: {shortage}.")),
            None => margin("This node", status.wanted, zones),
        };
        let others = shards.iter().filter(|shard| shard.forwarded.is_some() && shard.slots > 0);
        let others = others.filter_map(|shard| margin_of_shard(&shard.name, members));
        let differences = differences(members);
        Self {
            min: status.wanted,
            zones,
            settings_differ: !differences.is_empty(),
            warnings: own.into_iter().chain(others).chain(differences).collect(),
        }
    }
}

impl Cluster {
    /// Whether each write of this node's clients is synced by the node that merges it, which may be of another shard.
    #[must_use]
    pub fn syncs_all_writes(&self) -> bool {
        let (me, peers) = (&self.0.me, self.0.node.cluster().peers);
        let others = peers.iter().map(|link| &link.peer).filter(|peer| peer.shard != me.shard);
        others.chain([me]).all(|node| node.copies.storage == Storage::SyncedDisk)
    }
}

/// The warning if `subject` needs `wanted` zones, and has none to spare.
fn margin(subject: &str, wanted: usize, zones: usize) -> Option<String> {
    if wanted == 1 || zones > wanted {
        return None;
    }
    Some(if zones == wanted {
        format!(
            "{subject} has only the {zones} zones that min-copies asks for, so the loss of one more zone would stop writes."
        )
    } else {
        format!(
            "{subject} has only {zones} of the {wanted} zones that min-copies asks for, so it refuses writes."
        )
    })
}

/// The same for another shard. Its nodes don't tell whom they reach, so the nodes that this node reaches stand in.
fn margin_of_shard(shard: &str, members: &[MemberView]) -> Option<String> {
    let usable = members.iter().filter(|member| {
        member.shard.as_deref() == Some(shard)
            && member.sync == Some(SyncState::Reachable)
            && !member.is_stalled
    });
    let usable: Vec<&CopySettings> = usable.filter_map(|member| member.copies.as_ref()).collect();
    let wanted = usable.iter().map(|copies| copies.min_copies).max()?;
    margin(&format!("Shard {shard}"), wanted, count_zones(usable))
}

/// A warning for each setting in which the active members differ. A member that is down may return with other settings.
fn differences(members: &[MemberView]) -> Vec<String> {
    let mut by_min: BTreeMap<usize, Vec<&MemberView>> = BTreeMap::new();
    let (mut has_zones, mut without_zone) = (false, Vec::new());
    for member in members.iter().filter(|member| member.state.is_active()) {
        let Some(copies) = &member.copies else { continue };
        by_min.entry(copies.min_copies).or_default().push(member);
        match copies.zone {
            Some(_) => has_zones = true,
            None => without_zone.push(member),
        }
    }
    let mut warnings = Vec::new();
    if by_min.len() > 1 {
        let groups: Vec<String> =
            by_min.iter().map(|(min, members)| format!("{min} on {}", names(members))).collect();
        warnings.push(format!(
            "The nodes differ in min-copies: {}. A write may have only the lowest number of copies, so start all nodes \
             with the same --min-copies.",
            groups.join("; ")
        ));
    }
    if has_zones && !without_zone.is_empty() && by_min.keys().any(|&min| min > 1) {
        warnings.push(format!(
            "Only some nodes have a zone, so two copies of a write may be in the same place. Set --zone on {}.",
            names(&without_zone)
        ));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use likewise_replica::membership::MemberState;
    use likewise_replica::shards::forwarding::ShardStatus;

    use super::*;
    use crate::cluster::verdict::tests::member;

    fn node(number: u64, zone: Option<&str>, min_copies: usize) -> MemberView {
        let zone = zone.map(str::to_owned);
        let copies = Some(CopySettings { zone, min_copies, storage: Storage::SyncedDisk });
        MemberView { copies, ..member(number, Some(SyncState::InSync), None) }
    }

    fn status(wanted: usize, reachable: usize) -> CopyStatus {
        CopyStatus { wanted, reachable, ..CopyStatus::default() }
    }

    #[test]
    fn a_node_without_a_spare_zone_warns_only_if_it_waits_for_copies() {
        let warnings = |wanted, zones| CopiesView::of(status(wanted, zones), &[], &[]).warnings;
        assert!(warnings(1, 0).is_empty() && warnings(1, 1).is_empty());
        assert!(warnings(2, 3).is_empty());
        assert!(warnings(2, 2)[0].ends_with("the loss of one more zone would stop writes."));
        assert!(warnings(2, 1)[0].starts_with("This node refuses writes: min-copies is 2"));
    }

    #[test]
    fn another_shard_without_a_spare_zone_is_named() {
        let forwarded = Some(ShardStatus::default());
        let shards = [ShardView { name: "b".to_owned(), is_reachable: true, slots: 1, forwarded }];
        let warnings = |zones: [&str; 3]| {
            let of_b = |(number, zone)| MemberView {
                shard: Some("b".to_owned()),
                sync: Some(SyncState::Reachable),
                ..node(number, Some(zone), 2)
            };
            let members: Vec<MemberView> = (1..).zip(zones).map(of_b).collect();
            CopiesView::of(status(2, 3), &members, &shards).warnings
        };
        assert!(warnings(["x", "y", "z"]).is_empty());
        assert!(warnings(["x", "y", "y"])[0].starts_with("Shard b has only the 2 zones"));
        assert!(warnings(["x", "x", "x"])[0].starts_with("Shard b has only 1 of the 2 zones"));
    }

    #[test]
    fn a_node_that_cannot_store_likes_does_not_count_its_own_zone() {
        let me = MemberView { is_stalled: true, ..node(0, Some("x"), 2) };
        assert_eq!(CopiesView::of(status(2, 3), &[me], &[]).zones, 2);
    }

    #[test]
    fn active_members_with_other_settings_are_named() {
        let view = |members: &[MemberView]| CopiesView::of(status(2, 3), members, &[]);
        let mixed = view(&[node(0, None, 2), node(1, None, 1), node(2, None, 2)]);
        assert!(mixed.settings_differ);
        assert!(mixed.warnings[0].contains("min-copies: 1 on n1; 2 on n0 and n2."), "{mixed:?}");
        let unnamed = view(&[node(0, Some("x"), 2), node(1, None, 2)]);
        assert!(unnamed.settings_differ && unnamed.warnings[0].ends_with("Set --zone on n1."));
        assert!(!view(&[node(0, Some("x"), 1), node(1, None, 1)]).settings_differ);
        let down = MemberView { state: MemberState::Down, ..node(1, None, 1) };
        assert!(!view(&[node(0, Some("x"), 2), down]).settings_differ);
    }
}
