//! The disk as the journal uses it: a flat folder of files, with explicit syncs.
//!
//! [`file::FileDisk`] is a folder of the file system. [`memory::MemoryDisk`] simulates one that can lose power, run out
//! of space and fail. One test suite runs against both, so that the simulation can be trusted.
//!
//! All errors are those of the operating system.

use std::fs::File;
use std::io;
use std::path::Path;

pub mod file;
pub mod read_only;
pub mod replace;
pub mod memory;

/// A folder of files. Clones refer to the same folder.
pub trait Disk: Clone + Send + Sync + 'static {
    /// An open file.
    type File: DiskFile;

    /// Creates an empty file, or truncates an existing one.
    fn create(&self, name: &str) -> io::Result<Self::File>;

    /// Opens an existing file for reading and writing.
    fn open(&self, name: &str) -> io::Result<Self::File>;

    /// Renames a file atomically, replacing any file of that name. Open files stay valid.
    fn rename(&self, from: &str, to: &str) -> io::Result<()>;

    /// Removes a file.
    fn remove(&self, name: &str) -> io::Result<()>;

    /// The names of all files, sorted.
    fn list(&self) -> io::Result<Vec<String>>;

    /// Returns once all files that were created, renamed and removed so far are durably so. After an error it is
    /// unknown which of them are.
    fn sync_folder(&self) -> io::Result<()>;

    /// How many more bytes the files can have, if that is known.
    fn free_bytes(&self) -> Option<u64> {
        None
    }

    /// The path of the folder, if it is in the file system, where other programs can change it.
    fn folder_path(&self) -> Option<&Path> {
        None
    }
}

/// An open file.
pub trait DiskFile: Send + 'static {
    /// The size in bytes.
    fn size(&self) -> io::Result<u64>;

    /// Fills `bytes` from `offset` on. Fails with `UnexpectedEof` if the file ends before.
    fn read_at(&self, offset: u64, bytes: &mut [u8]) -> io::Result<()>;

    /// Writes all of `bytes` at `offset`. The file grows as needed, and gaps read as zeros. After an error, a part of
    /// the bytes may have been written.
    fn write_at(&mut self, offset: u64, bytes: &[u8]) -> io::Result<()>;

    /// Returns once the content and the size are durable, but not the name: see [`Disk::sync_folder`]. After an error,
    /// what was written may be lost even if a later sync succeeds.
    fn sync(&self) -> io::Result<()>;

    /// A second handle of the file, if the file is in the file system, and the process can open one more.
    fn second_handle(&self) -> Option<File> {
        None
    }
}
