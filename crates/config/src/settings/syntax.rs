//! Explains the errors of the parser of settings files, which speak of fields and types, in terms of settings.

use clap::Args;

use crate::settings::Settings;

/// How similar an unknown key must be to the name of a setting for a suggestion, from 0 to 1.
const SIMILARITY_MIN: f64 = 0.8;

/// A longer key gets no suggestion. No setting is nearly so long, and comparing such a key with all settings is slow.
const KEY_BYTES_MAX: usize = 256;

/// Adds a remedy to a message of the parser.
pub(super) fn explain(message: &str) -> String {
    // The parser lists all settings after an unknown key, which fills a screen.
    let unknown = message.strip_prefix("unknown field `");
    if let Some((key, _)) = unknown.and_then(|rest| rest.split_once("`, expected")) {
        return match similar_setting(key) {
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

/// The setting whose name is most similar to `key`, if one is similar enough.
fn similar_setting(key: &str) -> Option<String> {
    if key.len() > KEY_BYTES_MAX {
        return None;
    }
    let command = Settings::augment_args(clap::Command::new("serve"));
    let names = command.get_arguments().filter_map(clap::Arg::get_long);
    let scored = names.map(|name| (strsim::jaro(key, name), name));
    let (similarity, name) = scored.max_by(|left, right| left.0.total_cmp(&right.0))?;
    (similarity >= SIMILARITY_MIN).then(|| name.to_owned())
}
