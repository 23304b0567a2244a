//! The commands behind a proxy that behaves like nginx with its default settings. `verify/interop/proxies/run` runs the real one.

use std::io::{self, Read, Write};
use std::net::TcpStream;

use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::node::Node;
use likewise_harness::proxy;
use likewise_harness::random::Random;

const BODY_BYTES_MAX: usize = 1 << 20;

/// Starts a proxy for the node at `address`, and returns its URL. A response ends after `bytes_max`, as if the node had died.
fn proxy(address: &str, bytes_max: u64) -> String {
    proxy::start(address, move |request| {
        if request.body.len() > BODY_BYTES_MAX {
            return refuse(&request.client, "413 Too Large");
        }
        // In HTTP/1.0, only the end of the connection ends a long response.
        request.head = request.head.replacen("HTTP/1.1", "HTTP/1.0", 1);
        let Ok(node) = request.send_to_node() else {
            return refuse(&request.client, "502 Bad Gateway");
        };
        io::copy(&mut node.take(bytes_max), &mut request.client).map(drop)
    })
}

/// Responds with an error page in HTML, as nginx does.
fn refuse(mut client: &TcpStream, status: &str) -> io::Result<()> {
    write!(client, "HTTP/1.0 {status}\r\n\r\n<html>{status}</html>")
}

/// A table whose ids are so long and random that a backup of it has more than one MiB.
fn large_table() -> String {
    let mut random = Random::new(1);
    let mut id = || String::from_iter((0..25).map(|_| format!("{:016x}", random.next())));
    let rows = (0..6_000).map(|row| format!("post-{},{}\n", row % 7, id()));
    format!("post,user\n{}", String::from_iter(rows))
}

fn in_memory() -> Node {
    Node::start("unused".as_ref(), &["--in-memory", "--open"])
}

#[test]
fn uploads_fit_through_the_proxy() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("likes.backup");
    let (first, second) = (in_memory(), in_memory());
    let url = proxy(&first.url, u64::MAX);
    let imported = run_with_input(&url, &["import", "-"], &large_table());
    assert_eq!(imported.code, Some(0), "{imported:?}");
    let file_name = file.to_str().unwrap();
    output(&url, &["backup", file_name]);
    assert!(file.metadata().unwrap().len() > BODY_BYTES_MAX as u64);
    let url = proxy(&second.url, u64::MAX);
    output(&url, &["restore", file_name]);
    let posts = ["post-0", "post-1", "post-2", "post-3"];
    for post in posts {
        output(&url, &["delete", post]);
    }
    let named = posts.into_iter().flat_map(|post| ["--post", post]);
    output(&url, &Vec::from_iter(["restore", file_name, "--anew"].into_iter().chain(named)));
    assert_eq!(output(&url, &["export", "-"]).lines().count(), 6_000);
}

#[test]
fn no_command_takes_a_part_of_a_long_answer_for_all() {
    let folder = tempfile::tempdir().unwrap();
    let node = in_memory();
    let table = "post,user,at\np,ann,2024-03-01\np,bob,2024-03-01\n";
    run_with_input(&node.url, &["import", "-"], table);
    let mut connection = TcpStream::connect(node.url.trim_start_matches("http://")).unwrap();
    let accept = "accept: application/x-ndjson;end-mark=true";
    write!(connection, "GET /v1/export HTTP/1.0\r\n{accept}\r\n\r\n").unwrap();
    let response = io::read_to_string(connection).unwrap();
    assert!(response.ends_with("}\n{\"end\":true}\n"), "{response}");
    // The cut is at the end of a line, so that the part looks whole.
    let url = proxy(&node.url, response.rfind("{\"post\"").unwrap() as u64);
    let file = folder.path().join("likes.ndjson");
    for command in [&["export", file.to_str().unwrap()][..], &["import", "-", "--verify"]] {
        let ended = run_with_input(&url, command, table);
        assert!(ended.code == Some(3) && ended.stderr.contains("cut off"), "{ended:?}");
    }
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
    let plain = likewise_harness::client::fetch(&format!("{}/v1/export", node.url)).unwrap().1;
    assert_eq!(plain, output(&node.url, &["export", "-"]));
    assert_eq!(plain.lines().count(), 2);
}

#[test]
fn commands_go_on_to_a_node_that_answers() {
    let folder = tempfile::tempdir().unwrap();
    let healthy = in_memory();
    let joining = Node::start(folder.path(), &["--cluster=127.0.0.1:0", "--voters=tested,b,c"]);
    let (mut dead, file) = (in_memory(), folder.path().join("likes.backup"));
    let of_dead = proxy(&dead.url, u64::MAX);
    dead.kill();
    for first in [&of_dead, &joining.url] {
        let urls = format!("{first},{}", healthy.url);
        output(&urls, &["like", "p", "ann"]);
        assert_eq!(output(&urls, &["count", "p"]), "         1  p\n");
        assert!(output(&urls, &["export", "-"]).contains("ann"));
        assert!(output(&urls, &["changes"]).contains("ann"));
        output(&urls, &["backup", file.to_str().unwrap(), "--force"]);
    }
    let alone = run(&of_dead, &["count", "p"]);
    assert!(alone.stderr.contains("check that the node behind the proxy is running"), "{alone:?}");
}
