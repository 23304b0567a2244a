//! Brings together all lines about each like, when there are too many lines for the memory.
//!
//! The lines are divided among [buckets](super::buckets) by a hash of post and user. All lines about one like are then in
//! the same bucket.

use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::marker::PhantomData;

use likewise_import::like::Line;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::buckets::{BUCKETS, Buckets};
use crate::error::ClientError;

/// Lines, each with a label `L` that says where the line is from.
pub(crate) struct ByLike<L> {
    buckets: Buckets<Vec<u8>>,
    label: PhantomData<L>,
}

impl<L: Copy + Serialize + DeserializeOwned> ByLike<L> {
    pub(crate) fn new() -> Result<Self, ClientError> {
        Ok(Self { buckets: Buckets::new()?, label: PhantomData })
    }

    pub(crate) fn add(&mut self, label: L, line: &Line<'_>) -> Result<(), ClientError> {
        // Without a random key, two runs visit the likes in the same order.
        let hash =
            BuildHasherDefault::<DefaultHasher>::default().hash_one([&line.post, &line.user]);
        self.buckets.push(hash as usize % BUCKETS, |block| {
            serde_json::to_writer(block, &(label, line)).expect("a line serializes to JSON");
        })
    }

    /// Calls `visit` with the lines of each post, user and group, in the order in which these lines were added.
    pub(crate) fn for_each_like(
        &self,
        mut visit: impl FnMut(&[(L, Line<'_>)]) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        for number in 0..BUCKETS {
            let bytes = self.buckets.load(number)?.concat();
            let parsed = serde_json::Deserializer::from_slice(&bytes).into_iter();
            let mut lines: Vec<(L, Line<'_>)> =
                parsed.map(|line| line.expect("this process wrote the line")).collect();
            lines.sort_by(|(_, one), (_, other)| key(one).cmp(&key(other)));
            let mut likes = lines.chunk_by(|(_, one), (_, other)| key(one) == key(other));
            likes.try_for_each(&mut visit)?;
        }
        Ok(())
    }
}

fn key<'a>(line: &'a Line<'_>) -> [&'a str; 3] {
    [&line.post, &line.user, line.group()]
}
