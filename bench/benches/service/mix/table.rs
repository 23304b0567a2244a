//! The table of clicks beside each job.

use std::time::{Duration, Instant};

use likewise_harness::wait::wait_until_elapsed;

use super::data::{Data, RATE};
use crate::figures::{grouped, median, milliseconds, print_head, print_row, quantile};
use crate::open_loop::Outcome;
use crate::protocol::Endpoint;

/// The mix during one job, or alone.
pub(super) struct Phase {
    outcome: Outcome,
    job_time: Duration,
    /// Only Likewise has this figure.
    pub(super) longest_hold: Option<Duration>,
}

impl Phase {
    /// Sends the mix until the job has ended, and at least for `time_min`.
    pub(super) fn measure(
        data: Data,
        endpoints: &[Endpoint],
        time_min: Duration,
        job: impl FnOnce() + Send,
    ) -> Self {
        let mut job_time = Duration::ZERO;
        let outcome = data.mix_during(endpoints, || {
            let start = Instant::now();
            job();
            job_time = start.elapsed();
            wait_until_elapsed(start, time_min);
        });
        Self { outcome, job_time, longest_hold: None }
    }
}

/// The phases of one job at one server, from all rounds.
struct Row {
    job: &'static str,
    server: String,
    alone: Vec<Phase>,
    beside: Vec<Phase>,
}

#[derive(Default)]
pub(super) struct Table {
    rows: Vec<Row>,
}

impl Table {
    /// Adds the result of a round. The rows of one job stay together.
    pub(super) fn add(&mut self, job: &'static str, server: &str, alone: Phase, beside: Phase) {
        if let Some(row) = self.rows.iter_mut().find(|row| row.job == job && row.server == server) {
            row.alone.push(alone);
            row.beside.push(beside);
            return;
        }
        let last_of_job = self.rows.iter().rposition(|row| row.job == job);
        let row = Row { job, server: server.to_owned(), alone: vec![alone], beside: vec![beside] };
        self.rows.insert(last_of_job.map_or(self.rows.len(), |last| last + 1), row);
    }

    /// Prints medians of the rounds. Failures are the sums of all phases of a row.
    pub(super) fn print(&self, data: Data) {
        if self.rows.is_empty() {
            return;
        }
        let [rate, likes, of_post, of_user] =
            [RATE, data.likes(), data.huge_post_likes(), data.big_user_likes()].map(grouped);
        print_head(
            &format!(
                "Clicks among {rate} requests a second: {likes} likes, {of_post} of one post, {of_user} by one user"
            ),
            &[
                "job",
                "server",
                "takes",
                "p99 of clicks",
                "p99 alone",
                "slowest click",
                "failed clicks",
                "failed reads",
                "longest hold",
                "hold alone",
            ],
        );
        for Row { job, server, alone, beside } in &self.rows {
            let outcomes = || alone.iter().chain(beside).map(|phase| &phase.outcome);
            let cells = [
                server.clone(),
                milliseconds(median(beside.iter().map(|phase| phase.job_time).collect())),
                latency(beside, 0.99),
                latency(alone, 0.99),
                latency(beside, 1.0),
                grouped(outcomes().map(|outcome| outcome.failed_clicks).sum::<u32>()),
                grouped(outcomes().map(|outcome| outcome.failed_reads).sum::<u32>()),
                longest_hold(beside),
                longest_hold(alone),
            ];
            print_row(job, &cells);
        }
    }
}

fn latency(phases: &[Phase], share: f64) -> String {
    let times = phases.iter().map(|phase| quantile(&phase.outcome.clicks, share));
    milliseconds(median(times.collect()))
}

fn longest_hold(phases: &[Phase]) -> String {
    let holds: Option<Vec<Duration>> = phases.iter().map(|phase| phase.longest_hold).collect();
    match holds.map(median) {
        None => String::new(),
        Some(Duration::ZERO) => "< 1 ms".to_owned(),
        Some(hold) => milliseconds(hold),
    }
}
