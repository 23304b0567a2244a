//! The commands that read the change feed: `likewise changes` and `likewise mirror`.

mod feed;
pub(crate) mod changes;
pub(crate) mod mirror;
