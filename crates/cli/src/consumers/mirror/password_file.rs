//! The password file of libpq, `~/.pgpass`. Each line is `host:port:database:user:password`.

use std::os::unix::fs::PermissionsExt;
use std::path::Path;

use likewise_access::reload;

use crate::output::note;

/// The password for a host, port, database and user. Like libpq, it ignores a file that it must not or can't read.
pub(super) fn load(file: &Path, login: [&str; 4]) -> Option<String> {
    let ignore = |why: &str| note(&format!("ignoring the password file {}: {why}", file.display()));
    if file.metadata().is_ok_and(|metadata| metadata.permissions().mode() & 0o077 != 0) {
        ignore("other users have access to it; run `chmod 600` on it");
        return None;
    }
    let bytes = reload::bytes(file).inspect_err(|error| ignore(&error.to_string())).ok()?;
    find(&String::from_utf8_lossy(&bytes), login)
}

/// The password of the first line that matches. `*` matches anything.
fn find(text: &str, login: [&str; 4]) -> Option<String> {
    let mut lines = text.lines().filter(|line| !line.starts_with('#')).map(fields);
    lines.find_map(|fields| {
        let matches = fields.iter().zip(login).all(|(field, value)| field == "*" || field == value);
        fields.into_iter().nth(login.len()).filter(|_| matches)
    })
}

/// Splits a line at its colons. A backslash escapes the next character.
fn fields(line: &str) -> Vec<String> {
    let (mut fields, mut field) = (Vec::new(), String::new());
    let mut characters = line.chars();
    while let Some(character) = characters.next() {
        match character {
            ':' => fields.push(std::mem::take(&mut field)),
            '\\' => field.push(characters.next().unwrap_or('\\')),
            other => field.push(other),
        }
    }
    fields.push(field);
    fields
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_matching_line_gives_the_password() {
        let text = "#db:*:*:*:comment\ndb:5432\n\ndb:5432:app:ann:a\\:b\\\\\r\n\\:\\:1:*:*:*:local\n*:*:app:*:any\n";
        for (login, expected) in [
            (["db", "5432", "app", "ann"], Some("a:b\\")),
            (["db", "5433", "app", "ann"], Some("any")),
            (["::1", "5432", "app", "bob"], Some("local")),
            (["db", "5432", "other", "ann"], None),
        ] {
            assert_eq!(find(text, login).as_deref(), expected, "{login:?}");
        }
    }
}
