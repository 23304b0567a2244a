//! Entry points for the command line: files to import, and responses of servers.

use likewise_access::kinds::KindList;
use likewise_api::cluster::ClusterAnswer;
use likewise_import::analysis::Analysis;
use likewise_import::analysis::batch::for_each_batch;
use likewise_import::reading::Reading;
use likewise_import::source::Source;

use crate::bulk::file::unusable;
use crate::bulk::writer::Tally;
use crate::client::answer::Answer;
use crate::commands;
use crate::error::ClientError;

/// Reads a file to import, and returns the requests for it: the number of lines of each, and its bytes.
///
/// # Errors
/// If the file has no likes, or can't be read to its end.
pub fn import_requests(file: &[u8]) -> Result<Vec<(usize, Vec<u8>)>, ClientError> {
    let source = Source::of_bytes(file, None);
    let refused = |fault| unusable(&source, fault);
    let analysis =
        Analysis::of(&source, &Reading::default(), &KindList::default()).map_err(refused)?;
    let mut requests = Vec::new();
    let read = for_each_batch(&source, &analysis, false, 1, &mut |batch| {
        requests.push((batch.numbers.len(), batch.lines));
        true
    });
    read.map_err(refused)?;
    Ok(requests)
}

/// Returns the errors that an import describes after it has received this response twice.
///
/// # Errors
/// If the response is invalid.
pub fn import_errors(response: &str) -> Result<Vec<(u64, String)>, ClientError> {
    let answer = Answer::parse("URL", response.to_owned())?.read()?;
    let mut imported = Tally::default();
    imported.add(&answer, &[1, 2]);
    imported.add(&answer, &[3, 4]);
    Ok(imported.rejected.shown)
}

/// The number of members in a response, and the output of `likewise members`.
///
/// # Errors
/// If the response is invalid.
pub fn cluster_table(response: &str) -> Result<(usize, String), ClientError> {
    let answer = Answer::parse("URL", response.to_owned())?;
    let ClusterAnswer { members, .. } = answer.read()?;
    Ok((members.len(), commands::members::listing(&members)))
}

/// The output of `likewise count` for a response.
///
/// # Errors
/// If the response is invalid.
pub fn counts(response: &str, as_json: bool) -> Result<String, ClientError> {
    commands::reads::counts(&Answer::parse("URL", response.to_owned())?, as_json)
}
