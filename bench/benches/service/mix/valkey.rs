//! The same mix at one Valkey that syncs each write, beside the jobs that Valkey has too.

use std::path::Path;
use std::thread::sleep;
use std::time::Duration;

use likewise_harness::wait::{check, wait_until};

use super::data::{Data, IDS};
use super::jobs::CHECK_INTERVAL;
use super::table::{Phase, Table};
use crate::load::{Pool, write_all};
use crate::protocol::{Protocol, Request};
use crate::service::{Durability, START_TIMEOUT, Service};
use crate::valkey::{NO_REWRITES, Valkey};

/// The likes in a pipeline of an import.
const PIPELINE_LIKES: usize = 2_000;

type Job = fn(&Valkey, Data);

const JOBS: [(&str, Job); 2] = [("import", import), ("`BGSAVE`", save)];

pub(super) fn filled(program: &str, folder: &Path, data: Data) -> Valkey {
    let server = Valkey::start_with(program, folder, Durability::Never, &NO_REWRITES);
    write_all(server.endpoint(), IDS, 0..data.likes(), move |number| data.like(number));
    command(&server, "CONFIG SET appendfsync always");
    // This write waits until all earlier writes are on the disk.
    command(&server, "SET synced 1");
    server
}

pub(super) fn measure_round(
    name: &str,
    server: &Valkey,
    data: Data,
    phase: Duration,
    table: &mut Table,
) {
    let endpoints = [server.endpoint()];
    for (title, job) in JOBS {
        let alone = Phase::measure(data, &endpoints, phase, || {});
        let beside = Phase::measure(data, &endpoints, phase, || job(server, data));
        table.add(&format!("{name}: {title}"), alone, beside);
    }
}

fn import(server: &Valkey, data: Data) {
    let likes = data.imported_likes();
    Pool::open(server.endpoint(), 1).measure(START_TIMEOUT, move |number, to| {
        let part = likes.chunks(PIPELINE_LIKES).nth(number as usize);
        part.map_or(0, |part| Protocol::Valkey.append(to, IDS, &Request::Bulk(part.to_vec())))
    });
}

fn save(server: &Valkey, _: Data) {
    command(server, "BGSAVE");
    wait_until("Valkey has saved its data", START_TIMEOUT, || {
        sleep(CHECK_INTERVAL);
        check(server.ask("INFO persistence").contains("rdb_bgsave_in_progress:0"), String::new)
    });
}

/// Sends a command that must succeed.
fn command(server: &Valkey, command: &str) {
    let response = server.ask(command);
    assert!(!response.starts_with('-'), "{command}: {response}");
}
