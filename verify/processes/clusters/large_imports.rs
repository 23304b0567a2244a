//! Imports of so many lines that the command and the node divide them into several parts.

use std::collections::BTreeSet;

use likewise_harness::client::{agent, send};
use likewise_harness::cluster::Cluster;
use likewise_harness::command::{output, run_with_input};
use likewise_harness::node::Node;
use likewise_harness::random::Random;
use likewise_harness::wait::TIMEOUT;
use serde_json::{Value, json};

fn json_output(url: &str, arguments: &[&str]) -> Value {
    serde_json::from_str(&output(url, arguments)).unwrap()
}

#[test]
fn an_import_restores_the_exported_versions() {
    let (folder, other_folder) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let (node, other) = (Node::start(folder.path(), &[]), Node::start(other_folder.path(), &[]));
    let lines: String = (0..25_000)
        .map(|like| {
            let (post, user) = (like % 700, like / 7);
            let kind = if like % 10 == 0 { "heart" } else { "like" };
            format!(
                "{{\"post\":\"post/{post}\",\"user\":\"\u{1f600}{user}\",\"kind\":\"{kind}\"}}\n"
            )
        })
        .collect();
    let ended = run_with_input(&node.url, &["import", "-"], &lines);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert_eq!(ended.stdout, "imported 25000 lines: 25000 changes, 0 rejected\n");
    // A like whose version is too high for one step, and an unlike.
    let steps = ["1000", "2000", "2500"].map(|seen| {
        format!("{{\"post\":\"often\",\"user\":\"ann\",\"liked\":false,\"seen\":{seen}}}\n")
    });
    assert_eq!(run_with_input(&node.url, &["import", "-"], &steps.concat()).code, Some(0));
    output(&node.url, &["unlike", "post/1", "\u{1f600}0"]);

    let file = folder.path().join("likes.ndjson");
    let file = file.to_str().unwrap();
    assert_eq!(output(&node.url, &["export", file]), "");
    let exported = std::fs::read_to_string(file).unwrap();
    assert_eq!(exported.lines().count(), 25_003);
    let imported = json_output(&other.url, &["import", file, "--json"]);
    assert_eq!(imported["accepted"], 25_003);
    let sorted = |text: &str| {
        let mut lines: Vec<String> = text.lines().map(str::to_owned).collect();
        lines.sort();
        lines
    };
    let copy = output(&other.url, &["export", "-"]);
    assert_eq!(sorted(&copy), sorted(&exported));
    assert!(copy.contains("\"user\":\"ann\",\"liked\":false,\"seen\":2500}"));
    // A second import changes nothing.
    let once_more = json_output(&other.url, &["import", file, "--json"]);
    assert_eq!((&once_more["changed"], &once_more["rejected"]), (&json!(0), &json!(0)));
}

#[test]
fn an_import_applies_lines_in_order() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &[]);
    // The node divides a long body into chunks. Change the same like once in each chunk.
    let filler = "{\"post\":\"p\",\"user\":\"u\"}\n".repeat(4_095);
    let change = |number: usize| {
        format!(
            "{{\"post\":\"x\",\"user\":\"u\",\"liked\":{}}}\n{filler}",
            number.is_multiple_of(2)
        )
    };
    let input: String = (0..200).map(change).collect();
    assert_eq!(run_with_input(&node.url, &["import", "-"], &input).code, Some(0));
    let last = json_output(&node.url, &["unlike", "x", "u", "--json"]);
    assert_eq!((&last["version"], &last["changed"]), (&json!(200), &json!(false)));
}

/// The users who like the post `p`.
type Model = BTreeSet<String>;

/// Runs a job while other users like the post `p`, unlike it, and are erased. Returns those who like it in the end.
fn beside_clicks(url: &str, random: &mut Random, job: impl FnOnce() + Send) -> Model {
    let (client, mut likers) = (agent(TIMEOUT), Model::new());
    let call = |method, path: &str| {
        let (status, body) = send(&client, method, &format!("{url}/v1/{path}"), "").unwrap();
        assert_eq!(status, 200, "{body}");
    };
    std::thread::scope(|scope| {
        let job = scope.spawn(job);
        while !job.is_finished() {
            let user = format!("clicker-{}", random.next());
            let like = format!("posts/p/likes/{user}");
            call("PUT", &like);
            match random.below(4) {
                0 => call("DELETE", &like),
                1 => call("DELETE", &format!("users/{user}")),
                _ => _ = likers.insert(user),
            }
        }
    });
    likers
}

fn exported_likers(url: &str) -> Model {
    let export = output(url, &["export", "-"]);
    let lines = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let likes = lines.filter(|line| line["post"] == "p" && line["liked"] != false);
    likes.map(|like| like["user"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn bulk_writes_and_restores_in_small_chunks_agree_with_a_model() {
    for copies in 1..=2 {
        let mut random = Random::new(copies);
        let (mut model, mut body) = (Model::new(), String::new());
        for _ in 0..20_000 {
            let (user, liked) = (random.below(6_000).to_string(), random.below(10) < 7);
            body += &format!("{}\n", json!({ "post": "p", "user": user, "liked": liked }));
            _ = if liked { model.insert(user) } else { model.remove(&user) };
        }
        let clusters =
            [0; 2].map(|_| Cluster::start_with(2, &["--min-copies", &copies.to_string()]));
        let [first, second] = clusters.each_ref().map(|cluster| &cluster.nodes[0].url);
        model.extend(beside_clicks(first, &mut random, || {
            let (status, answer) =
                send(&agent(TIMEOUT), "POST", &format!("{first}/v1/likes"), &body).unwrap();
            assert_eq!(status, 200, "{answer}");
        }));
        assert_eq!(exported_likers(first), model);

        let backup = clusters[0].folder().join("backup").display().to_string();
        output(first, &["backup", &backup]);
        model.extend(beside_clicks(second, &mut random, || {
            _ = output(second, &["restore", &backup])
        }));
        assert_eq!(exported_likers(second), model);
    }
}
