//! Targets with a missing or a damaged piece.

use std::path::PathBuf;

use likewise_harness::command::{output, run};
use likewise_harness::node::Node;

use super::{Site, export, files, users};

/// A target with likes of three users, and the piece that follows the restore point with the first.
fn site() -> (Site, PathBuf) {
    let site = Site::new();
    let follower = site.follow(&[]);
    let first = site.save(&follower, &["like p ann"]).replace(['-', ':'], "");
    site.save(&follower, &["like p bob"]);
    site.save(&follower, &["like p carl"]);
    drop(follower);
    let pieces = files(&site.series()[0]);
    let point = pieces.iter().position(|piece| piece.to_str().unwrap().contains(&first));
    let piece = pieces[point.unwrap() + 1].clone();
    (site, piece)
}

/// Checks that all sorts of restore fail with this text before they send anything, and that the remedy works.
fn assert_named(site: &Site, text: &str) {
    let node = Node::in_memory();
    let mut error = String::new();
    for more in [&["--check"][..], &["--anew", "--post", "p"], &["--until", "0s"], &[]] {
        let ended = run(&node.url, &[&["restore", &site.target], more].concat());
        assert!(ended.code == Some(1) && ended.stderr.contains(text), "{more:?}: {ended:?}");
        error = ended.stderr;
    }
    assert_eq!(export(&node), [""; 0]);
    let remedy = Vec::from_iter(error.rsplit('`').nth(1).unwrap().split(' '));
    assert_eq!(users(&site.restored(&remedy), "p", "like"), ["ann"]);
    // The piece may have had an erasure.
    let ended = run(&node.url, &["restore", &site.target, remedy[0], remedy[1]]);
    assert!(ended.code == Some(1) && ended.stderr.contains(text), "{ended:?}");
}

#[test]
fn a_missing_piece_is_named_and_a_follower_makes_a_new_full_backup() {
    let (site, piece) = site();
    std::fs::remove_file(&piece).unwrap();
    let fields = Vec::from_iter(piece.file_name().unwrap().to_str().unwrap().split('_'));
    assert_named(&site, &format!("/{}_*_{}_* is missing", fields[0], fields[3]));

    site.follow(&[]).wait_for_log("is complete", 1);
    assert_eq!(export(&site.restored(&[])), export(&site.node));
}

#[test]
fn a_damaged_piece_is_named() {
    let (site, piece) = site();
    let intact = std::fs::read(&piece).unwrap();
    let mut flipped = intact.clone();
    flipped[intact.len() / 2] ^= 1;
    let another = std::fs::read(&files(&site.series()[0])[0]).unwrap();
    for bytes in [&flipped, &intact[..intact.len() - 1], &another] {
        std::fs::write(&piece, bytes).unwrap();
        assert_named(&site, &format!("{} is damaged", piece.display()));
    }
    std::fs::write(&piece, intact).unwrap();
    let report = output(&site.node.url, &["restore", "--check", &site.target]);
    assert!(report.contains("is complete: the state of 20"), "{report}");
}

#[test]
fn a_running_follower_notices_that_its_series_is_gone() {
    let site = Site::new();
    let follower = site.follow(&["--keep", "50ms"]);
    site.save(&follower, &["like p ann"]);
    follower.wait_for_log("is complete", 1);
    std::fs::remove_file(&files(&site.series()[0])[0]).unwrap();
    follower.wait_for_log("is complete", 2);
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["ann"]);
}
