//! `likewise init`: writes the settings, the secrets and Caddy's lines for one site on one server.
//!
//! The arguments become a `plan`. The command then checks the existing `settings_file`, the port and the `target`, writes
//! the `files`, and prints the remaining `steps`. Without `--dir`, it works for the `service` of the Debian package.

use std::io::ErrorKind;
use std::net::TcpListener;

use likewise_cli::output::{note, print};

use crate::args::init::InitCommand;

pub mod error;
mod quoting;
mod origin;
mod environment_file;
mod service;
mod plan;
mod settings_file;
mod caddyfile;
mod target;
mod files;
mod steps;

use caddyfile::Caddyfile;
use error::InitError;
use plan::Plan;
use settings_file::Needed;

/// Sets up a site, and prints the remaining steps.
///
/// # Errors
/// If an argument is invalid, or a check fails. No settings or secrets are written then.
pub fn run(command: &InitCommand) -> Result<(), InitError> {
    let plan = Plan::of(command)?;
    let folder = &plan.folder;
    let outcome = match settings_file::needed(&plan)? {
        Needed::Nothing => repeat(&plan)?,
        Needed::Text(settings) => {
            set_up(&plan, &settings)?;
            format!("The backup's target works, and {folder} now has the settings and the secrets.")
        }
    };
    Ok(print(format!("{outcome}\n\n{}", steps::text(&plan)))?)
}

/// Runs for a site that has the settings already, and says what has changed. Only the dashboard's address can be new.
fn repeat(plan: &Plan) -> Result<String, InitError> {
    if let (Some(service), None) = (&plan.service, plan.backup_folder()) {
        service.variables()?;
    }
    let folder = &plan.folder;
    let mut outcome = format!("{folder} already has these settings, so nothing has changed.");
    if let Some(dashboard) = Caddyfile::of_dashboard(plan)
        && files::write_if_missing(plan, &dashboard)?
    {
        outcome =
            format!("{folder} already has these settings, so only {} is new.", dashboard.name);
    }
    let about_caddy = Caddyfile::all(plan).flat_map(|caddyfile| caddyfile.warnings());
    for warning in files::warnings(plan).into_iter().chain(about_caddy) {
        note(&warning);
    }
    Ok(outcome)
}

fn set_up(plan: &Plan, settings: &str) -> Result<(), InitError> {
    files::check_existing(plan)?;
    check_port(plan)?;
    let (target, is_new) = target::open(plan)?;
    // The folder comes first, because it may be the parent of the target.
    files::create_folder(plan)?;
    target::prepare(plan, &target)?;
    files::write_secrets(plan)?;
    if is_new {
        target::give_to_site(plan, &target)?;
    }
    files::write_settings(plan, settings)
}

fn check_port(plan: &Plan) -> Result<(), InitError> {
    let address = plan.http();
    let Err(error) = TcpListener::bind(&address) else { return Ok(()) };
    let remedy = match (error.kind(), &plan.service) {
        (ErrorKind::AddrInUse, Some(_)) => {
            "choose another port with --port, or run `systemctl stop likewise` if that service has the port"
        }
        _ => "choose another port with --port",
    };
    Err(InitError::Refused(format!("can't listen on {address}: {error}; {remedy}")))
}

#[cfg(test)]
mod tests;
