//! Validates settings that are a number of bytes.

use bytesize::ByteSize;

use crate::error::{ConfigError, invalid};

/// The bytes of a size such as `64MiB`, `2Gi` or `1.5 GB`, which must be at least `min`.
pub(super) fn size(setting: &'static str, value: &str, min: u64) -> Result<u64, ConfigError> {
    match value.trim().parse() {
        Ok(ByteSize(bytes)) if bytes >= min => Ok(bytes),
        _ => {
            let remedy = format!("use a size of {:.0} or more, such as 512MiB", ByteSize(min));
            Err(invalid(setting, value, &remedy))
        }
    }
}
