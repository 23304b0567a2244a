//! The cells of a row: how they are named, and what their values mean.

pub(crate) mod words;
pub(crate) mod row;
pub(crate) mod id;
pub(crate) mod date;
pub(crate) mod template;
pub(crate) mod names;
