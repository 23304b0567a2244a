//! Lets two binaries take turns, and prints their figures and ratios.

use std::time::Duration;

use crate::figures::{median_by, milliseconds, print_row};

/// The figures of the baseline and of the tested binary, for each turn. A turn gives a figure for each of `ROWS` rows.
pub(super) struct Turns<const ROWS: usize>(Vec<[[f64; ROWS]; 2]>);

impl<const ROWS: usize> Turns<ROWS> {
    /// Measures both sides `count` times. Neither is always the first.
    pub(super) fn take<S>(
        sides: &[S; 2],
        count: usize,
        measure: impl Fn(&S) -> [f64; ROWS],
    ) -> Self {
        let turn = |number: usize| {
            let mut figures = [[0.0; ROWS]; 2];
            for which in [number % 2, 1 - number % 2] {
                figures[which] = measure(&sides[which]);
            }
            figures
        };
        Self((0..count).map(turn).collect())
    }

    /// Prints figures that are seconds.
    pub(super) fn print_times(&self, names: [String; ROWS]) {
        self.print(names, |seconds| milliseconds(Duration::from_secs_f64(seconds)));
    }

    pub(super) fn print(&self, names: [String; ROWS], format: fn(f64) -> String) {
        for (row, name) in names.iter().enumerate() {
            let [baseline, tested] = [0, 1].map(|which| {
                format(median_by(self.0.iter().map(|turn| turn[which][row]).collect(), |&it| it))
            });
            let ratios = self.0.iter().map(|[baseline, tested]| tested[row] / baseline[row]);
            let mut ratios = Vec::from_iter(ratios);
            ratios.sort_by(f64::total_cmp);
            let [low, median, high] =
                [1, 2, 3].map(|quarter| format!("{:.3}", ratios[ratios.len() * quarter / 4]));
            print_row(name, &[baseline, tested, median, format!("{low} to {high}")]);
        }
    }
}
