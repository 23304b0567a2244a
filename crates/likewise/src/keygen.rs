//! `likewise keygen`: creates the key of a cluster, or a key for JWTs.

use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;

use likewise_access::jwks::{self, Keys};
use likewise_cli::error::ClientError;
use likewise_cli::output::print;
use likewise_node::cluster::keys::key_file::{self, KeyFile};

use crate::args::KeygenArgs;

/// Creates a key file. It never overwrites one, because nodes without the old key could be locked out permanently.
///
/// # Errors
/// If the file can't be created, or an existing file that is to be kept has no valid key.
pub fn run(args: &KeygenArgs) -> Result<(), ClientError> {
    if let Some(path) = args.file.as_ref().filter(|path| args.keep && path.exists()) {
        return check(path, args.jwt);
    }
    let text = generate(args.jwt)?;
    let Some(path) = &args.file else { return print(text) };
    let failed = |error: io::Error| match error.kind() {
        io::ErrorKind::AlreadyExists => {
            let remedy = "it already exists; choose another name, or remove it if no node uses it";
            io::Error::new(error.kind(), remedy)
        }
        _ => error,
    };
    let created = OpenOptions::new().write(true).create_new(true).mode(0o600).open(path);
    created
        .and_then(|mut file| file.write_all(text.as_bytes()).and_then(|()| file.sync_all()))
        .map_err(|error| ClientError::file(format!("create {}", path.display()))(failed(error)))
}

/// The text of a file with a new key.
pub(crate) fn generate(is_for_jwts: bool) -> Result<String, ClientError> {
    if is_for_jwts { jwks::generate() } else { key_file::generate() }
        .map_err(|error| ClientError::file("get random numbers")(io::Error::other(error)))
}

/// Checks that an existing file has a valid key. After a crash it may be truncated, which is easier to fix here than on
/// every node.
pub(crate) fn check(path: &Path, is_for_jwts: bool) -> Result<(), ClientError> {
    let checked = if is_for_jwts {
        fs::read(path)
            .and_then(|bytes| Keys::parse(path, &bytes).map(drop).map_err(io::Error::other))
    } else {
        KeyFile::read(path).map(drop).map_err(io::Error::other)
    };
    checked.map_err(ClientError::file(format!("keep {}", path.display())))
}
