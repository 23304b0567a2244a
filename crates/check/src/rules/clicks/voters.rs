//! Do all nodes of a shard have one list of voters? A click learns of the previous one only if the two have a node in common.

use likewise_api::check::names::Name;

use crate::report::Report;
use crate::rules::{Texts, values_on};
use crate::survey::{Member, Shard, group};

/// What a proposed list has in place of the nodes that don't exist yet. Its length is that of such a list.
const PLACEHOLDERS: [&str; 3] = ["FIRST-NODE", "SECOND-NODE", "THIRD-NODE"];

pub(super) fn find_different_lists(shard: &Shard<'_>, report: &mut Report) {
    let by_list = group(shard.running(), Member::voters);
    if by_list.len() < 2 {
        return;
    }
    let lists = by_list.iter().map(|(voters, members)| {
        let list = if voters.is_empty() { "none".to_owned() } else { voters.join(",") };
        (list, members)
    });
    let members: Vec<&Member> = shard.running().filter(|member| member.facts.is_some()).collect();
    report.find(Name::VotersDiffer, &members, |_| Texts {
        problem: format!("{} has different lists of voters: {}.", shard.subject(), values_on(lists)),
        harm: "A voter confirms no writes of a node with another list, so writes can stop. A node without voters can lose unlikes.",
        remedy: "Restart the nodes one by one with the same --voters, or with one list for each shard (see \
                 docs/operating/voters.md#changing-the-list).".to_owned(),
    });
}

/// The setting `voters` for each of these shards, as a part of a sentence.
pub(super) fn lines_to_paste(shards: &[Shard<'_>]) -> String {
    let lines = shards.iter().map(|shard| {
        let place = shard.name.map(|name| format!(" in shard {name}")).unwrap_or_default();
        format!("`voters = {:?}`{place}", proposed_voters(shard))
    });
    lines.collect::<Vec<_>>().join(" and ")
}

/// The present voters, and as many further members as a list needs. Members in other zones come first.
fn proposed_voters<'a>(shard: &Shard<'a>) -> Vec<&'a str> {
    let mut names: Vec<&str> = shard.voters().iter().map(String::as_str).collect();
    while let Some(placeholder) = PLACEHOLDERS.get(names.len()) {
        let (chosen, others): (Vec<&Member>, Vec<&Member>) =
            shard.members.iter().partition(|member| names.contains(&member.name.as_str()));
        let is_taken = |zone| chosen.iter().any(|voter| voter.zone() == Some(zone));
        let next = others.into_iter().min_by_key(|member| member.zone().is_some_and(is_taken));
        names.push(next.map_or(placeholder, |member| &member.name));
    }
    names
}
