//! What the commands for many likes share: `import`, `backup`, `restore`, `undo`, `merge` and `remove`.

// Reading.
pub(crate) mod file;
pub(crate) mod checker;
pub(crate) mod pieces;
pub(crate) mod pages;
pub(crate) mod download;
pub(crate) mod floors;
pub(crate) mod stored;
pub(crate) mod kinds;
// Grouping more likes than the memory holds.
pub(crate) mod buckets;
pub(crate) mod by_like;
// Writing.
pub(crate) mod writer;
