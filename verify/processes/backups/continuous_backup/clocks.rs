//! Targets that a follower with a wrong clock has written to.

use std::path::{Path, PathBuf};

use super::{Site, files, users};

/// Changes the first digit of the year in the name of a series or a piece.
fn redate(path: &Path, millennium: &str) -> PathBuf {
    let mut name = path.file_name().unwrap().to_str().unwrap().to_owned();
    let year = name.find('T').unwrap() - "YYYYMMDD".len();
    name.replace_range(year..=year, millennium);
    std::fs::rename(path, path.with_file_name(&name)).unwrap();
    path.with_file_name(name)
}

/// Gives a series and its pieces the names that they would have got a thousand years later.
fn postdate(series: &Path) -> PathBuf {
    let future = redate(series, "3");
    for piece in files(&future).iter().filter(|file| file.extension().unwrap() != "partial") {
        redate(piece, "3");
    }
    future
}

#[test]
fn a_series_of_the_future_neither_stops_full_backups_nor_hides_them() {
    let site = Site::new();
    site.save(&site.follow(&[]), &["like p ann"]);
    let future = postdate(&site.series()[0]);
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["ann"]);

    let follower = site.follow(&[]);
    follower.wait_for_log("is complete", 1);
    let point = site.save(&follower, &["like p bob"]);
    assert!(point.starts_with('2'), "{point}");
    drop(follower);
    for more in [&[][..], &["--until", &point]] {
        assert_eq!(users(&site.restored(more), "p", "like"), ["ann", "bob"]);
    }

    let follower = site.follow(&["--keep", "50ms"]);
    follower.wait_for_log(&format!("deleted {}", future.display()), 1);
    assert_eq!(follower.count_logs("beginning"), 0);
}

#[test]
fn a_cluster_replaces_one_that_ends_in_the_future() {
    let mut site = Site::new();
    site.save(&site.follow(&[]), &["like p ann"]);
    let future = postdate(&site.series()[0]);
    site.node = site.restored(&[]);
    site.save(&site.follow(&[]), &["like p bob", "erase ann"]);
    assert_eq!(users(&site.restored(&[]), "p", "like"), ["bob"]);

    // The new cluster has now run for long enough to delete the series of the old one.
    redate(&site.series()[0], "1");
    site.follow(&[]).wait_for_log(&format!("deleted {}", future.display()), 1);
}
