//! The rendered objects.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::LazyLock;

use serde_json::Value;

/// The folder of the renderings, which each run of the tests makes anew.
static RENDERED: LazyLock<&str> = LazyLock::new(|| {
    assert!(
        Command::new(root().join("verify/deploy/manifests/render")).status().unwrap().success()
    );
    "target/rendered"
});

/// All objects of one rendering.
pub(crate) struct Rendering {
    /// The name of the file without its extension.
    pub(crate) name: String,
    /// The objects, in the order of the file.
    pub(crate) objects: Vec<Value>,
}

impl Rendering {
    /// The objects of a kind.
    pub(crate) fn all(&self, kind: &str) -> Vec<&Value> {
        self.objects.iter().filter(|object| object["kind"] == kind).collect()
    }

    /// The only object of a kind.
    pub(crate) fn the(&self, kind: &str) -> &Value {
        let all = self.all(kind);
        let [object] = all[..] else {
            panic!("{}: expected one {kind}, found {}", self.name, all.len())
        };
        object
    }

    /// The spec of the StatefulSet.
    pub(crate) fn set(&self) -> &Value {
        &self.the("StatefulSet")["spec"]
    }

    /// The spec of the pods of nodes.
    pub(crate) fn pod(&self) -> &Value {
        &self.set()["template"]["spec"]
    }

    /// The container that runs the node.
    pub(crate) fn node(&self) -> &Value {
        &self.pod()["containers"][0]
    }

    /// The number of nodes.
    pub(crate) fn replicas(&self) -> u64 {
        self.set()["replicas"].as_u64().unwrap()
    }

    /// A rendering for each shard, with the objects of that shard and those that all shards have in common. Without
    /// shards, this is the rendering itself.
    pub(crate) fn by_shard(self) -> Vec<Self> {
        let shards: BTreeSet<&str> = self.objects.iter().filter_map(shard).collect();
        if shards.is_empty() {
            return vec![self];
        }
        let of_shard = |wanted: &str| {
            let objects = self.objects.iter();
            let objects = objects.filter(|object| shard(object).is_none_or(|name| name == wanted));
            Self { name: self.name.clone(), objects: objects.cloned().collect() }
        };
        shards.into_iter().map(of_shard).collect()
    }
}

/// The root of the project.
pub(crate) fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..")
}

/// Reads a file of the project.
pub(crate) fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// The non-empty documents in a YAML file of the project.
pub(crate) fn documents(path: &str) -> Vec<Value> {
    let documents = serde_saphyr::from_multiple(&read(path));
    let documents: Vec<Value> = documents.unwrap_or_else(|error| panic!("{path}: {error}"));
    documents.into_iter().filter(|document| !document.is_null()).collect()
}

/// The names of all renderings, sorted.
pub(crate) fn rendering_names() -> Vec<String> {
    let folder = std::fs::read_dir(root().join(*RENDERED)).unwrap();
    let files = folder.map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let mut names: Vec<String> =
        files.map(|file| file.trim_end_matches(".yaml").to_owned()).collect();
    names.sort();
    names
}

/// All renderings, sorted by name, and those with shards [by shard](Rendering::by_shard). So each has one StatefulSet.
pub(crate) fn renderings() -> Vec<Rendering> {
    rendering_names().iter().flat_map(|name| rendering(name).by_shard()).collect()
}

/// The rendering with this name, without the objects of its [`backup`].
pub(crate) fn rendering(name: &str) -> Rendering {
    part(name, false)
}

/// The objects that the value `backup` adds to a rendering.
pub(crate) fn backup(name: &str) -> Rendering {
    part(name, true)
}

fn part(name: &str, is_backup: bool) -> Rendering {
    let mut objects = documents(&format!("{}/{name}.yaml", *RENDERED));
    objects.retain(|object| {
        (object["metadata"]["labels"]["app.kubernetes.io/component"] == "backup") == is_backup
    });
    Rendering { name: name.to_owned(), objects }
}

/// The elements of a list, or none if the list is missing.
pub(crate) fn list(value: &Value) -> impl Iterator<Item = &Value> + Clone {
    value.as_array().into_iter().flatten()
}

/// A value that must be a string.
pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is not a string"))
}

/// The name of an object.
pub(crate) fn name(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

/// The shard that an object belongs to, if it does not belong to all.
fn shard(object: &Value) -> Option<&str> {
    object["metadata"]["labels"]["likewise/shard"].as_str()
}

/// The protocol of a port. The default is TCP.
pub(crate) fn protocol(port: &Value) -> &str {
    port["protocol"].as_str().unwrap_or("TCP")
}
