//! Explains the errors of the parser of settings files, which speak of fields and types, in terms of settings.

/// How similar an unknown key must be to the name of a setting for a suggestion, from 0 to 1.
const SIMILARITY_MIN: f64 = 0.8;

/// A longer key gets no suggestion. No setting is nearly so long, and comparing such a key with all settings is slow.
const KEY_BYTES_MAX: usize = 256;

/// Adds a remedy to a message of the parser.
pub(super) fn explain(message: &str) -> String {
    // The parser lists all settings after an unknown key, which fills a screen.
    let unknown = message.strip_prefix("unknown field `");
    if let Some((key, list)) = unknown.and_then(|rest| rest.rsplit_once("`, expected")) {
        return match similar_setting(key, list) {
            Some(setting) => format!("unknown setting `{key}`; did you mean `{setting}`?"),
            None => format!("unknown setting `{key}`; `likewise serve --help` lists all settings"),
        };
    }
    if message.ends_with("expected a string") {
        format!("{message}; write the value as text in quotes")
    } else if message.ends_with("expected a sequence") {
        format!("{message}; write a list in square brackets, such as [\"a\", \"b\"]")
    } else {
        message.to_owned()
    }
}

/// The setting whose name is most similar to `key`, if one is similar enough. `list` has each name in backticks.
fn similar_setting<'a>(key: &str, list: &'a str) -> Option<&'a str> {
    if key.len() > KEY_BYTES_MAX {
        return None;
    }
    let names = list.split('`').skip(1).step_by(2);
    let scored = names.map(|name| (strsim::jaro(key, name), name));
    let (similarity, name) = scored.max_by(|left, right| left.0.total_cmp(&right.0))?;
    (similarity >= SIMILARITY_MIN).then_some(name)
}
