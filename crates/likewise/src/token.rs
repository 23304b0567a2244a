//! `likewise token`: creates a client token and its line for the tokens file.

use std::io::{self, Write};

use likewise_access::tokens::{check_name, make};
use likewise_cli::error::ClientError;
use likewise_cli::output::print;

use crate::args::TokenArgs;

/// Creates a token. It is printed to standard output and its line to standard error, so that a script can send the
/// secret to the client and the line to the nodes.
///
/// # Errors
/// If the name is invalid, or the token can't be printed.
pub fn run(args: &TokenArgs) -> Result<(), ClientError> {
    let name = args.name.as_deref().unwrap_or_default().trim();
    check_name(name).map_err(|problem| {
        let error = io::Error::new(io::ErrorKind::InvalidInput, format!("it {problem}"));
        ClientError::file(format!("use the name {name:?}"))(error)
    })?;
    let made = make(args.permission, name)
        .map_err(|error| ClientError::file("get random numbers")(io::Error::other(error)))?;
    // Write the line first, because the token is useless without it.
    writeln!(io::stderr(), "{}", made.line)
        .map_err(ClientError::file("write to standard error"))?;
    print(format!("{}\n", made.token))
}
