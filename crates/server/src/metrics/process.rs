//! Metrics of the process, with the standard names `process_*` and without the prefix of Likewise.

use std::fmt;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::DescriptorEncoder;

/// Reads the metrics of the process on each scrape.
#[derive(Debug)]
pub(super) struct ProcessCollector;

impl Collector for ProcessCollector {
    #[cfg(target_os = "linux")]
    fn encode(&self, encoder: DescriptorEncoder<'_>) -> fmt::Result {
        use procfs::process::{LimitValue, Process};

        use crate::metrics::lines::Lines;

        // Reading them needs a file descriptor. A node that has run out of them still reports everything else.
        let Ok(process) = Process::myself() else { return Ok(()) };
        let (Ok(stat), Ok(limits), Ok(boot_time), Ok(open_files)) =
            (process.stat(), process.limits(), procfs::boot_time_secs(), process.fd_count())
        else {
            return Ok(());
        };
        let seconds = |ticks: u64| ticks as f64 / procfs::ticks_per_second() as f64;
        let mut lines = Lines(encoder);
        let help = "CPU time used by this process";
        lines.seconds("process_cpu", help, seconds(stat.utime + stat.stime))?;
        let start_time = boot_time as f64 + seconds(stat.starttime);
        lines.time("process_start_time", "When the process started", start_time)?;
        lines.size("process_resident_memory", "Resident memory", stat.rss * procfs::page_size())?;
        lines.size("process_virtual_memory", "Virtual memory", stat.vsize)?;
        lines.gauge("process_threads", "Threads", stat.num_threads.unsigned_abs())?;
        lines.gauge("process_open_fds", "Open files and sockets", open_files as u64)?;
        let LimitValue::Value(max) = limits.max_open_files.soft_limit else { return Ok(()) };
        lines.gauge("process_max_fds", "Maximum number of open files and sockets", max)
    }

    /// Only Linux has these metrics.
    #[cfg(not(target_os = "linux"))]
    fn encode(&self, _: DescriptorEncoder<'_>) -> fmt::Result {
        Ok(())
    }
}
