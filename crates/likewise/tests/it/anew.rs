//! Imports and restores after a clear or a deletion.

use likewise_harness::binary;
use likewise_harness::client::agent;
use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::follower::{Follower, TICKS};
use likewise_harness::node::Node;
use likewise_harness::wait::TIMEOUT;
use serde_json::Value;

const TABLE: &str = "post,kind,user,at
p,like,ann,2021-01-01T00:00:00Z
p,heart,bob,2022-01-01T00:00:00Z
p,like,carl,2023-01-01T00:00:00Z
p,like,dora,2024-01-01T00:00:00Z
q,like,ann,2025-01-01T00:00:00Z
";

/// The years of the likes on a node, which tell the rows of the table.
fn years(url: &str) -> Vec<u32> {
    let export = output(url, &["export", "-"]);
    let likes = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let mut years: Vec<u32> =
        likes.filter_map(|like| like["at"].as_str()?[..4].parse().ok()).collect();
    years.sort_unstable();
    years
}

#[test]
fn an_import_counts_void_lines_and_gives_them_anew() {
    let node = Node::start("unused".as_ref(), &["--in-memory"]);
    let url = &node.url;
    let import = |flags: &[&str]| run_with_input(url, &[&["import", "-"], flags].concat(), TABLE);
    output(url, &["delete", "p", "--likes"]);
    let some = import(&[]);
    assert!(
        some.code == Some(0) && some.stderr.contains("3 lines had no effect"),
        "{}",
        some.stderr
    );
    output(url, &["erase", "bob", "--likes"]);
    output(url, &["delete", "q"]);
    output(url, &["delete", "q", "--reopen"]);
    let all = import(&[]);
    assert!(all.code == Some(1) && all.stderr.contains("add --anew"), "{}", all.stderr);
    assert_eq!(import(&["--anew"]).code, Some(0));
    assert_eq!(years(url), [2021, 2022, 2023, 2024, 2025]);
    output(url, &["unlike", "p", "carl"]);
    assert_eq!(import(&["--anew"]).stdout, "imported 5 lines: 0 changes, 0 rejected\n");
}

#[test]
fn an_unlike_anew_removes_a_like_that_only_the_import_will_bring() {
    let node = Node::start("unused".as_ref(), &["--in-memory"]);
    output(&node.url, &["delete", "p", "--likes"]);
    let unlike = r#"{"post":"p","user":"carl","liked":false,"seen":1}"#;
    agent(TIMEOUT).post(format!("{}/v1/likes?anew=all", node.url)).send(unlike).unwrap();
    run_with_input(&node.url, &["import", "-", "--anew"], TABLE);
    assert_eq!(years(&node.url), [2021, 2022, 2024, 2025]);
}

#[test]
fn an_import_anew_gives_the_last_vote_of_the_file_unless_the_user_has_voted_since() {
    let node = Node::in_memory();
    let url = &node.url;
    output(url, &["delete", "p", "--likes", "--kind", "vote:"]);
    output(url, &["like", "p", "bob", "--kind", "vote:up"]);
    let table = "post,user,score\np,ann,1\np,ann,-1\np,bob,1\np,bob,-1\np,cid,1\np,cid,-1\np,cid,0\np,dan,1\n";
    let import = ["import", "-", "--anew", "--kind=score", "--map=1=vote:up,-1=vote:down,0="];
    for _ in 0..2 {
        assert_eq!(run_with_input(url, &import, table).code, Some(0));
        let voters =
            ["vote:up", "vote:down"].map(|kind| output(url, &["users", "p", "--kind", kind]));
        assert_eq!(voters, ["bob\ndan\n", "ann\n"]);
    }
}

#[test]
fn a_backup_reopens_a_post_without_likes_and_explains_each_like_that_it_leaves_out() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("likes.backup");
    let file = file.to_str().unwrap();
    let node = Node::in_memory();
    let url = &node.url;
    output(url, &["like", "p", "ann"]);
    output(url, &["backup", file]);
    output(url, &["delete", "p"]);
    output(url, &["delete", "empty"]);
    for report in ["brought back 1 of 1 like", "left out 1 like: already there"] {
        let ended = run(url, &["restore", file, "--anew", "--post=p", "--post=empty"]);
        assert!(ended.code == Some(0) && ended.stdout.contains(report), "{ended:?}");
        output(url, &["like", "empty", "bob"]);
    }
}

#[test]
fn a_backup_undoes_one_deletion_and_no_other() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    let url = &node.url;
    let file = folder.path().join("likes.backup");
    let file = file.to_str().unwrap();
    let restore = |flags: &[&str]| run(url, &[&["restore", file], flags].concat());
    run_with_input(url, &["import", "-"], TABLE);
    output(url, &["backup", file]);
    for mistake in [&["delete", "p"][..], &["erase", "ann"], &["erase", "carl", "--likes"]] {
        output(url, mistake);
    }
    assert!(restore(&[]).stderr.contains("keep 5 likes away; to undo one, add --anew"));
    for (flags, code, error) in [
        (&["--anew"][..], 2, "--post"),
        (&["--post", "p"], 2, "--anew"),
        (&["--anew", "--post", "p", "--post", "typo"], 1, "has no likes of \"typo\""),
        (&["--anew", "--post", "p", "--user", "ann"], 1, "--reopen"),
    ] {
        let refused = restore(flags);
        assert!(refused.code == Some(code) && refused.stderr.contains(error), "{}", refused.stderr);
    }
    assert!(years(url).is_empty());

    let report = restore(&["--anew", "--post", "p"]).stdout;
    assert!(report.starts_with("brought back 2 of 4 likes"), "{report}");
    assert_eq!(report.matches("left out 1 like").count(), 2, "{report}");
    assert_eq!(years(url), [2022, 2024]);
    output(url, &["unlike", "p", "dora"]);
    output(url, &["erase", "ann", "--reopen"]);
    restore(&["--anew", "--user", "ann"]);
    assert_eq!(years(url), [2022, 2025]);
    restore(&["--anew", "--user", "ann", "--post", "p"]);
    assert_eq!(years(url), [2021, 2022, 2025]);
}

#[test]
fn a_backup_brings_back_kinds_that_are_no_longer_listed() {
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let backup = folder.path().join("backup");
    let backup = backup.to_str().unwrap();
    let mut node = Node::start(&data, &[]);
    output(&node.url, &["like", "p", "ann", "--kind", "old"]);
    assert_eq!(run_with_input(&node.url, &["backup", backup], "").code, Some(0));
    node.stop();
    let node = Node::start(&data, &["--kinds", "like"]);
    output(&node.url, &["delete", "p"]);
    let restored = run_with_input(&node.url, &["restore", backup, "--anew", "--post", "p"], "");
    assert_eq!(restored.code, Some(0), "{restored:?}");
    assert_eq!(output(&node.url, &["users", "p", "--kind", "old"]), "ann\n");
}

#[test]
fn a_continuous_backup_undoes_deletions_without_their_times() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(&folder.path().join("data"), &[]);
    let url = &node.url;
    let target = folder.path().join("target");
    let target = target.to_str().unwrap();
    let follow = |flags: &[&str]| {
        Follower::start(binary::command(), target, url, &[&["--interval=50ms"], flags].concat())
    };
    let posts = ["old", "new", "reopened", "reused"];
    let follower = follow(&[]);
    for (post, user) in
        posts.into_iter().flat_map(|post| ["ann", "bob", "eve"].map(|user| (post, user)))
    {
        output(url, &["like", post, user]);
    }
    output(url, &["unlike", "new", "bob"]);
    follower.wait_until_saved(url);
    output(url, &["delete", "old"]);
    follower.stop();
    // The latest full backup no longer has the likes of the first post.
    let follower = follow(&["--full-every=1ms"]);
    follower.wait_for_log("is complete", 2);
    follower.stop();
    let follower = follow(&[]);
    follower.wait_until_saved(url);
    let later = ["delete new", "delete reopened", "delete reused", "delete reopened --reopen"];
    for command in
        later.into_iter().chain(["delete reused --reopen", "like reused zoe", "erase eve"])
    {
        output(url, &command.split(' ').collect::<Vec<_>>());
    }
    follower.wait_until_saved(url);
    follower.stop();
    let named = posts.into_iter().flat_map(|post| ["--post", post]);
    let ended =
        run(url, &["restore", target, "--anew"].into_iter().chain(named).collect::<Vec<_>>());
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let users = posts.map(|post| output(url, &["users", post]));
    assert_eq!(users, ["ann\nbob\n", "ann\n", "ann\nbob\n", "zoe\n"], "{ended:?}");
    assert_eq!(ended.stderr.matches("was deleted after 20").count(), 3, "{ended:?}");
    assert!(ended.stderr.contains("before it was reopened, add --until 20"), "{ended:?}");
    // The follower has not seen this deletion.
    output(url, &["delete", TICKS]);
    let unseen = run(url, &["restore", target, "--anew", "--post", TICKS]);
    assert!(unseen.stderr.contains("is not deleted when the backup ends, at 20"), "{unseen:?}");
    assert!(!ended.stderr.contains("lacks the latest deletion"), "{ended:?}");
    output(url, &["delete", "new"]);
    let again = run(url, &["restore", target, "--anew", "--post", "new"]);
    assert!(again.stderr.contains("lacks the latest deletion"), "{again:?}");
    let typo = run(url, &["restore", target, "--anew", "--post", "typo"]);
    assert!(typo.code == Some(1) && typo.stderr.contains("check the id"), "{typo:?}");
}

#[test]
fn a_follower_says_when_it_will_delete_the_backups_of_another_cluster() {
    let folder = tempfile::tempdir().unwrap();
    let target = folder.path().to_str().unwrap();
    let [of_first, of_second] = [(); 2].map(|()| {
        let node = Node::start("unused".as_ref(), &["--in-memory"]);
        let follower = Follower::start(binary::command(), target, &node.url, &[]);
        follower.wait_for_log("is complete", 1);
        let deletion = follower.metric("other_cluster_deletion_timestamp_seconds");
        (follower.count_logs("will DELETE them from 20"), deletion)
    });
    assert_eq!(of_first, (0, 0.0));
    let in_days = (of_second.1 - likewise_harness::jwt::now() as f64) / 86_400.0;
    assert!(of_second.0 == 1 && (6.9..7.1).contains(&in_days), "{of_second:?}");
}

#[test]
fn an_import_anew_of_a_grown_log_removes_the_vote_of_an_earlier_import() {
    let node = Node::in_memory();
    output(&node.url, &["delete", "p", "--likes", "--kind", "vote:"]);
    let log = "post,user,kind,liked\np,ann,vote:up,true\n";
    let grown = format!(
        "{log}p,ann,vote:up,false\np,ann,vote:down,true\np,ann,vote:down,false\n\
         p,bob,vote:up,true\np,bob,vote:up,false\np,bob,vote:down,true\n"
    );
    for table in [log, &grown] {
        let ended = run_with_input(&node.url, &["import", "-", "--anew"], table);
        assert_eq!(ended.code, Some(0), "{ended:?}");
    }
    assert_eq!(output(&node.url, &["users", "p", "--kind", "vote:up"]), "");
    assert_eq!(output(&node.url, &["users", "p", "--kind", "vote:down"]), "bob\n");
}

#[test]
fn a_post_that_was_deleted_before_the_oldest_backup_stays_deleted() {
    let folder = tempfile::tempdir().unwrap();
    let target = folder.path().to_str().unwrap();
    let node = Node::in_memory();
    let url = &node.url;
    output(url, &["like", "early", "ann"]);
    output(url, &["delete", "early"]);
    let follower = Follower::start(binary::command(), target, url, &["--interval=50ms"]);
    follower.wait_for_log("is complete", 1);
    output(url, &["delete", "empty"]);
    follower.wait_until_saved(url);
    follower.stop();
    for (post, code) in [("early", 1), ("empty", 0)] {
        let ended = run(url, &["restore", target, "--anew", "--post", post]);
        assert!(ended.code == Some(code) && ended.stderr.contains("has no likes"), "{ended:?}");
        assert_eq!(run(url, &["like", post, "bob"]).code, Some(code));
    }
}

#[test]
fn a_restore_anew_and_a_merge_wait_for_a_rate_limit() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("likes.backup");
    let file = file.to_str().unwrap();
    let node = Node::start("unused".as_ref(), &["--in-memory", "--rate-limit", "1"]);
    let url = &node.url;
    output(url, &["like", "p", "ann"]);
    output(url, &["backup", file]);
    output(url, &["delete", "p"]);
    output(url, &["restore", file, "--anew", "--post", "p"]);
    output(url, &["merge", "post", "p", "q"]);
    assert_eq!(output(url, &["users", "q"]), "ann\n");
}
