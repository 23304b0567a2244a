//! An undo with a backup that names no node of the cluster.

use super::{Site, export, run_with_input, users};

const WRONG: &str = "post,user,at\np,ann,2020-01-01T00:00:00Z\np,test,2020-01-01T00:00:00Z\n";
const WARNING: &str = "names no node of the cluster";

/// The words of each kind of undo, and its input.
const UNDOS: [(&str, &str); 3] = [("import -", WRONG), ("deletions", ""), ("unlikes q", "")];

fn make_mistakes(site: &Site) {
    assert_eq!(run_with_input(&site.node.url, &["import", "-"], WRONG).code, Some(0));
    site.write(&["delete gone --likes --kind like", "delete gone", "unlike q ann"]);
}

#[test]
fn the_backup_of_another_cluster_changes_nothing() {
    // The follower of staging has saved nothing in the period, a like, and a floor that the live cluster lacks.
    for change in
        [None, Some("like s ann"), Some("delete s"), Some("delete p --likes --kind vote:")]
    {
        let staging = Site::new();
        let follower = staging.follow(&[]);
        staging.save(&follower, &["like gone bob", "like q bob"]);
        let live = Site { target: staging.target.clone(), ..Site::new() };
        live.write(&["like p ann", "like gone ann", "like q ann"]);
        assert!(follower.stop().success());
        let since = humantime::format_rfc3339_nanos(std::time::SystemTime::now()).to_string();
        make_mistakes(&live);
        if let Some(change) = change {
            staging.write(&[change]);
            let follower = staging.follow(&[]);
            follower.wait_for_log("continuing", 1);
            assert!(follower.stop().success());
        }

        let before = export(&live.node);
        let reason = if change.is_some() { "the cluster lacks 1" } else { "has no change" };
        for (words, input) in UNDOS {
            for flag in ["--dry-run", "--json"] {
                let ended = live.undo(&format!("{words} {flag}"), [&since, "0s"], input);
                assert!(ended.code == Some(1) && ended.stdout.is_empty(), "{ended:?}");
                assert!(
                    ended.stderr.contains(WARNING) && ended.stderr.contains(reason),
                    "{ended:?}"
                );
            }
        }
        assert_eq!(export(&live.node), before);
    }
}

#[test]
fn a_restored_cluster_takes_an_undo_and_keeps_its_own_likes() {
    let old = Site::new();
    let follower = old.follow(&[]);
    let since = old.save(&follower, &["like p ann", "like gone ann", "like q ann", "like q bob"]);
    old.save(&follower, &["like p eve", "like later ann", "like r ann --kind vote:up"]);
    make_mistakes(&old);
    old.save(&follower, &["like r ann --kind vote:down", "delete r --likes --kind vote:"]);
    assert!(follower.stop().success());

    let new = Site { node: old.restored(&[]), target: old.target.clone(), ..Site::new() };
    new.write(&["unlike q bob", "erase eve", "delete later", "delete r"]);
    for (words, input) in UNDOS {
        let ended = new.undo(words, [&since, "0s"], input);
        assert!(ended.code == Some(0) && ended.stderr.contains(WARNING), "{ended:?}");
    }
    let likers = ["p", "gone", "q", "later"].map(|post| users(&new.node, post, "like").join(" "));
    assert_eq!(likers, ["ann", "ann", "ann", ""]);
}
