//! Tells a column of codes, such as votes, states and types, from a column of names, addresses, titles or times.

use std::collections::HashMap;
use std::net::IpAddr;

use crate::cells::words::is_integer;
use crate::plan::Planner;
use crate::plan::survey::Profile;

/// With this many rows that agree, a column does not follow an id by chance.
const AGREEING_ROWS_MIN: usize = 10;

impl Planner<'_> {
    /// Whether each value of a column may have a meaning of its own.
    pub(super) fn holds_codes(&self, column: usize) -> bool {
        let values = &self.survey.columns[column];
        if values.tells_time(&self.names.plain[column]) || values.has(is_ip_address) {
            return false;
        }
        // A few values can't show that they are names.
        if values.has_few_values() || values.has_verdicts() {
            return true;
        }
        let mut ids = self.plan.post.indexes().chain(self.plan.user.indexes());
        2 * values.count(is_written_as_code) > values.values.len()
            && values.mostly_repeats()
            && !ids.any(|id| values.follows(&self.survey.columns[id]))
    }
}

impl Profile {
    /// Whether the column has text or IP addresses, which many rows lack without any meaning.
    pub(super) fn is_optional(&self, name: &str) -> bool {
        self.has(is_ip_address) || (self.has(|value| value.contains(' ')) && !self.has_dates(name))
    }

    /// Whether most of the sampled values repeat one of the first values.
    fn mostly_repeats(&self) -> bool {
        let known = self.sample.iter().filter(|(_, place)| place.is_some()).count();
        2 * known.saturating_sub(self.values.len()) > self.sample.len()
    }

    /// Whether the rows of one id nearly always have the same value, as the rows of a user have the user's name.
    fn follows(&self, ids: &Self) -> bool {
        let id_of_row: HashMap<u16, u8> =
            ids.sample.iter().filter_map(|&(row, id)| Some((row, id?))).collect();
        let mut last_of_id = HashMap::new();
        let (mut agreeing, mut differing) = (0, 0);
        for (row, value) in &self.sample {
            match id_of_row.get(row).and_then(|id| last_of_id.insert(id, value)) {
                Some(last) if last == value => agreeing += 1,
                Some(_) => differing += 1,
                None => {}
            }
        }
        agreeing >= AGREEING_ROWS_MIN && agreeing > 9 * differing
    }
}

/// Whether a value is written as programs write their codes: `12`, `party_parrot` or `PENDING`, but not `Ann` or `DE`.
fn is_written_as_code(value: &str) -> bool {
    let has_only = |is_letter: fn(char) -> bool| {
        value.chars().all(|c| is_letter(c) || matches!(c, '_' | '-' | ':'))
    };
    match value.len() {
        ..=2 => is_integer(value),
        _ => has_only(char::is_lowercase) || has_only(char::is_uppercase),
    }
}

/// PostgreSQL can add the length of a network, as in `192.0.2.1/32`.
fn is_ip_address(value: &str) -> bool {
    let address = value.split_once('/').map_or(value, |(address, _)| address);
    address.parse::<IpAddr>().is_ok()
}
