//! A single node whose target is in a [`Bucket`].

use std::collections::BTreeSet;
use std::time::Duration;

use likewise_backup::reader::{Content, Reader};
use likewise_harness::bucket::{Bucket, Objects, Refusal, Request};
use likewise_harness::node::Node;
use likewise_harness::site::{Site, TICK_FLAG, set_flag, use_s3};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_harness::writes::Write;
use serde_json::Value;

pub(super) const TARGET: &str = "s3://b/likes";

/// The key of the lock.
pub(super) const WRITER: &str = "likes/writer";

/// The beginning of the key of each late file.
pub(super) const LATE: &str = "likes/late/";

pub(super) const SLOW_DOWN: Refusal = Some((503, "SlowDown"));

/// The tick for tests in which a fault uses up one of the two ticks that a node waits. The other tick is left for a busy
/// machine.
pub(super) const LONG_TICK: Duration = Duration::from_secs(2);

pub(super) fn use_bucket(site: &mut Site, endpoint: &str) {
    use_s3(&mut site.node_mut().setup, endpoint, "dummy", "dummy");
    set_flag(site.node_mut(), "--backup", Some(TARGET));
}

/// A node that has not started yet.
pub(super) fn site_in(bucket: &Bucket) -> Site {
    let mut site = Site::new(1);
    use_bucket(&mut site, &bucket.endpoint);
    site
}

pub(super) fn use_long_tick(site: &mut Site) {
    set_flag(site.node_mut(), TICK_FLAG, Some(&format!("{}ms", LONG_TICK.as_millis())));
}

/// Waits until a launched node serves. Reading its log takes less CPU time than asking the node again and again.
pub(super) fn wait_until_serving(node: &mut Node) {
    node.wait_for_log("ready in ");
}

/// Starts the node on an empty disk, and asserts that it restores every acknowledged write.
#[track_caller]
pub(super) fn assert_restores(site: &mut Site) {
    site.replace_disk(0, None);
    site.node_mut().launch();
    wait_until_serving(site.node_mut());
    site.settle();
    site.assert_whole();
}

/// Sends writes and a mark, and waits until a restore point in the bucket has the mark.
pub(super) fn save(site: &mut Site, bucket: &Bucket, writes: impl IntoIterator<Item = Write>) {
    let mark = site.mark();
    site.send(writes.into_iter().chain([mark.clone()]));
    let Write::Like(_, user) = mark else { panic!("a mark is a like") };
    let mut read = BTreeSet::new();
    wait_until(&format!("the backup has {user}"), TIMEOUT, || {
        let objects = bucket.objects();
        let mut is_new_point = |key: &str| key.contains(".point") && read.insert(key.to_owned());
        let is_saved = objects.iter().any(|(key, piece)| is_new_point(key) && has(piece, &user));
        check(is_saved, || format!("it has {} objects", objects.len()))
    });
}

/// Whether a piece has a like of this user before any damage.
fn has(piece: &[u8], user: &str) -> bool {
    let mut reader = Reader::default();
    reader.push(piece);
    while let Ok(Some(part)) = reader.next_part() {
        let Content::Block(block) = part.content else { continue };
        let mut likes = block.entries().filter_map(|(entry, _)| entry.like());
        if likes.any(|like| like.user.as_str() == user) {
            return true;
        }
    }
    false
}

/// The folders of the series, oldest first.
pub(super) fn series(objects: &Objects) -> BTreeSet<String> {
    let pieces = objects.keys().filter(|key| *key != WRITER && !key.starts_with(LATE));
    pieces.map(|key| key.rsplit_once('/').unwrap().0.to_owned()).collect()
}

/// The keys of the late files.
pub(super) fn late_files(bucket: &Bucket) -> Vec<String> {
    bucket.objects().keys().filter(|key| key.starts_with(LATE)).cloned().collect()
}

pub(super) fn wait_until_late_files_are_gone(bucket: &Bucket) {
    wait_until("the late files are deleted", TIMEOUT, || {
        let left = late_files(bucket);
        check(left.is_empty(), || left.join(" "))
    });
}

/// A field of a version of `writer`.
pub(super) fn field(writer: &[u8], name: &str) -> Value {
    serde_json::from_slice::<Value>(writer).unwrap()[name].take()
}

/// The content of `writer` with another value in one field.
pub(super) fn with_field(writer: &[u8], name: &str, value: impl Into<Value>) -> Vec<u8> {
    let mut record: Value = serde_json::from_slice(writer).unwrap();
    record[name] = value.into();
    record.to_string().into()
}

pub(super) fn is_for_writer(request: &Request, method: &str) -> bool {
    request.method == method && request.key == WRITER
}

pub(super) fn is_for_piece(request: &Request, method: &str) -> bool {
    let is_other_file = request.key == WRITER || request.key.starts_with(LATE);
    request.method == method && !request.is_list && !is_other_file
}
