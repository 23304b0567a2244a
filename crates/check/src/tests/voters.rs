//! The findings about voters, and those that voters make needless.

use likewise_api::check::names::Name::{self, *};
use likewise_replica::cluster::copies::Storage;

use super::{cluster, facts, found, set_voters};
use crate::check;
use crate::survey::Survey;

fn with_copies(nodes: usize, copies: usize, voters: &str) -> Survey {
    let mut survey = cluster(nodes);
    set_voters(&mut survey.members, voters);
    for member in &mut survey.members {
        member.copies.as_mut().unwrap().min_copies = copies;
        facts(member).setup.expect_nodes = 3;
    }
    survey
}

fn in_zones(mut survey: Survey, zones: &str) -> Survey {
    for (member, zone) in survey.members.iter_mut().zip(zones.chars()) {
        member.copies.as_mut().unwrap().zone = Some(zone.to_string());
    }
    survey
}

/// Shard a has n0 to n2, and shard b has n3 to n5.
fn two_shards() -> Survey {
    let mut survey = cluster(6);
    survey.open_shards = vec!["a".to_owned(), "b".to_owned()];
    for (number, member) in survey.members.iter_mut().enumerate() {
        member.shard = Some(survey.open_shards[number / 3].clone());
    }
    set_voters(&mut survey.members[3..], "n3,n4,n5");
    survey
}

#[track_caller]
fn assert_says(survey: &Survey, name: Name, words: &str) {
    let findings = check(survey).findings;
    let says = findings.iter().any(|it| it.name == name && it.to_string().contains(words));
    assert!(says, "{findings:#?}");
}

#[test]
fn a_cluster_with_voters_may_have_any_size() {
    for (nodes, copies, voters, expected) in [
        (3, 1, "", vec![OneCopy]),
        (3, 1, "n0,n1,n2", vec![OneCopy]),
        (3, 3, "n0,n1,n2", vec![NoSpareZone]),
        (4, 2, "n0,n1,n2", vec![]),
        (30, 2, "n0,n1,n2", vec![]),
    ] {
        let survey = with_copies(nodes, copies, voters);
        assert_eq!(found(&survey), expected, "{nodes} nodes, {copies} copies, voters {voters:?}");
    }
}

#[test]
fn the_line_to_paste_keeps_the_voters_and_spreads_over_zones() {
    let line = r#"`voters = ["n0", "n1", "n2"]`"#;
    assert_says(&with_copies(3, 1, ""), OneCopy, line);
    assert_says(&in_zones(with_copies(5, 1, ""), "xxyyz"), OneCopy, r#"["n0", "n2", "n4"]"#);
    assert_says(&with_copies(2, 1, ""), OneCopy, r#"["n0", "n1", "THIRD-NODE"]"#);
    assert_says(&with_copies(4, 1, "n3"), OneCopy, r#"["n3", "n0", "n1"]"#);
    let mut survey = two_shards();
    set_voters(&mut survey.members[3..], "");
    survey.members.iter_mut().for_each(|member| member.copies.as_mut().unwrap().min_copies = 1);
    assert_says(&survey, OneCopy, r#"["n3", "n4", "n5"]` in shard b"#);
}

#[test]
fn expect_nodes_counts_only_without_voters() {
    for (expected_nodes, name) in [(1, NoExpectNodes), (5, NodesMissing)] {
        for (copies, voters, counts) in
            [(2, "n0,n1,n2", false), (1, "n0,n1,n2", true), (1, "", true)]
        {
            let mut survey = with_copies(3, copies, voters);
            facts(&mut survey.members[0]).setup.expect_nodes = expected_nodes;
            assert_eq!(check(&survey).has(name), counts, "{name:?}, {copies}, {voters:?}");
        }
    }
}

#[test]
fn the_running_voters_must_be_a_majority_with_one_to_spare() {
    for (voters, expected) in [
        ("n0", vec![NoSpareVoter]),
        ("n0,n1", vec![NoSpareVoter]),
        ("n0,n1,n2,n3,n4", vec![NodesMissing]),
        ("n0,n1,typo", vec![NodesMissing]),
    ] {
        assert_eq!(found(&with_copies(4, 2, voters)), expected, "{voters}");
    }
    let mut survey = cluster(6);
    survey.members[5].is_unreachable = true;
    assert_eq!(found(&survey), [NodeDown]);
    survey.members[2].is_unreachable = true;
    assert_says(&survey, NodeDown, "one more voter would stop writes");
    survey.members[1].is_unreachable = true;
    assert_says(&survey, NodeDown, "Writes are refused");
}

/// Stops the voter n2 cleanly.
fn stop_voter(survey: &mut Survey) {
    let stopped = survey.members.remove(2);
    survey.stopped.push(stopped.name);
}

#[test]
fn one_fault_of_a_voter_gives_one_finding_that_names_the_voter() {
    type Fault = fn(&mut Survey);
    let faults: [(Fault, Name, &str); 7] = [
        (stop_voter, NodesMissing, "The voter n2 has stopped."),
        (
            |survey| survey.members.retain(|member| member.name != "n2"),
            NodesMissing,
            "lacks the voter n2.",
        ),
        (|survey| survey.members[2].is_unreachable = true, NodeDown, "Start n2 with its data"),
        (
            |survey| facts(&mut survey.members[2]).has_vote = Some(false),
            NoSpareVoter,
            "n2 is not active",
        ),
        (
            |survey| {
                facts(&mut survey.members[2]).has_vote = Some(false);
                facts(&mut survey.members[2]).not_current = Some("joining".to_owned());
            },
            NotCurrent,
            "n2 is joining",
        ),
        (
            |survey| {
                survey.members[2].is_stalled = true;
                facts(&mut survey.members[2]).memory_percent = Some(100);
            },
            MemoryLow,
            "is used on n2",
        ),
        (
            |survey| survey.members[2].copies.as_mut().unwrap().storage = Storage::Disk,
            NoSyncs,
            "Restart n2 with --durability",
        ),
    ];
    for (fault, name, words) in faults {
        for mut survey in [cluster(3), cluster(5), two_shards()] {
            fault(&mut survey);
            assert_eq!(found(&survey), [name], "{words}");
            assert_says(&survey, name, words);
            assert!(check(&survey).copy_warnings().is_empty(), "{words}");
            let answer = check(&survey).into_answer(String::new(), String::new());
            assert_eq!(answer.findings[0].nodes, ["n2"]);
            let harm = &answer.findings[0].harm;
            assert!(harm.ends_with("The loss of one more voter would stop writes."), "{harm}");
            let failover = answer.questions.iter().find(|it| it.name == "failover").unwrap();
            assert!(!failover.answer.starts_with("Yes"), "{words}");
        }
    }
}

#[test]
fn the_fault_of_one_voter_does_not_hide_that_another_has_no_vote() {
    let mut survey = cluster(3);
    stop_voter(&mut survey);
    facts(&mut survey.members[1]).has_vote = Some(false);
    assert_eq!(found(&survey), [NodesMissing, NoSpareVoter]);
    assert_says(&survey, NoSpareVoter, "n1 is not active. Writes are refused.");
}

#[test]
fn a_misspelt_voter_gives_one_finding_although_the_other_voters_wait_for_it() {
    let mut survey = cluster(3);
    set_voters(&mut survey.members, "n0,n1,m2");
    survey.members[..2].iter_mut().for_each(|member| facts(member).has_vote = Some(false));
    assert_eq!(found(&survey), [NodesMissing]);
    assert_says(&survey, NodesMissing, "voters.md#undoing-a-mistake");
}

#[test]
fn a_name_has_its_vote_while_one_of_two_nodes_with_that_name_votes() {
    let mut survey = cluster(4);
    survey.members[3].name = "n2".to_owned();
    facts(&mut survey.members[2]).has_vote = Some(false);
    assert_eq!(found(&survey), [SameName]);
}

#[test]
fn each_shard_has_its_own_voters() {
    let mut survey = two_shards();
    assert_eq!(found(&survey), []);
    set_voters(&mut survey.members[5..], "n3,n4,n6");
    assert_eq!(found(&survey), [VotersDiffer]);
    assert_says(&survey, VotersDiffer, "n3,n4,n6 on n5");
    set_voters(&mut survey.members[3..], "n0,n1,n2");
    assert_eq!(found(&survey), [NodesMissing]);
    assert_says(&survey, NodesMissing, "Shard b lacks the voters n0, n1 and n2.");
    assert_says(&survey, NodesMissing, "Writes are refused.");
}

#[test]
fn no_zone_may_have_the_voters_that_a_majority_needs() {
    assert_eq!(found(&in_zones(cluster(5), "xyzxx")), []);
    assert_eq!(found(&in_zones(with_copies(5, 2, "n0,n1,n2,n3,n4"), "xxyyz")), []);
    for survey in [in_zones(cluster(3), "xxy"), in_zones(cluster(5), "xxyzw")] {
        assert_eq!(found(&survey), [NoSpareZone]);
        assert_says(&survey, NoSpareZone, "The voters n0 and n1 share the zone x.");
    }
}

#[test]
fn a_move_is_a_finding_only_with_one_copy() {
    for (copies, voters, is_finding) in [(2, "n0,n1,n2", false), (1, "", true)] {
        let mut survey = with_copies(3, copies, voters);
        facts(&mut survey.members[0]).is_moving = true;
        assert_eq!(check(&survey).has(MoveInProgress), is_finding);
    }
}

#[test]
fn a_lost_shard_has_its_own_remedy() {
    let mut survey = two_shards();
    for member in &mut survey.members[3..] {
        facts(member).not_current = Some("joining".to_owned());
        facts(member).setup.is_shard_lost = true;
    }
    assert_eq!(found(&survey), [ShardLost]);
    assert_says(&survey, ShardLost, "`likewise shard open b --empty`");
    assert!(check(&survey).copy_warnings()[0].contains("--empty"));
}
