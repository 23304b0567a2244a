//! From a file to the old and the new ids of `likewise merge`.

pub mod size;
pub mod pairs;
pub mod address;
pub mod page;
pub mod redirects;
