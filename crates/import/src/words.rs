//! The words that databases and programs use in values and in the names of columns.

/// What reports write in the first field of a row that adds up the others.
pub(crate) const TOTALS: &[&str] = &["total", "totals", "subtotal", "grand total", "sum", "count"];

/// Whether a text is such a word, in any of the languages that we know. Some of these words are names of people too.
pub(crate) fn may_be_total(text: &str) -> bool {
    const EUROPEAN: &[&str] = &[
        "summe",
        "ergebnis",
        "gesamtergebnis",
        "somme",
        "totale",
        "suma",
        "totaal",
        "Итог",
        "Итого",
    ];
    const ASIAN: &[&str] = &["合计", "合計", "集計"];
    [TOTALS, EUROPEAN, ASIAN].iter().any(|words| is_any(text.trim_end_matches(':'), words))
}

/// Whether this is how some program writes a missing value.
pub(crate) fn is_null(text: &str) -> bool {
    const WORDS: &str = "NULL null Null (null) <null> [NULL] \\N None nil NA N/A n/a #N/A <NA> NaN nan NaT undefined";
    let is_word = || WORDS.contains(text) && WORDS.split(' ').any(|word| word == text);
    text.is_empty() || (!text.starts_with(|c: char| c.is_ascii_digit()) && is_word())
}

/// The meaning of a word for true or false.
pub(crate) fn flag(text: &str) -> Option<bool> {
    // MySQL writes a column of the type BIT as a byte.
    const TRUE: &[&str] = &["1", "t", "true", "y", "yes", "on", "like", "liked", "\u{1}"];
    const FALSE: &[&str] = &["0", "f", "false", "n", "no", "off", "unlike", "unliked", "\0", "\\0"];
    [(TRUE, true), (FALSE, false)].iter().find(|(all, _)| is_any(text, all)).map(|(_, flag)| *flag)
}

/// Whether a text is one of these words, in any case.
pub(crate) fn is_any(text: &str, words: &[&str]) -> bool {
    words.iter().any(|word| word.eq_ignore_ascii_case(text))
}

pub(crate) fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

pub(crate) fn has_digit(text: &str) -> bool {
    text.bytes().any(|byte| byte.is_ascii_digit())
}

pub(crate) fn is_integer(text: &str) -> bool {
    is_digits(text.strip_prefix('-').unwrap_or(text))
}

/// Whether a text is the number zero, with or without decimals.
pub(crate) fn is_zero(text: &str) -> bool {
    match text.as_bytes() {
        [b'0'] => true,
        [b'0', b'.' | b',', decimals @ ..] => decimals.iter().all(|&byte| byte == b'0'),
        _ => false,
    }
}

/// Whether a text begins like a number below zero.
pub(crate) fn is_negative(text: &str) -> bool {
    matches!(text.as_bytes(), [b'-', b'0'..=b'9', ..])
}

/// A name in lower case, without spaces and punctuation: `Post ID`, `postId` and `post_id` are the same.
pub(crate) fn simplified(name: &str) -> String {
    name.chars().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// The words of a name, in lower case: `Points Given`, `points_given` and `pointsGiven` have the same two.
pub(crate) fn words_of(name: &str) -> Vec<String> {
    let (mut spaced, mut previous) = (String::new(), ' ');
    for letter in name.chars() {
        if letter.is_uppercase() && previous.is_lowercase() {
            spaced.push(' ');
        }
        spaced.push(letter);
        previous = letter;
    }
    spaced.split(|c: char| !c.is_alphabetic()).map(str::to_lowercase).collect()
}
