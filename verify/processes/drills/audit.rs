//! Compares all likes of a node, with their versions, with the requests of the clients.

use std::collections::BTreeMap;

use likewise_harness::bulk::Ballast;
use likewise_harness::client::get;
use likewise_harness::export::{Versions, export, missing};
use likewise_harness::node::Node;
use likewise_harness::record::{POSTS, Record, wait_until_equal};

use super::tally::Tally;

impl Tally {
    /// Audits a node under load: it must hold every like of `before` that was acknowledged, and none that was never
    /// sent. The clients go on during the export, so `before` must be taken before the export, and `now` is called after it.
    pub(crate) fn audit(&mut self, url: &str, before: &Record, now: impl FnOnce() -> Record) {
        let held = self.export(url);
        self.compare(url, &held, before, &now());
    }

    /// Audits the likes of a ballast at a node.
    pub(crate) fn audit_ballast(&mut self, url: &str, ballast: &Ballast) {
        self.audit(url, &ballast.record, || ballast.record.clone());
    }

    /// Waits until all of `nodes` are equal, then audits each of them and its counts.
    pub(crate) fn audit_all(&mut self, nodes: &[&Node], record: &Record) {
        if nodes.len() > 1 {
            wait_until_equal(nodes);
        }
        for node in nodes {
            let held = self.export(&node.url);
            self.compare(&node.url, &held, record, record);
            self.compare_counts(&node.url, &held);
        }
    }

    /// Exports all likes of a node, and reports duplicates.
    fn export(&mut self, url: &str) -> Versions {
        let (held, duplicates) = export(url);
        self.doubled
            .extend(duplicates.into_iter().map(|like| format!("{like}, exported twice by {url}")));
        held
    }

    fn compare(&mut self, url: &str, held: &Versions, before: &Record, now: &Record) {
        self.lost.extend(missing(held, before).into_iter().map(|like| format!("{like}, at {url}")));
        let sent = now.likes.iter().map(|(&like, known)| (now.ids.of(like), known.attempted));
        let sent = BTreeMap::from_iter(sent);
        let by_clients = held.iter().filter(|(post, _)| post.starts_with(now.ids.post_prefix()));
        for (post, users) in by_clients {
            for (user, &version) in users {
                let sent = sent.get(&(post.clone(), user.clone())).copied().unwrap_or(0);
                if version > sent {
                    let like = format!("{user} at {post} at {url}: {version} instead of {sent}");
                    self.doubled.push(like);
                }
            }
        }
    }

    /// Audits the counts of a node without load: each must be the number of users that like the post.
    fn compare_counts(&mut self, url: &str, held: &Versions) {
        for post in 0..POSTS {
            let post = format!("post-{post}");
            let count = get(&format!("{url}/v1/posts/{post}")).unwrap()["likes"].as_u64().unwrap();
            let likers = held.get(&post).into_iter().flat_map(BTreeMap::values);
            let listed = likers.filter(|&&version| version % 2 == 1).count() as u64;
            let difference =
                format!("{post} at {url}: the count is {count}, but {listed} users are listed");
            match count.cmp(&listed) {
                std::cmp::Ordering::Less => self.lost.push(difference),
                std::cmp::Ordering::Equal => {}
                std::cmp::Ordering::Greater => self.doubled.push(difference),
            }
        }
    }
}
