//! `likewise data check` and `likewise data salvage`: commands for the data folder of a stopped node. Both only read it.

use std::fs::TryLockError;
use std::io::{self, Write};
use std::num::NonZeroUsize;
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};
use std::time::{SystemTime, UNIX_EPOCH};

use likewise_archive::error::ArchiveError;
use likewise_archive::file::PendingFile;
use likewise_backup::format::Header;
use likewise_backup::writer::Writer;
use likewise_cli::error::ClientError;
use likewise_cli::output::print_and_go_on;
use likewise_journal::disk::read_only::ReadOnlyDisk;
use likewise_journal::error::JournalError;
use likewise_journal::salvage::Salvage;
use likewise_state::digest::DigestKey;
use likewise_state::slot::SLOTS;
use likewise_state::state::{Keys, Totals};
use likewise_state::table_key::TableKey;

use crate::args::{DataCommand, FolderArgs};
use crate::data::report::Report;
use crate::server::shard_file;

mod report;

/// Why a command failed.
#[derive(Debug, thiserror::Error)]
pub enum DataError {
    /// The check found damage.
    #[error(
        "{0} is damaged; if other nodes have the likes, move the folder away and keep it, and \
         start this node with an empty folder; otherwise save what is \
         readable with `likewise data salvage FOLDER FILE`"
    )]
    Damaged(PathBuf),
    /// The folder is not a data folder.
    #[error(
        "{0} is not a data folder, or has lost all its likes, because it has no journal and no snapshot; give the folder of `likewise serve --data`"
    )]
    NoData(PathBuf),
    /// A node runs on the folder.
    #[error(
        "a node is using {0}; stop it first, or run `likewise backup` to save the likes of a running node"
    )]
    InUse(PathBuf),
    /// The backup would change the folder.
    #[error(
        "{0} is inside the data folder, which must stay as it is; name a file elsewhere, best on another disk"
    )]
    Inside(PathBuf),
    /// A path can't be used.
    #[error("can't use {0}: {1}; check the path and its permissions")]
    Path(PathBuf, #[source] io::Error),
    /// Standard output or standard error can't be written.
    #[error("can't write the output: {0}")]
    Output(#[source] io::Error),
    /// The backup can't be written.
    #[error(transparent)]
    Backup(#[from] ArchiveError),
    /// The system can't provide random numbers.
    #[error("the system can't provide random numbers: {0}")]
    Random(#[from] getrandom::Error),
    /// A file of the folder can't be opened, or is from a newer release.
    #[error(transparent)]
    Journal(#[from] JournalError),
    /// The backup or the report can't be written.
    #[error(transparent)]
    Write(#[from] ClientError),
}

/// Runs a command.
///
/// # Errors
/// If `check` finds damage, or if `salvage` writes no backup.
pub fn run(command: &DataCommand) -> Result<(), DataError> {
    match command {
        DataCommand::Check(args) => check(args),
        DataCommand::Salvage { from, file, .. } if file == Path::new("-") => {
            salvage_to_output(from)
        }
        DataCommand::Salvage { from, file, force } => salvage(from, file, *force),
    }
}

fn check(args: &FolderArgs) -> Result<(), DataError> {
    let (_, report) = read(&args.folder)?;
    print_and_go_on(report.text(args.json))?;
    if report.is_intact() { Ok(()) } else { Err(DataError::Damaged(args.folder.clone())) }
}

fn salvage(args: &FolderArgs, file: &Path, replaces: bool) -> Result<(), DataError> {
    let parent = file.parent().filter(|parent| !parent.as_os_str().is_empty());
    if resolve(parent.unwrap_or_else(|| Path::new(".")))?.starts_with(resolve(&args.folder)?) {
        return Err(DataError::Inside(file.to_owned()));
    }
    let mut pending = PendingFile::begin(file, replaces)?;
    let (salvage, report) = read(&args.folder)?;
    write_backup(&salvage, |bytes| pending.write(bytes))?;
    pending.publish()?;
    print_and_go_on(report.text(args.json))?;
    if !args.json {
        let next =
            "start the node with an empty data folder, then run `likewise restore` with this file";
        print_and_go_on(format!("wrote {}: {next}\n", file.display()))?;
    }
    Ok(())
}

fn salvage_to_output(args: &FolderArgs) -> Result<(), DataError> {
    let (salvage, report) = read(&args.folder)?;
    let mut output = io::stdout().lock();
    write_backup(&salvage, |bytes| output.write_all(bytes)).map_err(DataError::Output)?;
    output.flush().map_err(DataError::Output)?;
    io::stderr().write_all(report.text(args.json).as_bytes()).map_err(DataError::Output)
}

fn resolve(path: &Path) -> Result<PathBuf, DataError> {
    path.canonicalize().map_err(|error| DataError::Path(path.to_owned(), error))
}

fn read(folder: &Path) -> Result<(Salvage, Report), DataError> {
    let disk = ReadOnlyDisk::new(&resolve(folder)?);
    let _lock = disk.lock().map_err(|error| match error {
        TryLockError::WouldBlock => DataError::InUse(folder.to_owned()),
        TryLockError::Error(error) => DataError::Path(folder.to_owned(), error),
    })?;
    // A backup depends on no key, so the commands work without the key file of the cluster.
    let mut random = [[0; 16]; 2];
    getrandom::fill(random.as_flattened_mut())?;
    let keys =
        Keys { digest: DigestKey::new(random[0]), table: TableKey::new(random[1]), instance: 0 };
    let threads = std::thread::available_parallelism().unwrap_or(NonZeroUsize::MIN);
    let salvage = Salvage::read(&disk, keys, threads)?;
    let mut salvage = salvage.ok_or_else(|| DataError::NoData(folder.to_owned()))?;
    let shard = shard_file::shard(folder).unwrap_or_else(|error| {
        salvage.damage.push(error.to_string());
        None
    });
    let report = Report::new(&salvage, shard);
    Ok((salvage, report))
}

fn write_backup<E>(
    salvage: &Salvage,
    mut write: impl FnMut(&[u8]) -> Result<(), E>,
) -> Result<(), E> {
    let Totals { posts, likes, users } = salvage.state.totals();
    // A folder does not hold the name of its cluster.
    let cluster = "unknown".to_owned();
    let node = salvage.node.as_deref().unwrap_or("unknown").to_owned();
    let (mut writer, first) =
        Writer::begin(&Header { cluster, node, begun: now(), posts, likes, users });
    write(&first)?;
    for slot in 0..SLOTS {
        let written = salvage.state.try_for_each_entry(slot, |entry, value| {
            match writer.push(entry, value).map(|block| write(&block)) {
                Some(Err(error)) => ControlFlow::Break(error),
                _ => ControlFlow::Continue(()),
            }
        });
        written.break_value().map_or(Ok(()), Err)?;
    }
    write(&writer.finish(now()))
}

/// Milliseconds since 1970.
fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64
}
