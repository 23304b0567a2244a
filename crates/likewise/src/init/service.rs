//! The service of the Debian package: its user, its variables, and the folders that its unit lets it use.

use std::collections::BTreeMap;
use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::{Component, Path, PathBuf};
use std::process::Command;

use likewise_archive::error::ArchiveError;

use super::environment_file;
use super::error::InitError;

/// The folder of the settings.
pub(super) const FOLDER: &str = "/etc/likewise";

/// The data folder.
pub(super) const DATA: &str = "/var/lib/likewise";

/// The service has no capabilities, so it can't listen on a lower port.
pub(super) const PORT_MIN: u16 = 1024;

/// What `init` must know to act as the service will.
pub(super) struct Service {
    /// The id of the user `likewise`.
    pub(super) user: u32,
    /// The id of that user's group.
    pub(super) group: u32,
    /// The only folder for backups in which the service may write.
    pub(super) backups: PathBuf,
    /// The file with the variables for S3.
    pub(super) variables_file: PathBuf,
}

impl Service {
    /// The service on this machine, if this process may set it up.
    pub(super) fn installed() -> Result<Self, InitError> {
        let otherwise = "or use --dir FOLDER for a node that you start yourself";
        if !rustix::process::geteuid().is_root() {
            return Err(InitError::Refused(format!(
                "only root can write the settings in {FOLDER}; run the command with sudo, {otherwise}"
            )));
        }
        let entry = Command::new("getent").args(["passwd", "likewise"]).output();
        let Some((user, group)) = entry.ok().and_then(|entry| ids(&entry.stdout)) else {
            return Err(InitError::Refused(format!(
                "this machine has no user likewise; install the Debian package, {otherwise}"
            )));
        };
        let backups = PathBuf::from("/var/lib/likewise-backups");
        Ok(Self { user, group, backups, variables_file: Path::new(FOLDER).join("s3.env") })
    }

    /// The variables that systemd gives the service, if a shell would read the same values.
    pub(super) fn variables(&self) -> Result<BTreeMap<String, String>, InitError> {
        let file = self.variables_file.display();
        let text = match fs::read_to_string(&self.variables_file) {
            Err(error) if error.kind() == ErrorKind::NotFound => String::new(),
            read => read.map_err(ArchiveError::file(format!("read {file}")))?,
        };
        environment_file::parse(&text).map_err(|(line, problem)| {
            InitError::Refused(format!("line {line} of {file} {problem}"))
        })
    }

    /// Refuses a folder for the backup that the service could not write to, even as its owner.
    pub(super) fn check_target(&self, folder: &Path) -> Result<(), InitError> {
        let backups = self.backups.display();
        let shown = folder.display();
        let has_detour = folder.components().any(|part| part == Component::ParentDir);
        if has_detour || !folder.starts_with(&self.backups) {
            return Err(InitError::Refused(format!(
                "the service can't write to {shown}; give --backup the folder {backups} or a folder in it, and mount \
                 your disk there"
            )));
        }
        // A link could lead elsewhere. The service may have made the link, so root must not give away what it leads to.
        let mut inner = folder.ancestors().take_while(|&inner| inner != self.backups);
        if let Some(link) = inner.find(|inner| inner.is_symlink()) {
            return Err(InitError::Refused(format!(
                "{} is a symbolic link; give --backup a real folder in {backups}",
                link.display()
            )));
        }
        let parents = folder.ancestors().skip(1);
        parents
            .take_while(|parent| parent.starts_with(&self.backups))
            .try_for_each(|parent| self.check_entry(parent))
    }

    /// Refuses an existing folder that the service may not enter.
    pub(super) fn check_entry(&self, folder: &Path) -> Result<(), InitError> {
        let Ok(metadata) = folder.metadata() else { return Ok(()) };
        let permission = if metadata.uid() == self.user {
            0o100
        } else if metadata.gid() == self.group {
            0o010
        } else {
            0o001
        };
        if metadata.mode() & permission != 0 {
            return Ok(());
        }
        Err(InitError::Refused(format!(
            "the user likewise may not enter the folder {}; allow that with `chmod a+x`",
            folder.display()
        )))
    }
}

/// The ids of the user and of the group in a line of `/etc/passwd`.
fn ids(entry: &[u8]) -> Option<(u32, u32)> {
    let entry = String::from_utf8_lossy(entry);
    let mut fields = entry.split(':').skip(2);
    Some((fields.next()?.parse().ok()?, fields.next()?.parse().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_ids_come_from_the_entry_of_the_user() {
        assert_eq!(ids(b"likewise:x:998:997::/var/lib/likewise:/bin/false\n"), Some((998, 997)));
        assert_eq!(ids(b""), None);
    }
}
