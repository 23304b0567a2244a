//! Exports the likes of a node, with their versions.

use std::collections::BTreeMap;

use likewise_replica::limits::SEEN_AHEAD_MAX;
use serde_json::Value;

use crate::client::fetch;
use crate::record::Record;
use crate::wait::{TIMEOUT, wait_until};

/// The version of each user's like, by post and user.
pub type Versions = BTreeMap<String, BTreeMap<String, u32>>;

/// Exports all likes of the node at `url`. Also returns the likes that were exported twice.
pub fn export(url: &str) -> (Versions, Vec<String>) {
    let (status, lines) = wait_until("the node has caught up", TIMEOUT, || {
        let (status, lines) = fetch(&format!("{url}/v1/export")).unwrap();
        if status == 503 && lines.contains("/problems/not-ready") {
            Err(lines)
        } else {
            Ok((status, lines))
        }
    });
    assert_eq!(status, 200, "{lines}");
    let (mut versions, mut duplicates) = (Versions::new(), Vec::new());
    for line in lines.lines() {
        let line: Value = serde_json::from_str(line).unwrap();
        let text = |name: &str| line[name].as_str().unwrap().to_owned();
        let (post, user) = (text("post"), text("user"));
        let version = u32::try_from(line["seen"].as_u64().unwrap()).unwrap();
        let name = format!("{user} at {post}");
        // A node accepts only a limited increase per request, so a high version takes several lines.
        let is_step =
            |before: u32| before.is_multiple_of(SEEN_AHEAD_MAX as u32) && before < version;
        let before = versions.entry(post).or_default().insert(user, version);
        if before.is_some_and(|before| !is_step(before)) {
            duplicates.push(name);
        }
    }
    (versions, duplicates)
}

/// The acknowledged likes that are missing in an export, one line each.
pub fn missing(versions: &Versions, record: &Record) -> Vec<String> {
    let mut missing = Vec::new();
    for (&like, known) in &record.likes {
        let (post, user) = record.ids.of(like);
        let version = versions.get(&post).and_then(|users| users.get(&user)).copied().unwrap_or(0);
        if version < known.acknowledged {
            missing.push(format!("{user}: {version} instead of {}", known.acknowledged));
        }
    }
    missing
}
