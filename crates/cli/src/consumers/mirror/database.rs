//! Connects to PostgreSQL, and tells the errors that pass from those that need an operator.

use std::error::Error as _;
use std::io;
use std::time::Duration;

use likewise_api::wording::sanitized;
use tokio_postgres::{Client, Config, Error};
use tokio_postgres_rustls::MakeRustlsConnect;

use crate::consumers::mirror::settings::Settings;
use crate::consumers::mirror::tls;
use crate::error::consumer::ConsumerError;

/// The settings of each session.
///
/// A commit need not wait for the disk: a crash loses a page together with its cursor. A sweep may take longer than the
/// application's statements may. The timeouts release the locks of a mirror that has frozen or vanished.
const SESSION: &str = "
    SET synchronous_commit = off;
    SET default_transaction_isolation = 'read committed';
    SET statement_timeout = 0;
    SET jit = off;
    SET idle_in_transaction_session_timeout = '60s';
    SET tcp_keepalives_idle = 10;
    SET tcp_keepalives_interval = 5;
    SET tcp_keepalives_count = 3;
    SET tcp_user_timeout = '30s';
";

const CHECK_SERVER: &str = "check the address, and that the server is running";

/// A database that can be connected to.
pub(super) struct Database {
    config: Config,
    tls: MakeRustlsConnect,
    /// The hosts, ports and name, for messages.
    pub(super) target: String,
}

impl Database {
    pub(super) fn of(settings: Settings) -> Result<Self, String> {
        let parsed = settings.for_driver().parse::<Config>();
        let mut config = parsed.map_err(|error| describe(&error))?;
        let (mode, tls) = tls::configure(&settings)?;
        config.ssl_mode(mode);
        Ok(Self { config, tls: MakeRustlsConnect::new(tls), target: settings.target() })
    }

    /// Opens a connection. Dropping the client closes it.
    pub(super) async fn connect(&self) -> Result<Client, ConsumerError> {
        // The driver's timeout covers only TCP, for each host. The login gets as much again.
        let attempts = self.config.get_hosts().len() as u32 + 1;
        let each = self.config.get_connect_timeout().copied().unwrap_or(Duration::MAX);
        let timeout = each.saturating_mul(attempts);
        let connecting = async {
            let (client, connection) = self.config.connect(self.tls.clone()).await?;
            // The next statement reports a failure of the connection.
            tokio::spawn(connection);
            client.batch_execute(SESSION).await?;
            Ok(client)
        };
        match tokio::time::timeout(timeout, connecting).await {
            Ok(connected) => connected.map_err(|error| self.failed(&error)),
            Err(_) => Err(self.error(format!("no answer within {timeout:?}"), CHECK_SERVER, true)),
        }
    }

    /// Explains an error of the driver.
    pub(super) fn failed(&self, error: &Error) -> ConsumerError {
        let (remedy, is_transient) = match error.code() {
            Some(state) => judge_refusal(state.code()),
            None => judge_failure(error),
        };
        self.error(describe(error), remedy, is_transient)
    }

    pub(super) fn error(
        &self,
        problem: String,
        remedy: &'static str,
        is_transient: bool,
    ) -> ConsumerError {
        ConsumerError::Database { target: self.target.clone(), problem, remedy, is_transient }
    }
}

/// The remedy for an SQLSTATE, and whether the error is transient.
fn judge_refusal(state: &str) -> (&'static str, bool) {
    match (state.get(..2).unwrap_or_default(), state) {
        // A lost connection, a deadlock, a lack of resources, a lock timeout, a restart, an I/O error; a primary that has become a
        // standby, or has ended an idle transaction; a dropped table, which the next session creates.
        ("08" | "40" | "53" | "57" | "58", _) | (_, "55P03" | "25006" | "25P03" | "42P01") => {
            ("see the log of the server, and start again", true)
        }
        ("28", _) => ("check the user, the password, sslmode and the server's pg_hba.conf", false),
        ("3D", _) => ("create the database, or correct its name", false),
        ("3F", _) => ("choose a schema with --schema", false),
        (_, "42501") => ("grant that to the user, or choose another --schema", false),
        _ => ("check the triggers and constraints on the mirror's tables, and start again", false),
    }
}

/// The same for an error that the server has not sent.
fn judge_failure(error: &Error) -> (&'static str, bool) {
    let cause = error.source().and_then(|source| source.downcast_ref::<io::Error>());
    if cause.and_then(io::Error::get_ref).is_some_and(|inner| inner.is::<rustls::Error>()) {
        ("check sslmode, sslrootcert, and that the server's certificate names the host", false)
    } else if cause.is_some() || error.is_closed() {
        (CHECK_SERVER, true)
    } else {
        ("check the address, sslmode, and the password in PGPASSWORD or ~/.pgpass", false)
    }
}

/// The error in one line. It leaves out the server's details, which quote rows.
fn describe(error: &Error) -> String {
    sanitized(&match (error.as_db_error(), error.source()) {
        (Some(refusal), _) => format!("{} (SQLSTATE {})", refusal.message(), refusal.code().code()),
        (None, Some(cause)) => format!("{error}: {cause}"),
        (None, None) => error.to_string(),
    })
}
