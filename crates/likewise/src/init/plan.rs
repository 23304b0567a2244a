//! What `likewise init` is to set up: its arguments, validated, and with absolute paths.

use std::path::{Path, PathBuf};

use super::error::InitError;
use super::origin::Origin;
use super::quoting::{SPECIAL_FOR_CADDY, is_visible};
use super::service::{self, Service};
use crate::args::init::InitCommand;

pub(super) const SETTINGS: &str = "likewise.toml";
pub(super) const CADDYFILE: &str = "Caddyfile";
pub(super) const DASHBOARD_CADDYFILE: &str = "dashboard.caddyfile";
pub(super) const TOKENS: &str = "tokens";
pub(super) const ADMIN_TOKEN: &str = "admin.token";
pub(super) const WEB_TOKEN: &str = "web.token";

/// The sort of site.
pub(super) enum Form {
    /// Readers like anonymously, at a node with an origin of its own.
    Blog { node: Origin },
    /// Users like with JWTs, at a node under the site's path `/likes/`. The dashboard is not under that path. It has
    /// an origin of its own, or else the operator opens it through an SSH tunnel.
    Logins { dashboard: Option<Origin> },
}

/// One site on one server.
pub(super) struct Plan {
    pub(super) form: Form,
    pub(super) site: Origin,
    /// An `s3://` address, or the absolute path of a folder.
    pub(super) backup: String,
    pub(super) port: u16,
    /// The absolute path of the folder for the settings.
    pub(super) folder: String,
    /// `None` with `--dir`.
    pub(super) service: Option<Service>,
}

impl Plan {
    pub(super) fn of(command: &InitCommand) -> Result<Self, InitError> {
        let (InitCommand::Blog { site, node: args, .. }
        | InitCommand::Logins { site, node: args, .. }) = command;
        let site = Origin::of_site(site)?;
        let form = match command {
            InitCommand::Blog { at, .. } => Form::Blog { node: Origin::of_node(at, &site)? },
            InitCommand::Logins { at, .. } => {
                let dashboard = at.as_deref().map(|at| Origin::of_node(at, &site)).transpose()?;
                Form::Logins { dashboard }
            }
        };
        let backup = backup(&args.backup)?;
        let port = args.port;
        let served_by_caddy = match &form {
            Form::Blog { node } => vec![node],
            Form::Logins { dashboard } => Vec::from_iter([&site].into_iter().chain(dashboard)),
        };
        if let Some(origin) = served_by_caddy.iter().find(|origin| origin.port() == Some(port)) {
            return Err(InitError::Usage(format!(
                "--port is {port}: Caddy needs that port for {origin}; give the node another port with --port"
            )));
        }
        let (folder, service) = match &args.dir {
            Some(path) => (folder(path)?, None),
            None if port < service::PORT_MIN => {
                return Err(InitError::Usage(format!(
                    "--port is {port}: the service can't listen there; use {} or more, and leave 80 and 443 to Caddy",
                    service::PORT_MIN
                )));
            }
            None => (service::FOLDER.to_owned(), Some(Service::installed()?)),
        };
        Ok(Self { form, site, backup, port, folder, service })
    }

    /// The absolute path of a file beside the settings.
    pub(super) fn file(&self, name: &str) -> String {
        format!("{}/{name}", self.folder.trim_end_matches('/'))
    }

    /// The name of the file with the key that signs the tokens of visitors.
    pub(super) const fn key_name(&self) -> &'static str {
        match self.form {
            Form::Blog { .. } => "anonymous.key",
            Form::Logins { .. } => "jwks.json",
        }
    }

    /// The names of all files that `init` writes.
    pub(super) fn file_names(&self) -> Vec<&'static str> {
        let mut names = vec![SETTINGS, CADDYFILE, TOKENS, ADMIN_TOKEN, self.key_name()];
        if matches!(self.form, Form::Logins { dashboard: Some(_) }) {
            names.push(DASHBOARD_CADDYFILE);
        }
        // The operator may have moved this file to the back end.
        if Path::new(&self.file(WEB_TOKEN)).exists() {
            names.push(WEB_TOKEN);
        }
        names
    }

    /// The address on which the node listens.
    pub(super) fn http(&self) -> String {
        format!("127.0.0.1:{}", self.port)
    }

    /// The folder of the backup, unless the backup is in S3.
    pub(super) fn backup_folder(&self) -> Option<&Path> {
        Some(Path::new(&self.backup)).filter(|path| path.is_absolute())
    }
}

fn backup(target: &str) -> Result<String, InitError> {
    if !target.contains("://") {
        return absolute("--backup", Path::new(target));
    }
    // The errors don't repeat the address, which may have a password.
    let Some(address) = target.strip_prefix("s3://").filter(|address| is_visible(address)) else {
        return Err(InitError::Usage(
            "--backup is invalid: use a folder, or s3://bucket/prefix with the server in AWS_ENDPOINT_URL".to_owned(),
        ));
    };
    Ok(format!("s3://{}", address.trim_end_matches('/')))
}

fn folder(path: &Path) -> Result<String, InitError> {
    let folder = absolute("--dir", path)?;
    match folder.chars().find(|c| SPECIAL_FOR_CADDY.contains(c)) {
        None => Ok(folder),
        Some(special) => Err(InitError::Usage(format!(
            "--dir is {folder:?}: Caddy can't import a file whose path has the character {special}; choose another folder"
        ))),
    }
}

/// The node may start in another working folder, so its settings need absolute paths.
fn absolute(flag: &str, path: &Path) -> Result<String, InitError> {
    let shown = path.to_string_lossy();
    let invalid = |remedy: &str| InitError::Usage(format!("{flag} is {shown:?}: {remedy}"));
    if shown.starts_with('~') {
        return Err(invalid("the shell has not expanded the ~; use the full path"));
    }
    let absolute =
        std::path::absolute(path).map_err(|_| invalid("use the full path of a folder"))?;
    let normal = PathBuf::from_iter(absolute.components());
    match normal.to_str().filter(|text| is_visible(text)) {
        Some(text) => Ok(text.to_owned()),
        None => Err(invalid("use a path in UTF-8, without line breaks or invisible characters")),
    }
}
