//! What replicas exchange to become equal.
//!
//! | modules | subject |
//! |---|---|
//! | [`chunk`] | whole slots |
//! | [`sketch`], [`slot_reader`] | only the difference |

pub mod chunk;
pub mod sketch;
pub mod slot_reader;
