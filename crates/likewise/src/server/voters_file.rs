//! The file `voters` in the data folder: the [lists of voters](NotedLists) with which the node has run.
//!
//! The file is JSON with a version, and is replaced as a whole before the node starts. A start without a list removes the file.

use std::io::{self, ErrorKind};
use std::path::Path;

use likewise_journal::disk::replace::replace_file;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::voters::lists::NotedLists;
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
    // Release 0.10.0 has noted the spaces of a list such as `a, b, c` as parts of the names.
    let list = |names: Vec<String>| {
        Voters::new(names.iter().map(|name| name.trim().to_owned())).map_err(io::Error::other)
    };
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Version 1 of the file. Never change this text: every later release must read it.
    const VERSION_1: &str =
        r#"{"version": 1, "last": ["a", "b", "d"], "binding": [["a"], ["a", "b", "c"]]}"#;

    fn notes() -> NotedLists {
        let list = |names: &str| Voters::new(names.split(',').map(str::to_owned)).unwrap();
        NotedLists { last: list("a,b,d"), binding: vec![list("a"), list("a,b,c")] }
    }

    fn read_text(text: &str) -> io::Result<Option<NotedLists>> {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join(NAME), text).unwrap();
        read(folder.path())
    }

    #[test]
    fn version_1_is_read() {
        assert_eq!(read_text(VERSION_1).unwrap(), Some(notes()));
        assert_eq!(read_text(&VERSION_1.replace(r#""b""#, r#"" b""#)).unwrap(), Some(notes()));
    }

    #[test]
    fn version_1_is_written() {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path(), &notes()).unwrap();
        let json = |text: &str| serde_json::from_str::<serde_json::Value>(text).unwrap();
        let written = std::fs::read_to_string(folder.path().join(NAME)).unwrap();
        assert_eq!(json(&written), json(VERSION_1));
    }

    #[test]
    fn a_newer_or_damaged_file_is_refused() {
        let newer = read_text(&VERSION_1.replace('1', "2")).unwrap_err();
        assert_eq!(newer.to_string(), "the file has version 2, not 1");
        assert!(read_text(&VERSION_1[..20]).is_err());
        assert!(read_text(r#"{"version": 1, "last": [], "binding": []}"#).is_err());
    }
}
