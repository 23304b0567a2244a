//! Checks that the target of the backup belongs to no other site and that the node will be able to use it, and gives the
//! target to this site.

use std::collections::BTreeMap;
use std::fs::DirBuilder;
use std::os::unix::fs::{DirBuilderExt, lchown};
use std::path::Path;

use likewise_access::tokens::TokenHash;
use likewise_archive::error::ArchiveError;
use likewise_archive::probe::{self, Traces};
use likewise_archive::s3::S3;
use likewise_archive::target::Target;
use likewise_archive::writer;

use super::error::InitError;
use super::files;
use super::plan::Plan;

/// Only the owner may look into a folder of backups.
const MODE: u32 = 0o700;

/// Opens the target as the node will, and refuses the target of another site. Also returns whether the target is new. This
/// writes nothing.
pub(super) fn open(plan: &Plan) -> Result<(Target, bool), InitError> {
    if let (Some(service), Some(folder)) = (&plan.service, plan.backup_folder()) {
        service.check_target(folder)?;
    }
    let path = Path::new(&plan.backup);
    // A failure comes within seconds and names its cause, so warnings about retries would only repeat it.
    let target = match (&plan.service, plan.backup_folder()) {
        (Some(service), None) => {
            let s3 = S3::with_variables(path, service.variables()?, probe::RETRY_TIMEOUT, |_| {});
            let s3 = s3.map_err(|error| explained(plan, error))?;
            Target::in_s3(s3.expect("a target that is no folder is in S3"), |_| {})
        }
        _ => Target::at(path, probe::RETRY_TIMEOUT, |_| {})?,
    };
    let Traces { has_series, record } =
        probe::traces(&target).map_err(|error| explained(plan, error))?;
    let is_new = !has_series && record.is_none();
    let has_own_tokens = record.is_some_and(|record| record.site.has_any(&token_hashes(plan)));
    let is_own = has_own_tokens && (!has_series || files::exists(plan, plan.key_name()));
    if !is_new && !is_own {
        return Err(InitError::Refused(format!(
            "{target} already has the backup of a node, or is set up for one, and new secrets would lock that node's visitors out of their \
             likes; to continue with that node, unpack its saved settings instead, and the node restores lost likes \
             by itself; to start over, or for a second node, give --backup a new target; `likewise restore` can then \
             load the old backup"
        )));
    }
    Ok((target, is_new))
}

/// Lets the first node of this site begin the target, and keeps the empty nodes of other sites out.
pub(super) fn give_to_site(plan: &Plan, target: &Target) -> Result<(), InitError> {
    probe::give_to_site(target, &token_hashes(plan)).map_err(|error| explained(plan, error))?;
    give_to_service(plan, writer::NAME)
}

fn token_hashes(plan: &Plan) -> Vec<TokenHash> {
    files::tokens(plan).map(|tokens| tokens.hashes()).unwrap_or_default()
}

/// Creates a missing folder, tries the requests that a node needs, and gives a folder to the service.
pub(super) fn prepare(plan: &Plan, target: &Target) -> Result<(), InitError> {
    if target.lacks_folder() {
        // A missing parent may be a disk that is not mounted.
        DirBuilder::new().mode(MODE).create(&plan.backup).map_err(|error| {
            InitError::Refused(format!(
                "can't create the folder {target}: {error}; mount its disk, or create its parent folder, or give \
                 --backup another target"
            ))
        })?;
    }
    probe::try_requests(target).map_err(|error| explained(plan, error))?;
    give_to_service(plan, "")
}

/// Gives the service a file in a target that is a folder, or with `""` that folder itself.
fn give_to_service(plan: &Plan, name: &str) -> Result<(), InitError> {
    if let (Some(service), Some(folder)) = (&plan.service, plan.backup_folder()) {
        let path = Path::new(folder).join(name);
        let failed = ArchiveError::file(format!("give {} to the user likewise", path.display()));
        // The service may write to this folder, so root must not follow a link in it.
        lchown(path, Some(service.user), Some(service.group)).map_err(failed)?;
    }
    Ok(())
}

/// Adds to the error of a request where to correct its cause.
fn explained(plan: &Plan, error: ArchiveError) -> InitError {
    let remedy = match (plan.backup_folder(), &plan.service) {
        (Some(_), _) => "give --backup a folder that the node can use".to_owned(),
        (None, Some(service)) => {
            let variables = service.variables().unwrap_or_default();
            where_to_correct(&variables, &service.variables_file)
        }
        (None, None) => "with --dir, the AWS_ variables come from the environment".to_owned(),
    };
    match error {
        ArchiveError::Usage(problem) => InitError::Usage(format!("{problem}; {remedy}")),
        error => InitError::Refused(format!("{error}; {remedy}")),
    }
}

/// The package's file has only comments, and a key in the operator's shell does not count.
fn where_to_correct(variables: &BTreeMap<String, String>, file: &Path) -> String {
    let file = file.display();
    if variables.get("AWS_ACCESS_KEY_ID").is_none_or(String::is_empty) {
        format!(
            "{file} does not set AWS_ACCESS_KEY_ID, so enter your key there, without a # before the lines"
        )
    } else {
        format!("the service takes the AWS_ variables only from {file}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_key_is_named() {
        let remedy = where_to_correct(&BTreeMap::new(), Path::new("s3.env"));
        assert!(remedy.starts_with("s3.env does not set AWS_ACCESS_KEY_ID"), "{remedy}");
    }
}
