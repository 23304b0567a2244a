//! Brings together all lines about each like, when there are too many lines for the memory.
//!
//! The lines are divided among temporary files by a hash of post and user. All lines about one like are then in the same
//! file, so only one file needs to be in memory at a time.

use std::fs::File;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::io::{self, BufWriter, Read, Seek, Write};
use std::marker::PhantomData;

use likewise_import::like::Line;
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::error::ClientError;

/// The temporary files. A billion likes then take about 2 GB of memory. macOS allows 256 open files by default.
const PARTS: usize = 200;

/// Lines, each with a label `L` that says where the line is from.
pub(crate) struct Parts<L> {
    files: Vec<BufWriter<File>>,
    label: PhantomData<L>,
}

impl<L: Copy + Serialize + DeserializeOwned> Parts<L> {
    /// The files have no names, so nothing is left of them if the process is killed.
    pub(crate) fn new() -> Result<Self, ClientError> {
        let files = (0..PARTS).map(|_| tempfile::tempfile().map(BufWriter::new));
        let files = files.collect::<Result<_, _>>().map_err(ClientError::temporary_file)?;
        Ok(Self { files, label: PhantomData })
    }

    pub(crate) fn add(&mut self, label: L, line: &Line<'_>) -> Result<(), ClientError> {
        // Without a random key, two runs visit the likes in the same order.
        let hash =
            BuildHasherDefault::<DefaultHasher>::default().hash_one([&line.post, &line.user]);
        let file = &mut self.files[hash as usize % PARTS];
        let mut write = || {
            serde_json::to_writer(&mut *file, &(label, line))?;
            file.write_all(b"\n")
        };
        write().map_err(ClientError::temporary_file)
    }

    /// Calls `visit` with the lines of each post, user and group, in the order in which these lines were added.
    pub(crate) fn for_each_like(
        &mut self,
        mut visit: impl FnMut(&[(L, Line<'_>)]) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        for file in &mut self.files {
            let bytes = read(file).map_err(ClientError::temporary_file)?;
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

fn read(file: &mut BufWriter<File>) -> io::Result<Vec<u8>> {
    file.flush()?;
    let file = file.get_mut();
    let mut bytes = Vec::new();
    file.rewind()?;
    file.read_to_end(&mut bytes).map(|_| bytes)
}
