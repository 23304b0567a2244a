//! Shows whether a long job or a huge post holds up clicks.
//!
//! Three voters get a realistic mix of requests, first alone and then beside each job of [`jobs::JOBS`]. Valkey gets the
//! same mix beside its own jobs. The data has twice `LIKEWISE_BENCH_LIKES`, and the huge post has half of these likes.

mod data;
mod nodes;
mod table;
mod site;
mod jobs;
mod valkey;

use std::path::Path;

use crate::Scale;
use crate::competitors::Competitors;
use data::Data;
use site::Site;
use table::Table;

pub(crate) fn run(folder: &Path, scale: Scale) {
    let data = Data::new(scale.likes / 2);
    let phase = scale.time.mul_f64(1.5);
    let mut site = Site::create(folder, data, phase);
    let valkey = Competitors::find_valkey();
    let valkey = valkey.map(|(name, program)| (name, valkey::filled(program, folder, data)));
    let mut table = Table::default();
    for _ in 0..scale.long_runs {
        site.measure_round(&jobs::JOBS, &mut table);
        if let Some((name, server)) = &valkey {
            valkey::measure_round(name, server, data, phase, &mut table);
        }
    }
    table.print(data);
}
