//! `likewise backup` and `likewise restore`, run against real nodes.

use std::io::{Read, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Output, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};

use likewise_backup::format::Header;
use likewise_backup::reader::{Content, Reader};
use likewise_backup::writer::Writer;
use likewise_harness::binary;
use likewise_harness::client::{agent, get, metric, send};
use likewise_harness::command::output;
use likewise_harness::node::Node;
use likewise_harness::proxy;
use likewise_harness::wait::{SetOnDrop, TIMEOUT};
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::{Keys, State};
use serde_json::{Value, json};

/// Runs a command whose output may be a backup, which is not text.
fn run(url: &str, arguments: &[&str]) -> Output {
    let mut command = binary::command();
    command.args(arguments).env("LIKEWISE_URL", url).stdin(Stdio::null());
    command.output().unwrap()
}

/// Runs a command that must print errors only, and returns its exit code and standard error.
#[track_caller]
fn failure(url: &str, arguments: &[&str]) -> (Option<i32>, String) {
    let output = run(url, arguments);
    assert!(output.stdout.is_empty(), "{arguments:?}: {output:?}");
    (output.status.code(), String::from_utf8(output.stderr).unwrap())
}

fn json_of(text: &str) -> Value {
    serde_json::from_str(text).unwrap()
}

/// Imports likes, one of which has a high version, and returns the digest.
fn import(node: &Node, folder: &Path, lines: impl Iterator<Item = String>) -> String {
    let file = folder.join("lines");
    std::fs::write(&file, lines.collect::<String>()).unwrap();
    let imported = run(&node.url, &["import", file.to_str().unwrap()]);
    assert!(imported.status.success(), "{imported:?}");
    node.digest()
}

fn exported(node: &Node) -> Vec<String> {
    let mut lines: Vec<String> =
        output(&node.url, &["export", "-"]).lines().map(str::to_owned).collect();
    lines.sort();
    lines
}

fn line(post: &str, user: &str, liked: bool, seen: u32) -> String {
    let line = json!({ "post": post, "user": user, "liked": liked, "seen": seen });
    format!("{line}\n")
}

fn some_lines() -> impl Iterator<Item = String> {
    let often =
        ["1000", "2000", "2500"].map(|seen| line("often", "ann", false, seen.parse().unwrap()));
    let many =
        (0..20_000).map(|n| line(&format!("post/{}", n % 700), &format!("\u{1f600}{n}"), true, 0));
    let unliked = (0..50).map(|n| line("unliked", &format!("{n}"), false, 1));
    let kind = r#"{"post":"post/1","user":"ann","kind":"heart"}"#.to_owned() + "\n";
    often.into_iter().chain(many).chain(unliked).chain([kind])
}

/// Likes of users with random names. They compress badly, so the file needs two or three requests.
fn many_lines() -> impl Iterator<Item = String> {
    let hash = |n: u64| n.wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(31).wrapping_mul(n | 1);
    let name = move |n| format!("{:016x}{:016x}", hash(n), hash(!n));
    (1..100_000).map(move |n| line("p", &name(n), true, 0))
}

#[test]
fn a_restored_node_has_the_same_likes_and_versions() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name);
    let file = path("likes.backup");
    let file = file.to_str().unwrap();
    let node = Node::start(&path("a"), &[]);
    let before = import(&node, folder.path(), some_lines());
    let said = output(&node.url, &["backup", file]);
    assert!(said.contains("20001 likes and 51 unlikes from node tested"), "{said}");
    assert!(output(&node.url, &["restore", "--check", file]).contains("is complete: 20001 likes"));

    let mut empty = Node::start(&path("b"), &[]);
    let said = json_of(&output(&empty.url, &["restore", file, "--json"]));
    let totals = (&said["entries"], &said["restored"], &said["changed"], &said["likes"]);
    assert_eq!(totals, (&json!(20_052), &json!(20_052), &json!(20_052), &json!(20_001)));
    assert_eq!(empty.digest(), before);
    // A second restore changes nothing, and the first one is durable.
    let said = output(&empty.url, &["restore", file]);
    assert!(said.contains("; 0 of 20052 entries changed"), "{said}");
    empty.kill();
    let empty = Node::start(&path("b"), &[]);
    assert_eq!(empty.digest(), before);

    // Another cluster has another digest key, and distributes posts over slots differently.
    let key = path("key");
    output("http://127.0.0.1:1", &["keygen", key.to_str().unwrap()]);
    let other_cluster =
        ["--cluster=127.0.0.1:0", "--voters=tested", "--cluster-key-file", key.to_str().unwrap()];
    let other = Node::start(&path("c"), &other_cluster);
    output(&other.url, &["restore", file]);
    assert_ne!(other.digest(), before);
    assert_eq!(exported(&other), exported(&node));
}

#[test]
fn a_restore_does_not_undo_newer_changes() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("f");
    let file = file.to_str().unwrap();
    let node = Node::start(&folder.path().join("a"), &[]);
    for user in ["stays", "undone", "redone"] {
        output(&node.url, &["like", "p", user]);
    }
    output(&node.url, &["like", "p", "back"]);
    output(&node.url, &["unlike", "p", "back"]);
    output(&node.url, &["backup", file]);
    output(&node.url, &["unlike", "p", "undone"]);
    output(&node.url, &["unlike", "p", "redone"]);
    output(&node.url, &["like", "p", "redone"]);
    output(&node.url, &["like", "p", "back"]);
    output(&node.url, &["like", "p", "new"]);
    let before = node.digest();
    let said = output(&node.url, &["restore", file]);
    assert!(said.contains("; 0 of 4 entries changed"), "{said}");
    assert_eq!(node.digest(), before);
    assert_eq!(output(&node.url, &["users", "p"]), "back\nnew\nredone\nstays\n");
    // A node that has lost some likes gets them back, and keeps its own.
    let other = Node::start(&folder.path().join("b"), &[]);
    output(&other.url, &["like", "p", "own"]);
    output(&other.url, &["restore", file]);
    assert_eq!(output(&other.url, &["users", "p"]), "own\nredone\nstays\nundone\n");
}

#[test]
fn a_damaged_backup_restores_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("f");
    let name = file.to_str().unwrap();
    let node = Node::start(&folder.path().join("a"), &[]);
    import(&node, folder.path(), many_lines());
    output(&node.url, &["backup", name]);
    let whole = std::fs::read(&file).unwrap();
    let empty = Node::start(&folder.path().join("b"), &[]);
    let mut flipped = whole.clone();
    // Damage the last block, so that all others are valid.
    let at = flipped.len() - 200;
    flipped[at] ^= 1;
    for (damaged, expected) in [
        (&whole[..whole.len() - 1], "the backup ends within its footer"),
        (&whole[..whole.len() - 400], "the backup ends within its block"),
        (&flipped, "checksum mismatch in the block"),
        (b"", "the backup ends within its header"),
        (b"{\"post\":\"p\"}\n", "not a Likewise backup: bad magic bytes"),
    ] {
        std::fs::write(&file, damaged).unwrap();
        for arguments in [&["restore", name][..], &["restore", "--check", name]] {
            let (code, report) = failure(&empty.url, arguments);
            assert_eq!(code, Some(1), "{report}");
            let invalid = format!("invalid backup {name}: at byte ");
            assert!(report.contains(expected) && report.contains(&invalid), "{report}");
            assert!(report.contains("use another copy of it"), "{report}");
        }
    }
    assert_eq!(exported(&empty).len(), 0);
    let (code, report) = failure(&empty.url, &["restore", "-"]);
    assert!(code == Some(2) && report.contains("use a file"), "{report}");
}

#[test]
fn a_backup_replaces_a_file_only_on_request_and_leaves_no_partial_one() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("f");
    let name = file.to_str().unwrap();
    let node = Node::start(&folder.path().join("data"), &[]);
    output(&node.url, &["like", "p", "ann"]);
    std::fs::write(&file, "precious").unwrap();
    let (code, report) = failure(&node.url, &["backup", name]);
    assert!(code == Some(1) && report.contains("overwrite it with --force"), "{report}");
    assert_eq!(std::fs::read(&file).unwrap(), b"precious");
    let report = json_of(&output(&node.url, &["backup", name, "--force", "--json"]));
    assert_eq!((&report["entries"], &report["node"]), (&json!(1), &json!("tested")));
    // Standard output gets the same bytes, except for the times.
    let piped = run(&node.url, &["backup", "-"]).stdout;
    let kept = entries_of(&std::fs::read(&file).unwrap());
    assert_eq!(entries_of(&piped).root_digest(), kept.root_digest());

    // A server that sends an incomplete backup in a complete response.
    let half = piped[..piped.len() - 20].to_vec();
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let server = std::thread::spawn(move || {
        for _ in 0..2 {
            let (mut stream, _) = listener.accept().unwrap();
            let _ = stream.read(&mut [0; 4096]).unwrap();
            let head = format!("HTTP/1.1 200 OK\r\ncontent-length: {}\r\n\r\n", half.len());
            stream.write_all(&[head.as_bytes(), &half].concat()).unwrap();
        }
    });
    let (code, report) = failure(&url, &["backup", folder.path().join("g").to_str().unwrap()]);
    let invalid = format!("invalid backup from {url}: at byte ");
    assert!(code == Some(1) && report.contains(&invalid), "{report}");
    let piped = run(&url, &["backup", "-"]);
    assert_eq!(piped.status.code(), Some(1), "{piped:?}");
    server.join().unwrap();
    let names = std::fs::read_dir(folder.path()).unwrap();
    let mut names: Vec<_> = names.map(|entry| entry.unwrap().file_name()).collect();
    names.sort();
    assert_eq!(names, ["data", "f"]);
}

/// The likes and lengths in a complete backup.
fn entries_of(bytes: &[u8]) -> State {
    let state = State::new(Keys::for_tests());
    let mut reader = Reader::default();
    reader.push(bytes);
    while let Some(part) = reader.next_part().unwrap() {
        if let Content::Block(delta) = part.content {
            state.merge_delta(&delta);
        }
    }
    reader.finish().unwrap();
    state
}

/// The URL of a proxy that breaks off after this many bytes of request bodies, and responds to no later request.
fn breaking_proxy(node: &Node, bytes_max: usize) -> String {
    let received = AtomicUsize::new(0);
    proxy::start(&node.url, move |request| {
        let bytes_before = received.fetch_add(request.body.len(), Ordering::SeqCst);
        let bytes_left = bytes_max.saturating_sub(bytes_before);
        if request.body.len() < bytes_left {
            return request.forward();
        }
        request.body.truncate(bytes_left);
        request.send_to_node().map(drop)
    })
}

#[test]
fn a_large_backup_is_restored_over_several_connections_or_fails_as_a_whole() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("f");
    let name = file.to_str().unwrap();
    let hash = |n: u64| n.wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(31).wrapping_mul(n | 1);
    let (mut writer, mut bytes) = Writer::begin(&Header::default());
    for n in 0..80_000 {
        // Ids of 512 random characters, which compress badly.
        let user = (0..64)
            .flat_map(|word| (hash(hash(n * 64 + word)) & 0x7f7f_7f7f_7f7f_7f7f).to_be_bytes());
        let (post, user) = (format!("post-{}", n / 90), String::from_utf8(user.collect()).unwrap());
        let like = Like::new(&post, "like", &user).unwrap();
        bytes.extend(writer.push(like, CausalLength::LIKED_ONCE).unwrap_or_default());
    }
    bytes.extend(writer.finish(0));
    assert!(bytes.len() > 32 << 20, "{} bytes get only one connection", bytes.len());
    std::fs::write(&file, bytes).unwrap();

    let mut empty = Node::start(&folder.path().join("b"), &[]);
    let report = json_of(&output(&empty.url, &["restore", name, "--json"]));
    assert_eq!([&report["restored"], &report["changed"]], [80_000, 80_000]);
    assert_eq!(metric(&empty.url, "likewise_likes"), Ok(80_000.0));

    empty.kill();
    let (code, report) = failure(&empty.url, &["restore", name]);
    assert_eq!(code, Some(3), "{report}");
    assert!(report.contains("0 of "), "{report}");
}

#[test]
fn an_interrupted_restore_can_be_repeated() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("f");
    let name = file.to_str().unwrap();
    let node = Node::start(&folder.path().join("a"), &[]);
    let all = import(&node, folder.path(), many_lines());
    output(&node.url, &["backup", name]);
    let size = file.metadata().unwrap().len();
    assert!((1_200_000..3_000_000).contains(&size), "{size} bytes");

    let empty = Node::start(&folder.path().join("b"), &[]);
    let (code, report) = failure(&breaking_proxy(&empty, 1_150_000), &["restore", name]);
    assert_eq!(code, Some(3), "{report}");
    assert!(
        report.contains(" blocks of ") && report.contains("it is safe to start again"),
        "{report}"
    );
    assert!(!report.contains("the first 0 of"), "{report}");
    let likes = |node: &Node| get(&format!("{}/v1/posts/p", node.url)).unwrap()["likes"].as_u64();
    let restored = likes(&empty).unwrap();
    assert!(restored > 0 && restored < 99_999, "{restored} likes");
    let report = json_of(&output(&empty.url, &["restore", name, "--json"]));
    assert_eq!(report["restored"], 99_999);
    let changed = report["changed"].as_u64().unwrap();
    assert!(changed > 0 && changed <= 99_999 - restored, "{report} after {restored}");
    assert_eq!(empty.digest(), all);
}

#[test]
fn a_backup_contains_everything_acknowledged_before_it() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("f");
    let name = file.to_str().unwrap();
    let node = Node::start(&folder.path().join("a"), &[]);
    import(&node, folder.path(), some_lines());
    let acknowledged = Mutex::new(Vec::new());
    let is_stopped = AtomicBool::new(false);
    let write = |writer: usize| {
        let client = agent(TIMEOUT);
        for n in 0.. {
            let (post, user) = (format!("w{}", n / 2 % 97), format!("{writer}-{}", n / 2));
            let url = format!("{}/v1/posts/{post}/likes/{user}", node.url);
            let method = if n % 2 == 0 { "PUT" } else { "DELETE" };
            let written = json_of(&send(&client, method, &url, "").unwrap().1);
            let version = written["version"].as_u64().unwrap();
            acknowledged.lock().unwrap().push((post, user, version as u32));
            if is_stopped.load(Ordering::Relaxed) {
                return;
            }
        }
    };
    let wait_for = |count: usize| {
        let end = std::time::Instant::now() + TIMEOUT;
        while acknowledged.lock().unwrap().len() < count {
            assert!(std::time::Instant::now() < end, "the writers are stuck");
            std::thread::yield_now();
        }
    };
    std::thread::scope(|scope| {
        let (write, _guard) = (&write, SetOnDrop(&is_stopped));
        (0..4).for_each(|writer| drop(scope.spawn(move || write(writer))));
        for round in 1..4 {
            wait_for(100 * round);
            let before = acknowledged.lock().unwrap().clone();
            output(&node.url, &["backup", name, "--force"]);
            let after = acknowledged.lock().unwrap().len();
            assert!(after > before.len(), "there were no writes during the backup");
            let state = entries_of(&std::fs::read(&file).unwrap());
            for (post, user, version) in &before {
                let like = Like::new(post, "like", user).unwrap();
                assert!(
                    state.length(like).value() >= u64::from(*version),
                    "{post} {user} {version}"
                );
            }
        }
    });
    // The node has all likes of the backup, so a restore changes nothing.
    let report = output(&node.url, &["restore", name]);
    assert!(report.contains("; 0 of "), "{report}");
}
