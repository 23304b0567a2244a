//! Subcommands, such as `CLIENT ID`.

use crate::redis::commands::is_arity;
use crate::redis::protocol::request::Arguments;
use crate::redis::session::CommandError;

/// The name of a subcommand in capitals, and its arity as in [`Command`](crate::redis::commands::Command).
pub(crate) type Subcommand = (&'static str, i64);

/// Finds the subcommand that a client requests, and checks its arity.
pub(crate) fn find(
    command: &str,
    subcommands: &[Subcommand],
    arguments: Arguments<'_>,
) -> Result<&'static str, CommandError> {
    let requested = arguments.at(1);
    let found =
        subcommands.iter().find(|(name, _)| requested.eq_ignore_ascii_case(name.as_bytes()));
    match found {
        Some(&(name, arity)) if is_arity(arity, arguments.len()) => Ok(name),
        Some((name, _)) => {
            let name = name.to_ascii_lowercase();
            Err(format!("ERR wrong number of arguments for '{command}|{name}' command").into())
        }
        None => {
            let names: Vec<&str> = subcommands.iter().map(|(name, _)| *name).collect();
            let requested = String::from_utf8_lossy(requested);
            Err(format!("ERR unknown subcommand '{requested}'; use one of {}", names.join(", "))
                .into())
        }
    }
}
