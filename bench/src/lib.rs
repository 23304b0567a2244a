//! Line plots for benchmarks, as SVG files with one or several panels.
//!
//! The output is deterministic, so a plot in the repository changes only if its data changes. Colours and marks of
//! lines are distinct for colour-blind readers. The background is white, so plots are readable on light and dark pages.
//!
//! ```
//! use likewise_bench::{Axis, Line, Panel, svg};
//!
//! let panel = Panel {
//!     title: "Latency of a like".to_owned(),
//!     x: Axis::logarithmic("nodes"),
//!     y: Axis::linear("milliseconds"),
//!     lines: vec![Line::new("median", [(3.0, 0.4), (10.0, 0.5)])],
//! };
//! assert!(svg(&[panel]).contains("milliseconds"));
//! ```

mod axis;
mod drawing;

pub use axis::Axis;
pub use drawing::svg;

/// A chart: lines over common axes.
#[derive(Clone, Debug, PartialEq)]
pub struct Panel {
    /// The title.
    pub title: String,
    /// The horizontal axis.
    pub x: Axis,
    /// The vertical axis.
    pub y: Axis,
    /// The lines, at most [`LINES_MAX`].
    pub lines: Vec<Line>,
}

/// The highest number of lines in a panel. More lines could not be distinguished.
pub const LINES_MAX: usize = 7;

/// A named line through points.
#[derive(Clone, Debug, PartialEq)]
pub struct Line {
    name: String,
    points: Vec<(f64, f64)>,
}

impl Line {
    /// A line with a short name, and its points from left to right.
    #[must_use]
    pub fn new(name: &str, points: impl IntoIterator<Item = (f64, f64)>) -> Self {
        Self { name: name.to_owned(), points: points.into_iter().collect() }
    }
}
