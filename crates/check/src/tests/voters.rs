//! The findings about voters, and those that voters make needless.

use likewise_api::check::names::Name::{self, *};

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
        ("n0,n1,typo", vec![NodesMissing, NoSpareVoter]),
    ] {
        assert_eq!(found(&with_copies(4, 2, voters)), expected, "{voters}");
    }
    let mut survey = cluster(6);
    survey.members[5].is_unreachable = true;
    assert_eq!(found(&survey), [NodeDown]);
    survey.members[2].is_unreachable = true;
    assert_says(&survey, NoSpareVoter, "one more voter would stop writes");
    survey.members[1].is_unreachable = true;
    assert_says(&survey, NoSpareVoter, "Writes are refused");
}

#[test]
fn each_shard_has_its_own_voters() {
    let mut survey = two_shards();
    assert_eq!(found(&survey), []);
    set_voters(&mut survey.members[5..], "n3,n4,n6");
    assert_eq!(found(&survey), [VotersDiffer]);
    assert_says(&survey, VotersDiffer, "n3,n4,n6 on n5");
    set_voters(&mut survey.members[3..], "n0,n1,n2");
    assert_eq!(found(&survey), [NodesMissing, NoSpareVoter]);
    assert_says(&survey, NoSpareVoter, "Shard b (n3, n4 and n5) can use 0 of");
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
