//! Tells the transient errors of PostgreSQL from the permanent errors, which need an operator.

use std::error::Error as _;
use std::io;
use std::time::Duration;

use likewise_api::wording::sanitized;
use tokio_postgres::Error;
use tokio_postgres::error::DbError;

const CHECK_SERVER: &str = "check the address, and that the server is running";

pub(super) const POLICY_REMEDY: &str = "give the role a policy with USING (true) that no restrictive policy limits, or \
    give the role BYPASSRLS; or, if the policies already let the mirror read and change all rows, run \
    `ALTER ROLE name SET row_security = on` for the mirror's user";

/// A pooler gives all its errors the same SQLSTATE, so only these words show that an error is permanent.
const POOLER_REFUSALS: [&str; 9] = [
    "authentication failed",
    "login rejected",
    "config error",
    "no such database",
    "no such user",
    "user not found",
    "SSL required",
    "unsupported startup parameter",
    "statement pooling",
];

/// What has gone wrong with the database.
pub(super) struct Failure {
    pub(super) problem: String,
    pub(super) remedy: &'static str,
    pub(super) nature: Nature,
}

/// What can end a failure.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Nature {
    /// The transaction gave way to another one, and can be repeated on the same connection.
    Conflict,
    /// A new connection may succeed.
    Transient,
    /// Row-level security applies to a table while `row_security` is off. The transaction may succeed with that setting on.
    RowSecurity,
    /// An operator must act.
    Permanent,
}

impl Failure {
    pub(super) fn unreachable(problem: String) -> Self {
        Self { problem, remedy: CHECK_SERVER, nature: Nature::Transient }
    }

    /// Awaits an answer of the server for a limited time.
    pub(super) async fn with_timeout<T, E: Into<Self>>(
        limit: Duration,
        answer: impl Future<Output = Result<T, E>>,
    ) -> Result<T, Self> {
        match tokio::time::timeout(limit, answer).await {
            Ok(answer) => answer.map_err(Into::into),
            Err(_) => Err(Self::unreachable(format!("no answer within {limit:?}"))),
        }
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let (remedy, nature) = match error.as_db_error() {
            Some(refusal) => judge_refusal(refusal),
            None => judge_failure(&error),
        };
        Self { problem: describe(&error), remedy, nature }
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self::unreachable(error.to_string())
    }
}

/// The remedy and the nature of an error that the server has sent.
fn judge_refusal(refusal: &DbError) -> (&'static str, Nature) {
    let transient = ("see the log of the server, and start again", Nature::Transient);
    let permanent = |remedy| (remedy, Nature::Permanent);
    let state = refusal.code().code();
    match (state.get(..2).unwrap_or_default(), state) {
        // A lock was not free, a statement has waited too long for one, or there was a deadlock.
        (_, "55P03" | "57014" | "40P01") => {
            ("end the transaction that holds the lock, and start again", Nature::Conflict)
        }
        (_, "08P01" | "XX000")
            if POOLER_REFUSALS.iter().any(|words| refusal.message().contains(words)) =>
        {
            permanent("check the address, the password, and the settings of the pooler")
        }
        // A lost connection, a rollback, a lack of resources, or a restart.
        ("08" | "40" | "53" | "57", _) => transient,
        // A primary has become a standby, or has ended a transaction that was idle or too long.
        (_, "25006" | "25P03" | "25P04" | "72000") => transient,
        // An object is in use, or there was an I/O error or an internal error.
        (_, "55006" | "58000" | "58030" | "XX000") => transient,
        // The next session creates a missing table of the mirror. An error with a context is about the table of a trigger.
        (_, "42P01") if refusal.where_().is_none() => transient,
        ("28", _) => {
            permanent("check the user, the password, sslmode and the server's pg_hba.conf")
        }
        ("3D", _) => permanent("create the database, or correct its name"),
        ("3F", _) if refusal.where_().is_none() => permanent("choose a schema with --schema"),
        (_, "42501") if refusal.routine() == Some("check_enable_rls") => {
            (POLICY_REMEDY, Nature::RowSecurity)
        }
        (_, "42501") if refusal.routine() == Some("ExecWithCheckOptions") => {
            permanent("change the policies of that table so that the mirror may write every row")
        }
        (_, "42501") => permanent("grant that to the user, or choose another --schema"),
        _ => {
            permanent("check the triggers and constraints on the mirror's tables, and start again")
        }
    }
}

/// The remedy and the nature of an error that the server has not sent.
fn judge_failure(error: &Error) -> (&'static str, Nature) {
    if is_of_tls(error) {
        let remedy = "check sslmode, sslrootcert, and that the server's certificate names the host";
        (remedy, Nature::Permanent)
    } else if error.source().is_some_and(|cause| cause.is::<io::Error>()) || error.is_closed() {
        (CHECK_SERVER, Nature::Transient)
    } else {
        (
            "check the address, sslmode, and the password in PGPASSWORD or ~/.pgpass",
            Nature::Permanent,
        )
    }
}

/// Whether one side has refused the TLS of the other.
pub(super) fn is_of_tls(error: &Error) -> bool {
    let cause = error.source().and_then(|source| source.downcast_ref::<io::Error>());
    cause.and_then(io::Error::get_ref).is_some_and(|inner| inner.is::<rustls::Error>())
}

/// The error in one line. It leaves out the server's details, which quote rows.
pub(super) fn describe(error: &Error) -> String {
    sanitized(&match (error.as_db_error(), error.source()) {
        (Some(refusal), _) => format!("{} (SQLSTATE {})", refusal.message(), refusal.code().code()),
        (None, Some(cause)) => format!("{error}: {cause}"),
        (None, None) => error.to_string(),
    })
}
