//! Errors of backups in S3, and of continuous backups.

use jiff::Timestamp;

/// Why a folder or a bucket can't be used for a backup or a restore.
#[derive(Debug, thiserror::Error)]
pub enum TargetError {
    /// A request to S3 has failed.
    #[error(
        "can't {what}: {source}; check that the bucket exists, and AWS_ENDPOINT_URL, AWS_REGION and the credentials"
    )]
    S3 {
        /// What was tried, and on which object.
        what: String,
        /// The library's error.
        source: Box<object_store::Error>,
    },
    /// No full backup in the target was finished.
    #[error(
        "{target} has no complete backup; check that this is the address that the follower has, not a series in it, and that it has finished its first one"
    )]
    Empty {
        /// The target.
        target: String,
    },
    /// The target does not reach back far enough.
    #[error("{target} has no state of {until:.3}; set --until to {earliest:.3} or later")]
    TooEarly {
        /// The target.
        target: String,
        /// The requested time.
        until: Timestamp,
        /// The time of the oldest state.
        earliest: Timestamp,
    },
    /// The target has series of clusters that ran at the same time, or none of the requested cluster.
    #[error("{target} has {problem}; choose one of these:{choices}")]
    WhichCluster {
        /// The target.
        target: String,
        /// Why the user must choose.
        problem: String,
        /// A line for each cluster.
        choices: String,
    },
    /// The nodes are not those that a series is from.
    #[error(
        "the node at {url} is not of the cluster that wrote the series {series}; check --url, or wait for a new full backup if you have replaced the cluster"
    )]
    OtherCluster {
        /// The URL of the node.
        url: String,
        /// The name of the series.
        series: String,
    },
    /// A piece is missing or damaged.
    #[error(
        "the piece {piece} is {problem}; put it back from a copy, or restore what precedes it with \
         `--until {before:.3} --skip-erasures`"
    )]
    Broken {
        /// Its address, with `*` for what is unknown of a missing one.
        piece: String,
        /// What is wrong with it.
        problem: String,
        /// The latest time whose state does not need the piece.
        before: Timestamp,
    },
    /// The cluster has lost likes, or is not the one that the target belongs to.
    #[error(
        "the cluster lacks {lacking} of {compared} likes that were sampled from {series}, so no new full backup replaces \
         that one; restore it into the cluster, or follow into another target"
    )]
    Lacking {
        /// The address of the series.
        series: String,
        /// How many of the sampled likes the cluster lacks.
        lacking: usize,
        /// The size of the sample.
        compared: usize,
    },
}
