//! The folder with the recordings of one version.

use std::path::{Path, PathBuf};

use likewise_node::cluster::keys::secret::Secret;
use sha2::{Digest as _, Sha256};

use super::deletions;
use super::description::hex;
use super::release::releases;

/// The version that this release writes: its recordings must also be reproduced to the byte. Older ones are only read.
pub(crate) const WRITTEN: &str = "v4";

/// The maximum size of a version in bytes. Every clone of the repository contains all versions.
const BYTES_MAX: usize = 200_000;

/// The name of the recorded cluster.
pub(crate) const CLUSTER: &str = "corpus";

/// The folder of a version.
#[derive(Clone, Debug)]
pub(crate) struct Version {
    pub(crate) name: String,
    pub(crate) folder: PathBuf,
}

/// The folder with all versions.
pub(crate) fn corpus() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/corpus")
}

/// The names of the folders in a folder of the corpus, sorted by their numbers: `0.9.0` comes before `0.10.0`.
pub(crate) fn folders(within: &str) -> Vec<String> {
    let entries = std::fs::read_dir(corpus().join(within)).unwrap().map(|entry| entry.unwrap());
    let folders = entries.filter(|entry| entry.path().is_dir());
    let mut names: Vec<_> = folders.map(|entry| entry.file_name().into_string().unwrap()).collect();
    names.sort_by_key(|name| {
        let numbers = name.split(|c: char| !c.is_ascii_digit());
        Vec::from_iter(numbers.filter_map(|number| number.parse::<u32>().ok()))
    });
    names
}

impl Version {
    /// The version with this name.
    pub(crate) fn named(name: &str) -> Self {
        Self { name: name.to_owned(), folder: corpus().join(name) }
    }

    /// The version that this release writes.
    pub(crate) fn written() -> Self {
        Self::named(WRITTEN)
    }

    /// All recorded versions.
    pub(crate) fn all() -> Vec<Self> {
        let names = folders("").into_iter().filter(|name| name.starts_with('v'));
        let versions: Vec<Self> = names.map(|name| Self::named(&name)).collect();
        assert!(versions.iter().any(|version| version.name == WRITTEN), "{versions:?}");
        versions
    }

    /// Tests all versions side by side. A node on a recorded folder waits ten seconds for its former peers.
    pub(crate) fn each_at_once(test: impl Fn(Self) + Sync) {
        std::thread::scope(|scope| {
            for version in Self::all() {
                scope.spawn(|| test(version));
            }
        });
    }

    pub(crate) fn file(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    pub(crate) fn read(&self, name: &str) -> Vec<u8> {
        let file = self.file(name);
        std::fs::read(&file).unwrap_or_else(|error| panic!("{}: {error}", file.display()))
    }

    pub(crate) fn text(&self, name: &str) -> String {
        String::from_utf8(self.read(name)).unwrap()
    }

    /// The key file of the recorded cluster.
    pub(crate) fn key_file(&self) -> PathBuf {
        self.file("cluster.key")
    }

    pub(crate) fn secret(&self) -> Secret {
        Secret::from_file(CLUSTER, &self.key_file()).unwrap()
    }
}

/// A SHA-256 over the names and contents of all files of each version, in the order of their names. Add a line for
/// each new version, and never change one.
const SUMS: [(&str, &str); 13] = [
    ("v1", "d05ed1345577621250dbfc362cf7b992626613539a6ecda8e8d3031fca836e62"),
    ("v2", "566be47f8ab86bbff5e6212e71b4aaeb5cbc3697f7976449ee67f28198411ad2"),
    ("v3", "bcd15ddc96f2bdc7d8375a4bdbc661fb4c081300964e985e788a34fc43275434"),
    ("v4", "9be00239ace8a7c0d9eb2d06b2d23ff213e5402d976aaff14679c6ac447c3d9b"),
    ("releases/0.3.0", "93a6770bd44aec3819308686799ad999196a68633e5263b483cdbe3e8106ab99"),
    ("releases/0.4.0", "a229cdeff745661dc9f937738e5919e4758d297e80d5b57930d9e8e2d970500e"),
    ("releases/0.5.0", "c15e78d1fbda18de8bbd2a3865c7a1b4de2fb90a1aa9ae1cd97341b7744952ca"),
    ("releases/0.6.0", "42b2cd0cb538828dff8773406139db8cb56a309fa5a273b64830834aaf8f63d6"),
    ("releases/0.7.0", "2ed45d3efa0f9f2f4c39bf4e0fae2862403221ff3b0556fcb9fa1aa3509de096"),
    ("releases/0.8.0", "c481ccb1c89f7b557dd7d228ef9c93829cb23f753277dd179bd50576d5a60e36"),
    ("releases/0.9.0", "a423f1fc888e980571e1927787c83d4e9cdbc65524bc5e4fa03767591cdb10ed"),
    ("releases/0.10.0", "5ce13bb57036c65e52573a35fcfba52fca8c9e6e61c950024078df9557840610"),
    ("deletions-0.2.0", "dbb40a491bdc3cacf6c7f1e2f2b127e64e5c68123e4bf8c90121496ed0a8c7b0"),
];

/// All files under `folder`, with their relative paths.
pub(crate) fn files(folder: &Path, within: &str) -> Vec<(String, Vec<u8>)> {
    let mut found = Vec::new();
    for entry in std::fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = format!("{within}{}", path.file_name().unwrap().to_str().unwrap());
        match path.is_dir() {
            true => found.extend(files(&path, &format!("{name}/"))),
            false => found.push((name, std::fs::read(path).unwrap())),
        }
    }
    found.sort();
    found
}

#[test]
fn recordings_are_unchanged() {
    let versions = [Version::all(), releases(), vec![deletions::recording()]].concat();
    assert_eq!(versions.len(), SUMS.len(), "add a line to SUMS for each version");
    for (version, (name, known)) in versions.iter().zip(SUMS) {
        assert_eq!(version.name, name);
        let mut sum = Sha256::new();
        let files = files(&version.folder, "");
        for (name, bytes) in &files {
            sum.update(format!("{name} {}\n", bytes.len()));
            sum.update(bytes);
        }
        assert_eq!(hex(&sum.finalize()), known, "the recording {name} was changed");
        let bytes: usize = files.iter().map(|(_, bytes)| bytes.len()).sum();
        assert!(bytes < BYTES_MAX, "{name} has {bytes} bytes");
    }
}

/// The lines of a text file.
pub(crate) fn lines(version: &Version, name: &str) -> Vec<String> {
    version.text(name).lines().map(str::to_owned).collect()
}

/// Compares a text with the recorded one, line by line.
pub(crate) fn compare(version: &Version, name: &str, text: &str) {
    let known = version.text(name);
    for (number, (known, text)) in known.lines().zip(text.lines()).enumerate() {
        assert_eq!(text, known, "{}/{name}, line {}", version.name, number + 1);
    }
    assert_eq!(
        text.lines().count(),
        known.lines().count(),
        "number of lines in {}/{name}",
        version.name
    );
}
