//! The file `shards` in the data folder: the shard of the node, and the list with which its cluster began.
//!
//! A node that was started with another list would look for posts where they are not. So a folder keeps its first list
//! and its shard, and the node refuses any other. The same holds for the key of digests, which assigns posts to slots.
//!
//! Version 1 has neither `version` nor `key_fingerprint`. Its readers ignore both, so a downgrade works.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use likewise_journal::disk::read_only::ReadOnlyDisk;
use likewise_journal::disk::replace::replace_file;
use likewise_journal::snapshot;
use likewise_replica::cluster::shard::{OwnShard, Shards};
use likewise_state::digest::Digest;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::state::erasure::USER_FLOORS_SLOT;
use serde::{Deserialize, Serialize};

pub(super) const NAME: &str = "shards";

/// The version that this release writes. It reads all up to this one.
const VERSION: i64 = 2;

/// The content of the file.
#[derive(Debug, PartialEq, Eq, Serialize, Deserialize)]
struct ShardFile {
    version: Option<i64>,
    /// The shards with which the cluster began, sorted. Empty for a node of a later shard that names none.
    shards: Vec<String>,
    /// The shard of the node.
    shard: String,
    /// Identifies the key of digests, and reveals nothing else about it.
    key_fingerprint: Option<String>,
}

/// Why the data folder does not fit the settings.
#[derive(Debug, thiserror::Error)]
pub enum ShardFileError {
    /// The file can't be read or written.
    #[error("can't use {file}: {source}; check the permissions of the data folder and its disk")]
    Io {
        /// The file.
        file: PathBuf,
        /// The error of the system.
        source: io::Error,
    },
    /// The file is not one that a node has written.
    #[error(
        "{file} is damaged: {problem}; correct it, or, if another node of this shard is running, start with an empty data \
         folder: the node then copies the likes"
    )]
    Damaged {
        /// The file.
        file: PathBuf,
        /// What is wrong.
        problem: String,
    },
    /// The settings name another list, another shard or none.
    #[error(
        "the data folder {folder} belongs to shard {shard}; start the node with {flags}, or with an empty folder. To add or \
         remove a shard, use `likewise shard`: see docs/operating/scaling.md"
    )]
    Other {
        /// The data folder.
        folder: PathBuf,
        /// The flags that fit the file.
        flags: String,
        /// The shard in the file.
        shard: String,
    },
    /// A newer release has written the file.
    #[error(
        "{file} has format version {found}, this release reads up to {VERSION}; run the release that wrote it, or a \
         newer one"
    )]
    Newer {
        /// The file.
        file: PathBuf,
        /// Its version.
        found: i64,
    },
    /// The posts were divided between the shards with another key of digests.
    #[error(
        "the data folder {folder} was written with another digest key than this node has (fingerprint {fingerprint}), \
         so posts would be looked for in the wrong shard; start the node with the earlier --cluster-name and the \
         earlier line `digests` in --cluster-key-file, or without a key file if it had none. If that key is lost, see \
         docs/operating/data.md"
    )]
    OtherKey {
        /// The data folder.
        folder: PathBuf,
        /// The fingerprint of the key in the settings.
        fingerprint: String,
    },
    /// The settings name shards, and the folder has the posts of all.
    #[error(
        "the data folder {folder} is from a node without shards, which is of shard 0; if this node is meant for a new shard, \
         start it with an empty folder, and otherwise without --shards and --shard: see docs/operating/scaling.md"
    )]
    Whole {
        /// The data folder.
        folder: PathBuf,
    },
}

/// Checks that a data folder fits the settings, and brings its file up to date. `state` has the data of the folder.
pub(super) fn check(folder: &Path, own: &OwnShard, state: &State) -> Result<(), ShardFileError> {
    let file = folder.join(NAME);
    let found = read(&file)?;
    let other = |found: ShardFile| ShardFileError::Other {
        folder: folder.to_owned(),
        flags: match found.shards.join(",") {
            list if list.is_empty() => format!("--shard {} and without --shards", found.shard),
            list => format!("--shards {list} --shard {}", found.shard),
        },
        shard: found.shard,
    };
    // A node without shards writes no file. If there is a file, the folder has only the posts of one shard.
    if *own == OwnShard::default() {
        return found.map(other).map_or(Ok(()), Err);
    }
    let fingerprint = state.tag(Digest::default());
    let wanted = ShardFile {
        version: Some(VERSION),
        shards: own.list.iter().flat_map(Shards::names).map(str::to_owned).collect(),
        shard: own.shard.to_string(),
        key_fingerprint: Some(fingerprint.clone()),
    };
    let has_entries = state.root_digest() != Digest::default();
    match found {
        Some(found) if found.shards != wanted.shards || found.shard != wanted.shard => {
            Err(other(found))
        }
        Some(found) if found.key_fingerprint == wanted.key_fingerprint => Ok(()),
        // Version 1 of the file has no fingerprint, so the data itself must show whether the key is right.
        Some(ShardFile { key_fingerprint: None, .. })
            if !has_entries || fits_key(folder, own, state) =>
        {
            // A node must start on a full disk. The next start checks the data again.
            if let Err(error) = write(&file, &wanted) {
                tracing::warn!(%error, file = %file.display(), "can't save the fingerprint of the digest key");
            }
            Ok(())
        }
        Some(_) if has_entries => {
            Err(ShardFileError::OtherKey { folder: folder.to_owned(), fingerprint })
        }
        // Data without a file is from a node without shards, so it includes posts that belong to other shards.
        None if has_entries => Err(ShardFileError::Whole { folder: folder.to_owned() }),
        // A folder without data takes any key, so that an operator can correct the key file of a new node.
        _ => write(&file, &wanted).map_err(|source| ShardFileError::Io { file, source }),
    }
}

/// The shard that a folder belongs to, if any.
pub(crate) fn shard(folder: &Path) -> Result<Option<String>, ShardFileError> {
    Ok(read(&folder.join(NAME))?.map(|found| found.shard))
}

/// Whether the data of a folder without a fingerprint can have been written with the key of `state`. A snapshot records
/// its key. Without a snapshot the posts tell, because another key moves about half of them, or more, to other shards.
///
/// The check can refuse the right key if the folder still has data from before a change of the key. It can accept a wrong
/// key if the folder has so few posts that all of them belong to the node's shard by chance.
fn fits_key(folder: &Path, own: &OwnShard, state: &State) -> bool {
    snapshot::has_digest_key_of(&ReadOnlyDisk::new(folder), state).unwrap_or_else(|| {
        let without_posts = |slot| match slot {
            // Every shard has the floors of all users.
            USER_FLOORS_SLOT => state.user_floors_digest(),
            _ => Digest::default(),
        };
        let own = own.first_shards().map_or(Slots::NONE, |first| first.slots(&own.shard));
        let mut of_others = (Slots::ALL - own).iter();
        of_others.all(|slot| state.slot_digest(slot) == without_posts(slot))
    })
}

/// The content of the file, or `None` if it doesn't exist.
fn read(file: &Path) -> Result<Option<ShardFile>, ShardFileError> {
    let bytes = match fs::read(file) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        Err(source) => return Err(ShardFileError::Io { file: file.to_owned(), source }),
    };
    let damaged = |error: toml::de::Error| ShardFileError::Damaged {
        file: file.to_owned(),
        problem: error.message().replace('\n', ", "),
    };
    let table: toml::Table = toml::from_slice(&bytes).map_err(damaged)?;
    // The version comes first, so that a later format can change all other fields.
    match table.get("version").and_then(toml::Value::as_integer) {
        Some(found) if found > VERSION => {
            Err(ShardFileError::Newer { file: file.to_owned(), found })
        }
        _ => table.try_into().map(Some).map_err(damaged),
    }
}

/// Writes the file whole or not at all.
fn write(file: &Path, content: &ShardFile) -> io::Result<()> {
    let text = toml::to_string(content).expect("names are text");
    let folder = file.parent().unwrap_or_else(|| Path::new("."));
    replace_file(folder, NAME, text.as_bytes())
}

#[cfg(test)]
mod tests {
    use std::assert_matches;

    use likewise_journal::disk::file::FileDisk;
    use likewise_journal::journal::{Journal, Options};
    use likewise_journal::store::StoreId;
    use likewise_replica::cluster::shard::Shards;
    use likewise_state::digest::DigestKey;
    use likewise_state::id::Like;
    use likewise_state::length::CausalLength;
    use likewise_state::state::Keys;

    use super::*;

    fn own(names: &[&str], shard: &str) -> OwnShard {
        let list = Shards::new(names.iter().map(|&name| name.to_owned())).unwrap();
        OwnShard { shard: shard.into(), list: Some(list) }
    }

    /// A state with this key of digests, and posts that shard "a" holds under that key.
    fn state(key: u8, posts: usize) -> State {
        let state = State::new(Keys { digest: DigestKey::new([key; 16]), ..Keys::for_tests() });
        let slots = own(&["a", "b"], "a").list.unwrap().slots(&"a".into());
        let names: Vec<String> = (0..100).map(|number| format!("p{number}")).collect();
        let likes = names.iter().map(|post| Like::new(post, "like", "ann").unwrap());
        for like in likes.filter(|like| slots.contains(state.slot(like.post))).take(posts) {
            state.raise(like, |_| Some(CausalLength::LIKED_ONCE));
        }
        state
    }

    #[test]
    fn only_a_folder_without_data_takes_another_key() {
        let folder = tempfile::tempdir().unwrap();
        let check = |state| check(folder.path(), &own(&["a", "b"], "a"), &state);
        check(state(2, 0)).unwrap();
        check(state(1, 0)).unwrap();
        assert_matches!(check(state(2, 1)), Err(ShardFileError::OtherKey { .. }));
        check(state(1, 1)).unwrap();
        let file = folder.path().join(NAME);
        assert_eq!(
            fs::read_to_string(&file).unwrap(),
            include_str!("../../tests/it/golden/shards-2.toml")
        );
        fs::write(file, "version = 3").unwrap();
        assert_matches!(check(state(1, 1)), Err(ShardFileError::Newer { found: 3, .. }));
    }

    #[test]
    fn a_snapshot_tells_the_key_of_version_1_when_the_posts_fit_both_keys() {
        let folder = tempfile::tempdir().unwrap();
        let check = |state| check(folder.path(), &own(&["a", "b"], "a"), &state);
        let disk = FileDisk::open(folder.path()).unwrap();
        let options = Options::new(StoreId([1; 16]), "a1");
        let (mut journal, _) = Journal::open(disk, options, &state(1, 0)).unwrap();
        let draft = journal.begin_snapshot().unwrap().run(&state(1, 1), || true).unwrap();
        journal.snapshot_written(draft).unwrap();
        fs::write(folder.path().join(NAME), include_str!("../../tests/it/golden/shards-1.toml"))
            .unwrap();
        assert_matches!(check(state(2, 1)), Err(ShardFileError::OtherKey { .. }));
        // The node starts even if it can't write the new version.
        fs::create_dir(folder.path().join("shards.tmp")).unwrap();
        check(state(1, 1)).unwrap();
    }

    #[test]
    fn the_folder_of_a_later_shard_keeps_having_no_list() {
        let folder = tempfile::tempdir().unwrap();
        let later = OwnShard { list: None, shard: "c".into() };
        check(folder.path(), &later, &state(1, 0)).unwrap();
        check(folder.path(), &later, &state(1, 1)).unwrap();
        let error = check(folder.path(), &own(&["a", "c"], "c"), &state(1, 1)).unwrap_err();
        assert!(error.to_string().contains("--shard c and without --shards"), "{error}");
    }

    #[test]
    fn a_folder_keeps_its_shard() {
        let folder = tempfile::tempdir().unwrap();
        let folder = folder.path();
        let (a, b) = (own(&["a", "b"], "a"), own(&["a", "b"], "b"));
        assert!(check(folder, &OwnShard::default(), &state(1, 1)).is_ok());
        let whole = check(folder, &a, &state(1, 1)).unwrap_err();
        assert!(whole.to_string().contains("is of shard 0"), "{whole}");
        check(folder, &a, &state(1, 0)).unwrap();
        check(folder, &own(&["b", "a"], "a"), &state(1, 1)).unwrap();
        for other in [&OwnShard::default(), &b, &own(&["a", "b", "c"], "a")] {
            let error = check(folder, other, &state(1, 1)).unwrap_err().to_string();
            assert!(error.contains("--shards a,b --shard a"), "{error}");
        }
        fs::write(folder.join(NAME), "shards = 7").unwrap();
        let damaged = check(folder, &a, &state(1, 1)).unwrap_err();
        assert!(damaged.to_string().contains("is damaged"), "{damaged}");
    }
}
