//! The table of a long run. Each figure also goes to standard error at once, so that a late failure loses nothing.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::time::{Duration, Instant};

use crate::figures::{grouped, print_head, print_row};

pub(super) struct Table {
    /// The titles of the columns.
    titles: [String; 2],
    /// The column that gets the next figures.
    column: usize,
    rows: Vec<(String, [String; 2])>,
    failures: usize,
    started: Instant,
}

impl Table {
    /// A table whose columns have these numbers of likes.
    pub(super) fn new(likes: [u32; 2]) -> Self {
        let titles = likes.map(|likes| format!("{} likes", grouped(likes)));
        Self { titles, column: 0, rows: Vec::new(), failures: 0, started: Instant::now() }
    }

    pub(super) const fn select_column(&mut self, column: usize) {
        self.column = column;
    }

    /// Puts a figure into the row with this name. A new row goes to the end.
    pub(super) fn add(&mut self, name: &str, figure: String) {
        self.report_progress(&format!("{} | {name} | {figure}", self.titles[self.column]));
        let row = self.rows.iter().position(|(known, _)| known == name).unwrap_or_else(|| {
            self.rows.push((name.to_owned(), Default::default()));
            self.rows.len() - 1
        });
        self.rows[row].1[self.column] = figure;
    }

    /// Runs a measurement. If the measurement panics, the run goes on, because loading the likes again takes long.
    pub(super) fn attempt(&mut self, name: &str, measure: impl FnOnce(&mut Self)) {
        if catch_unwind(AssertUnwindSafe(|| measure(self))).is_err() {
            self.failures += 1;
            self.add(name, "failed".to_owned());
        }
    }

    #[expect(clippy::print_stderr, reason = "standard output has only the tables")]
    pub(super) fn report_progress(&self, text: &str) {
        eprintln!("[{:>4} s] {text}", self.started.elapsed().as_secs());
    }

    /// Prints the table, and then panics if a measurement has failed.
    pub(super) fn finish(self) {
        let [quarter, all] = &self.titles;
        print_head(
            "Growth: writes are not synced, and all programs share the cores",
            &["", quarter, all],
        );
        for (name, cells) in &self.rows {
            print_row(name, cells);
        }
        assert_eq!(self.failures, 0, "measurements have failed; standard error has the reasons");
    }
}

pub(super) fn seconds(time: Duration) -> String {
    format!("{:.2} s", time.as_secs_f64())
}
