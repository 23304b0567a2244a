//! Parses requests: the parameters in the URI, and the body.

pub(crate) mod parameter;
pub(crate) mod parameters;
pub(crate) mod page;
pub(crate) mod cursor;
pub(crate) mod id;
pub(crate) mod body;
pub(crate) mod pace;
