//! Finds the pairs of a merge that can't be in one run. A refusal names all of them, so that one edit mends the file.
//!
//! The refusal has at most one line for each pair.

use std::collections::{BTreeSet, HashMap};

use likewise_import::merge::pairs::Pair;

const SAME_OLD_ID: &str = "of the pairs with the same old id, keep only one";
const CHAIN: &str =
    "in the first pair of each chain, name the end of the chain in place of the new id";
const CIRCLE: &str = "to exchange ids, use a third id, and merge in three runs";

/// The first pair of each old id.
type ByOldId<'a> = HashMap<&'a str, &'a Pair>;

/// Fails if an old id has two new ids, or if a new id is also an old id.
pub(super) fn check(pairs: &[Pair]) -> Result<(), String> {
    let mut by_old_id = ByOldId::new();
    for pair in pairs {
        by_old_id.entry(&pair.old).or_insert(pair);
    }
    let mut ends = HashMap::new();
    let mut lines = Vec::new();
    let mut remedies = BTreeSet::new();
    for pair in pairs {
        let first = by_old_id[pair.old.as_str()];
        let (both, problem, remedy) = if first.new != pair.new {
            ([first, pair], "have the same old id".to_owned(), SAME_OLD_ID)
        } else if let Some(next) = next_of(pair, &by_old_id) {
            let (problem, remedy) = match end_of(pair, &by_old_id, &mut ends) {
                Some(end) => {
                    (format!("are a chain that ends at {:?}{}", end.new, place_of(end)), CHAIN)
                }
                // The other pair of the swap has named it already.
                None if next.new == pair.old && next.line < pair.line => continue,
                None if next.new == pair.old => ("are a swap".to_owned(), CIRCLE),
                None => ("are a chain that runs in a circle".to_owned(), CIRCLE),
            };
            ([pair, next], problem, remedy)
        } else {
            continue;
        };
        lines.push(format!("  {} {problem}\n", both.map(described).join(" and ")));
        remedies.insert(remedy);
    }
    if lines.is_empty() {
        return Ok(());
    }
    let remedies = Vec::from_iter(remedies).join("\n");
    Err(format!("some pairs can't be in one run:\n{}{remedies}", lines.concat()))
}

/// The pair that would move the likes of a pair further.
fn next_of<'a>(pair: &Pair, by_old_id: &ByOldId<'a>) -> Option<&'a Pair> {
    by_old_id.get(pair.new.as_str()).copied().filter(|next| next.old != next.new)
}

/// The last pair of the chain that begins with `first`, or `None` if the chain runs in a circle.
///
/// `ends` keeps the answer for each old id on the way, so that all calls together follow each pair once.
fn end_of<'a>(
    first: &'a Pair,
    by_old_id: &ByOldId<'a>,
    ends: &mut HashMap<&'a str, Option<&'a Pair>>,
) -> Option<&'a Pair> {
    let mut way = Vec::new();
    let mut pair = first;
    let end = loop {
        if let Some(&known) = ends.get(pair.old.as_str()) {
            break known;
        }
        // If the way comes back to this pair, it is a circle.
        ends.insert(&pair.old, None);
        way.push(pair.old.as_str());
        match next_of(pair, by_old_id) {
            Some(next) => pair = next,
            None => break Some(pair),
        }
    };
    ends.extend(way.into_iter().map(|old| (old, end)));
    end
}

/// A pair for a message.
pub(super) fn described(pair: &Pair) -> String {
    format!("{:?} -> {:?}{}", pair.old, pair.new, place_of(pair))
}

fn place_of(pair: &Pair) -> String {
    pair.line.map_or_else(String::new, |line| format!(" in line {line}"))
}
