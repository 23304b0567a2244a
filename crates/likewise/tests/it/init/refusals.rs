//! A taken port, or a target that a node can't use, is refused before any setting or secret is written.

use std::fs;
use std::net::TcpListener;
use std::path::Path;
use std::process::Command;
use std::sync::Once;
use std::time::Duration;

use likewise_harness::bucket::Bucket;
use likewise_harness::node::Setup;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::site::{BLOG, Site};

fn site_in_s3() -> Site {
    let mut site = Site::new();
    site.backup = "s3://backups/likes".to_owned();
    site
}

fn init_at(site: &Site, endpoint: &str) -> Command {
    let mut init = site.init(BLOG);
    init.env("AWS_ENDPOINT_URL", endpoint);
    init.env("AWS_ACCESS_KEY_ID", "dummy").env("AWS_SECRET_ACCESS_KEY", "dummy");
    init
}

#[test]
fn a_taken_port_is_refused() {
    let site = Site::new();
    let _other = TcpListener::bind(&site.http).unwrap();
    site.assert_refused(&mut site.init(BLOG), 1, "--port");
    assert!(!Path::new(&site.backup).exists());
}

#[test]
fn the_parent_of_a_target_is_not_created() {
    let mut site = Site::new();
    site.backup += "/disk/likes";
    site.assert_refused(&mut site.init(BLOG), 1, &site.backup);
}

#[test]
fn the_target_of_another_node_is_refused() {
    let site = Site::new();
    let target = Path::new(&site.backup);
    fs::create_dir(target).unwrap();
    let mut node =
        Setup::single(&site.root.path().join("other")).with_first_backup(&site.backup).start();
    wait_until("the target has a series and the lock", TIMEOUT, || {
        let has_series = fs::read_dir(target).unwrap().any(|entry| entry.unwrap().path().is_dir());
        check(has_series && target.join("writer").exists(), String::new)
    });
    site.assert_refused(&mut site.init(BLOG), 1, "likewise restore");
    node.stop();

    // A series alone is a follower's backup, and the file `writer` alone is that of a node that has just started.
    let other = Site::new();
    fs::create_dir(&other.backup).unwrap();
    fs::rename(target.join("writer"), Path::new(&other.backup).join("writer")).unwrap();
    for site in [&site, &other] {
        site.assert_refused(&mut site.init(BLOG), 1, "likewise restore");
    }
}

#[test]
fn a_key_needs_each_permission_and_is_saved_nowhere() {
    let site = site_in_s3();
    for (denied, word) in
        [("LIST", "list"), ("PUT", "write"), ("GET", "read"), ("DELETE", "delete")]
    {
        let bucket = Bucket::start(move |request| {
            let sort = if request.is_list { "LIST" } else { &request.method };
            (sort == denied).then_some((403, "AccessDenied"))
        });
        let mut init = init_at(&site, &bucket.endpoint);
        site.assert_refused(&mut init, 1, &format!("can't {word} s3://backups/likes"));
    }
    let bucket = Bucket::start(|_| None);
    let output = init_at(&site, &bucket.endpoint).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let writer = String::from_utf8(bucket.objects()["likes/writer"].clone()).unwrap();
    assert!(writer.contains("is_released") && !writer.contains("dummy"), "{writer}");
    assert!(site.files().values().all(|text| !text.contains("dummy")));
}

#[test]
fn an_endpoint_that_refuses_or_stays_silent_is_named() {
    let site = site_in_s3();
    // No server listens on the site's port.
    site.assert_refused(
        &mut init_at(&site, &format!("http://{}", site.http)),
        1,
        "AWS_ENDPOINT_URL",
    );
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut init = init_at(&site, &format!("http://{}", silent.local_addr().unwrap()));
    site.assert_refused(&mut init, 1, "can't list s3://backups/likes: no answer within 8 seconds");
}

#[test]
fn a_server_that_lists_at_once_may_be_slow_to_write() {
    let first_write = Once::new();
    let bucket = Bucket::start(move |request| {
        if request.method == "PUT" {
            // The delay is longer than the limit for a silent server.
            first_write.call_once(|| std::thread::sleep(Duration::from_secs(9)));
        }
        None
    });
    let site = site_in_s3();
    let output = init_at(&site, &bucket.endpoint).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}
