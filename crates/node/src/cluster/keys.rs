//! The keys of the cluster: the [`secret`] from which they are derived, and the [`key_file`] that holds it.

pub mod secret;
pub mod key_file;
