//! Summarizes and formats the figures in tables.

use std::time::Duration;

/// The item with the median value.
pub(crate) fn median_by<T>(mut items: Vec<T>, value: impl Fn(&T) -> f64) -> T {
    items.sort_by(|a, b| value(a).total_cmp(&value(b)));
    items.swap_remove(items.len() / 2)
}

pub(crate) fn median(times: Vec<Duration>) -> Duration {
    median_by(times, Duration::as_secs_f64)
}

/// A quantile of times that are sorted; 0.5 is the median.
pub(crate) fn quantile(sorted: &[Duration], share: f64) -> Duration {
    let at = (sorted.len() as f64 * share) as usize;
    sorted[at.min(sorted.len() - 1)]
}

/// Formats a number with commas between groups of three digits.
pub(crate) fn grouped(number: impl Into<f64>) -> String {
    likewise_api::wording::count(number.into().round_ties_even() as u64)
}

/// Formats a time in milliseconds, with two or three significant digits.
pub(crate) fn milliseconds(time: Duration) -> String {
    match time.as_secs_f64() * 1e3 {
        number @ ..0.1 => format!("{number:.3} ms"),
        number @ ..1.0 => format!("{number:.2} ms"),
        number @ ..10.0 => format!("{number:.1} ms"),
        number => format!("{} ms", grouped(number)),
    }
}

/// Prints a title and the header of a table. The first column has text, and the others have figures.
pub(crate) fn print_head(title: &str, columns: &[&str]) {
    println!("\n### {title}\n\n| {} |", columns.join(" | "));
    println!("|---|{}", "---:|".repeat(columns.len() - 1));
}

pub(crate) fn print_row(name: &str, cells: &[String]) {
    println!("| {name} | {} |", cells.join(" | "));
}
