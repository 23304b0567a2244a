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
        import(&site, &[], wrong);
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
            assert!(ended.stdout.contains("4 likes alone: changed by a later"), "{ended:?}");
        }
        assert_eq!(export(&site.node), before);
    }
}

#[test]
fn a_second_undo_keeps_later_unlikes_and_deletions() {
    for saves_undo in SAVES_UNDO {
        let site = Site::new();
        let since = site.save(&site.follow(&[]), &["like p ann", "like gone ann"]);
        site.save(&site.follow(&[]), &["unlike p ann", "delete gone", "delete empty"]);
        let undo_both = || {
            assert_eq!(site.undo("unlikes p", [&since, "0s"], "").code, Some(0));
            site.undo("deletions", [&since, "0s"], "")
        };
        undo_both();
        assert_eq!(
            [users(&site.node, "p", "like"), users(&site.node, "gone", "like")],
            [["ann"]; 2]
        );
        if saves_undo {
            site.save(&site.follow(&[]), &[]);
        }
        site.write(&["unlike p ann", "delete gone", "delete empty"]);

        let before = export(&site.node);
        let ended = undo_both();
        assert!(ended.stderr.contains("leaving 2 posts alone"), "{ended:?}");
        assert_eq!(export(&site.node), before);
        for post in ["gone", "empty"] {
            assert!(run(&site.node.url, &["like", post, "dan"]).stderr.contains("status 410"));
        }
    }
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
