//! The file `voters` in the data folder: the [lists of voters](NotedLists) with which the node has run.
//!
//! The file is JSON with a version, and is replaced as a whole before the node starts. A start without a list removes the file.

use std::io::{self, ErrorKind};
use std::path::Path;

use likewise_journal::disk::replace::replace_file;
use likewise_replica::cluster::noted_lists::NotedLists;
use likewise_replica::cluster::voters::Voters;
use serde::{Deserialize, Serialize};

pub(super) const NAME: &str = "voters";

const VERSION: u32 = 1;

#[derive(Serialize, Deserialize)]
struct Content {
    version: u32,
    last: Vec<String>,
    binding: Vec<Vec<String>>,
}

/// The notes of a data folder, if it has any.
pub(super) fn read(folder: &Path) -> io::Result<Option<NotedLists>> {
    let bytes = match std::fs::read(folder.join(NAME)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        result => result?,
    };
    let Content { version, last, binding } = serde_json::from_slice(&bytes)?;
    if version != VERSION {
        return Err(io::Error::other(format!("the file has version {version}, not {VERSION}")));
    }
    let list = |names| Voters::new(names).map_err(io::Error::other);
    let binding = binding.into_iter().map(list).collect::<io::Result<_>>()?;
    Ok(Some(NotedLists { last: list(last)?, binding }))
}

pub(super) fn write(folder: &Path, noted: &NotedLists) -> io::Result<()> {
    let content = Content {
        version: VERSION,
        last: noted.last.names().to_vec(),
        binding: noted.binding.iter().map(|list| list.names().to_vec()).collect(),
    };
    replace_file(folder, NAME, &serde_json::to_vec_pretty(&content)?)
}

pub(super) fn remove(folder: &Path) -> io::Result<()> {
    let file = folder.join(NAME);
    if file.try_exists()? { std::fs::remove_file(file) } else { Ok(()) }
}
