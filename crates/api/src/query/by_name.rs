//! The kinds of a post as a JSON object. They are a list in memory, because building a map for each post makes a query slow.

use std::collections::BTreeMap;

use compact_str::CompactString;
use serde::{Deserialize, Deserializer, Serializer};

use super::QueriedKind;

type Kinds = Option<Vec<(CompactString, QueriedKind)>>;

pub(super) fn serialize<S: Serializer>(kinds: &Kinds, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(kinds.iter().flatten().map(|(name, kind)| (name, kind)))
}

pub(super) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Kinds, D::Error> {
    Ok(Some(BTreeMap::deserialize(deserializer)?.into_iter().collect()))
}
