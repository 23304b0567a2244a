//! The jobs that run beside the mix.

use std::io::{self, Read};
use std::path::Path;
use std::thread::{self, sleep};
use std::time::{Duration, UNIX_EPOCH};

use humantime::format_rfc3339_seconds;
use likewise_harness::client::{self, agent};
use likewise_harness::wait::{check, wait_until};

use super::data::{BIG_USER, BODY_LINES, IDS, huge_post_path};
use super::nodes::{MISSED_UNLIKES, in_parallel, unlike_some};
use super::site::{Job, Site};
use crate::likes::{DAY, END, Like};
use crate::load::Connection;
use crate::node::Node;
use crate::open_loop::Call;
use crate::protocol::{Protocol, Request};
use crate::service::START_TIMEOUT;
use crate::{cluster, http};

/// The jobs in the order of a round. Those that destroy data come late.
pub(super) static JOBS: [Job; 9] = [
    job("the dashboard opens", dashboard),
    job("export", |site| download(&site.nodes[0], "/v1/export")),
    Job { prepare: leave_behind, ..job("a node returns and is repaired", repair) },
    job("a fourth node joins", |site| site.join("d")),
    job("erasure of the big user", |site| erase(&site.nodes[0], BIG_USER)),
    job("import", import),
    job("deletion of the huge post", deletion),
    Job { prepare: |site| site.reset(&["--erase-within", "1s"]), ..job("snapshot", snapshot) },
    Job { prepare: start_without_target, ..job("full backup", backup) },
];

/// The parameters of the dashboard's charts.
const MONTH: &str = "since=29d&step=1d&tz=UTC";

/// The time between two questions whether a job has ended. The answers are work for the nodes too.
pub(super) const CHECK_INTERVAL: Duration = Duration::from_millis(100);

const fn job(title: &'static str, run: fn(&mut Site)) -> Job {
    Job { title, prepare: |_| {}, run }
}

/// The requests of the dashboard's first page.
fn dashboard(site: &mut Site) {
    let node = &site.nodes[2];
    let first_day = UNIX_EPOCH + Duration::from_secs(((*END / DAY - 29) * DAY).into());
    let first_day = format_rfc3339_seconds(first_day);
    thread::scope(|scope| {
        scope.spawn(|| download(node, "/v1/likes?kind=*&limit=16"));
        scope.spawn(|| download(node, "/v1/cluster"));
        scope.spawn(|| download(node, "/metrics"));
        let overview = scope.spawn(|| {
            for kind in ["*", "vote:down"] {
                download(node, &format!("/v1/history?{MONTH}&kind={kind}"));
                download(node, &format!("/v1/total?kind={kind}"));
            }
            download(node, &format!("/v1/top?kind=like&since={first_day}&limit=11"));
        });
        let mut events = open(node, "/v1/events?kind=*");
        while !overview.is_finished() {
            let bytes = events.read(&mut [0; 4 << 10]).expect("the mix causes events");
            assert!(bytes > 0, "the stream of events has ended");
        }
    });
}

/// Lets the third node miss changes of the huge post. The other nodes restart, and so lose their backlogs for that node.
fn leave_behind(site: &mut Site) {
    site.nodes[2].stop();
    unlike_some(&site.nodes[0]);
    cluster::wait_until_equal(&site.nodes[..2]);
    in_parallel(&mut site.nodes[..2], Node::stop);
    site.restart(2);
}

/// Digests always differ under load, so this job waits until the node is ready and knows the last missed unlike.
fn repair(site: &mut Site) {
    let node = &mut site.nodes[2];
    node.child.restart();
    let path = format!("{}/likes/{}", huge_post_path(), IDS.user(MISSED_UNLIKES - 1));
    wait_until("the node is repaired", START_TIMEOUT, || {
        sleep(CHECK_INTERVAL);
        node.child.check_ready()?;
        let like = client::get(&format!("{}{path}", node.child.url))?;
        check(like["version"].as_u64() > Some(1), || like.to_string())
    });
}

/// Sends one body at a time, without a pause.
fn import(site: &mut Site) {
    let likes = site.data.imported_likes();
    let encode = |likes: &[Like]| Call::new(Protocol::Http, IDS, &Request::Bulk(likes.to_vec()));
    let mut connection = site.nodes[0].connection();
    for call in Vec::from_iter(likes.chunks(BODY_LINES).map(encode)) {
        connection.exchange(&call.bytes).expect("the import succeeds");
    }
}

/// The nodes free the likes after the response, and don't report when they have finished. So this job lasts two phases.
fn deletion(site: &mut Site) {
    delete(&site.nodes[0], &huge_post_path());
    sleep(2 * site.phase);
}

/// With a short `--erase-within`, the erasure of any user causes a snapshot at once.
fn snapshot(site: &mut Site) {
    let node = &site.nodes[0];
    let snapshots = || node.metric("likewise_journal_snapshots_total", "");
    let before = snapshots();
    erase(node, 0);
    wait_until("the node has written a snapshot", START_TIMEOUT, || {
        sleep(CHECK_INTERVAL);
        check(snapshots() > before, String::new)
    });
}

/// The target of a continuous backup, which does not exist yet.
fn new_target(site: &Site) -> String {
    let target = site.folder.join("target");
    let _ = std::fs::remove_dir_all(&target);
    target.to_str().expect("the folder has a plain name").to_owned()
}

/// The node serves without its target, and begins its backup as soon as the folder appears.
fn start_without_target(site: &mut Site) {
    site.reset(&["--backup", &new_target(site)]);
}

fn backup(site: &mut Site) {
    let target = new_target(site);
    std::fs::create_dir(&target).expect("the folder can be created");
    let paths =
        |folder: &Path| folder.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    wait_until("the full backup is complete", START_TIMEOUT, || {
        sleep(CHECK_INTERVAL);
        let mut pieces = paths(target.as_ref()).flat_map(|series| paths(&series));
        check(pieces.any(|piece| piece.extension() == Some("point".as_ref())), String::new)
    });
}

fn erase(node: &Node, user: u32) {
    delete(node, &format!("/v1/users/{}", IDS.user(user)));
}

fn delete(node: &Node, path: &str) {
    Connection::with_timeout(node.http(), START_TIMEOUT).send(|to| http::call(to, "DELETE", path));
}

/// The body of the response to a GET, which must succeed.
fn open(node: &Node, path: &str) -> impl Read + use<> {
    let response = agent(START_TIMEOUT).get(format!("{}{path}", node.child.url)).call();
    let response = response.expect("the node responds");
    assert_eq!(response.status(), 200, "GET {path}");
    response.into_body().into_reader()
}

fn download(node: &Node, path: &str) {
    io::copy(&mut open(node, path), &mut io::sink()).expect("the response is complete");
}
