//! The rules at their limits, and in cases that real nodes take too long to reach. `verify/processes` has the table of slips.

use std::time::Duration;

use likewise_api::check::names::Name::{self, *};
use likewise_replica::cluster::copies::{CopySettings, Storage};

use crate::check;
use crate::facts::{BACKUP_AGE_MAX, BackupTrouble, Facts, OwnBackup, Shared};
use crate::survey::{Member, Survey};

mod voters;

/// Nodes whose first three are the voters.
fn cluster(nodes: usize) -> Survey {
    let member = |number| Member {
        name: format!("n{number}"),
        release: Some("0.7.0".to_owned()),
        uptime: Some(BACKUP_AGE_MAX),
        copies: Some(CopySettings { zone: None, min_copies: 2, storage: Storage::SyncedDisk }),
        clock_lead: Some(0),
        facts: Some(Facts {
            zones: nodes,
            has_served_backup: number == 0,
            memory_percent: Some(10),
            ..Facts::default()
        }),
        ..Member::default()
    };
    let mut survey = Survey { members: (0..nodes).map(member).collect(), ..Survey::default() };
    set_voters(&mut survey.members, if nodes == 1 { "n0" } else { "n0,n1,n2" });
    survey
}

fn set_voters(members: &mut [Member], list: &str) {
    for member in members {
        facts(member).setup.voters = list.split_terminator(',').map(str::to_owned).collect();
    }
}

fn facts(member: &mut Member) -> &mut Facts {
    member.facts.as_mut().unwrap()
}

fn found(survey: &Survey) -> Vec<Name> {
    check(survey).findings.iter().map(|finding| finding.name).collect()
}

/// The findings of three nodes after a change to the first one.
fn found_after(change: impl FnOnce(&mut Member)) -> Vec<Name> {
    let mut survey = cluster(3);
    change(&mut survey.members[0]);
    found(&survey)
}

fn states(survey: &Survey) -> Vec<String> {
    let answer = check(survey).into_answer(String::new(), String::new());
    answer.questions.into_iter().map(|question| question.state).collect()
}

#[test]
fn each_limit_is_where_the_manual_says() {
    let memory = |percent| found_after(|node| facts(node).memory_percent = Some(percent));
    assert_eq!([memory(80), memory(81)], [vec![], vec![MemoryLow]]);
    let certificate = |days| found_after(|node| facts(node).setup.certificate_days = Some(days));
    assert_eq!(
        [14, 13, -1].map(certificate),
        [vec![], vec![CertificateEnds], vec![CertificateEnds]]
    );
    let clock = |lead| found_after(|node| node.clock_lead = Some(lead));
    assert_eq!([10, 11, -11].map(clock), [vec![], vec![ClocksDiffer], vec![ClocksDiffer]]);
    let disk = |free| {
        found_after(|node| {
            facts(node).snapshot_mib = 100;
            facts(node).setup.disk_free_mib = Some(free);
        })
    };
    assert_eq!([disk(456), disk(455)], [vec![], vec![DiskLow]]);
}

#[test]
fn a_zone_is_no_spare_if_it_is_cut_off_from_one_node() {
    assert_eq!(found_after(|node| facts(node).zones = 2), [NoSpareZone]);
}

#[test]
fn the_alert_for_the_backup_waits_until_no_node_can_have_forgotten_one() {
    let mut survey = cluster(3);
    facts(&mut survey.members[0]).has_served_backup = false;
    assert!(check(&survey).alerts(NoBackup));
    survey.members[2].uptime = Some(BACKUP_AGE_MAX - Duration::from_secs(1));
    assert!(check(&survey).has(NoBackup));
    assert!(!check(&survey).alerts(NoBackup));
}

#[test]
fn what_a_peer_does_not_tell_is_unknown_and_no_finding() {
    let mut survey = cluster(3);
    assert_eq!(states(&survey), ["ok"; 6]);
    survey.members[0].facts = None;
    assert_eq!(found(&survey), []);
    assert_eq!(states(&survey), ["unknown"; 6]);
    survey.members[0].release = Some("0.8.0".to_owned());
    assert_eq!(found(&survey), [MixedReleases]);
}

#[test]
fn an_answer_with_a_weakness_is_a_note_and_no_finding() {
    let notes = |survey: &Survey| -> Vec<String> {
        let questions = check(survey).into_answer(String::new(), String::new()).questions;
        questions.into_iter().filter(|one| one.note).map(|one| one.name).collect()
    };
    assert_eq!(notes(&cluster(3)), [""; 0]);
    let mut single = cluster(1);
    single.members[0].copies.as_mut().unwrap().min_copies = 1;
    facts(&mut single.members[0]).setup.expect_nodes = 1;
    assert_eq!(notes(&single), ["failover"]);
    let backup = OwnBackup { stored: Some(0), is_on_data_disk: true, ..OwnBackup::default() };
    facts(&mut single.members[0]).setup.own_backup = Some(backup);
    assert_eq!(notes(&single), ["failover", "backup"]);
    assert_eq!(found(&single), []);
    assert_eq!(states(&single), ["ok"; 6]);
}

#[test]
fn the_settings_of_a_node_that_is_down_are_not_compared() {
    let mut survey = cluster(3);
    for (member, digest) in survey.members.iter_mut().zip([1, 1, 2]) {
        facts(member).setup.digests = [(Shared::PrivateKinds, digest)].into_iter().collect();
    }
    survey.members[2].copies = Some(CopySettings::default());
    facts(&mut survey.members[2]).setup.expect_nodes = 3;
    assert_eq!(found(&survey), [CopiesDiffer, NoSyncs, PrivateKindsDiffer]);
    survey.members[2].is_unreachable = true;
    assert_eq!(found(&survey), [NodeDown]);
}

#[test]
fn a_name_stays_as_the_operator_wrote_it() {
    let mut survey = cluster(3);
    survey.members[0].name = "NODES".to_owned();
    set_voters(&mut survey.members, "NODES,n1,n2");
    for (member, digest) in survey.members.iter_mut().zip([1, 1, 2]) {
        facts(member).setup.digests = [(Shared::PrivateKinds, digest)].into_iter().collect();
    }
    assert_eq!(
        check(&survey).findings[0].problem,
        "The nodes differ in private-kinds: compare n2 with NODES and n1."
    );
}

#[test]
fn open_nodes_are_a_finding_only_if_other_machines_reach_them() {
    let mut survey = cluster(3);
    for member in &mut survey.members {
        facts(member).setup.is_open = true;
        facts(member).setup.lacks_cluster_key = true;
    }
    assert_eq!(found(&survey), []);
    facts(&mut survey.members[0]).setup.ways_in = vec!["10.0.0.1:6379".to_owned()];
    assert_eq!(found(&survey), [OpenNode]);
    facts(&mut survey.members[0]).setup.has_exposed_cluster_port = true;
    assert_eq!(found(&survey), [OpenNode, NoClusterKey]);
}

#[test]
fn a_shard_whose_nodes_have_all_left_is_missed() {
    let mut survey = cluster(3);
    survey.open_shards = vec!["a".to_owned(), "b".to_owned()];
    for member in &mut survey.members {
        member.shard = Some("a".to_owned());
    }
    assert_eq!(found(&survey), [NodesMissing]);
}

#[test]
fn a_node_that_is_down_does_not_hide_the_lack_of_a_backup() {
    let findings = found_after(|node| {
        node.is_unreachable = true;
        node.facts = None;
    });
    assert_eq!(findings, [NodeDown, NoBackup]);
}

/// A backup that has just stored all likes.
fn current_backup() -> OwnBackup {
    OwnBackup { stored: Some(0), has_all: true, ..OwnBackup::default() }
}

fn lose_folder(member: &mut Member) {
    let facts = facts(member);
    facts.not_writable = Some("the journal was deleted".to_owned());
    facts.setup.missing_file = Some("journal".to_owned());
    facts.setup.is_folder_gone = true;
    facts.setup.own_backup = Some(current_backup());
}

/// Each finding with its nodes, and whether the finding advises a restart.
fn advice(survey: &Survey) -> Vec<(Name, String, bool)> {
    let mut advice = Vec::new();
    for finding in check(survey).findings {
        let advises_restart = finding.remedy.contains("safe to restart");
        let advises_rescue = finding.to_string().contains(" running, and save");
        assert_ne!(advises_restart, advises_rescue, "{finding}");
        advice.push((finding.name, finding.nodes.join(","), advises_restart));
    }
    advice
}

#[test]
fn a_restart_is_advised_only_if_it_loses_nothing_and_ends_the_outage() {
    type Change = fn(&mut Facts);
    let both: &[Name] = &[NotWritable, FilesMissing];
    let cases: [(&str, Change, &[Name], bool); 5] = [
        ("the backup has all", |_| {}, both, true),
        ("no backup", |facts| facts.setup.own_backup = None, both, false),
        (
            "the backup is behind",
            |facts| facts.setup.own_backup.as_mut().unwrap().has_all = false,
            both,
            false,
        ),
        ("some files are left", |facts| facts.setup.is_folder_gone = false, both, false),
        ("a renamed folder", |facts| facts.not_writable = None, &[FilesMissing], false),
    ];
    for (case, change, names, is_safe) in cases {
        let mut survey = cluster(3);
        lose_folder(&mut survey.members[0]);
        change(facts(&mut survey.members[0]));
        let expected: Vec<_> = names.iter().map(|&name| (name, "n0".to_owned(), is_safe)).collect();
        assert_eq!(advice(&survey), expected, "{case}");
    }
}

#[test]
fn the_backup_of_one_node_does_not_make_the_restart_of_another_safe() {
    let mut survey = cluster(3);
    lose_folder(&mut survey.members[0]);
    lose_folder(&mut survey.members[1]);
    facts(&mut survey.members[1]).setup.own_backup = None;
    let expected = [
        (NotWritable, "n0", true),
        (NotWritable, "n1", false),
        (FilesMissing, "n0", true),
        (FilesMissing, "n1", false),
    ];
    assert_eq!(advice(&survey), expected.map(|(name, node, safe)| (name, node.to_owned(), safe)));
}

#[test]
fn a_failure_to_delete_has_its_own_text_while_the_backup_is_being_written() {
    let undeleted = OwnBackup { expiry_error: Some("403".to_owned()), ..current_backup() };
    let troubled = OwnBackup { trouble: Some(BackupTrouble::default()), ..undeleted.clone() };
    let silent = OwnBackup { stored: None, ..undeleted.clone() };
    for (backup, expected) in [
        (undeleted, "deleting old backups fails: 403. No like is missing."),
        (troubled, "lacks the latest likes"),
        (silent, "lacks the latest likes"),
    ] {
        let mut survey = cluster(3);
        facts(&mut survey.members[0]).setup.own_backup = Some(backup);
        assert_eq!(found(&survey), [BackupStopped]);
        let text = check(&survey).findings[0].to_string();
        assert!(text.contains(expected), "{text}");
    }
}

#[test]
fn the_manual_explains_each_name() {
    let manual = include_str!("../../../docs/operating/check.md");
    let rows = manual.lines().filter_map(|line| line.strip_prefix('|'));
    let first_column: String = rows.filter_map(|row| row.split('|').next()).collect();
    for name in Name::ALL {
        assert!(first_column.contains(&format!("`{}`", name.as_str())), "{name:?}");
    }
}
