//! Writes the secrets, Caddy's lines and the settings, with their modes and owners.
//!
//! Existing secrets stay, each new file appears atomically, and the settings come last. So an interrupted run can be
//! repeated.

use std::fs::{self, Permissions};
use std::os::unix::fs::{PermissionsExt, chown, fchown};
use std::path::Path;

use likewise_access::permission::{Caller, Permission};
use likewise_access::text::as_utf8;
use likewise_access::tokens::{self, Tokens};
use likewise_archive::error::ArchiveError;
use likewise_archive::file::PendingFile;

use super::caddyfile::Caddyfile;
use super::error::InitError;
use super::plan::{ADMIN_TOKEN, Form, Plan, SETTINGS, TOKENS, WEB_TOKEN};
use crate::{keygen, token};

/// Who may read a file.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Readers {
    /// Only the user who runs `init`.
    Operator,
    /// Only the user who runs the node.
    Node,
    /// All users, because Caddy has a user of its own too.
    All,
}

/// Refuses existing files that can be neither kept nor replaced.
pub(super) fn check_existing(plan: &Plan) -> Result<(), InitError> {
    if let Some(service) = &plan.service {
        service.check_entry(Path::new(&plan.folder))?;
    }
    let settings = plan.file(SETTINGS);
    if Path::new(&settings).is_symlink() {
        return Err(InitError::Refused(format!(
            "{settings} is a symbolic link, and `likewise init` never replaces one; move that link away"
        )));
    }
    for caddyfile in Caddyfile::all(plan) {
        if exists(plan, caddyfile.name) && !caddyfile.is_written() {
            return Err(InitError::Refused(format!(
                "{} already has other lines, and `likewise init` never replaces them; move that file away",
                plan.file(caddyfile.name)
            )));
        }
    }
    if exists(plan, plan.key_name()) {
        keygen::check(Path::new(&plan.file(plan.key_name())), is_for_jwts(plan))?;
    }
    for (name, permission) in tokens_of(plan) {
        // The operator may have revoked this token, so it must not get a new line.
        if exists(plan, name) && !has_permission(plan, name, permission) {
            return Err(InitError::Refused(format!(
                "{} does not give the permission {} to the token in {}; move the second file away to get a new token",
                plan.file(TOKENS),
                permission.as_str(),
                plan.file(name)
            )));
        }
    }
    Ok(())
}

/// The files with the tokens of a site. A new site with logins gets one for its back end, which may then take the file away.
fn tokens_of(plan: &Plan) -> impl Iterator<Item = (&'static str, Permission)> {
    let of_back_end = is_for_jwts(plan).then_some((WEB_TOKEN, Permission::Write));
    [(ADMIN_TOKEN, Permission::Admin)].into_iter().chain(of_back_end)
}

/// The warnings for a repeated run, which makes no file again. A new secret would hide the loss of the old one.
pub(super) fn warnings(plan: &Plan) -> Vec<String> {
    let mut warnings = Vec::new();
    for name in plan.file_names() {
        if !exists(plan, name) {
            let file = plan.file(name);
            warnings
                .push(format!("warning: {file} is missing; put it back from your saved settings"));
        }
    }
    warnings
}

/// Creates the folder of the settings, so that Caddy can enter it whatever the umask is.
pub(super) fn create_folder(plan: &Plan) -> Result<(), InitError> {
    let folder = Path::new(&plan.folder);
    let missing = Vec::from_iter(folder.ancestors().take_while(|folder| !folder.is_dir()));
    let failed = || ArchiveError::file(format!("create the folder {}", plan.folder));
    for folder in missing.into_iter().rev() {
        // In a path with `..`, an earlier step may have created this folder.
        if !folder.is_dir() {
            fs::create_dir(folder).map_err(failed())?;
            fs::set_permissions(folder, Permissions::from_mode(0o755)).map_err(failed())?;
        }
    }
    Ok(())
}

/// Writes the secrets that are missing.
pub(super) fn write_secrets(plan: &Plan) -> Result<(), InitError> {
    for (name, permission) in tokens_of(plan).filter(|(name, _)| !exists(plan, name)) {
        write_token(plan, name, permission)?;
    }
    if !exists(plan, plan.key_name()) {
        write_file(plan, plan.key_name(), &keygen::generate(is_for_jwts(plan))?, Readers::Node)?;
    }
    if let Some(service) = &plan.service {
        // Root may have made these files before. Their groups stay, because a site may read the key through its group.
        for file in [plan.file(TOKENS), plan.file(plan.key_name())] {
            let failed = ArchiveError::file(format!("give {file} to the user likewise"));
            chown(&file, Some(service.user), None).map_err(failed)?;
        }
    }
    Ok(())
}

/// Writes Caddy's files that are missing, and then the settings.
pub(super) fn write_settings(plan: &Plan, settings: &str) -> Result<(), InitError> {
    for caddyfile in Caddyfile::all(plan) {
        write_if_missing(plan, &caddyfile)?;
    }
    write_file(plan, SETTINGS, settings, Readers::All)
}

/// Writes a file for Caddy unless it exists. Returns whether the file is new.
pub(super) fn write_if_missing(plan: &Plan, caddyfile: &Caddyfile<'_>) -> Result<bool, InitError> {
    if exists(plan, caddyfile.name) {
        return Ok(false);
    }
    write_file(plan, caddyfile.name, &caddyfile.text(), Readers::All)?;
    Ok(true)
}

/// The line comes first. An interruption then leaves only the hash of a token that no client has.
fn write_token(plan: &Plan, name: &str, permission: Permission) -> Result<(), InitError> {
    let made = tokens::make(permission, name.trim_end_matches(".token"))
        .map_err(|error| ArchiveError::file("get random numbers")(std::io::Error::other(error)))?;
    if exists(plan, TOKENS) {
        let file = plan.file(TOKENS);
        let failed = ArchiveError::file(format!("add a token to {file}"));
        token::add(Path::new(&file), &made.line).map_err(failed)?;
    } else {
        write_file(plan, TOKENS, &format!("{}\n", made.line), Readers::Node)?;
    }
    write_file(plan, name, &format!("{}\n", made.token), Readers::Operator)
}

fn write_file(plan: &Plan, name: &str, text: &str, readers: Readers) -> Result<(), InitError> {
    let path = plan.file(name);
    let failed = || ArchiveError::file(format!("write {path}"));
    let mut pending = PendingFile::begin(Path::new(&path), name == SETTINGS)?;
    pending.write(text.as_bytes())?;
    let file = pending.written()?;
    match (readers, &plan.service) {
        (Readers::All, _) => {
            file.set_permissions(Permissions::from_mode(0o644)).map_err(failed())?
        }
        (Readers::Node, Some(service)) => {
            fchown(&file, Some(service.user), Some(service.group)).map_err(failed())?;
        }
        // A pending file has the mode 600.
        (Readers::Node, None) | (Readers::Operator, _) => {}
    }
    Ok(pending.publish()?)
}

/// The tokens of the site, if it has a valid tokens file.
pub(super) fn tokens(plan: &Plan) -> Option<Tokens> {
    let lines = fs::read(plan.file(TOKENS)).map(as_utf8).ok()?;
    Tokens::parse(Path::new(TOKENS), &lines).ok()
}

fn has_permission(plan: &Plan, name: &str, needed: Permission) -> bool {
    let token = fs::read(plan.file(name)).map(as_utf8);
    let (Ok(token), Some(tokens)) = (token, tokens(plan)) else { return false };
    let caller = tokens.find(String::from_utf8_lossy(&token).trim());
    matches!(caller, Some(Caller::Token { permission, .. }) if permission >= needed)
}

/// A broken link counts too, because it may lead to a secret on a disk that is not mounted.
pub(super) fn exists(plan: &Plan, name: &str) -> bool {
    fs::symlink_metadata(plan.file(name)).is_ok()
}

const fn is_for_jwts(plan: &Plan) -> bool {
    matches!(plan.form, Form::Logins { .. })
}
