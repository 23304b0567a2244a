//! Are all nodes healthy?

use likewise_api::check::names::{Name, Question};
use likewise_api::wording::counted;

use super::{Texts, safe_restart, values_on};
use crate::facts::Facts;
use crate::report::{Finding, Report};
use crate::survey::{Member, Shard, Survey};

/// The seconds by which clocks may differ. A clock seems late by the time that its message has taken, so a lower limit
/// would cause false findings on a busy link.
const CLOCK_DIFFERENCE_MAX: u64 = 10;

/// What keeps running nodes apart.
const CHECK_NETWORK: &str = "check that the cluster port is open for TCP and UDP, and that the nodes have the same \
                             cluster key, the same --cluster-name and the right time";

pub(crate) fn judge(survey: &Survey, report: &mut Report) {
    find_unreachable(survey, report);
    for shard in survey.shards() {
        find_missing(&shard, survey, report);
        find_lost_shard(&shard, report);
    }
    if !survey.silent_seeds.is_empty() {
        find_silent_seeds(survey, report);
    }
    find_sick(survey, report);
    find_same_names(survey, report);
    find_mixed_releases(survey, report);
    find_wrong_clocks(survey, report);
    let answer = match survey.members.len() {
        1 => "Yes, the only node is healthy.".to_owned(),
        nodes => format!("Yes, all {nodes} nodes are healthy."),
    };
    report.answer(Question::Nodes, answer);
}

/// A further sentence for a finding about absent nodes. Anyone can send a packet, so a failed contact is no finding itself.
fn likely_cause(survey: &Survey) -> String {
    let sentence = |(address, cause): &(_, _)| {
        format!(" The last contact that failed was with {address}: {cause}.")
    };
    survey.failed_contact.as_ref().map(sentence).unwrap_or_default()
}

fn find_unreachable(survey: &Survey, report: &mut Report) {
    for member in survey.members.iter().filter(|member| member.is_unreachable) {
        let has_failed_last = survey
            .failed_contact
            .as_ref()
            .is_some_and(|(address, _)| member.address == Some(*address));
        let cause = if has_failed_last { likely_cause(survey) } else { String::new() };
        let has_posts =
            member.shard.as_ref().is_some_and(|shard| survey.open_shards.contains(shard));
        let is_shard_lost = has_posts && survey.running().all(|other| other.shard != member.shard);
        let is_listed = |other: &Member| other.voters().is_some_and(|it| it.contains(&member.name));
        let has_successor = survey.running().any(|other| other.name == member.name);
        let is_voter = survey.running().any(is_listed) && !has_successor;
        report.find(Name::NodeDown, &[member], |nodes| Texts {
            problem: format!("{nodes} is down, or can't be reached.{cause}"),
            harm: if is_shard_lost {
                "No other node of its shard answers, so the posts of that shard can't be read or liked. Keep its data folder."
            } else {
                "The node does not serve clients, or store copies of new likes."
            },
            remedy: if is_voter {
                start_voter(nodes)
            } else {
                format!(
                    "Start {nodes}. If it runs, {CHECK_NETWORK}. Keep its data folder, which may have the only copy of \
                     some likes. If its disk is lost, replace the disk (see docs/operating/alerts.md#a-node-is-down). Run \
                     `likewise forget {}` only if the disk is lost and no node will take its place.",
                    member.id
                )
            },
        });
    }
}

/// The remedy for a voter that has stopped or crashed. No other node can take its place.
fn start_voter(name: &str) -> String {
    format!(
        "Start {name} with its data folder. If {name} already runs or can't start, see \
         docs/operating/alerts.md#a-node-is-down."
    )
}

/// A node that has stopped cleanly is no member any more, so only `--voters` or `--expect-nodes` shows that it is missing.
fn find_missing(shard: &Shard<'_>, survey: &Survey, report: &mut Report) {
    if shard.members.is_empty() {
        report.findings.push(Finding {
            name: Name::NodesMissing,
            nodes: Vec::new(),
            problem: format!("{} has posts, but no node.{}", shard.subject(), likely_cause(survey)),
            harm: "Clients can't read or like these posts.",
            effect: None,
            remedy: "Start the nodes of the shard with their data folders.".to_owned(),
        });
    }
    if !survey.silent_seeds.is_empty() {
        return;
    }
    let missing_voters = survey.missing_voters(shard);
    if shard.counts_voters() || !missing_voters.is_empty() {
        return find_missing_voters(&missing_voters, shard, survey, report);
    }
    let expected = shard.running().filter_map(Member::expect_nodes).max().unwrap_or(0);
    if shard.members.len() >= expected {
        return;
    }
    report.find(Name::NodesMissing, &shard.members, |nodes| Texts {
        problem: format!(
            "{} has only {} ({nodes}), but --expect-nodes is {expected}.{}",
            shard.subject(),
            counted(shard.members.len() as u64, "node"),
            likely_cause(survey)
        ),
        harm: "A new node serves no likes until the missing nodes are there.",
        remedy: format!(
            "Start the missing nodes with --join. If they run, {CHECK_NETWORK}. If you want fewer nodes, lower --expect-nodes."
        ),
    });
}

fn find_missing_voters(voters: &[&str], shard: &Shard<'_>, survey: &Survey, report: &mut Report) {
    let harm = "A voter confirms no writes while it is away.";
    let (stopped, unknown): (Vec<String>, Vec<String>) =
        voters.iter().map(ToString::to_string).partition(|voter| survey.stopped.contains(voter));
    for voter in stopped {
        report.find_by_names(Name::NodesMissing, vec![voter], |name| Texts {
            problem: format!("The voter {name} has stopped.{}", likely_cause(survey)),
            harm,
            remedy: start_voter(name),
        });
    }
    let noun = if unknown.len() == 1 { "voter" } else { "voters" };
    report.find_by_names(Name::NodesMissing, unknown, |names| Texts {
        problem: format!("{} lacks the {noun} {names}.{}", shard.subject(), likely_cause(survey)),
        harm,
        remedy: format!(
            "Start the missing nodes with these names, and with --join. If they run, compare their --name with --voters, and \
             {CHECK_NETWORK}. To go back to an earlier list, see docs/operating/voters.md#undoing-a-mistake."
        ),
    });
}

fn find_lost_shard(shard: &Shard<'_>, report: &mut Report) {
    let Some(name) = shard.name else { return };
    let is_waiting =
        |member: &&Member| member.facts.as_ref().is_some_and(|it| it.setup.is_shard_lost);
    let waiting: Vec<&Member> = shard.running().filter(is_waiting).collect();
    report.find(Name::ShardLost, &waiting, |nodes| Texts {
        problem: format!("Shard {name} waits, because its voters have all returned without likes ({nodes})."),
        harm: "Clients can't read or like the posts of this shard.",
        remedy: format!(
            "Bring back the data folders of the voters. If they are lost, keep clients away, run \
             `likewise shard open {name} --empty` at a node of another shard, and restore a backup (see \
             docs/operating/alerts.md#a-shard-cant-be-reached)."
        ),
    });
}

fn find_silent_seeds(survey: &Survey, report: &mut Report) {
    let seeds = survey.silent_seeds.join(",");
    report.find(Name::JoinUnanswered, &survey.running().collect::<Vec<_>>(), |nodes| Texts {
        problem: format!("{nodes} has found no peer at --join {seeds}.{}", likely_cause(survey)),
        harm: "The node gets no likes from the cluster, and gives none to it.",
        remedy: format!(
            "Start the other nodes, and put their --cluster addresses into --join. If that is done, {CHECK_NETWORK}."
        ),
    });
}

fn find_sick(survey: &Survey, report: &mut Report) {
    report.find(Name::NotWritable, &survey.with(Facts::is_mended_by_restart), |nodes| Texts {
        problem: format!("{nodes} can't store likes: the data folder is gone."),
        harm: "Clicks fail there.",
        remedy: safe_restart(nodes),
    });
    let cause_of = |member: &Member| match &member.facts {
        Some(facts) if facts.is_mended_by_restart() => None,
        Some(facts) => facts.not_writable.clone(),
        None => member.is_stalled.then(|| "the disk or the memory takes no likes".to_owned()),
    };
    for (cause, members) in survey.grouped_by(cause_of) {
        report.find(Name::NotWritable, &members, |nodes| Texts {
            problem: format!("{nodes} can't store likes: {cause}."),
            harm: "Clicks fail there.",
            remedy: "If the disk is full, make room on it. Otherwise leave the node running, and save its likes \
                     before you repair anything (see docs/operating/alerts.md). Keep the data folder, because it may \
                     have the only copy of some likes.".to_owned(),
        });
    }
    // A node that can't write, or whose shard is lost, has a finding with a better remedy.
    let health_of = |member: &Member| {
        let facts = member.facts.as_ref()?;
        let has_finding = facts.not_writable.is_some() || facts.setup.is_shard_lost;
        facts.not_current.clone().filter(|_| !has_finding)
    };
    for (health, members) in survey.grouped_by(health_of) {
        report.find(Name::NotCurrent, &members, |nodes| Texts {
            problem: format!("The state of {nodes} is {health}."),
            harm: "Reads fail there, or may be old.",
            remedy: "Fix the other findings about nodes, memory and disk space, and wait. `likewise members` shows the progress.".to_owned(),
        });
    }
}

fn find_same_names(survey: &Survey, report: &mut Report) {
    let by_name = survey.grouped_by(|member| Some(&member.name));
    for (name, members) in by_name.iter().filter(|(_, members)| members.len() > 1) {
        report.find(Name::SameName, members, |_| Texts {
            problem: format!("{} running nodes have the name {name}.", members.len()),
            harm: "The cluster can mistake one of them for the replacement of the other.",
            remedy: "A data folder keeps its name. So add a node with another --name to the shard of one of them. When \
                     `likewise members` at the new node shows it in sync, stop the old node with `likewise leave`.".to_owned(),
        });
    }
}

fn find_mixed_releases(survey: &Survey, report: &mut Report) {
    let by_release = survey.grouped_by(|member| member.release.as_ref());
    if by_release.len() > 1 {
        let members: Vec<&Member> = by_release.values().flatten().copied().collect();
        report.find(Name::MixedReleases, &members, |_| Texts {
            problem: format!("The nodes run different releases: {}.", values_on(&by_release)),
            harm: "The older nodes lack bug fixes, and the next release will refuse to link with them.",
            remedy: "Finish the update: restart the older nodes with the newer release, one by one.".to_owned(),
        });
    }
}

/// The median clock counts as right, so that a node with a wrong clock does not blame its peers.
fn find_wrong_clocks(survey: &Survey, report: &mut Report) {
    let mut clocks: Vec<(i64, &Member)> =
        survey.running().filter_map(|member| Some((member.clock_lead?, member))).collect();
    clocks.sort_by_key(|&(lead, _)| lead);
    let Some(&(median, reference)) = clocks.get(clocks.len() / 2) else { return };
    for (lead, member) in clocks {
        let difference = lead.abs_diff(median);
        if difference <= CLOCK_DIFFERENCE_MAX {
            continue;
        }
        let direction = if lead > median { "ahead of" } else { "behind" };
        report.find(Name::ClocksDiffer, &[member], |nodes| Texts {
            problem: format!(
                "The clock of {nodes} is {difference} s {direction} that of {}.",
                reference.name
            ),
            harm: "Likes get wrong times, and from 60 s on, nodes with a cluster key can't find each other.",
            remedy: "Synchronize the clocks of all machines, for example with NTP.".to_owned(),
        });
    }
}
