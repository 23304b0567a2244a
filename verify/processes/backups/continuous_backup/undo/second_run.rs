//! A second undo with `--until 0s`, whose period contains the first undo and the changes since.

use super::{Site, export, run, run_with_input, users};

fn import(site: &Site, flags: &[&str], table: &str) {
    let ended = run_with_input(&site.node.url, &[&["import", "-"], flags].concat(), table);
    assert_eq!(ended.code, Some(0), "{ended:?}");
}

/// The backup has saved the writes of the first undo, or has only the changes after them.
const SAVES_UNDO: [bool; 2] = [true, false];

#[test]
fn a_second_undo_of_an_import_keeps_the_right_file_and_later_clicks() {
    let wrong =
        "post,user,kind\np,ann,like\np,bob,like\np,test,like\np,ann,vote:up\np,bob,vote:up\n";
    for saves_undo in SAVES_UNDO {
        let site = Site::new();
        let since = site.save(&site.follow(&[]), &["like p ann --kind vote:down"]);
        import(&site, &["--again"], wrong);
        site.save(&site.follow(&[]), &[]);
        assert_eq!(site.undo("import -", [&since, "0s"], wrong).code, Some(0));
        if saves_undo {
            site.save(&site.follow(&[]), &[]);
        }
        import(&site, &["--again"], "post,user,kind\np,bob,like\np,bob,vote:up\n");
        site.save(&site.follow(&[]), &["like p ann", "like p ann --kind vote:up"]);

        let before = export(&site.node);
        for words in ["import - --dry-run", "import -"] {
            let ended = site.undo(words, [&since, "0s"], wrong);
            assert!(ended.stdout.contains("4 likes alone: changed again"), "{ended:?}");
            assert!(ended.stderr.contains("a later --since"), "{ended:?}");
        }
        assert_eq!(export(&site.node), before);
    }
}

#[test]
fn changes_after_an_undo_stay_and_are_reported_and_a_later_since_undoes_them() {
    let site = Site::new();
    let follower = site.follow(&[]);
    let since = site.save(&follower, &["like p ann", "like gone ann"]);
    let file = format!("{}.csv", site.target);
    std::fs::write(&file, "post,user\nq,ann\n").unwrap();
    let mistakes = ["unlike p ann", "delete gone", &format!("import {file} --again")];
    let undos = ["unlikes p", "deletions", &format!("import {file}")];
    let undo_all = |since: &str| {
        for words in undos {
            let ended = site.undo(words, [since, "0s"], "");
            assert!(ended.code == Some(0) && !ended.stderr.contains("warning"), "{ended:?}");
        }
        let likers = ["p", "gone", "q"].map(|post| users(&site.node, post, "like").join(" "));
        assert_eq!(likers, ["ann", "ann", ""]);
    };
    site.save(&follower, &mistakes);
    undo_all(&since);
    let later = site.save(&follower, &[]);
    site.save(&follower, &mistakes);

    let before = export(&site.node);
    for words in undos {
        let ended = site.undo(words, [&since, "0s"], "");
        assert_eq!(
            ended.stdout,
            "left 1 like alone: changed again after what looks like an undo\n"
        );
        let listed = site.undo(&format!("{words} --dry-run"), [&since, "0s"], "");
        assert!(listed.stdout.starts_with("leave alone: "), "{listed:?}");
        let json = site.undo(&format!("{words} --json"), [&since, "0s"], "");
        assert!(json.stdout.contains("\"repeated\":1"), "{json:?}");
        assert!(json.stderr.contains("a later --since"), "{json:?}");
    }
    assert_eq!(export(&site.node), before);
    assert!(run(&site.node.url, &["like", "gone", "dan"]).stderr.contains("status 410"));
    undo_all(&later);
}

#[test]
fn a_script_that_repeats_an_unlike_or_a_deletion_is_undone() {
    let site = Site::new();
    let since = site.save(&site.follow(&[]), &["like p ann", "like gone ann"]);
    let mistakes = ["unlike p ann", "delete gone", "delete empty"];
    site.save(&site.follow(&[]), &mistakes);
    // No follower runs, so the backup misses this like.
    site.write(&["like p ann", "delete gone --reopen", "delete empty --reopen"]);
    site.write(&mistakes);
    site.save(&site.follow(&[]), &[]);

    for words in ["unlikes p", "deletions"] {
        let ended = site.undo(words, [&since, "0s"], "");
        assert!(ended.code == Some(0) && !ended.stderr.contains("warning"), "{ended:?}");
    }
    assert_eq!(["p", "gone"].map(|post| users(&site.node, post, "like")), [["ann"]; 2]);
    assert_eq!(run(&site.node.url, &["like", "empty", "dan"]).code, Some(0));
}

#[test]
fn repeated_changes_without_an_undo_between_them_are_undone() {
    let site = Site::new();
    let follower = site.follow(&[]);
    import(&site, &[], "post,user,at\np,ann,2020-01-01T00:00:00Z\n");
    let since = site.save(&follower, &["like cleared ann", "like log bob"]);
    let log = "post,user,liked\nlog,ann,true\nlog,ann,false\nlog,ann,true\n";
    site.save(
        &follower,
        &["like log ann", "unlike p ann", "delete cleared --likes", "delete reused"],
    );
    site.save(
        &follower,
        &["unlike log ann", "like p ann", "delete reused --reopen", "like reused ann"],
    );
    site.save(
        &follower,
        &["like log ann", "unlike p ann", "delete cleared --likes", "delete reused"],
    );

    for (words, input) in [("import -", log), ("unlikes p", ""), ("deletions", "")] {
        let ended = site.undo(words, [&since, "0s"], input);
        assert!(ended.code == Some(0) && !ended.stderr.contains("warning"), "{ended:?}");
    }
    let likers = ["log", "p", "cleared", "reused"].map(|post| users(&site.node, post, "like"));
    assert_eq!(likers, [["bob"], ["ann"], ["ann"], ["ann"]]);
}

#[test]
fn the_printed_flags_keep_the_period() {
    let site = Site::new();
    let follower = site.follow(&[]);
    let since = site.save(&follower, &["like p ann", "like p bob"]);
    site.save(&follower, &["unlike p ann"]);
    let first = site.undo("unlikes p", [&since, "0s"], "");
    site.save(&follower, &[]);
    site.save(&follower, &["unlike p bob"]);

    let (_, flags) = first.stderr.split_once("to repeat this undo, use ").unwrap();
    let flags = Vec::from_iter(flags.split_whitespace().take(4));
    let command = [&["undo", "unlikes", "p", "--backup", &site.target], &flags[..]].concat();
    assert_eq!(run(&site.node.url, &command).code, Some(0));
    assert_eq!(users(&site.node, "p", "like"), ["ann"]);
}
