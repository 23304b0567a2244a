//! The bytes of RESP2 and RESP3.

pub(crate) mod request;
pub(crate) mod reply;
