//! The client commands, run against a real node.

use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::Stdio;

use likewise_harness::binary;
use likewise_harness::cluster::Cluster;
use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::log::Log;
use likewise_harness::node::{Node, ONE_COPY};
use likewise_harness::process::Process;
use likewise_harness::wait::TIMEOUT;
use serde_json::{Value, json};

fn json_lines(text: &str) -> Vec<Value> {
    text.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

fn node(folder: &Path) -> Node {
    Node::start(folder, &[])
}

#[test]
fn an_unexpected_count_is_an_error() {
    let folder = tempfile::tempdir().unwrap();
    let node = node(folder.path());
    let url = &node.url;
    output(url, &["like", "p", "ann"]);
    assert_eq!(output(url, &["count", "p", "--expect", "1"]), "         1  p\n");
    // The command waits until the count is as expected.
    std::thread::scope(|scope| {
        let waiting = scope.spawn(|| output(url, &["count", "p", "q", "--expect", "1"]));
        output(url, &["like", "q", "bob"]);
        assert_eq!(waiting.join().unwrap(), "         1  p\n         1  q\n");
    });
    let ended = run(url, &["count", "p", "--expect", "2"]);
    assert_eq!((ended.code, ended.stdout.as_str()), (Some(1), ""), "{ended:?}");
    assert!(
        ended.stderr.contains("expected 2 likes of \"p\"") && ended.stderr.contains("found 1;")
    );
}

#[test]
fn likes_are_written_counted_and_listed() {
    let folder = tempfile::tempdir().unwrap();
    let node = node(folder.path());
    let url = &node.url;
    assert_eq!(output(url, &["like", "p", "ann"]), "ann likes p: 1 like, version 1\n");
    assert_eq!(output(url, &["like", "p", "ann"]), "ann likes p (unchanged): 1 like, version 1\n");
    let post = "https://example.org/?a=1&b=\u{1f600}";
    output(url, &["like", post, "b/ob"]);
    output(url, &["like", post, "ann"]);
    assert_eq!(output(url, &["users", post]), "ann\nb/ob\n");
    assert_eq!(output(url, &["users", post, "--json"]), "\"ann\"\n\"b/ob\"\n");
    let counts = json_lines(&output(url, &["count", "p", post, "none", "--json"]));
    let expected = [("p", 1), (post, 2), ("none", 0)];
    assert_eq!(counts, expected.map(|(post, likes)| json!({ "post": post, "likes": likes })));
    assert_eq!(output(url, &["count", "p"]), "         1  p\n");
    let top = json_lines(&output(url, &["top", "--limit", "1", "--json"]));
    assert_eq!(top, [json!({ "post": post, "likes": 2 })]);
    let unliked = json_lines(&output(url, &["unlike", "p", "ann", "--json"]));
    assert_eq!(unliked[0]["version"], 2);
    // A late duplicate of the first like does not undo the unlike.
    let late = output(url, &["like", "p", "ann", "--seen", "0"]);
    assert_eq!(late, "ann does not like p (unchanged): 0 likes, version 2\n");
    output(url, &["like", "p", "ann", "--kind", "heart"]);
    assert_eq!(output(url, &["count", "p", "--kind", "heart"]), "         1  p\n");
    assert!(output(url, &["health"]).contains("\"ready\":true"));
}

/// A node with votes in the last second of February 2026, and in the first seconds of March and of April.
fn node_with_votes(folder: &Path) -> Node {
    let node = node(folder);
    let votes = [
        ("a/early", "vote:up", 4, "2026-02-28T23:59:59Z"),
        ("a/good", "vote:up", 1, "2026-03-01T00:00:00Z"),
        ("a/bad", "vote:up", 2, "2026-03-01T00:00:00Z"),
        ("a/bad", "vote:down", 5, "2026-03-01T00:00:00Z"),
        ("a/late", "vote:up", 3, "2026-04-01T00:00:00Z"),
    ];
    let mut lines = String::new();
    for (post, kind, users, at) in votes {
        for user in 0..users {
            let user = format!("{kind}{user}");
            lines += &format!("{}\n", json!({"post": post, "user": user, "kind": kind, "at": at}));
        }
    }
    let file = folder.join("votes.jsonl");
    std::fs::write(&file, lines).unwrap();
    output(&node.url, &["import", file.to_str().unwrap()]);
    node
}

#[test]
fn top_ranks_a_past_month_by_score() {
    let folder = tempfile::tempdir().unwrap();
    let node = node_with_votes(folder.path());
    let top = |more: &[&str]| {
        let march = ["top", "--kind", "vote:up", "--since", "2026-03-01", "--until", "2026-04-01"];
        output(&node.url, &[&march, more].concat())
    };
    assert_eq!(top(&[]), "         2  a/bad\n         1  a/good\n");
    let by_score = top(&["--minus", "vote:down"]);
    assert_eq!(by_score, "         1  a/good  (1 like)\n        -3  a/bad  (2 likes)\n");
    let rows = json_lines(&top(&["--minus", "vote:down", "--json"]));
    assert_eq!(rows[1], json!({ "post": "a/bad", "likes": 2, "score": -3 }));
}

#[test]
fn a_date_means_midnight_in_utc() {
    let folder = tempfile::tempdir().unwrap();
    let node = node_with_votes(folder.path());
    for command in [
        "top --since 2026-03-01@ --until 2026-04-01@",
        "likes vote:up0 --since 2026-03-01@ --until 2026-04-01@",
        "users a/bad --since 2026-03-01@ --until 2026-04-01@",
        "received --since 2026-03-01@ --until 2026-04-01@",
        "history a/bad --since 2026-03-01@ --step 1000w",
    ] {
        let printed = |time_of_day| {
            let line = format!("{} --kind vote:up", command.replace('@', time_of_day));
            output(&node.url, &Vec::from_iter(line.split(' ')))
        };
        let with_dates = printed("");
        assert!(!with_dates.is_empty(), "{command}");
        assert_eq!(with_dates, printed("T00:00:00Z"), "{command}");
    }
    let refused = binary::command()
        .args(["top", "--until", "2026-02-30"])
        .env("LIKEWISE_URL", &node.url)
        .output()
        .unwrap();
    let error = String::from_utf8_lossy(&refused.stderr);
    assert!(error.contains("2026-02-30") && error.contains("a date such as"), "{error}");
}

#[test]
fn commands_support_consistency_levels() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--voters", "tested"]);
    let url = &node.url;
    let asking = |words: &[&'static str]| {
        let level = ["--consistency", "linearizable", "--timeout", "30s"];
        output(url, &[words, &level].concat())
    };
    assert_eq!(asking(&["like", "p", "ann"]), "ann likes p: version 1\n");
    assert_eq!(asking(&["unlike", "p", "ann"]), "ann does not like p: version 2\n");
    let one =
        output(url, &["like", "p", "ann", "--consistency", "quorum", "--seen", "2", "--json"]);
    assert_eq!(json_lines(&one)[0]["version"], 3);
    assert_eq!(asking(&["count", "p", "none"]), "         1  p\n         0  none\n");
    assert_eq!(asking(&["users", "p"]), "ann\n");
    let refused = run(url, &["count", "p", "--consistency", "quorum"]);
    assert_eq!(refused.code, Some(1));
    assert!(refused.stderr.contains("add consistency=linearizable"), "{refused:?}");
    let refused = run(url, &["users", "p", "--consistency", "local", "--timeout", "2s"]);
    assert!(refused.stderr.contains("parameter \"timeout\" can't be used"), "{refused:?}");
    let members = output(url, &["members"]);
    let line = "voters: tested active; majority: 1; this node is active";
    assert!(members.lines().any(|found| found == line), "{members}");
}

#[test]
fn invalid_lines_are_reported_by_number_and_do_not_affect_the_others() {
    let folder = tempfile::tempdir().unwrap();
    let node = node(folder.path());
    let good = "{\"post\":\"p\",\"user\":\"ann\"}\n";
    let input = format!("{good}nonsense\n\n{{\"post\":\"\",\"user\":\"u\"}}\n{good}");
    let ended = run_with_input(&node.url, &["import", "-"], &input);
    assert_eq!(ended.code, Some(1));
    assert_eq!(ended.stdout, "imported 2 lines: 1 change, 2 rejected\n");
    assert!(ended.stderr.contains("line 2: ") && ended.stderr.contains("line 4: "), "{ended:?}");
}

#[test]
fn exit_codes_distinguish_errors_wrong_usage_and_unreachable_nodes() {
    let folder = tempfile::tempdir().unwrap();
    let node = node(folder.path());
    let refused = run(&node.url, &["like", "p", &"x".repeat(513)]);
    assert_eq!(refused.code, Some(1));
    assert!(refused.stderr.contains("user has 513 bytes; give it at most 512"), "{refused:?}");
    assert_eq!(run(&node.url, &["like", "p"]).code, Some(2));
    assert_eq!(run("ftp://localhost", &["count", "p"]).code, Some(2));
    assert_eq!(run(&node.url, &["import", "/not/there"]).code, Some(1));
    let closed = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    for arguments in [&["count", "p"][..], &["health"], &["export", "-"], &["bench"]] {
        let absent = run(&format!("http://{closed}"), arguments);
        assert_eq!(absent.code, Some(3), "{arguments:?}: {absent:?}");
        assert!(absent.stderr.contains(&closed.to_string()), "{absent:?}");
    }
}

/// Starts a proxy that redirects each request to the URL that `target` makes of its path, and returns the proxy's URL.
fn redirecting(target: impl Fn(&str) -> String + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for (stream, status) in listener.incoming().zip([301, 302, 303, 307, 308].iter().cycle()) {
            let mut stream = stream.unwrap();
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
            let location = target(head[0].split(' ').nth(1).unwrap());
            let headers = format!("location: {location}\r\nconnection: close\r\ncontent-length: 0");
            write!(stream, "HTTP/1.1 {status} Moved\r\n{headers}\r\n\r\n").unwrap();
            // Closing with an unread body would reset the connection before the command has read the response.
            let _ = stream.read_to_end(&mut Vec::new());
        }
    });
    url
}

#[test]
fn no_command_takes_a_redirect_for_success() {
    let folder = tempfile::tempdir().unwrap();
    let node = node(folder.path());
    let url = node.url.clone();
    let other_page = format!("{}/v1/total", node.url);
    let same_route = redirecting(move |path| format!("{url}{path}"));
    let other_route = redirecting(move |_| other_page.clone());
    let writes = ["erase ann", "unlike p ann", "like p ann", "delete p", "like q bob"];
    let reads = ["health", "export -", "members"];
    for (proxy, commands) in [(&same_route, &writes[..]), (&other_route, &reads)] {
        for command in commands {
            let ended = run(proxy, &command.split(' ').collect::<Vec<_>>());
            assert_eq!((ended.code, ended.stdout.as_str()), (Some(1), ""), "{command}: {ended:?}");
            assert!(ended.stderr.contains(&format!("redirects to \"{}", node.url)), "{ended:?}");
        }
    }
    for command in reads {
        let ended = run(&same_route, &command.split(' ').collect::<Vec<_>>());
        assert_eq!(ended.code, Some(0), "{command}: {ended:?}");
    }
}

#[test]
fn an_interrupted_export_leaves_no_file() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let server = std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        let _ = stream.read(&mut [0; 4096]).unwrap();
        let half = b"HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n5\r\nhalf\n\r\n";
        stream.write_all(half).unwrap();
    });
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("likes.ndjson");
    let ended = run(&format!("http://{address}"), &["export", file.to_str().unwrap()]);
    server.join().unwrap();
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
}

#[test]
fn a_move_is_not_over_while_a_node_is_silent_that_answered_at_its_start() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let polls = [(false, &["gone"][..]), (true, &["gone", "busy"]), (true, &["gone"])];
    std::thread::spawn(move || {
        for (settled, unreachable) in polls {
            let (mut stream, _) = listener.accept().unwrap();
            let mut request = BufReader::new(&stream).lines();
            request.find(|line| line.as_ref().unwrap().is_empty());
            let body = json!({
                "shards": [], "moves": [], "to_copy": 0, "to_drop": 0,
                "settled": settled, "unreachable": unreachable,
            })
            .to_string();
            let head = format!("connection: close\r\ncontent-length: {}", body.len());
            write!(stream, "HTTP/1.1 200 OK\r\n{head}\r\n\r\n{body}").unwrap();
        }
    });
    let ended = run(&format!("http://{address}"), &["shard", "close", "b", "--wait"]);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert!(ended.stdout.contains("gone does not") && !ended.stdout.contains("busy"), "{ended:?}");
}

#[test]
fn a_bench_prints_its_table() {
    let folder = tempfile::tempdir().unwrap();
    let node = node(folder.path());
    let table = output(&node.url, &["bench", "--seconds", "1", "--connections", "4"]);
    assert_eq!(table.lines().filter(|line| line.starts_with("| ")).count(), 5, "{table}");
    assert!(output(&node.url, &["top"]).contains("bench-"));
}

#[test]
fn keygen_never_overwrites_a_file_and_keeps_only_a_valid_key() {
    for command in [&["keygen"][..], &["keygen", "--jwt"]] {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("key");
        let name = file.to_str().unwrap();
        let make = [command, &[name]].concat();
        let keep = [command, &["--keep", name]].concat();
        assert_eq!(output("unused", &keep), "");
        let key = std::fs::read(&file).unwrap();
        assert_eq!(output("unused", &keep), "");
        let refused = run("unused", &make);
        assert_eq!(refused.code, Some(1), "{refused:?}");
        assert_eq!(std::fs::read(&file).unwrap(), key);
        std::fs::write(&file, &key[..key.len() / 2]).unwrap();
        let refused = run("unused", &keep);
        assert_eq!(refused.code, Some(1), "{refused:?}");
        assert!(refused.stderr.contains(name), "{refused:?}");
        assert_eq!(std::fs::read(&file).unwrap(), key[..key.len() / 2]);
    }
}

#[test]
fn a_command_waits_until_the_id_is_on_no_disk() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--erase-within", "1s"]);
    output(&node.url, &["like", "p", "carl"]);
    assert_eq!(output(&node.url, &["erase", "carl", "--likes"]), "carl: removed 1 like\n");
    output(&node.url, &["like", "p", "carl"]);
    let erased = run(&node.url, &["erase", "carl", "--wait"]);
    assert_eq!(erased.stdout, "carl is erased, with 1 like\nno member has the id any more\n");
    let user = likewise_harness::client::get(&format!("{}/v1/users/carl", node.url)).unwrap();
    assert_eq!(user["on_disk"], false, "{user}");
    assert!(erased.stderr.contains("confirmed by "), "{erased:?}");
    assert_eq!(output(&node.url, &["erase", "carl", "--reopen"]), "carl can like posts\n");
}

#[test]
fn a_clear_takes_a_kind_and_deletions_take_a_consistency() {
    let folder = tempfile::tempdir().unwrap();
    let node = node(folder.path());
    output(&node.url, &["like", "p", "carl"]);
    output(&node.url, &["like", "p", "carl", "--kind", "heart"]);
    let clear = ["delete", "p", "--likes", "--kind", "heart", "--consistency", "local"];
    assert_eq!(output(&node.url, &clear), "p: removed 1 like\n");
    assert_eq!(output(&node.url, &["users", "p"]), "carl\n");
    for [command, id] in [["delete", "p"], ["erase", "carl"]] {
        let refused = run(&node.url, &[command, id, "--consistency", "quorum"]);
        assert!(refused.code == Some(1) && refused.stderr.contains("voters"), "{refused:?}");
    }
}

/// Asserts that `erase carl --wait` gives this reason for waiting.
fn assert_erasure_waits(node: &Node, reason: &str) {
    let mut command = binary::command();
    command.args(["erase", "carl", "--wait", "--url", &node.url]);
    let log = Log::default();
    let _erase =
        Process::start(command.stdout(Stdio::piped()).stderr(Stdio::piped()), &log).unwrap();
    let has_reason = |line: &String| line.contains(reason);
    let found = log.wait_for(0, TIMEOUT, |lines| lines.iter().position(has_reason));
    assert!(found.is_some(), "{:?}", log.from(0));
}

#[test]
fn a_waiting_erasure_says_that_a_disk_has_the_id() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--erase-within", "24h"]);
    output(&node.url, &["like", "p", "carl"]);
    assert_erasure_waits(&node, "(on its disk)");
}

#[test]
fn a_waiting_erasure_names_a_voter_that_is_no_member() {
    // With two copies, no node would be ready before it has met all voters.
    let flags = ["--erase-within", "1s", "--voters", "a,b,c", ONE_COPY];
    let cluster = Cluster::start_with(2, &flags);
    assert_erasure_waits(&cluster.nodes[0], "waiting for c (a voter");
}

#[test]
fn a_waiting_erasure_outlasts_a_reopening_and_a_forgotten_member() {
    let mut cluster = Cluster::start_with(3, &["--erase-within", "1s", "--voters=a,b"]);
    let [node, _, absent] = &mut cluster.nodes[..] else { panic!("three nodes") };
    output(&absent.url, &["like", "p", "carl"]);
    let absent_id = absent.id();
    absent.stop();
    node.wait_until_member(&absent_id, "left");
    let mut command = binary::command();
    command.args(["erase", "carl", "--wait", "--url", &node.url]);
    let log = Log::default();
    let _erase =
        Process::start(command.stdout(Stdio::piped()).stderr(Stdio::piped()), &log).unwrap();
    let wait_for = |text: &str| {
        let found =
            log.wait_for(0, TIMEOUT, |lines| lines.iter().position(|line| line.contains(text)));
        assert!(found.is_some(), "{text}: {:?}", log.from(0));
    };
    wait_for("waiting for");
    output(&node.url, &["erase", "carl", "--reopen"]);
    output(&node.url, &["forget", &absent_id]);
    wait_for("erasing the user again");
    wait_for("no longer listed as a member");
    absent.restart();
    wait_for("no member has the id any more");
    for node in [node, absent] {
        assert!(run(&node.url, &["like", "p", "carl"]).stderr.contains("erased"));
    }
}
