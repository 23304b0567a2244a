//! The table with both sizes. Each row is printed as soon as it is known, so that a late failure loses nothing.

use std::time::Duration;

use crate::figures::{grouped, median_by, milliseconds, print_head, print_row};

#[derive(Clone, Copy)]
pub(super) enum Unit {
    /// A number without a ratio.
    Count,
    /// The seconds of work that may grow with the likes.
    Seconds,
    /// A size, which the table shows for each like.
    Bytes,
    /// The seconds of a request, which should not grow with the likes.
    Latency,
}

/// The value of a row, from one run at one size.
pub(super) struct Figure {
    name: &'static str,
    unit: Unit,
    value: f64,
}

impl Unit {
    pub(super) const fn of(self, name: &'static str, value: f64) -> Figure {
        Figure { name, unit: self, value }
    }

    fn format(self, value: f64, likes: f64) -> String {
        match self {
            Self::Count => grouped(value),
            Self::Seconds => format!("{value:.2} s"),
            Self::Bytes => format!("{:.1} bytes", value / likes),
            Self::Latency => milliseconds(Duration::from_secs_f64(value)),
        }
    }
}

pub(super) struct Table {
    small_likes: f64,
    large_likes: f64,
}

impl Table {
    /// Prints the head of a table whose columns have these numbers of likes.
    pub(super) fn begin(sizes: [u32; 2], runs: usize, ids: &str) -> Self {
        let [small, large] = sizes.map(|likes| format!("{} likes", grouped(likes)));
        print_head(
            &format!("Growth: median of {runs} runs; {ids}"),
            &["", &small, &large, "ratio"],
        );
        let [small_likes, large_likes] = sizes.map(f64::from);
        Self { small_likes, large_likes }
    }

    /// Prints the rows of a step from its runs at both sizes. Each run must have the same figures in the same order.
    pub(super) fn print_rows(&self, runs: [Vec<Vec<Figure>>; 2]) {
        for (row, &Figure { name, unit, .. }) in runs[0][0].iter().enumerate() {
            let [small, large] = runs.each_ref().map(|runs| {
                median_by(runs.iter().map(|figures| figures[row].value).collect(), |&value| value)
            });
            let ratio = match unit {
                Unit::Count => None,
                Unit::Seconds | Unit::Bytes => {
                    Some((large / self.large_likes) / (small / self.small_likes))
                }
                Unit::Latency => Some(large / small),
            };
            // With very few likes, a figure can be 0.
            let ratio = ratio.filter(|ratio| ratio.is_finite());
            let cells = [
                unit.format(small, self.small_likes),
                unit.format(large, self.large_likes),
                ratio.map(|ratio| format!("{ratio:.2}")).unwrap_or_default(),
            ];
            print_row(name, &cells);
        }
    }
}
