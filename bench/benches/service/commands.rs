//! The time and the memory of the commands that handle all likes, at two sizes. Commands and nodes share all cores.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, BufWriter, Write};
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use likewise_harness::binary;
use likewise_harness::client::get;

use crate::Scale;
use crate::cluster::{self, Shape};
use crate::figures::{grouped, median_by, print_head, print_row};
use crate::likes::{Random, arrival};
use crate::node::Node;
use crate::scaling::SHAPES;

/// The rows, in the order of [`measure_all`].
const ROWS: [&str; 6] = [
    "`import` of a CSV file",
    "`export`",
    "`backup`",
    "`merge` that renames all posts",
    "`remove` of one author's posts",
    "`restore`",
];

/// The first part of a post's id is one of this many authors.
const AUTHORS: u32 = 100;

/// The start of the ids of one author's posts, once they are renamed.
const REMOVED: &str = "new/50/";

/// How often the benchmark reads the memory of a command, and checks whether the command has ended.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(5);

/// What one command has taken.
#[derive(Clone, Copy)]
struct Cost {
    seconds: f64,
    /// The highest resident memory of the command.
    bytes: u64,
}

pub(crate) fn run(folder: &Path, scale: Scale) {
    let sizes = [scale.likes / 10, scale.likes];
    // For each size and each shape, the costs of all runs.
    let costs = sizes.map(|likes| {
        write_files(folder, likes).expect("the folder has room");
        SHAPES.map(|shape| Vec::from_iter((0..scale.long_runs).map(|_| measure_all(folder, shape))))
    });
    let mut columns = vec!["seconds"];
    columns.extend(SHAPES.map(|shape| shape.name));
    columns.push("MB of the command");
    let [small, large] = sizes.map(grouped);
    print_head(&format!("Commands with {small} / {large} likes"), &columns);
    for (row, name) in ROWS.into_iter().enumerate() {
        let times = (0..SHAPES.len()).map(|shape| {
            costs.each_ref().map(|of_size| {
                let runs = of_size[shape].iter().map(|run| run[row].seconds);
                format!("{:.2}", median_by(runs.collect(), |&seconds| seconds))
            })
        });
        let memory = costs.each_ref().map(|of_size| {
            let bytes = of_size.iter().flatten().map(|run| run[row].bytes).max();
            grouped(bytes.expect("there is a run") as f64 / 1e6)
        });
        print_row(name, &Vec::from_iter(times.chain([memory]).map(|cell| cell.join(" / "))));
    }
}

/// Writes a table of likes whose posts follow Zipf's law, and the pairs of ids that rename all posts.
fn write_files(folder: &Path, likes: u32) -> io::Result<()> {
    let id = |post: u32| format!("{}/{post}", post % AUTHORS);
    let mut table = BufWriter::new(File::create(folder.join("likes.csv"))?);
    writeln!(table, "post_id,user_id,created_at")?;
    let mut posts = BTreeSet::new();
    for number in 0..likes {
        let mut random = Random::new(number.into());
        let (post, user) = (random.zipf(likes), random.below(likes / 2));
        writeln!(table, "old/{},user-{user},{}", id(post), arrival(number, likes))?;
        posts.insert(post);
    }
    table.into_inner()?.sync_all()?;
    let pairs = posts.into_iter().map(|post| format!("old/{0},new/{0}\n", id(post)));
    fs::write(folder.join("pairs.csv"), String::from_iter(pairs))
}

/// Runs each command once, and checks its effect.
fn measure_all(folder: &Path, shape: Shape) -> [Cost; ROWS.len()] {
    let run = |nodes: &[Node], arguments: &[&str]| {
        let cost = measure(folder, &nodes[0], arguments);
        shape.wait_until_equal(nodes);
        cluster::clock(nodes).wait_until_idle();
        cost
    };
    let mut nodes = shape.start(folder);
    let import = run(&nodes, &["import", "likes.csv"]);
    let likes = total(&nodes[0], "old/");
    let export = run(&nodes, &["export", "likes.jsonl"]);
    let backup = run(&nodes, &["backup", "likes.backup"]);
    let merge = run(&nodes, &["merge", "post", "--file", "pairs.csv"]);
    assert_eq!(total(&nodes[0], "new/"), likes, "the merge moves all likes");
    assert!(total(&nodes[0], REMOVED) > 0, "there are likes to remove");
    let remove = run(&nodes, &["remove", "--yes", "--prefix", REMOVED]);
    assert_eq!(total(&nodes[0], REMOVED), 0, "the removal leaves no like");
    nodes.iter_mut().for_each(|node| node.child.wipe());

    let mut nodes = shape.start(folder);
    let restore = run(&nodes, &["restore", "likes.backup"]);
    assert_eq!(total(&nodes[0], "old/"), likes, "the restore brings all likes");
    nodes.iter_mut().for_each(|node| node.child.wipe());
    for file in ["likes.jsonl", "likes.backup"] {
        fs::remove_file(folder.join(file)).expect("the command has written the file");
    }
    [import, export, backup, merge, remove, restore]
}

/// The likes of the posts with this prefix.
fn total(node: &Node, prefix: &str) -> u64 {
    let total = get(&format!("{}/v1/total?prefix={prefix}", node.child.url));
    total.expect("the node answers")["likes"].as_u64().expect("a total is a number")
}

/// Runs a command in `folder`. It must succeed.
fn measure(folder: &Path, node: &Node, arguments: &[&str]) -> Cost {
    let mut command = binary::command();
    command.current_dir(folder).args(arguments).args(["--url", &node.child.url]);
    let started = Instant::now();
    let mut child = command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().expect("it starts");
    let mut bytes = 0;
    let status = loop {
        if let Some(status) = child.try_wait().expect("it is a child") {
            break status;
        }
        bytes = peak_bytes(child.id()).unwrap_or(bytes);
        std::thread::sleep(SAMPLE_INTERVAL);
    };
    assert!(status.success(), "{command:?} failed: {status}");
    Cost { seconds: started.elapsed().as_secs_f64(), bytes }
}

/// The highest resident memory of a process, or `None` if the process has just ended.
fn peak_bytes(process: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:"))?;
    line.trim().trim_end_matches(" kB").parse::<u64>().ok().map(|kilobytes| kilobytes << 10)
}
