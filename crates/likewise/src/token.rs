//! `likewise token`: creates a client token and its line for the tokens file.

use std::fs::{File, OpenOptions};
use std::io::{self, Read, Write};
use std::os::unix::fs::MetadataExt;
use std::path::Path;

use likewise_access::text::as_utf8;
use likewise_access::tokens::{Tokens, check_name, make};
use likewise_cli::error::ClientError;
use likewise_cli::output::{note, print};

use crate::args::TokenArgs;

/// Creates a token. It is printed to standard output, and its line goes to a tokens file or else to standard error. So a
/// script can send the secret to the client and the line to the nodes.
///
/// # Errors
/// If the name is invalid, the line can't be added, or the token can't be printed.
pub fn run(args: &TokenArgs) -> Result<(), ClientError> {
    let name = args.name.as_deref().unwrap_or_default().trim();
    check_name(name).map_err(|problem| {
        let error = io::Error::new(io::ErrorKind::InvalidInput, format!("it {problem}"));
        ClientError::file(format!("use the name {name:?}"))(error)
    })?;
    let made = make(args.permission, name)
        .map_err(|error| ClientError::file("get random numbers")(io::Error::other(error)))?;
    // Write the line first, because the token is useless without it.
    match &args.add_to {
        Some(path) => {
            let file = path.display();
            let had_lines = add(path, &made.line)
                .map_err(ClientError::file(format!("add the token to {file}")))?;
            // The difference shows a mistyped name.
            note(&match had_lines {
                true => format!(
                    "added the token to {file}; nodes that read this file accept the token within a few seconds"
                ),
                false => format!(
                    "created the NEW file {file} with this token; a node reads it if --tokens-file names it"
                ),
            });
        }
        None => writeln!(io::stderr(), "{}", made.line)
            .map_err(ClientError::file("write to standard error"))?,
    }
    print(format!("{}\n", made.token))
}

/// Appends a line to a tokens file, unless a node would then refuse the file. Returns whether the file had any text.
pub(crate) fn add(path: &Path, line: &str) -> io::Result<bool> {
    let mut file = OpenOptions::new().read(true).append(true).create(true).open(path)?;
    // Commands that run at the same time take turns.
    file.lock()?;
    if is_standard_output(&file) {
        return Err(io::Error::other(
            "the token itself would be written there too; redirect it to another file",
        ));
    }
    let mut stored = Vec::new();
    file.read_to_end(&mut stored)?;
    let text = as_utf8(stored.clone());
    let line_break = if text.is_empty() || text.ends_with(b"\n") { "" } else { "\n" };
    let added = format!("{line_break}{line}\n");
    Tokens::parse(path, &[&text, added.as_bytes()].concat()).map_err(io::Error::other)?;
    if !stored.ends_with(&text) {
        return Err(io::Error::other("the file is in UTF-16; save it as UTF-8"));
    }
    file.write_all(added.as_bytes())?;
    file.sync_all()?;
    Ok(!stored.is_empty())
}

fn is_standard_output(file: &File) -> bool {
    let identity = |metadata: std::fs::Metadata| (metadata.dev(), metadata.ino());
    let output = std::fs::metadata("/dev/stdout").map(identity).ok();
    output.is_some() && output == file.metadata().map(identity).ok()
}
