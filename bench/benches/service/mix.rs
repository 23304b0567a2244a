//! Shows whether a long job or a huge post holds up clicks. There are three tables:
//!
//! - `jobs`: clicks in a realistic mix of requests, beside each job of [`jobs::JOBS`], and `valkey` for comparison.
//! - `idle`: the time of an import, a backup and a join on nodes without other load.
//! - `memory`: how many likes of one post fit into a small memory limit.
//!
//! | variable | meaning |
//! |---|---|
//! | `LIKEWISE_BENCH_LIKES` | The huge post has twice as many likes, and all posts together have four times as many. |
//! | `LIKEWISE_BENCH_BASELINE` | Another binary, which takes turns with the tested one. |
//! | `LIKEWISE_BENCH_ONLY` | The tables and jobs to run, such as `import,erasure,idle`. The default is `jobs,valkey,idle,memory`. |
//! | `LIKEWISE_BENCH_RUNS` | The number of rounds, 3 by default. `memory` runs once. |
//! | `LIKEWISE_BENCH_HOLDS` | A file to which all [holds] are appended, with their stacks. |

mod data;
mod holds;
mod nodes;
mod table;
mod site;
mod jobs;
mod valkey;
mod idle;
mod memory;

use std::path::{Path, PathBuf};

use likewise_harness::binary;

use crate::Scale;
use crate::competitors::Competitors;
use data::Data;
use jobs::JOBS;
use nodes::Binary;
use site::Site;
use table::Table;

/// What can be selected besides single jobs.
const GROUPS: [&str; 4] = ["jobs", "valkey", "idle", "memory"];

pub(crate) fn run(folder: &Path, scale: Scale) {
    let selection = std::env::var("LIKEWISE_BENCH_ONLY").unwrap_or_else(|_| GROUPS.join(","));
    let selection = Vec::from_iter(selection.split(','));
    let known = Vec::from_iter(GROUPS.into_iter().chain(JOBS.iter().map(|job| job.name)));
    for name in &selection {
        assert!(known.contains(name), "LIKEWISE_BENCH_ONLY has {name:?}; use some of {known:?}");
    }
    let mut binaries = vec![Binary { name: "tested", path: binary::path() }];
    if let Some(path) = std::env::var_os("LIKEWISE_BENCH_BASELINE") {
        binaries.push(Binary { name: "baseline", path: PathBuf::from(path) });
    }
    let data = Data::new(scale.likes);
    measure_jobs(folder, &binaries, data, scale, &selection);
    if selection.contains(&"idle") {
        idle::run(&folder.join("idle"), &binaries, data, scale.long_runs);
    }
    if selection.contains(&"memory") {
        memory::run(&folder.join("memory"), &binaries, data);
    }
}

fn measure_jobs(folder: &Path, binaries: &[Binary], data: Data, scale: Scale, selection: &[&str]) {
    let is_selected = |name| selection.contains(&"jobs") || selection.contains(&name);
    let jobs = Vec::from_iter(JOBS.iter().filter(|job| is_selected(job.name)));
    let phase = scale.time.mul_f64(1.5);
    let mut sites = Vec::new();
    if !jobs.is_empty() {
        sites.extend(binaries.iter().map(|binary| Site::create(folder, binary, data, phase)));
    }
    let valkey = if selection.contains(&"valkey") { Competitors::find_valkey() } else { None };
    let valkey = valkey.map(|(name, program)| (name, valkey::filled(program, folder, data)));
    let mut table = Table::default();
    for _ in 0..scale.long_runs {
        for site in &mut sites {
            let mut jobs = jobs.clone();
            jobs.retain(|job| job.name != jobs::OWN_BACKUP || site.binary.name == "tested");
            site.measure_round(&jobs, &mut table);
        }
        if let Some((name, server)) = &valkey {
            valkey::measure_round(name, server, data, phase, &mut table);
        }
        // No binary is always the first.
        sites.reverse();
    }
    table.print(data);
}
