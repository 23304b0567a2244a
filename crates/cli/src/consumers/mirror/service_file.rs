//! The service files of libpq, such as `~/.pg_service.conf`. A line `[name]` begins the settings of a service.

use std::path::PathBuf;

use likewise_access::reload;

use crate::consumers::mirror::address::Pairs;

/// Where Debian's libpq looks for the file that all users share.
const SYSTEM_FOLDER: &str = "/etc/postgresql-common";

/// The settings of a service, from the first file that has it.
pub(super) fn load(
    service: &str,
    variable: impl Fn(&str) -> Option<String>,
) -> Result<Pairs, String> {
    let in_home = variable("HOME").map(|home| format!("{home}/.pg_service.conf"));
    let system = variable("PGSYSCONFDIR").unwrap_or_else(|| SYSTEM_FOLDER.to_owned());
    let files = [variable("PGSERVICEFILE").or(in_home), Some(format!("{system}/pg_service.conf"))];
    let header = format!("[{service}]");
    for file in files.into_iter().flatten().map(PathBuf::from).filter(|file| file.exists()) {
        let name = file.display();
        let bytes = reload::bytes(&file).map_err(|error| format!("can't read {name}: {error}"))?;
        let text = String::from_utf8_lossy(&bytes);
        let mut lines =
            text.lines().map(str::trim).filter(|line| !line.is_empty() && !line.starts_with('#'));
        if lines.any(|line| line.starts_with(&header)) {
            let pairs: Option<Pairs> = lines
                .take_while(|line| !line.starts_with('['))
                .map(|line| line.split_once('=').map(|(name, value)| (name.into(), value.into())))
                .collect();
            return pairs
                .ok_or_else(|| format!("write each line of {header} in {name} as name=value"));
        }
    }
    Err(format!("no service file has {header}; add it to ~/.pg_service.conf, or set PGSERVICEFILE"))
}
