//! A node boots from a snapshot of its disk while its target is unreachable, and so serves before it knows what it lacks.

use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, OnceLock};

use likewise_harness::bucket::Bucket;
use likewise_harness::client::{agent, fetch, get, send};
use likewise_harness::site::{Site, Unmounted, pieces, target, wait_until_backup_stopped};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::{Write, likes, monday, tuesday};

use super::in_bucket::{SLOW_DOWN, assert_restores, save, site_in, use_long_tick};
use super::{assert_recovers, flip_byte, site_on_monday};

const MERGED: &str = "merged the changes of the backup";

/// A node that serves Monday's writes and a mark, while its target has Tuesday's too.
fn rolled_back_site() -> (Site, Unmounted) {
    let mut site = site_on_monday(1);
    let snapshot = site.snapshot(0);
    site.save(tuesday());
    site.stop();
    site.replace_disk(0, Some(&snapshot));
    let unmounted = Unmounted::target_of(site.node());
    site.boot();
    let mark = site.mark();
    site.write([mark]);
    (site, unmounted)
}

#[test]
fn the_node_merges_the_backup_once_the_target_is_back_and_its_feed_replays() {
    let (mut site, unmounted) = rolled_back_site();
    let changes = format!("{}/v1/changes", site.node().url);
    let cursor = get(&format!("{changes}?after=now")).unwrap()["next"].take();
    unmounted.mount();
    site.node().expect_log(MERGED);
    site.assert_whole();
    let page = get(&format!("{changes}?after={}", cursor.as_str().unwrap())).unwrap();
    assert!(page["replaying"] == true, "{page}");

    site.save([]);
    site.kill();
    site.replace_disk(0, None);
    assert_recovers(&mut site);
}

#[test]
fn a_merge_that_fails_is_reported_and_clients_write_again() {
    let (mut site, unmounted) = rolled_back_site();
    site.node().pause();
    unmounted.mount();
    // The merge reads this piece last.
    let of_monday = pieces(&target(site.node())).into_iter().find(|piece| entries_of(piece) > 0);
    let of_monday = of_monday.unwrap();
    flip_byte(&of_monday);
    site.node().resume();
    wait_until_backup_stopped(site.node(), "that this node lacks");
    site.node().wait_for_metric("likewise_backup_cluster_lacks_likes", TIMEOUT, |is| is == 1.0);
    site.write(likes("news", 70..72));

    flip_byte(&of_monday);
    site.save([]);
    site.assert_whole();
    site.node().wait_for_metric("likewise_backup_cluster_lacks_likes", TIMEOUT, |is| is == 0.0);
}

fn entries_of(piece: &Path) -> u64 {
    piece.file_name().unwrap().to_str().unwrap().split('_').nth(2).unwrap().parse().unwrap()
}

#[test]
fn an_unlike_during_the_merge_is_refused_and_counts_afterwards() {
    let [is_down, is_held] = [(); 2].map(|()| Arc::new(AtomicBool::new(false)));
    let (down, held) = (Arc::clone(&is_down), Arc::clone(&is_held));
    let held_piece = Arc::new(OnceLock::<String>::new());
    let for_rule = Arc::clone(&held_piece);
    let bucket = Bucket::start(move |request| {
        let is_held = held.load(Ordering::Relaxed) && for_rule.get() == Some(&request.key);
        SLOW_DOWN.filter(|_| is_held || down.load(Ordering::Relaxed))
    });
    let mut site = site_in(&bucket);
    use_long_tick(&mut site);
    site.boot();
    save(&mut site, &bucket, monday());
    let snapshot = site.snapshot(0);
    save(&mut site, &bucket, [Write::Like("new".to_owned(), "ann".to_owned())]);
    let last = bucket.objects().keys().rfind(|key| key.ends_with(".point")).cloned();
    held_piece.set(last.unwrap()).unwrap();
    // The merge gets the newer pieces first, and then waits for the piece with that like.
    site.fill(60_000, 0).unwrap();
    site.stop();
    site.replace_disk(0, Some(&snapshot));
    is_down.store(true, Ordering::Relaxed);
    is_held.store(true, Ordering::Relaxed);
    site.boot();
    is_down.store(false, Ordering::Relaxed);

    let url = site.node().url.clone();
    wait_until("the node merges", TIMEOUT, || {
        let (status, body) = fetch(&format!("{url}/readyz"))?;
        check(status == 503 && body.contains("merging lost changes"), || body)
    });
    let unlike = Write::Unlike("new".to_owned(), "ann".to_owned());
    let (method, path) = unlike.request();
    assert_eq!(send(&agent(TIMEOUT), method, &format!("{url}{path}"), "").unwrap().0, 503);
    let read = agent(TIMEOUT).get(format!("{url}/v1/posts/new")).call().unwrap();
    assert!(read.status() == 200 && read.headers().contains_key("likewise-stale"), "{read:?}");

    is_held.store(false, Ordering::Relaxed);
    site.write([unlike]);
    site.node().expect_log(MERGED);
    site.assert_whole();
    save(&mut site, &bucket, []);
    site.stop();
    assert_restores(&mut site);
}
