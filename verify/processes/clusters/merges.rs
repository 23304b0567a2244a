//! `likewise merge`. A [`crate::relay`] lets the tests act between any two requests of the command.

use std::collections::BTreeMap;
use std::time::{Duration, UNIX_EPOCH};

use likewise_harness::client::{agent, fetch, send};
use likewise_harness::wait::TIMEOUT;
use serde_json::{Value, json};

mod cases;
mod large_files;
mod lost_nodes;
mod seeded;

/// So few likes are looked up one by one, and so many are read from a backup.
const SIZES: [usize; 2] = [8, 150];

/// The post, the user, and the kind or its group.
type Key = (String, String, String);

/// The kind and the time of each like.
type Likes = BTreeMap<Key, (String, String)>;

fn key(post: &str, user: &str, kind: &str) -> Key {
    (post.to_owned(), user.to_owned(), kind.split(':').next().unwrap().to_owned())
}

/// A time in the past. The texts sort as their seconds do.
fn time(second: usize) -> String {
    humantime::format_rfc3339(UNIX_EPOCH + Duration::from_secs(1_700_000_000 + second as u64))
        .to_string()
}

/// Sends a request that must succeed.
fn call(url: &str, method: &str, path: &str, body: &str) -> Value {
    let (status, answer) =
        send(&agent(TIMEOUT), method, &format!("{url}/v1/{path}"), body).unwrap();
    assert_eq!(status, 200, "{method} {path}: {answer}");
    serde_json::from_str(&answer).unwrap()
}

fn write(url: &str, lines: &[Value]) {
    let answer = call(url, "POST", "likes", &json!(lines).to_string());
    assert_eq!(answer["rejected"], 0, "{answer}");
}

/// All likes, by an export, which the command does not use.
fn stored(url: &str) -> Likes {
    let (status, export) = fetch(&format!("{url}/v1/export")).unwrap();
    assert_eq!(status, 200, "{export}");
    let mut likes = Likes::new();
    for line in export.lines() {
        let line: Value = serde_json::from_str(line).unwrap();
        let text = |name: &str| line[name].as_str().unwrap_or_default();
        let kind = line["kind"].as_str().unwrap_or("like");
        if line["liked"] == true {
            likes.insert(
                key(text("post"), text("user"), kind),
                (kind.to_owned(), text("at").to_owned()),
            );
        }
    }
    likes
}
