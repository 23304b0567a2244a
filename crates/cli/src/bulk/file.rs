//! Opens a file of likes or of ids that a user has named.

use std::fs::File;
use std::io::{self, Read, Write};
use std::path::Path;

use likewise_access::kinds::KindList;
use likewise_archive::reading::read_to_end;
use likewise_import::analysis::Analysis;
use likewise_import::fault::Fault;
use likewise_import::reading::Reading;
use likewise_import::source::Source;

use crate::error::ClientError;
use crate::transfer::{is_dash, progress};

/// Opens a file, and makes the first pass over it. That pass rejects the likes whose kind is not in the list.
pub(crate) fn analyze(
    path: &Path,
    reading: &Reading,
    kinds: &KindList,
) -> Result<(Source, Analysis), ClientError> {
    // An import streams its file, so it needs no limit of the size.
    let source = open(path, reading, |_| Ok(()))?;
    let analysis =
        Analysis::of(&source, reading, kinds).map_err(|fault| unusable(&source, fault))?;
    Ok((source, analysis))
}

/// What messages call the file at this path.
pub(crate) fn name_of(path: &Path) -> String {
    if is_dash(path) { "standard input".to_owned() } else { path.display().to_string() }
}

/// Opens the file, or standard input if its name is `-`. A pipe is copied to a temporary file. A pipe may never end, so
/// `check_pipe` gets each of its blocks, and can stop the copy.
pub(crate) fn open(
    path: &Path,
    reading: &Reading,
    check_pipe: impl FnMut(&[u8]) -> Result<(), ClientError>,
) -> Result<Source, ClientError> {
    let name = name_of(path);
    let file = if is_dash(path) {
        kept(&name, io::stdin().lock(), check_pipe)?
    } else {
        let file = File::open(path).map_err(ClientError::file(format!("open {name}")))?;
        let is_pipe = file.metadata().is_ok_and(|found| !found.is_file() && !found.is_dir());
        if is_pipe { kept(&name, file, check_pipe)? } else { file }
    };
    let unread = ClientError::file(format!("read {name}"));
    Source::of_file(name, file, reading.encoding, |bytes| progress(Some(bytes))).map_err(unread)
}

/// Copies a pipe to a file without a name.
fn kept(
    name: &str,
    pipe: impl Read,
    mut check: impl FnMut(&[u8]) -> Result<(), ClientError>,
) -> Result<File, ClientError> {
    let folder = std::env::temp_dir();
    let what = format!("copy the input to {} (TMPDIR names another folder)", folder.display());
    let mut file = tempfile::tempfile_in(folder).map_err(ClientError::file(&what))?;
    let bar = progress(None);
    let copied = read_to_end(name, bar.wrap_read(pipe), |block| {
        check(block)?;
        file.write_all(block).map_err(ClientError::file(&what))
    });
    bar.finish_and_clear();
    copied.map(|()| file)
}

/// The error for a fault of a file.
pub(crate) fn unusable(source: &Source, Fault(problem): Fault) -> ClientError {
    ClientError::Unusable { file: source.name.clone(), problem }
}
