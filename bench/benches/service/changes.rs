//! The change feed: how fast consumers read it, and what it costs a node.

use std::io::{Read, Write};
use std::ops::Range;
use std::path::Path;
use std::process::Stdio;
use std::sync::mpsc;
use std::thread;
use std::time::{Duration, Instant};

use likewise_harness::binary;
use likewise_harness::client::{agent, get};
use likewise_harness::node::Setup;
use likewise_harness::wait::TIMEOUT;

use crate::Scale;
use crate::competitors::find_postgres;
use crate::cores::Cores;
use crate::figures::{grouped, median, median_by, megabytes, print_head, print_row};
use crate::http::bulk;
use crate::likes::scattered;
use crate::load::in_bulk;
use crate::node::Node;
use crate::service::{Durability, Service};

mod mirror;

const LIKES_PER_POST: u32 = 10;

/// The average number of posts that a user likes.
const POSTS_PER_USER: u32 = 20;

/// Room for a page of the feed.
const PAGE_BYTES: usize = 1 << 20;

pub(crate) fn run(folder: &Path, scale: Scale) {
    reading(folder, scale);
    if let Some(name) = find_postgres(folder) {
        mirror::run(&name, folder, scale);
    }
    memory(folder, scale);
}

/// Compares the rate of bulk writes with the rates at which consumers read the same likes.
fn reading(folder: &Path, scale: Scale) {
    let cores = Cores::divide();
    let names =
        ["bulk writes", "reading the journal", "reading a replay", "`likewise changes`, a replay"];
    let runs = Vec::from_iter((0..2 * scale.runs - 1).map(|run| {
        let setup = Setup::single(&folder.join(format!("reading-{run}")));
        let node = cores.start_server(|| Node::start(setup, Durability::Never));
        let timed = |work: &dyn Fn()| {
            node.wait_until_idle();
            time(work)
        };
        let (url, before) = (&node.child.url, cursor_of_now(&node));
        [
            timed(&|| write(&node, scale.likes, true)),
            timed(&|| assert_eq!(read(url, Some(&before)), scale.likes as usize)),
            timed(&|| assert_eq!(read(url, None), scale.likes as usize)),
            timed(&|| {
                let mut command = binary::command();
                let status = command.args(["changes", "--url", url]).stdout(Stdio::null()).status();
                assert!(status.expect("the binary starts").success());
            }),
        ]
    }));
    let seconds = |row: usize| median(runs.iter().map(|run| run[row]).collect()).as_secs_f64();
    let title = format!("The feed of {} likes: {cores}", grouped(scale.likes));
    print_head(&title, &["", "likes a second", "median of the ratios"]);
    for (row, name) in names.into_iter().enumerate() {
        let rate = grouped(f64::from(scale.likes) / seconds(row));
        let ratio = |run: &[Duration; 4]| run[0].div_duration_f64(run[row]);
        print_row(name, &[rate, format!("{:.2}", ratio(&median_by(runs.clone(), ratio)))]);
    }
}

/// Likes and unlikes the same posts again and again, so that only the lag of a consumer grows.
fn memory(folder: &Path, scale: Scale) {
    let node = Node::start(Setup::single(&folder.join("memory")), Durability::Never);
    write(&node, scale.likes, true);
    let before = cursor_of_now(&node);
    let print = |name: &str| {
        node.wait_until_idle();
        print_row(name, &[megabytes(node.memory_bytes())]);
    };
    let title = format!("A node with {} likes, and a consumer that lags", grouped(scale.likes));
    print_head(&title, &["lag in changes", "memory"]);
    print("0");
    for round in 1..=4u32 {
        write(&node, scale.likes, false);
        write(&node, scale.likes, true);
        print(&grouped(2 * round * scale.likes));
    }
    assert!(read(&node.child.url, Some(&before)) >= scale.likes as usize);
    print("after it has caught up");
}

fn time(work: impl FnOnce()) -> Duration {
    let started = Instant::now();
    work();
    started.elapsed()
}

/// Likes or unlikes `total` different pairs of post and user in bulk.
fn write(node: &Node, total: u32, liked: bool) {
    in_bulk(node.http(), 0..total, move |part, to| bulk(to, &lines(part, total, liked)));
}

/// The lines of a bulk write, for some of `total` likes. Successive likes are of different posts, so each has its own count.
fn lines(numbers: Range<u32>, total: u32, liked: bool) -> Vec<u8> {
    let mut lines = Vec::new();
    let (posts, users) = (total / LIKES_PER_POST, total / POSTS_PER_USER);
    for number in numbers {
        let post = scattered(number, posts);
        let user = (post + number / posts) % users;
        let written = writeln!(lines, r#"{{"post":"{post}","user":"{user}","liked":{liked}}}"#);
        written.expect("writing to a vector can't fail");
    }
    lines
}

fn cursor_of_now(node: &Node) -> String {
    let page = get(&format!("{}/v1/changes?after=now", node.child.url));
    page.expect("the node serves the feed")["next"]
        .as_str()
        .expect("a page has a cursor")
        .to_owned()
}

/// Reads the feed until it has caught up, and returns the number of likes. As the mirror does, it asks for the next page
/// before it works on one.
fn read(url: &str, cursor: Option<&str>) -> usize {
    let (sender, pages) = mpsc::sync_channel(1);
    thread::scope(|scope| {
        scope.spawn(move || fetch_pages(url, cursor, &sender));
        pages.iter().map(|page| page.matches(r#""type":"like""#).count()).sum()
    })
}

fn fetch_pages(url: &str, cursor: Option<&str>, to: &mpsc::SyncSender<String>) {
    let agent = agent(TIMEOUT);
    let mut after = cursor.unwrap_or("start").to_owned();
    loop {
        let response = agent.get(format!("{url}/v1/changes?limit=2500&after={after}")).call();
        let mut page = String::with_capacity(PAGE_BYTES);
        let mut body = response.expect("the node serves the feed").into_body().into_reader();
        body.read_to_string(&mut page).expect("the page is complete");
        let (_, end) = page.rsplit_once(r#""next":""#).expect("a page has a cursor");
        let has_caught_up = end.contains(r#""more":false,"replaying":false"#);
        after = end.split('"').next().unwrap_or_default().to_owned();
        to.send(page).expect("the pages are read");
        if has_caught_up {
            return;
        }
    }
}
