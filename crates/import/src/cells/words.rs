//! The words that databases and programs use in values and in the names of columns.

/// Whether a text has a word with which reports begin a row that adds up the others. Some of these words are names too.
pub(crate) fn may_be_total(text: &str) -> bool {
    const ENGLISH: &[&str] = &["total", "totals", "subtotal", "sum", "count"];
    const EUROPEAN: &[&str] = &[
        "summe",
        "ergebnis",
        "gesamtergebnis",
        "somme",
        "totale",
        "suma",
        "totaal",
        "Итог",
        "итог",
        "gesamt",
        "eindtotaal",
        "Итого",
    ];
    const ASIAN: &[&str] = &["合计", "合計", "集計", "総計"];
    let is_total = |word| [ENGLISH, EUROPEAN, ASIAN].iter().any(|words| is_any(word, words));
    text.trim_end_matches(':').split(' ').any(is_total)
}

/// Whether this is how some program writes a missing value.
pub(crate) fn is_null(text: &str) -> bool {
    const WORDS: &str = "NULL null Null (null) <null> [NULL] \\N None nil NA N/A n/a #N/A <NA> NaN nan NaT undefined";
    let is_word = || {
        text.len() <= "undefined".len()
            && !has_digit(text)
            && WORDS.contains(text)
            && WORDS.split(' ').any(|word| word == text)
    };
    text.is_empty() || is_word()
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

/// Whether two texts are equal, or are one number with other decimals, such as `4.5` and `4,50`.
pub(crate) fn is_same_value(one: &str, other: &str) -> bool {
    fn number(text: &str) -> Option<(&str, &str)> {
        let (whole, decimals) = text.split_once(['.', ',']).unwrap_or((text, "0"));
        // `1,000` and `1.000` can mean a thousand.
        let is_clear = decimals.len() != 3 || whole == "0";
        (is_integer(whole) && is_digits(decimals) && is_clear)
            .then(|| (whole, decimals.trim_end_matches('0')))
    }
    one == other || number(one).is_some_and(|one| Some(one) == number(other))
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
