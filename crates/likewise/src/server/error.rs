//! Why a node could not start or shut down. Each message says what to do.

use std::io::ErrorKind;
use std::net::SocketAddr;
use std::path::PathBuf;

use likewise_access::file_error::AccessFileError;
use likewise_archive::error::ArchiveError;
use likewise_journal::error::JournalError;
use likewise_keeper::keeper::Replaced;
use likewise_node::cluster::keys::key_file::KeyFileError;
use likewise_node::traces::ExportError;
use likewise_replica::cluster::voters::Voters;
use likewise_replica::shards::moving::placement::SavedError;
use likewise_server::tls::TlsError;
use likewise_state::codec::DecodeError;

use crate::config::error::ConfigError;
use crate::server::shard_file::ShardFileError;

/// Why a node could not start or shut down.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// An operator has asked the node to leave before it had started. This is no failure.
    #[error("an operator asked this node to leave before it had its likes")]
    Left,
    /// The data folder of a new node can't be marked as such.
    #[error(
        "can't create the file `joining` in the data folder: {0}; check its permissions and free space"
    )]
    Joining(#[source] std::io::Error),
    /// The address of the backup, or a variable for S3, is invalid.
    #[error("can't use --backup: {0}")]
    Backup(#[source] ArchiveError),
    /// Another node has taken the backup over.
    #[error(transparent)]
    Replaced(Replaced),
    /// An address can't be bound.
    #[error("can't listen on {address}: {source}; {}", bind_remedy(setting, source))]
    Bind {
        /// The setting that has the address.
        setting: &'static str,
        /// The address.
        address: SocketAddr,
        /// The error of the system.
        source: std::io::Error,
    },
    /// The advertised address can't be resolved.
    #[error(
        "advertise is {value:?}, which can't be resolved: {source}; use a name that this machine can resolve, or an \
         IP address"
    )]
    Advertise {
        /// The value of the setting.
        value: String,
        /// The error of the resolver.
        source: std::io::Error,
    },
    /// The advertised address is unspecified, such as 0.0.0.0.
    #[error(
        "advertise is {value:?}, which resolves to {address}: other nodes can't connect to an unspecified address; set \
         advertise to an address of this machine that they can reach"
    )]
    AdvertiseAny {
        /// The value of the setting.
        value: String,
        /// The address that it resolves to.
        address: SocketAddr,
    },
    /// The advertised address is a loopback address, and a node to join is on another machine.
    #[error(
        "advertise is {value:?}, which resolves to the loopback address {address}: the node to join, {far}, is on \
         another machine and can't reach it; set advertise to an address that it can reach"
    )]
    AdvertiseNear {
        /// The value of the setting.
        value: String,
        /// The address that it resolves to.
        address: SocketAddr,
        /// The node on another machine.
        far: SocketAddr,
    },
    /// The cluster key file is invalid.
    #[error(transparent)]
    KeyFile(KeyFileError),
    /// The TLS certificate or its key is invalid.
    #[error(transparent)]
    Tls(TlsError),
    /// A file with access rules is invalid.
    #[error(transparent)]
    Access(AccessFileError),
    /// The secret of anonymous visitors can't be created in the data folder.
    #[error(
        "can't create {file}: {source}; check the permissions and free space of the data folder, or set \
         --anonymous-secret-file"
    )]
    AnonymousSecret {
        /// The file.
        file: PathBuf,
        /// The error of the system.
        source: std::io::Error,
    },
    /// The handler for SIGHUP can't be installed.
    #[error("can't install a handler for SIGHUP: {0}; start the node as an ordinary process")]
    Signal(#[source] std::io::Error),
    /// The system can't provide random numbers.
    #[error("the system can't provide random numbers: {0}")]
    Random(#[source] getrandom::Error),
    /// The data folder can't be read or written.
    #[error("{0}{remedy}", remedy = read_only_remedy(.0))]
    Journal(JournalError),
    /// The voter file in the data folder is damaged.
    #[error(
        "the voter file {file} is damaged: {source}; remove the file, and the node copies from the other voters before \
         it votes again"
    )]
    VoterState {
        /// The file.
        file: PathBuf,
        /// What is wrong with it.
        source: DecodeError,
    },
    /// The voter settings don't match the name of the node in the data folder.
    #[error(transparent)]
    Voters(ConfigError),
    /// The data folder belongs to another shard than the settings say.
    #[error(transparent)]
    Shards(ShardFileError),
    /// The file with the shard map can't be used.
    #[error("can't use {file}: {source}")]
    Placement {
        /// The file.
        file: PathBuf,
        /// Why.
        source: SavedError,
    },
    /// The file with the earlier lists of voters can't be read or written.
    #[error(
        "can't use {file}: {source}; if a later release has written the file, start that release; otherwise check the \
         permissions and free space of the data folder, or remove the file if it is damaged"
    )]
    VotersFile {
        /// The file.
        file: PathBuf,
        /// Why.
        source: std::io::Error,
    },
    /// A single node would take writes that the voters of its data folder never meet.
    #[error(
        "the data folder is from a cluster with the voters \"{last}\", which may still take writes, so clicks at a single \
         node could be lost; start this node with its settings for that cluster again, or, if the other nodes have stopped for \
         good, add --min-copies 1: see docs/operating/nodes.md"
    )]
    LeftVoters {
        /// The list of the last run.
        last: Voters,
    },
    /// The list of voters lacks a majority of an earlier list.
    #[error(
        "voters is \"{voters}\", which drops most of the earlier voters \"{earlier}\", so acknowledged writes could be \
         lost; start this node with --voters {last} again, and then change one name at a time: see docs/operating/voters.md"
    )]
    DroppedVoters {
        /// The list of the settings.
        voters: Voters,
        /// A list that binds the data folder.
        earlier: Voters,
        /// The list of the last run.
        last: Voters,
    },
    /// A node with its own secret for anonymous visitors is to join a cluster, whose other nodes would lack that secret.
    #[error(
        "the anonymous visitors of this node have their ids from {}, which the other nodes lack; copy that file to every node, \
         outside of the data folder, and start all nodes with --anonymous-secret-file",
        .0.display()
    )]
    OwnAnonymousSecret(PathBuf),
    /// An `OTEL_*` variable has an unsupported value.
    #[error("tracing can't start: {0}; correct the OTEL_* variable, or leave trace-endpoint out")]
    Traces(#[source] ExportError),
}

fn bind_remedy(setting: &str, error: &std::io::Error) -> String {
    match error.kind() {
        ErrorKind::AddrInUse => {
            format!("stop the process that uses this port, or choose another port with --{setting}")
        }
        ErrorKind::AddrNotAvailable => format!("set --{setting} to an IP address of this machine"),
        ErrorKind::PermissionDenied => format!("choose a port above 1023 with --{setting}"),
        _ => format!("choose another address with --{setting}"),
    }
}

/// The unit of the Debian package makes all folders read-only, apart from the default data folder.
fn read_only_remedy(error: &JournalError) -> &'static str {
    match error {
        JournalError::Io { source, .. } if source.kind() == ErrorKind::ReadOnlyFilesystem => {
            "; under systemd, also add the folder to ReadWritePaths= with `systemctl edit likewise`"
        }
        _ => "",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_read_only_data_folder_gets_the_remedy_for_systemd() {
        let message = |kind: ErrorKind| {
            let source = std::io::Error::from(kind).into();
            let error = JournalError::Io { action: "create", file: "lock".to_owned(), source };
            StartError::Journal(error).to_string()
        };
        assert!(message(ErrorKind::ReadOnlyFilesystem).contains("ReadWritePaths="));
        assert!(!message(ErrorKind::PermissionDenied).contains("ReadWritePaths="));
    }
}
