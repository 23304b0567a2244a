//! Targets with a missing or a damaged piece.

use std::path::PathBuf;

use likewise_harness::command::{Ended, output, run, run_with_input};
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

/// A new node, into which the readable pieces were restored.
fn skipping_damage(site: &Site) -> (Node, Ended) {
    let node = Node::in_memory();
    let ended = run(&node.url, &["restore", &site.target, "--skip-damaged"]);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    (node, ended)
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
    assert_eq!(error.split('`').find(|quoted| quoted.starts_with("--")), Some("--skip-damaged"));
    let (restored, ended) = skipping_damage(site);
    assert!(ended.stderr.contains(text) && ended.stderr.contains("erased users"), "{ended:?}");
    // The lost piece has either the like of bob, or only a like of the harness.
    let mut likers = users(&restored, "p", "like");
    likers.retain(|user| user != "bob");
    assert_eq!(likers, ["ann", "carl"]);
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
fn the_previous_series_is_merged_only_for_a_gap_in_the_full_backup() {
    let site = Site::new();
    site.save(&site.follow(&[]), &["like p ann", "like p bob"]);
    // A follower begins a new series if its target is empty.
    let old = site.series().remove(0);
    let aside = PathBuf::from(&site.target).with_file_name("aside");
    std::fs::rename(&old, &aside).unwrap();
    let follower = site.follow(&[]);
    follower.wait_for_log("is complete", 1);
    site.save(&follower, &["like p carl", "erase bob"]);
    site.save(&follower, &[]);
    assert!(follower.stop().success());
    let pieces = files(&site.series()[0]);
    std::fs::rename(&aside, &old).unwrap();
    let old = old.file_name().unwrap().to_str().unwrap();

    let (_, intact) = skipping_damage(&site);
    assert!(intact.stderr.is_empty() && !intact.stdout.contains(old), "{intact:?}");

    std::fs::write(pieces.last().unwrap(), "rotten").unwrap();
    let (restored, ended) = skipping_damage(&site);
    assert!(ended.stdout.contains("with 1 gap,") && !ended.stdout.contains(old), "{ended:?}");
    assert_eq!(export(&restored), export(&site.node));

    for is_missing in [false, true] {
        std::fs::write(&pieces[0], "rotten").unwrap();
        if is_missing {
            std::fs::remove_file(&pieces[0]).unwrap();
        }
        let (restored, ended) = skipping_damage(&site);
        assert!(ended.stdout.contains("with 2 gaps") && ended.stdout.contains(old), "{ended:?}");
        assert!(ended.stderr.contains("/000000000_"), "{ended:?}");
        assert_eq!(export(&restored), export(&site.node));
    }
    let checked = run(&site.node.url, &["restore", "--check", "--skip-damaged", &site.target]);
    assert!(checked.code == Some(0) && checked.stdout.contains("is incomplete"), "{checked:?}");
}

#[test]
fn a_target_without_a_restore_point_is_restored_only_on_request() {
    let site = Site::new();
    // The full backup takes several pieces.
    let lines = (0..60_000).map(|n| format!("{{\"post\":\"p{}\",\"user\":\"u{n}\"}}\n", n % 700));
    let imported = run_with_input(&site.node.url, &["import", "-"], &String::from_iter(lines));
    assert_eq!(imported.code, Some(0));
    site.follow(&[]).wait_for_log("is complete", 1);
    let mut pieces = files(&site.series()[0]);
    for point in pieces.extract_if(.., |piece| piece.extension().unwrap() != "part") {
        std::fs::remove_file(point).unwrap();
    }
    let entries = |piece: &PathBuf| {
        let name = piece.file_name().unwrap().to_str().unwrap();
        name.split('_').nth(2).unwrap().parse::<usize>().unwrap()
    };
    let stored: usize = pieces.iter().map(entries).sum();
    assert!(stored > 0, "{pieces:?}");

    for (more, code) in [(&[][..], 1), (&["--if-exists"], 0)] {
        let ended = run(&site.node.url, &[&["restore", &site.target], more].concat());
        assert!(ended.code == Some(code) && ended.stderr.contains("`--skip-damaged`"), "{ended:?}");
    }
    let (restored, ended) = skipping_damage(&site);
    assert!(ended.stderr.contains("lacks its end"), "{ended:?}");
    assert_eq!(export(&restored).len(), stored);

    for piece in &pieces {
        std::fs::write(piece, "rotten").unwrap();
    }
    let ended = run(&restored.url, &["restore", &site.target, "--skip-damaged"]);
    assert!(ended.code == Some(1) && ended.stderr.contains("no piece of"), "{ended:?}");
}

#[test]
fn a_running_follower_notices_that_its_series_is_gone() {
    let site = Site::new();
    let follower = site.follow(&[]);
    site.save(&follower, &["like p ann"]);
    follower.wait_for_log("is complete", 1);
    std::fs::remove_file(&files(&site.series()[0])[0]).unwrap();
    follower.wait_for_log("is complete", 2);
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["ann"]);
}

#[test]
fn a_running_follower_notices_a_gap_in_its_next_listing() {
    let site = Site::new();
    let follower = site.follow(&["--keep", "1s", "--full-every", "1d"]);
    site.save(&follower, &["like p ann"]);
    site.save(&follower, &["like p bob"]);
    std::fs::remove_file(&files(&site.series()[0])[1]).unwrap();
    follower.wait_for_log("is complete", 2);
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["ann", "bob"]);
}
