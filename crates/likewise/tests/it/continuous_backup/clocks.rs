//! Targets that a follower with a wrong clock has written to.

use std::path::{Path, PathBuf};

use super::{Site, files, users};

/// Gives a series or a piece the name that it would have got a thousand years later.
fn postdate(path: &Path) -> PathBuf {
    let mut name = path.file_name().unwrap().to_str().unwrap().to_owned();
    let year = name.find('T').unwrap() - "YYYYMMDD".len();
    name.replace_range(year..=year, "3");
    std::fs::rename(path, path.with_file_name(&name)).unwrap();
    path.with_file_name(name)
}

#[test]
fn a_series_of_the_future_neither_stops_full_backups_nor_hides_them() {
    let site = Site::new();
    site.save(&site.follow(&[]), &["like p ann"]);
    let future = postdate(&site.series()[0]);
    for piece in files(&future).iter().filter(|it| it.extension().unwrap() != "partial") {
        postdate(piece);
    }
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
