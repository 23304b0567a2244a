//! What Linux says about the memory of this process: how much it may use, and how much it does.

use std::fs::{File, read_to_string};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use rustix::process::{Resource, getrlimit};

/// Reads how much memory the process uses.
#[derive(Debug)]
pub(super) struct Meter {
    /// Kept open, so that it can be read when clients have taken all file descriptors.
    statm: File,
    /// Whether the data limit (`ulimit -d`) is the lowest one. It also counts pages that were never touched.
    counts_mappings: bool,
}

/// The meter, and the lowest limit of the machine, the cgroups and the process.
pub(super) fn open() -> Option<(Meter, u64)> {
    let statm = File::open("/proc/self/statm").ok()?;
    let machine = machine_bytes(&read_to_string("/proc/meminfo").unwrap_or_default());
    let groups = read_to_string("/proc/self/cgroup").unwrap_or_default();
    let cgroup = cgroup_bytes(&groups, Path::new("/sys/fs/cgroup"));
    let data = getrlimit(Resource::Data).current;
    let allowed = [machine, cgroup, data].into_iter().flatten().min().unwrap_or(u64::MAX);
    Some((Meter { statm, counts_mappings: data == Some(allowed) }, allowed))
}

/// The lowest of all limits, at this moment. Unlike [`open`], this includes the address space (`ulimit -v`), which says too
/// little about the usable memory to give a default.
#[must_use]
pub fn system_limit() -> Option<u64> {
    let (_, allowed) = open()?;
    Some(allowed.min(getrlimit(Resource::As).current.unwrap_or(u64::MAX)))
}

impl Meter {
    /// The bytes in use, without pages of files, which the kernel can drop.
    pub(super) fn read(&self) -> Option<u64> {
        let mut bytes = [0; 160];
        let len = self.statm.read_at(&mut bytes, 0).ok()?;
        let text = str::from_utf8(&bytes[..len]).ok()?;
        let field = |number| text.split(' ').nth(number)?.parse::<u64>().ok();
        let [resident, of_files, mapped] = [field(1)?, field(2)?, field(5)?];
        let pages = if self.counts_mappings { mapped } else { resident.saturating_sub(of_files) };
        Some(pages * rustix::param::page_size() as u64)
    }
}

fn machine_bytes(meminfo: &str) -> Option<u64> {
    let total = meminfo.lines().find_map(|line| line.strip_prefix("MemTotal:"))?;
    Some(total.trim().strip_suffix(" kB")?.parse::<u64>().ok()? << 10)
}

/// The lowest limit of the cgroups of the process and of those above them, in version 1 or 2.
///
/// A container may see its own group at `mount`, while `groups` has the path of the host. The walk up ends there too.
/// The groups above `mount` are hidden then, such as the task of ECS and Fargate. Version 1 has their limit in `memory.stat`.
fn cgroup_bytes(groups: &str, mount: &Path) -> Option<u64> {
    let limit_of = |line: &str| {
        let (controllers, group) = line.split_once(':')?.1.split_once(":/")?;
        // The names of the files, and the text before the limit in each of them.
        let sources = match controllers {
            "" => [("memory.max", ""), ("memory.high", "")],
            "memory" => {
                [("memory.limit_in_bytes", ""), ("memory.stat", "hierarchical_memory_limit ")]
            }
            _ => return None,
        };
        let folders = Path::new(group).ancestors().map(|group| mount.join(controllers).join(group));
        let limits =
            |folder: PathBuf| sources.map(|(name, key)| number_in(&folder.join(name), key));
        folders.flat_map(limits).flatten().min()
    };
    groups.lines().filter_map(limit_of).min()
}

/// The number that follows `key` at the start of a line of a file.
fn number_in(file: &Path, key: &str) -> Option<u64> {
    read_to_string(file).ok()?.lines().find_map(|line| line.strip_prefix(key)?.trim().parse().ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn limit(groups: &str, files: &[(&str, &str)]) -> Option<u64> {
        let mount = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let file = mount.path().join(name);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, format!("{text}\n")).unwrap();
        }
        cgroup_bytes(groups, mount.path())
    }

    #[test]
    fn the_lowest_limit_of_the_own_cgroups_counts() {
        assert_eq!(limit("0::/\n", &[("memory.max", "max")]), None);
        assert_eq!(limit("0::/\n", &[("memory.max", "9"), ("memory.high", "8")]), Some(8));
        let nested = [("a/b/memory.max", "max"), ("a/memory.max", "7"), ("c/memory.max", "1")];
        assert_eq!(limit("0::/a/b\n", &nested), Some(7));
        let container = [("memory/memory.limit_in_bytes", "5")];
        assert_eq!(limit("5:cpu:/\n4:memory:/pods/one\n0::/\n", &container), Some(5));
    }

    #[test]
    fn the_limit_of_a_task_counts_although_its_container_cannot_see_that_cgroup() {
        let stat = "cache 1\nhierarchical_memory_limit 512\nhierarchical_memsw_limit 1024";
        let files =
            [("memory/memory.limit_in_bytes", "9223372036854771712"), ("memory/memory.stat", stat)];
        assert_eq!(limit("9:memory:/ecs/task/container\n", &files), Some(512));
    }

    #[test]
    fn the_memory_of_the_machine_is_in_kibibytes() {
        assert_eq!(machine_bytes("MemTotal:       2048 kB\nMemFree: 1 kB\n"), Some(2 << 20));
    }
}
