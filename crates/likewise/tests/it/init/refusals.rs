//! A taken port, or a target that a node can't use, is refused before any setting or secret is written.

use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::path::Path;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use likewise_harness::node::Setup;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::site::{BLOG, Site};

/// The only object of a bucket, if it has one.
type Object = Arc<Mutex<Option<Vec<u8>>>>;

/// Starts a stand-in for S3 that denies one sort of request, and returns its address.
fn bucket(denied: &'static str, object: Object) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for connection in listener.incoming() {
            answer(&connection.unwrap(), denied, &mut object.lock().unwrap());
        }
    });
    address
}

fn answer(mut connection: &TcpStream, denied: &str, object: &mut Option<Vec<u8>>) {
    let mut reader = BufReader::new(connection);
    let lines = reader.by_ref().lines().map(Result::unwrap);
    let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
    let length = head.iter().find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
    reader.read_exact(&mut body).unwrap();
    let (method, path) = head[0].split_once(' ').unwrap();
    let request = if path.contains("list-type") { "LIST" } else { method };
    let (status, body) = match request {
        _ if request == denied => (403, b"<Error><Code>AccessDenied</Code></Error>".to_vec()),
        "LIST" => (200, b"<ListBucketResult></ListBucketResult>".to_vec()),
        "GET" => (200, object.clone().unwrap()),
        _ => {
            *object = (request == "PUT").then_some(body);
            (200, Vec::new())
        }
    };
    let headers =
        "connection: close\r\netag: \"1\"\r\nlast-modified: Mon, 04 Jan 2027 00:00:00 GMT";
    let head =
        format!("HTTP/1.1 {status} -\r\n{headers}\r\ncontent-length: {}\r\n\r\n", body.len());
    connection.write_all(&[head.as_bytes(), &body].concat()).unwrap();
}

fn site_in_s3() -> Site {
    let mut site = Site::new();
    site.backup = "s3://backups/likes".to_owned();
    site
}

fn init_at(site: &Site, endpoint: &str) -> Command {
    let mut init = site.init(BLOG);
    init.env("AWS_ENDPOINT_URL", format!("http://{endpoint}"));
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
        let mut init = init_at(&site, &bucket(denied, Object::default()));
        site.assert_refused(&mut init, 1, &format!("can't {word} s3://backups/likes"));
    }
    let object = Object::default();
    let output = init_at(&site, &bucket("nothing", Arc::clone(&object))).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    // The last write is that of the file `writer`.
    let writer = String::from_utf8(object.lock().unwrap().take().unwrap()).unwrap();
    assert!(writer.contains("is_released") && !writer.contains("dummy"), "{writer}");
    assert!(site.files().values().all(|text| !text.contains("dummy")));
}

#[test]
fn an_endpoint_that_refuses_or_stays_silent_is_named() {
    let site = site_in_s3();
    // No server listens on the site's port.
    site.assert_refused(&mut init_at(&site, &site.http), 1, "AWS_ENDPOINT_URL");
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let mut init = init_at(&site, &silent.local_addr().unwrap().to_string());
    site.assert_refused(&mut init, 1, "can't list s3://backups/likes: no answer within 8 seconds");
}

#[test]
fn a_server_that_lists_at_once_may_be_slow_to_write() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        let mut object = None;
        for (number, connection) in listener.incoming().enumerate() {
            // The second request is the write. The delay is longer than the limit for a silent server.
            if number == 1 {
                std::thread::sleep(Duration::from_secs(9));
            }
            answer(&connection.unwrap(), "nothing", &mut object);
        }
    });
    let site = site_in_s3();
    let output = init_at(&site, &address).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}
