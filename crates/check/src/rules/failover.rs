//! Does the service survive a node failure?

use likewise_api::check::names::{Name, Question};
use likewise_replica::cluster::copies::count_zones;

use super::Texts;
use crate::report::{Effect, Report};
use crate::survey::{Member, Shard, Survey, group};

mod causes;

/// The `--expect-nodes` that a larger shard needs at least, unless its writes wait for voters.
const EXPECTED_NODES: usize = 3;

pub(crate) fn judge(survey: &Survey, report: &mut Report) {
    let shards = survey.shards();
    for shard in &shards {
        match common_zone(shard) {
            Some(zone) => find_one_zone(shard, zone, report),
            None => find_no_spare_zone(shard, survey, report),
        }
        find_no_spare_voter(shard, survey, report);
        find_too_few_expected(shard, report);
    }
    find_missing_zones(survey, report);
    let weakness = if report.findings.iter().any(|finding| finding.effect.is_some()) {
        Some("No, not until all nodes work again.")
    } else if survey.is_single_node() {
        Some("No, there is only one node.")
    } else {
        shards.iter().any(|shard| shard.running().count() < 2).then_some("Not in every shard.")
    };
    report.answer(Question::Failover, weakness.unwrap_or("Yes, the other nodes keep serving."));
    if weakness.is_some() {
        report.notes.insert(Question::Failover);
    }
    if !survey.is_single_node() {
        let text = "Whether the machines of the nodes can fail together.";
        report.unknown.push((Question::Failover, text.to_owned()));
    }
}

/// The zone of all members, if the shard has several members and only one zone.
fn common_zone<'a>(shard: &Shard<'a>) -> Option<&'a str> {
    let (first, others) = shard.members.split_first()?;
    let is_common = !others.is_empty() && others.iter().all(|other| other.zone() == first.zone());
    first.zone().filter(|_| is_common)
}

fn find_one_zone(shard: &Shard<'_>, zone: &str, report: &mut Report) {
    report.find(Name::OneZone, &shard.members, |nodes| Texts {
        problem: format!("{nodes} have the same zone, {zone}."),
        harm: "The nodes of one zone count as one copy, so all writes are refused, unless --min-copies is 1.",
        remedy: "Restart the nodes with a different --zone each. If the machines are in one place, leave --zone out.".to_owned(),
    });
}

fn find_no_spare_zone(shard: &Shard<'_>, survey: &Survey, report: &mut Report) {
    let wanted = shard.min_copies();
    let zones = usable_zones(shard, wanted);
    if zones >= wanted
        && let Some((zone, voters)) = crowded_zone(shard)
    {
        return find_crowded_zone(zone, &voters, report);
    }
    if wanted == 1 || zones > wanted {
        return;
    }
    let (reached, effect) = if zones == wanted {
        (format!("the {wanted}"), Effect::NoSpareZone)
    } else {
        (format!("{zones} of the {wanted}"), Effect::WritesFail)
    };
    let faulty = shard.members.iter().filter(|member| member.stores_no_copies());
    let mut absent: Vec<&str> = faulty.map(|member| member.name.as_str()).collect();
    absent.extend(survey.missing_voters(shard));
    let unexplained = report.add_to_causes(&absent, effect);
    // Whether the settings leave a spare zone shows only when all nodes work.
    if !absent.is_empty() && unexplained.is_empty() {
        return;
    }
    report.find(Name::NoSpareZone, &shard.members, |nodes| Texts {
        problem: format!(
            "{} ({nodes}) can use only {reached} zones that min-copies asks for.",
            shard.subject()
        ),
        harm: effect.text(),
        remedy: "Start, reconnect or repair the unhealthy nodes. Three nodes need three different values of \
                 --zone, or none, and no --min-copies above 2.".to_owned(),
    });
}

/// A zone with several voters, without which the other voters are no majority.
fn crowded_zone<'a>(shard: &Shard<'a>) -> Option<(&'a str, Vec<&'a Member>)> {
    let names = shard.voters();
    let voters = shard.running().filter(|member| names.contains(&member.name));
    let mut zones = group(voters, Member::zone).into_iter().filter(|_| shard.counts_voters());
    zones.find(|(_, voters)| voters.len() > 1 && voters.len() * 2 >= names.len())
}

fn find_crowded_zone(zone: &str, voters: &[&Member], report: &mut Report) {
    report.find(Name::NoSpareZone, voters, |nodes| Texts {
        problem: format!("The voters {nodes} share the zone {zone}."),
        harm: "The loss of that zone would stop writes, because the other voters are no majority.",
        remedy: "Give the voters different values of --zone, and run them in these places. Or name nodes of other zones in \
                 --voters (see docs/operating/voters.md#zones).".to_owned(),
    });
}

/// The zones that can store the writes of a shard. The result is below `wanted` only if no node takes writes.
fn usable_zones(shard: &Shard<'_>, wanted: usize) -> usize {
    let storing = shard.running().filter(|member| !member.is_stalled);
    let existing = count_zones(storing.clone().filter_map(|member| member.copies.as_ref()));
    let facts = storing.filter_map(|member| member.facts.as_ref());
    let of_best_node = facts.clone().map(|facts| facts.zones).max().unwrap_or(existing);
    // A node may reach fewer zones than its peers do, if only one line is cut. A node that is not current has its own finding.
    let current = facts.filter(|facts| facts.not_current.is_none());
    let of_worst_node = current.map(|facts| facts.zones).min().unwrap_or(existing);
    of_worst_node.min(existing).max(wanted).min(of_best_node)
}

fn find_too_few_expected(shard: &Shard<'_>, report: &mut Report) {
    let needed = shard.members.len().min(EXPECTED_NODES);
    let expects_too_few =
        |member: &&Member| member.expect_nodes().is_some_and(|nodes| nodes < needed);
    let members: Vec<&Member> = shard.running().filter(expects_too_few).collect();
    report.find(Name::NoExpectNodes, &members, |nodes| Texts {
        problem: format!("--expect-nodes is missing or below {needed} on {nodes}."),
        harm: "A node that has lost its disk may serve before it has all likes again.",
        remedy: format!("Restart {nodes} with --expect-nodes {needed}."),
    });
}

fn find_missing_zones(survey: &Survey, report: &mut Report) {
    let known = survey.running().filter(|member| member.copies.is_some());
    let (with_zone, without_zone): (Vec<_>, Vec<_>) =
        known.partition(|member| member.zone().is_some());
    if with_zone.is_empty() || survey.running().all(|member| member.min_copies() <= Some(1)) {
        return;
    }
    report.find(Name::ZoneMissing, &without_zone, |nodes| Texts {
        problem: "Only some nodes have a zone.".to_owned(),
        harm: "Two copies of a write may be in the same place.",
        remedy: format!("Set --zone on {nodes}."),
    });
}

fn find_no_spare_voter(shard: &Shard<'_>, survey: &Survey, report: &mut Report) {
    let voters = shard.voters();
    let absent: Vec<&str> =
        voters.iter().map(String::as_str).filter(|voter| !shard.has_vote_of(voter)).collect();
    let votes = voters.len() - absent.len();
    let majority = voters.len() / 2 + 1;
    let is_alone = matches!(shard.members[..], [member] if voters == [member.name.as_str()]);
    if voters.is_empty() || is_alone || votes > majority {
        return;
    }
    let effect = match (shard.counts_voters(), votes == majority) {
        (true, true) => Effect::NoSpareVoter,
        (true, false) => Effect::WritesFail,
        (false, true) => Effect::NoSpareForQuorum,
        (false, false) => Effect::QuorumFails,
    };
    if absent.is_empty() {
        return report.find(Name::NoSpareVoter, &shard.running().collect::<Vec<_>>(), |nodes| Texts {
            problem: format!(
                "{} ({nodes}) has only the voters {}, and a majority is {majority}.",
                shard.subject(),
                voters.join(",")
            ),
            harm: effect.text(),
            remedy: "Name at least three nodes in --voters (see docs/operating/voters.md#changing-the-list). Other nodes \
                     can't stand in for a voter.".to_owned(),
        });
    }
    let unexplained = report.add_to_causes(&absent, effect);
    // Without any active voter, the others wait for those that are missing, as after a misspelt name.
    if votes == 0 && !survey.missing_voters(shard).is_empty() {
        return;
    }
    for voter in unexplained {
        report.find_by_names(Name::NoSpareVoter, vec![voter.to_owned()], |name| Texts {
            problem: format!("The voter {name} is not active."),
            harm: effect.text(),
            remedy: format!(
                "Keep all voters running until {name} has copied their likes. If {name} does not become active, see \
                 docs/operating/alerts.md#too-few-voters-answer."
            ),
        });
    }
}
