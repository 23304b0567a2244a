//! Entry points for the fuzz targets: see [`crate::fuzz`].

use crate::redis::arguments::pattern;
use crate::redis::protocol::request::{Bounds, Requests};

/// The arguments of each command, starting with its name.
type Commands = Vec<Vec<Vec<u8>>>;

/// Parses the commands of a stream that arrives in these pieces, up to the first error.
///
/// # Errors
/// The commands before the error, and the reason.
pub fn redis_commands<'a>(
    pieces: impl Iterator<Item = &'a [u8]>,
) -> Result<Commands, (Commands, String)> {
    let (mut requests, mut buffer, mut commands) = (Requests::default(), Vec::new(), Vec::new());
    for piece in pieces {
        buffer.extend_from_slice(piece);
        loop {
            match requests.advance(&buffer, Bounds::AUTHENTICATED) {
                Ok(true) => {
                    let arguments = requests.arguments(&buffer);
                    commands.push(arguments.from(0).map(<[u8]>::to_vec).collect());
                }
                Ok(false) => break,
                Err(error) => return Err((commands, error.0)),
            }
        }
        buffer.drain(..requests.forget());
    }
    Ok(commands)
}

/// Whether a pattern matches a string.
#[must_use]
pub fn redis_pattern(pattern: &[u8], text: &[u8]) -> bool {
    pattern::matches(pattern, text)
}
