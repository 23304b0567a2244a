//! An axis: the position of a value, and the tick labels.

use std::ops::Range;

/// The approximate number of ticks.
const TICKS: f64 = 6.0;

/// An axis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Axis {
    pub(crate) name: String,
    is_logarithmic: bool,
}

impl Axis {
    /// A linear axis that starts at 0. The name includes the unit.
    #[must_use]
    pub fn linear(name: &str) -> Self {
        Self { name: name.to_owned(), is_logarithmic: false }
    }

    /// A logarithmic axis, which omits values that are not positive. The name includes the unit.
    #[must_use]
    pub fn logarithmic(name: &str) -> Self {
        Self { name: name.to_owned(), is_logarithmic: true }
    }

    /// The position of a value, if it has one.
    pub(crate) fn position(&self, value: f64) -> Option<f64> {
        let position = if self.is_logarithmic { value.log10() } else { value };
        position.is_finite().then_some(position)
    }

    /// A range that contains all positions, with a margin.
    pub(crate) fn span(&self, positions: impl Iterator<Item = f64>) -> Range<f64> {
        let first = if self.is_logarithmic { f64::INFINITY } else { 0.0 };
        let (low, high) = positions
            .fold((first, first.min(f64::MIN)), |(low, high), at| (low.min(at), high.max(at)));
        if low > high {
            return 0.0..1.0;
        }
        let margin = ((high - low) * 0.05).max(if self.is_logarithmic { 0.05 } else { 1e-9 });
        let low = if self.is_logarithmic { low - margin } else { low };
        low..high + margin
    }

    /// The positions and labels of the ticks.
    pub(crate) fn ticks(&self, span: &Range<f64>) -> Vec<(f64, String)> {
        let (low, high) = (span.start, span.end);
        let values: Vec<f64> = if self.is_logarithmic {
            let digits: &[f64] = if high - low < TICKS / 2.0 { &[1.0, 3.0] } else { &[1.0] };
            let powers = low.floor() as i32..=high.ceil() as i32;
            powers
                .flat_map(|power| digits.iter().map(move |digit| digit * 10f64.powi(power)))
                .collect()
        } else {
            let step = round_step((high - low) / TICKS);
            let first = (low / step).ceil() as i64;
            (first..=(high / step).floor() as i64).map(|number| number as f64 * step).collect()
        };
        let ticks =
            values.into_iter().filter_map(|value| Some((self.position(value)?, label(value))));
        ticks.filter(|(position, _)| span.contains(position)).collect()
    }
}

/// The next round step up: 1, 2 or 5 times a power of ten.
fn round_step(least: f64) -> f64 {
    let power = 10f64.powf(least.log10().floor());
    let factor = [1.0, 2.0, 5.0, 10.0].into_iter().find(|factor| factor * power >= least);
    factor.unwrap_or(10.0) * power
}

/// A value with commas between thousands, and without trailing zeros.
fn label(value: f64) -> String {
    if value.abs() < 1.0 {
        // Nine digits hide rounding errors.
        let text = format!("{value:.9}");
        return text.trim_end_matches('0').trim_end_matches('.').to_owned();
    }
    let text = format!("{value:.3}");
    let text = text.trim_end_matches('0').trim_end_matches('.');
    let (integer, fraction) = text.split_at(text.find('.').unwrap_or(text.len()));
    let mut grouped = String::new();
    for (at, digit) in integer.char_indices() {
        if at > 0 && (integer.len() - at) % 3 == 0 && !grouped.ends_with('-') {
            grouped.push(',');
        }
        grouped.push(digit);
    }
    grouped + fraction
}

#[cfg(test)]
mod tests {
    use super::*;

    fn labels(axis: &Axis, values: &[f64]) -> String {
        let positions = values.iter().filter_map(|&value| axis.position(value));
        let span = axis.span(positions);
        let ticks = axis.ticks(&span).into_iter().map(|(_, label)| label);
        ticks.collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn ticks_are_few_round_numbers() {
        let logarithmic = Axis::logarithmic("n");
        assert_eq!(labels(&logarithmic, &[3.0, 1_000.0]), "3 10 30 100 300 1,000");
        assert_eq!(
            labels(&logarithmic, &[0.02, 90_000.0]),
            "0.01 0.1 1 10 100 1,000 10,000 100,000"
        );
        let linear = Axis::linear("n");
        assert_eq!(
            labels(&linear, &[3.0, 10_000_000.0]),
            "0 2,000,000 4,000,000 6,000,000 8,000,000 10,000,000"
        );
        assert_eq!(labels(&linear, &[0.25]), "0 0.05 0.1 0.15 0.2 0.25");
    }

    #[test]
    fn values_without_a_position_are_omitted() {
        assert_eq!(Axis::logarithmic("n").position(0.0), None);
        assert_eq!(Axis::linear("n").position(f64::NAN), None);
        assert_eq!(Axis::linear("n").position(0.0), Some(0.0));
        assert_eq!(labels(&Axis::logarithmic("n"), &[]), "1 3");
    }
}
