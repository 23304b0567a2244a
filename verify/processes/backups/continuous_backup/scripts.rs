//! What a start script and its author learn from a restore.

use likewise_harness::command::{output, run};
use likewise_harness::node::Node;

use super::{Site, files, users};

#[test]
fn if_exists_accepts_a_missing_backup_but_not_a_damaged_one() {
    let (site, node) = (Site::new(), Node::in_memory());
    let restore = ["restore", &site.target, "--if-exists", "--json"];
    assert_eq!(output(&node.url, &restore), "{\"exists\":false}\n");
    std::fs::create_dir_all(&site.target).unwrap();
    assert_eq!(output(&node.url, &restore), "{\"exists\":false}\n");
    assert_eq!(run(&node.url, &restore[..2]).code, Some(1));

    site.save(&site.follow(&[]), &["like p ann"]);
    assert_eq!(users(&site.restored(&["--if-exists"]), "p", "like"), ["ann"]);
    for piece in files(&site.series()[0]) {
        std::fs::write(piece, "damaged").unwrap();
    }
    let ended = run(&node.url, &restore);
    assert!(ended.code == Some(1) && ended.stderr.contains("is damaged"), "{ended:?}");
}

#[test]
fn likes_of_anonymous_visitors_bring_a_reminder_of_their_secret() {
    let site = Site::new();
    let follower = site.follow(&[]);
    site.save(&follower, &["like p ann"]);
    assert_eq!(follower.count_logs("anonymous.key"), 0);
    site.save(&follower, &["like p anon:a"]);
    site.save(&follower, &["like p anon:b"]);
    assert_eq!(follower.count_logs("anonymous.key"), 1);
    let file = format!("{}.backup", site.target);
    for arguments in [["backup", &file], ["restore", &file], ["restore", &site.target]] {
        let ended = run(&site.node.url, &arguments);
        assert!(ended.code == Some(0) && ended.stderr.contains("anonymous.key"), "{ended:?}");
    }
}
