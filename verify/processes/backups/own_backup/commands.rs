//! The commands that meet a node with `--backup`, or its target.

use std::sync::{Arc, Mutex};

use likewise_harness::binary;
use likewise_harness::bucket::Bucket;
use likewise_harness::command::{output, run};
use likewise_harness::follower::Follower;
use likewise_harness::node::Node;
use likewise_harness::site::{Site, likes_of, pieces, set_flag, target};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{Write, likes, likes_after, monday, tuesday};

use super::in_bucket::{TARGET, save, site_in};
use super::{assert_recovers, site_on_monday, time_of, use_new_target};

fn time_of_last_piece(site: &Site) -> String {
    time_of(pieces(&target(site.node())).last().unwrap()).to_owned()
}

#[test]
fn an_empty_folder_and_a_new_target_go_back_in_time() {
    let mut site = site_on_monday(1);
    let old = target(site.node());
    let until = time_of_last_piece(&site);
    let writes_of_monday = site.history.len();
    site.save([Write::Delete("news".into())]);
    site.stop();

    site.replace_disk(0, None);
    use_new_target(&mut site, 0);
    site.boot();
    assert!(likes_of(site.node()).is_empty());
    output(&site.node().url, &["restore", &old, "--until", &until]);
    site.history.truncate(writes_of_monday);
    site.write(tuesday());
    site.stop();
    assert_recovers(&mut site);
}

#[test]
fn undo_reads_the_target_of_a_node_that_has_lost_its_disk_since() {
    let mut site = site_on_monday(1);
    let since = time_of_last_piece(&site);
    let mistake = site.history.len();
    site.save([Write::Delete("news".into())]);
    site.stop();
    site.replace_disk(0, None);
    site.boot();
    site.save([]);

    let target = target(site.node());
    let undo = ["undo", "deletions", "--backup", &target, "--since", &since, "--until", "0s"];
    let undone = run(&site.node().url, &undo);
    assert_eq!(undone.code, Some(0), "{undone:?}");
    site.history.remove(mistake);
    site.assert_whole();
}

#[test]
fn a_site_moves_its_target_from_the_follower_to_the_node_and_back() {
    let mut site = Site::new(1);
    let target = target(site.node());
    let follow = |site: &mut Site, writes| {
        set_flag(site.node_mut(), "--backup", None);
        site.boot();
        let url = &site.node().url;
        let follower = Follower::start(binary::command(), &target, url, &["--interval=50ms"]);
        // Only the next start reads this setting.
        set_flag(site.node_mut(), "--backup", Some(&target));
        site.save(writes);
        assert!(follower.stop().success());
        site.stop();
    };
    follow(&mut site, monday());
    site.boot();
    site.save([]);
    let snapshot = site.snapshot(0);
    site.stop();
    follow(&mut site, tuesday());
    site.replace_disk(0, None);
    site.boot();
    site.assert_whole();
    site.stop();
    site.replace_disk(0, Some(&snapshot));
    assert_recovers(&mut site);
}

#[test]
fn a_node_deletes_its_series_after_backup_keep() {
    let mut site = site_on_monday(1);
    let first = pieces(&target(site.node())).remove(0);
    site.write(tuesday());
    site.stop();
    set_flag(site.node_mut(), "--backup-keep", Some("2s"));
    site.boot();
    wait_until("the first series expires", TIMEOUT, || check(!first.exists(), String::new));
    site.stop();
    site.replace_disk(0, None);
    site.boot();
    site.assert_whole();
}

#[test]
fn no_shard_opens_while_a_member_keeps_its_own_backup() {
    let mut site = Site::new(3);
    set_flag(&mut site.nodes[0], "--backup", None);
    set_flag(&mut site.nodes[1], "--backup", None);
    site.boot();
    let mut newcomer = site.container(0);
    newcomer.setup.name = "b1".to_owned();
    newcomer.setup.more =
        ["--shard", "b", "--voters=b1", "--test-join-timeout=1s"].map(String::from).into();
    newcomer.launch();
    newcomer.wait_for_log("ready in ");
    wait_until("the command names the member", TIMEOUT, || {
        let ended = run(&site.node().url, &["shard", "open", "b"]);
        assert_eq!(ended.code, Some(1), "{ended:?}");
        check(ended.stderr.contains("likes-3 keeps its own backup"), || ended.stderr)
    });
}

#[test]
fn a_restore_names_the_flag_for_a_piece_that_the_store_keeps_failing_and_the_flag_skips_it() {
    let failure = Arc::new(Mutex::new((String::new(), None::<(u16, &str)>)));
    let for_rule = Arc::clone(&failure);
    let bucket = Bucket::start(move |request| {
        let (key, refusal) = &*for_rule.lock().unwrap();
        refusal.filter(|_| request.key == *key)
    });
    let mut site = site_in(&bucket);
    site.boot();
    save(&mut site, &bucket, []);
    let lost = bucket.objects().keys().rfind(|key| key.ends_with(".point")).unwrap().clone();
    save(&mut site, &bucket, likes("news", 0..3));
    site.stop();

    *failure.lock().unwrap() = (lost.clone(), Some((403, "InvalidObjectState")));
    bucket.assert_prints(&["restore", "--check", TARGET], 1, "`--skip-damaged`");
    *failure.lock().unwrap() = (lost, Some((500, "InternalError")));
    let node = Node::in_memory();
    bucket.assert_prints(&["restore", "--skip-damaged", TARGET, "--url", &node.url], 0, "1 gap");
    assert_eq!(likes_of(&node), likes_after(&site.history[1..]));
}
