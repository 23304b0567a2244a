//! The verdict where there are shards. Only the nodes of one shard can be in sync with each other. Of the other shards, a
//! node knows whether it can reach them.

use likewise_replica::cluster::health::Health;

use super::{Groups, MemberView, SyncState, Verdict, health_sentences, listed, name};
use crate::cluster::ShardView;

/// The verdict on these members, of which the first one is this node, and on all shards.
pub(super) fn verdict(members: &[MemberView], shards: &[ShardView]) -> Verdict {
    let (me, others) = members.split_first().expect("a node is a member of its cluster");
    let own = me.shard.as_deref().expect("each node is of a shard");
    let lost = shards.iter().filter(|shard| !shard.is_reachable);
    let lost: Vec<&str> = lost.map(|shard| shard.name.as_str()).collect();
    let states = members.iter().filter_map(|member| member.sync);
    let sync = states.chain((!lost.is_empty()).then_some(SyncState::Unreachable)).max();
    let sync = sync.unwrap_or(SyncState::InSync);
    if lost.len() + 1 == shards.len() && are_all_unreachable(others) {
        let name = name(me);
        let sentence = format!(
            "{name} can't reach any other node: only posts of shard {own} can be read or liked here."
        );
        return Verdict { sync, sentence };
    }
    let mut sentences: Vec<String> = posts_out_of_reach(&lost).into_iter().collect();
    if me.health == Some(Health::Behind) {
        sentences.extend(health_sentences(&[me]));
    } else if me.sync == Some(SyncState::CatchingUp) {
        sentences.push(format!("{} is catching up with shard {own}.", name(me)));
    } else {
        // That a shard is lost says more than the names of its nodes.
        let is_told = |shard: &String| lost.contains(&shard.as_str());
        let groups =
            Groups::of(others.iter().filter(|node| !node.shard.as_ref().is_some_and(is_told)));
        sentences.extend(groups.problems());
        let of_own =
            others.iter().filter(|node| node.sync.is_some() && node.shard == me.shard).count();
        match (groups.in_sync.len(), of_own) {
            (0, 0) if sentences.is_empty() => {
                sentences.push(format!("Shard {own} has one node. Add another to replicate."));
            }
            (0, _) => {}
            (1, 1) => sentences.push(format!("Both nodes of shard {own} are in sync.")),
            (in_sync, all) => {
                let (which, in_sync) =
                    (if in_sync == all { "All" } else { "The other" }, in_sync + 1);
                sentences.push(format!("{which} {in_sync} nodes of shard {own} are in sync."));
            }
        }
    }
    if lost.is_empty() {
        sentences.push("All shards can be reached.".to_owned());
    }
    Verdict { sync, sentence: sentences.join(" ") }
}

/// Whether there are several other nodes, all of them out of reach.
fn are_all_unreachable(others: &[MemberView]) -> bool {
    let mut states = others.iter().filter_map(|member| member.sync);
    states.clone().count() > 1 && states.all(|state| state == SyncState::Unreachable)
}

/// What the loss of these shards means; `None` if there are none.
fn posts_out_of_reach(shards: &[&str]) -> Option<String> {
    let (noun, whose) = match shards {
        [] => return None,
        [_] => ("Shard", "its"),
        _ => ("Shards", "their"),
    };
    let names = listed(shards.iter().map(|&name| name.to_owned()));
    Some(format!("{noun} {names} can't be reached: {whose} posts can't be read or liked here."))
}

#[cfg(test)]
mod tests {
    use super::super::tests::member;
    use super::*;
    use SyncState::{CatchingUp, InSync, Reachable, Unreachable, Waiting};

    /// Another member: its shard, or "" before the first link, and how it is.
    type Other = (&'static str, SyncState);

    /// The other members, the shards that can't be reached, and what node n0 of shard a says.
    type Case = (&'static [Other], &'static [&'static str], SyncState, &'static str);

    const CASES: [Case; 12] = [
        (
            &[("a", InSync), ("b", Reachable), ("c", Reachable)],
            &[],
            InSync,
            "Both nodes of shard a are in sync. All shards can be reached.",
        ),
        (
            &[("a", InSync), ("a", InSync), ("b", Reachable), ("c", Reachable)],
            &[],
            InSync,
            "All 3 nodes of shard a are in sync. All shards can be reached.",
        ),
        (
            &[("b", Reachable), ("c", Reachable)],
            &[],
            InSync,
            "Shard a has one node. Add another to replicate. All shards can be reached.",
        ),
        (
            &[("a", InSync), ("b", Reachable), ("b", Unreachable), ("c", Reachable)],
            &[],
            Unreachable,
            "Can't reach n3. Both nodes of shard a are in sync. All shards can be reached.",
        ),
        (
            &[("a", InSync), ("a", Unreachable), ("b", Reachable), ("c", Reachable)],
            &[],
            Unreachable,
            "Can't reach n2. The other 2 nodes of shard a are in sync. All shards can be reached.",
        ),
        (
            &[("a", InSync), ("b", Reachable), ("c", Reachable), ("", Waiting)],
            &[],
            Waiting,
            "Waiting for n4 to report. Both nodes of shard a are in sync. All shards can be reached.",
        ),
        (
            &[("a", CatchingUp), ("b", Reachable), ("c", Reachable)],
            &[],
            CatchingUp,
            "n1 is catching up, about 1,200 changes behind. All shards can be reached.",
        ),
        (
            &[("a", InSync), ("b", Unreachable), ("b", Unreachable), ("c", Reachable)],
            &["b"],
            Unreachable,
            "Shard b can't be reached: its posts can't be read or liked here. Both nodes of shard a are in sync.",
        ),
        (
            &[("a", InSync), ("b", Waiting), ("c", Reachable)],
            &["b"],
            Unreachable,
            "Shard b can't be reached: its posts can't be read or liked here. Both nodes of shard a are in sync.",
        ),
        (
            &[("a", CatchingUp), ("b", Unreachable), ("c", Reachable), ("c", Unreachable)],
            &["b"],
            Unreachable,
            "Shard b can't be reached: its posts can't be read or liked here. n1 is catching up, about 1,200 changes behind. \
             Can't reach n4.",
        ),
        // No node of these shards has ever been there.
        (
            &[],
            &["b", "c"],
            Unreachable,
            "Shards b and c can't be reached: their posts can't be read or liked here.",
        ),
        (
            &[("a", Unreachable), ("b", Unreachable), ("c", Unreachable)],
            &["b", "c"],
            Unreachable,
            "n0 can't reach any other node: only posts of shard a can be read or liked here.",
        ),
    ];

    fn verdict_on(others: &[Other], lost: &[&str], of_me: SyncState) -> Verdict {
        let shard = |name: &str| (!name.is_empty()).then(|| name.to_owned());
        let me = MemberView { shard: shard("a"), ..member(0, Some(of_me), None) };
        let others = (1..).zip(others).map(|(number, &(name, sync))| {
            let missing = (sync == CatchingUp).then_some(1_234);
            MemberView { shard: shard(name), ..member(number, Some(sync), missing) }
        });
        let members: Vec<_> = [me].into_iter().chain(others).collect();
        let shards = ["a", "b", "c"].map(|name| ShardView {
            name: name.to_owned(),
            is_reachable: !lost.contains(&name),
            slots: 341,
            forwarded: None,
        });
        Verdict::of(&members, &shards)
    }

    #[test]
    fn a_lost_shard_comes_before_nodes_that_differ_and_nodes_that_are_away() {
        for (others, lost, sync, sentence) in CASES {
            let expected = Verdict { sync, sentence: sentence.to_owned() };
            assert_eq!(verdict_on(others, lost, InSync), expected, "{others:?}");
        }
    }

    #[test]
    fn a_node_catches_up_with_its_shard() {
        let verdict = verdict_on(&[("a", Waiting), ("b", Reachable)], &["c"], CatchingUp);
        let expected = "Shard c can't be reached: its posts can't be read or liked here. n0 is catching up with shard a.";
        assert_eq!(verdict.sentence, expected);
        assert_eq!(verdict.sync, Unreachable);
    }
}
