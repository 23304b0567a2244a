//! Why a link could not be opened, or broke.

use std::io;

use crate::cluster::links::handshake::Versions;
use crate::cluster::links::hello::PREVIOUS_RELEASE;

/// Why a link could not be opened, or broke.
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// The connection failed.
    #[error("the connection failed: {0}")]
    Io(#[source] io::Error),
    /// The other end does not speak the protocol of Likewise.
    #[error("the other end is not a Likewise node; find out what else uses the cluster port")]
    NotLikewise,
    /// The two nodes have no version of the protocol in common.
    #[error(
        "the peer speaks versions {} to {} of the protocol, this node {} to {}; {}",
        theirs.oldest, theirs.newest, ours.oldest, ours.newest, version_remedy(*theirs, *ours)
    )]
    Version {
        /// The versions that the peer speaks.
        theirs: Versions,
        /// The versions that this node speaks.
        ours: Versions,
    },
    /// The peer belongs to another cluster.
    #[error(
        "the peer belongs to another cluster; give both the same --cluster-name, or don't let them reach each other"
    )]
    OtherCluster,
    /// The peer has another cluster secret.
    #[error("the peer has another cluster secret; give both nodes the same --cluster-key-file")]
    OtherSecret,
    /// The peer rejected the link with a code that this version does not know.
    #[error(
        "the peer rejected the link with code {0}, which this version does not know: see the log of the peer"
    )]
    Refused(u8),
    /// A message failed authentication.
    #[error(
        "a message failed authentication: it was damaged in transit or sent by someone without the cluster secret"
    )]
    Forged,
    /// A frame exceeds the maximum length.
    #[error(
        "a frame of {bytes} bytes exceeds the maximum of {bytes_max}; run the same release on both nodes"
    )]
    FrameTooLarge {
        /// Its length in bytes.
        bytes: u64,
        /// The maximum.
        bytes_max: usize,
    },
    /// The connection ended in the middle of a frame.
    #[error("the connection ended in the middle of a frame")]
    Truncated,
    /// Nothing arrived for too long.
    #[error("timed out waiting for data from the peer")]
    ReadTimeout,
    /// The peer did not read for too long.
    #[error("timed out sending data: the peer does not read")]
    WriteTimeout,
}

impl LinkError {
    /// The value of the label `reason` in metrics and logs.
    #[must_use]
    pub const fn reason(&self) -> &'static str {
        match self {
            Self::Io(_) => "connection",
            Self::NotLikewise => "not_likewise",
            Self::Version { .. } => "version",
            Self::OtherCluster => "cluster",
            Self::OtherSecret => "secret",
            Self::Refused(_) => "refused",
            Self::Forged => "forged",
            Self::FrameTooLarge { .. } => "frame_too_large",
            Self::Truncated => "cut_off",
            Self::ReadTimeout => "silent",
            Self::WriteTimeout => "stuck",
        }
    }

    /// Whether the other end has closed the connection.
    pub(crate) fn is_hang_up(&self) -> bool {
        match self {
            Self::Truncated => true,
            Self::Io(error) => {
                matches!(error.kind(), io::ErrorKind::ConnectionReset | io::ErrorKind::BrokenPipe)
            }
            _ => false,
        }
    }
}

/// What the operator can do about a peer that is older than the previous release.
pub(crate) fn old_peer_remedy() -> String {
    format!(
        "the peer runs a release before {PREVIOUS_RELEASE}: update the cluster one release at a time, or stop all nodes and \
         start them with this release"
    )
}

/// What the operator can do about two nodes without a common version.
fn version_remedy(theirs: Versions, ours: Versions) -> String {
    if theirs.newest < ours.oldest {
        return old_peer_remedy();
    }
    "the peer runs a later release: update this node one release at a time, or stop all nodes and start them with that release"
        .to_owned()
}

impl From<io::Error> for LinkError {
    fn from(error: io::Error) -> Self {
        match error.kind() {
            io::ErrorKind::UnexpectedEof => Self::Truncated,
            _ => Self::Io(error),
        }
    }
}
