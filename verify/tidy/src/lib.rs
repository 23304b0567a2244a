//! What the check of links shares with the generator of the API reference. The checks are in `tests/it`.

/// The anchor that GitHub gives to a heading.
#[must_use]
pub fn anchor(heading: &str) -> String {
    let mut anchor = heading.to_lowercase().replace(' ', "-");
    anchor.retain(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_'));
    anchor
}
