//! Formats the JSON of an example, with stand-ins for the values that differ from run to run.

use std::collections::BTreeMap;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde_json::value::RawValue;
use sha2::{Digest, Sha256};

pub(super) const DAY: Duration = Duration::from_secs(86_400);

/// The time at which all examples seem to run.
const NOW: &str = "2026-03-01T08:15:00Z";

/// The most characters of an object or an array on one line.
const LINE_MAX: usize = 56;

/// The longest cursor that is shown as it is. The cursors of lists are short and stable. Those of the change feed are
/// long and random.
const CURSOR_BYTES_MAX: usize = 40;

/// The fields that depend on the machine or on the moment, and the JSON to show for them unless they are null.
const MEASURED: [(&str, &str); 4] = [
    ("address", "\"127.0.0.1:7001\""),
    ("http", "\"127.0.0.1:8080\""),
    ("incarnation", "1"),
    ("uptime_s", "42"),
];

/// Like [`MEASURED`], for the fields that are null only on some machines.
const MEMORY: [(&str, &str); 3] = [
    ("memory_bytes", "25165824"),
    ("memory_after_bytes", "25165824"),
    ("memory_full_bytes", "null"),
];

/// The fields whose values are random hexadecimal digits.
const RANDOM: [&str; 4] = ["id", "digest", "source", "keep"];

/// The beginning of the day in UTC.
pub(super) fn midnight(time: SystemTime) -> SystemTime {
    let seconds = time.duration_since(UNIX_EPOCH).unwrap().as_secs();
    UNIX_EPOCH + Duration::from_secs(seconds - seconds % DAY.as_secs())
}

/// The stand-ins of one example.
pub(super) struct StandIns {
    /// A moment before the example began. Later times are shown as [`NOW`].
    pub(super) begun: SystemTime,
    /// The random values so far. Equal values get the same stand-in.
    random: Vec<String>,
}

impl StandIns {
    pub(super) fn new() -> Self {
        // The time of a like is rounded down to a whole second.
        Self { begun: SystemTime::now() - Duration::from_secs(2), random: Vec::new() }
    }

    /// The JSON with indentation. Fields keep their order.
    pub(super) fn indented(&mut self, json: &str) -> String {
        self.format(json.trim(), ("", ""), Some(0))
    }

    /// The JSON on one line, as in a stream.
    pub(super) fn compact(&mut self, json: &str) -> String {
        self.format(json.trim(), ("", ""), None)
    }

    /// Formats a value. `names` has the name of the field around its field, and the name of its field.
    fn format(&mut self, json: &str, names: (&str, &str), depth: Option<usize>) -> String {
        let inner = depth.map(|depth| depth + 1);
        let space = if depth.is_some() { " " } else { "" };
        let (parts, open, close) = if json.starts_with('{') {
            let fields: BTreeMap<String, &RawValue> = serde_json::from_str(json).unwrap();
            let mut fields = Vec::from_iter(fields);
            // Each value is a slice of the text, so its address tells its position.
            fields.sort_by_key(|(_, value)| value.get().as_ptr());
            let parts = fields.iter().map(|(name, value)| {
                format!("{name:?}:{space}{}", self.format(value.get(), (names.1, name), inner))
            });
            (Vec::from_iter(parts), '{', '}')
        } else if json.starts_with('[') {
            let items: Vec<&RawValue> = serde_json::from_str(json).unwrap();
            let parts = items.iter().map(|item| self.format(item.get(), names, inner));
            (Vec::from_iter(parts), '[', ']')
        } else {
            return self.scalar(json, names);
        };
        let line = parts.join(&format!(",{space}"));
        match depth {
            Some(depth) if line.contains('\n') || line.len() + 2 * depth > LINE_MAX => {
                let indent = "  ".repeat(depth);
                let lines = parts.join(&format!(",\n{indent}  "));
                format!("{open}\n{indent}  {lines}\n{indent}{close}")
            }
            _ => format!("{open}{line}{close}"),
        }
    }

    fn scalar(&mut self, json: &str, (outer, name): (&str, &str)) -> String {
        let measured = MEASURED.iter().filter(|_| json != "null");
        if let Some((_, shown)) = measured.chain(&MEMORY).find(|(field, _)| *field == name) {
            return (*shown).to_owned();
        }
        let Ok(text) = serde_json::from_str::<String>(json) else { return json.to_owned() };
        let shown = match (name, humantime::parse_rfc3339(&text)) {
            // The steps of a history keep their distance from today.
            (_, Ok(time)) if outer == "steps" => {
                let today = midnight(humantime::parse_rfc3339(NOW).unwrap());
                let age = midnight(self.begun).duration_since(time).unwrap_or_default();
                humantime::format_rfc3339(today - age).to_string()
            }
            (_, Ok(time)) if time >= self.begun => NOW.to_owned(),
            ("next", _) => self.cursor(&text),
            ("token" | "seed", _) => self.shortened(&text),
            ("user", _) if text.starts_with("anon:") => format!("anon:{}", self.shortened(&text)),
            _ if RANDOM.contains(&name) => self.digits(&text),
            _ => return json.to_owned(),
        };
        format!("\"{shown}\"")
    }

    /// What to show for a cursor.
    pub(super) fn cursor(&mut self, cursor: &str) -> String {
        if cursor.len() > CURSOR_BYTES_MAX { self.shortened(cursor) } else { cursor.to_owned() }
    }

    /// A stand-in for the beginning of a long random text.
    fn shortened(&mut self, text: &str) -> String {
        format!("{}…", &self.digits(text)[..12])
    }

    /// A stand-in for random digits, of the same length up to 64 digits.
    pub(super) fn digits(&mut self, text: &str) -> String {
        let known = self.random.iter().position(|known| known == text);
        let number = known.unwrap_or_else(|| {
            self.random.push(text.to_owned());
            self.random.len() - 1
        });
        let mut digits = likewise_state::hex::encode(&Sha256::digest(number.to_string()));
        digits.truncate(text.len());
        digits
    }
}
