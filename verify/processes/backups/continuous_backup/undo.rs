//! `likewise undo`: the commands of the manual, and single cases. `seeded` compares many more cases with a model.

use likewise_harness::command::{Ended, output, run, run_with_input};
use likewise_harness::manual::blocks;

use super::{Site, export, users};

mod cut_off;
mod foreign;
mod second_run;
mod seeded;

const MANUAL: &str = include_str!("../../../../docs/operating/undo.md");

impl Site {
    /// Runs `likewise undo` with these words, and with `input` as standard input.
    fn undo(&self, words: &str, [since, until]: [&str; 2], input: &str) -> Ended {
        let period = ["--backup", &self.target, "--since", since, "--until", until];
        let all: Vec<&str> = ["undo"].into_iter().chain(words.split(' ')).chain(period).collect();
        run_with_input(&self.node.url, &all, input)
    }
}

#[test]
fn the_commands_of_the_manual_undo_three_mistakes_and_keep_later_clicks() {
    let site = Site::new();
    let follower = site.follow(&[]);
    site.write(&["like p ann", "like p ann --kind vote:down", "like gone ann", "delete old"]);
    let since = site.save(&follower, &["like hello ann", "like hello eve", "like q ann"]);
    let file = format!("{}.csv", site.target);
    std::fs::write(&file, "post,user,kind\np,ann,like\np,test,like\np,ann,vote:up\n").unwrap();
    site.write(&[&format!("import {file}"), "delete gone", "delete empty", "unlike q ann"]);
    let until = site.save(&follower, &["unlike hello ann", "unlike hello eve"]);
    site.write(&["like p cid", "erase eve", "delete later"]);

    let manual = MANUAL.replace("\\\n", "");
    for command in manual.lines().filter(|line| line.starts_with("likewise undo ")) {
        let words = command.split_whitespace().skip(1).map(|word| match word {
            "wrong.csv" => file.as_str(),
            "s3://backups/likes" => &site.target,
            "2026-03-01T12:00:00Z" => &since,
            "2026-03-01T12:10:00Z" => &until,
            word => word,
        });
        let before = export(&site.node);
        let ended = run(&site.node.url, &words.collect::<Vec<_>>());
        assert!(ended.code == Some(0) && ended.stderr.contains("are undone too"), "{ended:?}");
        if command.contains("--dry-run") {
            assert_eq!(export(&site.node), before);
            assert!(ended.stdout.contains("would bring back 1 like"), "{ended:?}");
            assert!(ended.stdout.lines().all(|line| MANUAL.contains(line)), "{ended:?}");
        }
    }
    let likers = ["p", "gone", "hello", "q"].map(|post| users(&site.node, post, "like").join(" "));
    assert_eq!(likers, ["ann cid", "ann", "ann", ""]);
    assert_eq!(users(&site.node, "p", "vote:down"), ["ann"]);
    let is_open = |post| run(&site.node.url, &["like", post, "dan"]).code == Some(0);
    assert_eq!(["empty", "old", "later"].map(is_open), [true, false, false]);
}

#[test]
fn a_mistake_that_is_not_saved_yet_is_undone_and_a_second_run_changes_nothing() {
    let site = Site::new();
    let since = site.save(&site.follow(&[]), &["like p ann --kind vote:down", "like q ann"]);
    let table = "post,user,kind\np,ann,vote:up\np,bob,vote:up\n";
    assert_eq!(run_with_input(&site.node.url, &["import", "-", "--again"], table).code, Some(0));
    site.write(&["delete q"]);
    for changes in [[2, 1], [0, 0]] {
        let found = [("import - --json", table), ("deletions --json", "")].map(|(words, input)| {
            let ended = site.undo(words, [&since, "0s"], input);
            serde_json::from_str::<serde_json::Value>(&ended.stdout).unwrap()["changed"].take()
        });
        assert_eq!(found, changes);
        assert_eq!(users(&site.node, "p", "vote:down"), ["ann"]);
        assert_eq!(users(&site.node, "q", "like"), ["ann"]);
        // The period of the second run contains the writes of the first run.
        site.save(&site.follow(&[]), &[]);
    }
}

#[test]
fn clicks_between_the_last_restore_point_and_an_import_stay() {
    let site = Site::new();
    let since = site.save(&site.follow(&[]), &["like q ann"]);
    let import =
        |table| assert_eq!(run_with_input(&site.node.url, &["import", "-"], table).code, Some(0));
    import("post,user,at\np,ann,2026-03-01T11:59:58Z\n");
    site.write(&["like p bob --kind vote:down"]);
    let wrong = "post,user,kind\np,ann,like\np,bob,vote:up\np,test,like\np,test,vote:up\n";
    import(wrong);
    let until = site.save(&site.follow(&[]), &[]);
    for _ in 0..2 {
        assert_eq!(site.undo("import -", [&since, &until], wrong).code, Some(0));
        let likers =
            ["like", "vote:down", "vote:up"].map(|kind| users(&site.node, "p", kind).join(" "));
        assert_eq!(likers, ["ann", "bob", ""]);
    }
}

#[test]
fn a_log_of_clicks_brings_back_the_likes_that_the_wrong_file_has_hidden() {
    let site = Site::new();
    let follower = site.follow(&[]);
    let since = site.save(&follower, &["like q ann"]);
    let wrong = "post,user,kind\nhello,ann,like\nhello,test,like\npoll,cid,vote:down\n";
    assert_eq!(run_with_input(&site.node.url, &["import", "-"], wrong).code, Some(0));
    let until = site.save(&follower, &["like q bob"]);
    site.write(&["like hello ann", "like hello bob", "unlike hello bob"]);
    site.write(&["like poll cid --kind vote:down", "like poll dan --kind vote:down"]);
    let ended = site.undo("import -", [&since, &until], wrong);
    assert!(ended.stderr.contains("a log of the clicks"), "{ended:?}");

    let log = blocks(MANUAL, "csv").next().unwrap();
    assert_eq!(run_with_input(&site.node.url, &["import", "-", "--again"], log).code, Some(0));
    assert_eq!(users(&site.node, "hello", "like"), ["ann"]);
    assert_eq!(users(&site.node, "poll", "vote:down"), ["cid"]);
    assert!(users(&site.node, "poll", "vote:up").is_empty());
}

#[test]
fn a_period_can_span_full_backups_and_later_deletions_stay() {
    let site = Site::new();
    let since = site.save(&site.follow(&[]), &["like p ann", "like twice ann", "delete old"]);
    site.write(&["delete p", "delete twice"]);
    site.follow(&["--full-every", "1ms"]).wait_for_log("is complete", 2);
    let follower = site.follow(&[]);
    site.save(&follower, &["like q bob"]);
    let until = site.save(&follower, &["delete q"]);
    site.write(&["delete twice --reopen", "delete twice"]);
    let ended = site.undo("deletions", [&since, &until], "");
    let totals = "reopened 2 posts\nbrought back 2 likes\nleft 1 like alone: changed by a later";
    assert!(ended.stdout.starts_with(totals), "{ended:?}");
    let likers = ["p", "q", "twice"].map(|post| output(&site.node.url, &["users", post]));
    assert_eq!(likers, ["ann\n", "bob\n", ""]);
}

#[test]
fn a_wrong_period_is_explained() {
    let site = Site::new();
    let saved = site.save(&site.follow(&[]), &["like p ann"]);
    for (period, code, message) in [
        (["1h", "0s"], 1, "set --since to 20"),
        (["1h", "2h"], 2, "before --until"),
        ([&saved, "0s"], 0, "found nothing to undo"),
    ] {
        let Ended { code: found, stdout, stderr } = site.undo("deletions", period, "");
        let text = stdout + &stderr;
        assert!(found == Some(code) && text.contains(message), "{found:?}: {text}");
    }
}
