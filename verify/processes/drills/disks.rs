//! Small disks, each mounted in a temporary folder.

use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use tempfile::TempDir;

/// A disk. Dropping it unmounts it.
pub(crate) struct MountedDisk {
    folder: TempDir,
    /// The image file, unless the disk is in memory.
    image: Option<PathBuf>,
    is_mounted: bool,
}

impl MountedDisk {
    /// A disk in memory with `bytes` of space.
    pub(crate) fn in_memory(bytes: usize) -> Result<Self, String> {
        let mut disk =
            Self { folder: tempfile::tempdir().unwrap(), image: None, is_mounted: false };
        std::fs::create_dir(disk.path()).unwrap();
        let options = format!("size={bytes}");
        run("mount", &["-t", "tmpfs", "-o", &options, "tmpfs", path(&disk.path())])?;
        disk.is_mounted = true;
        Ok(disk)
    }

    /// An ext4 disk in an image file, which can fail while it is in use.
    pub(crate) fn in_a_file(bytes: u64) -> Result<Self, String> {
        let folder = tempfile::tempdir().unwrap();
        let image = folder.path().join("image");
        std::fs::File::create(&image).unwrap().set_len(bytes).unwrap();
        run("mkfs.ext4", &["-q", "-F", path(&image)])?;
        let mut disk = Self { folder, image: Some(image), is_mounted: false };
        std::fs::create_dir(disk.path()).unwrap();
        disk.mount(&["-o", "loop"])?;
        Ok(disk)
    }

    /// The mount point.
    pub(crate) fn path(&self) -> PathBuf {
        self.folder.path().join("disk")
    }

    /// Mounts the image.
    pub(crate) fn mount(&mut self, options: &[&str]) -> Result<(), String> {
        assert!(!self.is_mounted, "the disk is already mounted");
        let image = self.image.as_deref().expect("a disk in memory can't be mounted again");
        run("mount", &[options, &[path(image), path(&self.path())]].concat())?;
        self.is_mounted = true;
        Ok(())
    }

    /// Changes the mount options.
    pub(crate) fn remount(&self, options: &str) {
        let options = format!("remount,{options}");
        run("mount", &["-o", &options, path(&self.path())]).unwrap();
    }

    pub(crate) fn unmount(&mut self) {
        run("umount", &[path(&self.path())]).unwrap();
        self.is_mounted = false;
    }
}

impl Drop for MountedDisk {
    fn drop(&mut self) {
        if self.is_mounted {
            // A killed process may still use the disk; a lazy unmount waits for it.
            let _ = run("umount", &["-l", path(&self.path())]);
        }
    }
}

/// A path as text.
pub(crate) fn path(path: &Path) -> &str {
    path.to_str().expect("temporary folders have UTF-8 names")
}

/// Runs a command.
///
/// # Errors
/// Its standard error, if it fails.
pub(crate) fn run(command: &str, arguments: &[&str]) -> Result<(), String> {
    let output = Command::new(command).args(arguments).stdin(Stdio::null()).output();
    let output = output.map_err(|error| format!("{command}: {error}"))?;
    let error = String::from_utf8_lossy(&output.stderr);
    if output.status.success() { Ok(()) } else { Err(format!("{command}: {}", error.trim())) }
}
