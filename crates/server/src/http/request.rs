//! Parses requests: the parameters in the URI, the body, and what the sender may ask for.

pub(crate) mod call;
pub(crate) mod parameter;
pub(crate) mod parameters;
pub(crate) mod page;
pub(crate) mod requester;
pub(crate) mod cursor;
pub(crate) mod id;
pub(crate) mod body;
pub(crate) mod pace;
