//! A disk that takes 200 ms for each sync. `strace` delays the `fdatasync` calls of the node.

use std::process::Command;
use std::time::Duration;

use likewise_harness::cluster::{form, wait_until_formed};
use likewise_harness::load::{Load, Options};
use likewise_harness::node::Setup;
use likewise_harness::record::Record;

use super::Drill;
use super::reader::Reader;
use super::tally::Tally;

pub(crate) const SLOW: Drill = Drill {
    name: "slow-disk",
    fault: "each `fdatasync` of one of three voters delayed by 200 ms (strace), then `kill -9` and restart",
    waits: false,
    run: slow,
};

/// The tracer. The node stays a child of the test (`-D`), and stops only at syncs (`--seccomp-bpf`).
const TRACER: [&str; 10] = [
    "strace",
    "-D",
    "-f",
    "-qq",
    "--seccomp-bpf",
    "-o",
    "/dev/null",
    "-e",
    "trace=fdatasync,fsync",
    "--inject=fdatasync,fsync:delay_enter=200ms",
];

const DELAY: Duration = Duration::from_millis(200);

/// How long clients wait for a response: longer than several syncs.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(5);

const WRITES: usize = 64;

/// The highest median latency of reads, which must not wait for the disk.
const READ_MAX: Duration = Duration::from_millis(100);

fn check_tracer() -> Result<(), String> {
    let tried = Command::new(TRACER[0]).args(&TRACER[1..]).arg("true").output();
    let tried = tried.map_err(|error| format!("strace: {error}"))?;
    let log = String::from_utf8_lossy(&tried.stderr);
    if tried.status.success() && log.is_empty() { Ok(()) } else { Err(format!("strace: {log}")) }
}

fn slow(tally: &mut Tally) -> Result<(), String> {
    check_tracer()?;
    let folder = tempfile::tempdir().unwrap();
    let setup = |name| Setup::new(name, folder.path());
    let setups = [setup("other"), setup("third"), setup("slow").under(&TRACER)];
    let [other, third, mut node] = form(setups).try_into().unwrap();
    let mut all = Record::default();
    for round in 0..tally.rounds_wanted.div_ceil(2) {
        let patient = Options { timeout: RESPONSE_TIMEOUT, ..Options::shuffled(round * 200_000) };
        let load = Load::start_with(vec![node.url.clone()], patient);
        let fast = Load::start(vec![other.url.clone()], round * 200_000 + 100_000);
        let reader = Reader::start(&node.url);
        let (began, before) = (std::time::Instant::now(), load.acknowledgements());
        load.wait_for_writes(WRITES);
        let acknowledged = load.acknowledgements() - before;
        // Each of the sixteen clients waits for at least one sync per like.
        let least = DELAY * (acknowledged as u32 / 16).saturating_sub(1);
        let took = began.elapsed();
        assert!(took >= least, "syncs were not delayed: {acknowledged} likes in {took:?}");
        tally.worst("mean time until an acknowledgement", took * 16 / acknowledged as u32);
        let times = reader.stop();
        assert!(times.median < READ_MAX, "reads wait for the disk: {times:?}");
        tally.worst("median of reads", times.median);
        tally.worst("p99 of reads", times.p99);
        node.kill();
        node.restart();
        let record = load.record();
        tally.audit(&node.url, &record, || {
            let mut now = load.record();
            now.merge(&fast.record());
            now.merge(&all);
            now
        });
        load.wait_for_writes(1);
        wait_until_formed(&[&node, &other, &third]);
        all.merge(&tally.stop(load));
        all.merge(&tally.stop(fast));
        tally.audit_all(&[&node, &other, &third], &all);
        tally.rounds += 1;
    }
    Ok(())
}
