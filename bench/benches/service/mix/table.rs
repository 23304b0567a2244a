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
        Self { outcome, job_time }
    }
}

/// The phases of one job, from all rounds.
struct Row {
    job: String,
    alone: Vec<Phase>,
    beside: Vec<Phase>,
}

#[derive(Default)]
pub(super) struct Table {
    rows: Vec<Row>,
}

impl Table {
    /// Adds the result of a round.
    pub(super) fn add(&mut self, job: &str, alone: Phase, beside: Phase) {
        if let Some(row) = self.rows.iter_mut().find(|row| row.job == job) {
            row.alone.push(alone);
            row.beside.push(beside);
        } else {
            self.rows.push(Row { job: job.to_owned(), alone: vec![alone], beside: vec![beside] });
        }
    }

    /// Prints medians of the rounds. Failures are the sums of all phases of a row.
    pub(super) fn print(&self, data: Data) {
        let [rate, likes, of_post, of_user] =
            [RATE, data.likes(), data.huge_post_likes(), data.big_user_likes()].map(grouped);
        print_head(
            &format!(
                "Clicks among {rate} requests a second: {likes} likes, {of_post} of one post, {of_user} by one user"
            ),
            &["job", "takes", "p99 of clicks", "p99 alone", "failed requests"],
        );
        for Row { job, alone, beside } in &self.rows {
            let outcomes = || alone.iter().chain(beside).map(|phase| &phase.outcome);
            let cells = [
                milliseconds(median(beside.iter().map(|phase| phase.job_time).collect())),
                p99(beside),
                p99(alone),
                grouped(outcomes().map(|it| it.failed_clicks + it.failed_reads).sum::<u32>()),
            ];
            print_row(job, &cells);
        }
    }
}

fn p99(phases: &[Phase]) -> String {
    let times = phases.iter().map(|phase| quantile(&phase.outcome.clicks, 0.99));
    milliseconds(median(times.collect()))
}
