//! Warnings about the place where a node runs: a port that the host does not expect, a data folder that does not last, and
//! a backup on the disk of the data folder.

use std::net::SocketAddr;

use crate::Config;

pub(crate) use mounts::short_lived_folder;

/// A host that sets `PORT` sends its requests there. On a developer's machine the variable is meant for another program, and
/// the node listens on the loopback address.
#[must_use]
pub fn other_port(config: &Config) -> Option<String> {
    let port: u16 = std::env::var("PORT").ok()?.parse().ok()?;
    let addresses = [Some(config.http), config.redis, config.monitoring];
    let is_served = addresses.iter().flatten().map(SocketAddr::port).any(|served| served == port);
    (config.http.ip().is_unspecified() && !is_served).then(|| {
        format!(
            "the variable PORT is {port}, but the node listens on {}; if your host sends requests to PORT, set \
             LIKEWISE_HTTP to 0.0.0.0:$PORT",
            config.http
        )
    })
}

/// The warning about a target that would be lost together with the data folder.
#[must_use]
pub fn backup_on_data_disk(config: &Config) -> Option<String> {
    let target = &config.backup.as_ref()?.target;
    let is_on_data_disk =
        !target.starts_with("s3:") && mounts::is_on_disk_of(target, config.data.as_deref()?)?;
    is_on_data_disk.then(|| {
        format!(
            "the backup {} is on the disk of the data folder, and would be lost with that disk; use another disk, or S3",
            target.display()
        )
    })
}

#[cfg(not(target_os = "linux"))]
mod mounts {
    pub(super) const fn is_on_disk_of(_: &std::path::Path, _: &std::path::Path) -> Option<bool> {
        None
    }

    pub(crate) const fn short_lived_folder(_folder: &std::path::Path) -> Option<String> {
        None
    }
}

#[cfg(target_os = "linux")]
mod mounts {
    use std::os::unix::fs::MetadataExt;
    use std::path::{Path, PathBuf};

    use procfs::process::{MountInfo, Process};

    /// A folder with the reason, if the folder will not outlive its container or a restart of the machine.
    pub(crate) fn short_lived_folder(folder: &Path) -> Option<String> {
        let mounts = Process::myself().ok()?.mountinfo().ok()?;
        let cause = why_lost(&folder.canonicalize().ok()?, &mounts.0)?;
        Some(format!("{} {cause}", folder.display()))
    }

    /// Whether `target` is on the disk of the folder `data`. `None` if the system does not tell.
    pub(super) fn is_on_disk_of(target: &Path, data: &Path) -> Option<bool> {
        // A target on the network could hang, but the list of mounts can't.
        let mounts = Process::myself().ok()?.mountinfo().ok()?;
        let target = std::path::absolute(target).ok()?;
        let device = data.metadata().ok()?.dev();
        let device = format!("{}:{}", rustix::fs::major(device), rustix::fs::minor(device));
        Some(innermost(&target, &mounts.0)?.majmin == device && !target.is_symlink())
    }

    /// The mount that has a folder.
    fn innermost<'a>(folder: &Path, mounts: &'a [MountInfo]) -> Option<&'a MountInfo> {
        // The kernel writes these characters in the path of a mount as octal escapes.
        let escape = |letter: char| match letter {
            '\\' | ' ' | '\t' | '\n' => format!("\\{:03o}", u32::from(letter)),
            _ => letter.to_string(),
        };
        let escaped: String = folder.to_string_lossy().chars().map(escape).collect();
        let folder = PathBuf::from(escaped);
        // Of several mounts at one place, the last one hides the others.
        let above = mounts.iter().filter(|mount| folder.starts_with(&mount.mount_point));
        above.max_by_key(|mount| mount.mount_point.components().count())
    }

    fn why_lost(folder: &Path, mounts: &[MountInfo]) -> Option<&'static str> {
        let mount = innermost(folder, mounts)?;
        // Docker and Podman give a volume without a name 64 random digits.
        let volume = mount.root.strip_suffix("/_data").and_then(|path| path.rsplit('/').next());
        match mount.fs_type.as_str() {
            "tmpfs" | "ramfs" => {
                Some("is in memory (tmpfs), and is lost when the container or the machine stops")
            }
            "overlay" | "fuse.fuse-overlayfs" if mount.mount_point == Path::new("/") => Some(
                "is in the container's own file system, and is lost when the container is replaced",
            ),
            _ if mount.root.contains("kubernetes.io~empty-dir") => {
                Some("is an emptyDir, and is lost when the pod is replaced")
            }
            _ if is_of_one_container(&mount.root) => Some(
                "is a volume that only the image asks for, and is lost when the container is replaced",
            ),
            _ if volume.is_some_and(is_random) => {
                Some("is a volume without a name, which a new container may not get")
            }
            _ => None,
        }
    }

    /// For the line `VOLUME` of an image, containerd and CRI-O mount a folder from their own files about the container.
    fn is_of_one_container(source: &str) -> bool {
        let folders: Vec<&str> = source.split('/').collect();
        folders.windows(3).any(|folders| match folders {
            ["containers", id, "volumes"] | ["overlay-containers", id, "userdata"] => is_random(id),
            _ => false,
        })
    }

    fn is_random(name: &str) -> bool {
        name.len() == 64 && name.bytes().all(|byte| byte.is_ascii_hexdigit())
    }

    #[cfg(test)]
    mod tests {
        use super::*;

        #[test]
        fn a_path_is_on_the_device_of_its_innermost_mount() {
            let mounts = [
                "21 1 8:1 / / rw - ext4 /dev/sda1 rw",
                "30 21 8:16 / /mnt/second\\040disk rw - ext4 /dev/sdb rw",
            ];
            let mounts = mounts.map(|line| MountInfo::from_line(line).unwrap());
            let device_of = |path: &str| Some(innermost(path.as_ref(), &mounts)?.majmin.as_str());
            assert_eq!(device_of("/mnt/second disk/likes"), Some("8:16"));
            assert_eq!(device_of("/mnt/second disks"), Some("8:1"));
        }

        #[test]
        fn the_innermost_mount_decides() {
            let unnamed = format!("/var/lib/docker/volumes/{}/_data", "3f".repeat(32));
            let of_image =
                format!("/io.containerd.grpc.v1.cri/containers/{0}/volumes/{0}", "3f".repeat(32));
            let mounts = [
                ("/", "/", "overlay"),
                ("/", "/run", "tmpfs"),
                ("/", "/run/disk", "ext4"),
                ("/", "/my\\040data", "ext4"),
                ("/", "/my\\011tab", "ext4"),
                ("/", "/hidden", "ext4"),
                ("/", "/hidden", "tmpfs"),
                ("/var/lib/docker/volumes/likes/_data", "/named", "ext4"),
                (&of_image, "/image", "ext4"),
                ("/var/lib/containers/storage/volumes/likes/_data", "/podman", "ext4"),
                (&unnamed, "/unnamed", "ext4"),
                ("/var/lib/kubelet/pods/1/volumes/kubernetes.io~empty-dir/data", "/empty", "xfs"),
            ];
            let mounts = mounts.map(|(root, place, kind)| {
                MountInfo::from_line(&format!("2 1 8:1 {root} {place} rw - {kind} none rw"))
                    .unwrap()
            });
            for (folder, cause) in [
                ("/data", Some("own file system")),
                ("/running", Some("own file system")),
                ("/run/data", Some("tmpfs")),
                ("/run/disk/data", None),
                ("/hidden", Some("tmpfs")),
                ("/my data", None),
                ("/my\ttab", None),
                ("/named", None),
                ("/podman", None),
                ("/image", Some("only the image")),
                ("/unnamed", Some("without a name")),
                ("/empty", Some("emptyDir")),
            ] {
                let found = why_lost(Path::new(folder), &mounts);
                assert_eq!(found.is_some(), cause.is_some(), "{folder}");
                assert!(found.unwrap_or_default().contains(cause.unwrap_or_default()), "{folder}");
            }
        }
    }
}
