//! Connects to the first server of an address that accepts writes.

use std::time::Duration;

use tokio::net::lookup_host;
use tokio_postgres::config::{Host, LoadBalanceHosts, SslMode, TargetSessionAttrs};
use tokio_postgres::error::SqlState;
use tokio_postgres::{Client, Config, Error};
use tokio_postgres_rustls::MakeRustlsConnect;

use crate::consumers::mirror::failure::{self, Failure, Nature};
use crate::consumers::mirror::settings::Settings;
use crate::consumers::mirror::{lease, tls};
use crate::error::consumer::ConsumerError;

/// A database that can be connected to.
pub(super) struct Database {
    servers: Vec<Server>,
    /// The hosts, ports and name, for messages.
    pub(super) target: String,
}

/// One host of the address. The driver would give all hosts one password, and would wait for a login without a limit.
struct Server {
    config: Config,
    tls: MakeRustlsConnect,
    /// The mode to try if the server refuses that of `config`.
    fallback: Option<SslMode>,
    target: String,
}

impl Database {
    pub(super) fn of(settings: Settings) -> Result<Self, String> {
        let servers = settings.of_each_host()?.into_iter().map(|settings| Server::of(&settings));
        let mut servers = servers.collect::<Result<Vec<_>, _>>()?;
        if servers
            .iter()
            .any(|server| server.config.get_load_balance_hosts() == LoadBalanceHosts::Random)
        {
            servers.sort_by_cached_key(|_| lease::random_number());
        }
        Ok(Self { servers, target: settings.target() })
    }

    /// Opens a connection. Dropping the client closes it.
    pub(super) async fn connect(&self) -> Result<Client, Failure> {
        let mut failures = Vec::new();
        for server in &self.servers {
            match server.connect().await {
                Ok(client) => return Ok(client),
                Err(failure) if self.servers.len() == 1 => return Err(failure),
                Err(failure) => {
                    let problem = format!("{}: {}", server.target, failure.problem);
                    failures.push(Failure { problem, ..failure });
                }
            }
        }
        let problem =
            Vec::from_iter(failures.iter().map(|failure| failure.problem.as_str())).join("; ");
        // Another attempt is worthwhile as long as any host may come back.
        let mildest =
            failures.into_iter().min_by_key(|failure| failure.nature == Nature::Permanent);
        Err(Failure { problem, ..mildest.expect("there is a host") })
    }

    /// Adds the name of the database to a failure.
    pub(super) fn error(&self, Failure { problem, remedy, nature }: Failure) -> ConsumerError {
        let is_transient = matches!(nature, Nature::Conflict | Nature::Transient);
        ConsumerError::Database { target: self.target.clone(), problem, remedy, is_transient }
    }
}

impl Server {
    fn of(settings: &Settings) -> Result<Self, String> {
        let parsed = settings.for_driver().parse::<Config>();
        let mut config = parsed.map_err(|error| failure::describe(&error))?;
        let ((mode, fallback), tls) = tls::configure(settings)?;
        config.ssl_mode(mode).target_session_attrs(TargetSessionAttrs::ReadWrite);
        Ok(Self { config, tls: MakeRustlsConnect::new(tls), fallback, target: settings.target() })
    }

    /// Tries each IP address of the host, each with the whole `connect_timeout`.
    async fn connect(&self) -> Result<Client, Failure> {
        let timeout = self.config.get_connect_timeout().copied().unwrap_or(Duration::MAX);
        let ([Host::Tcp(name)], []) = (self.config.get_hosts(), self.config.get_hostaddrs()) else {
            return Failure::with_timeout(timeout, self.log_in(self.config.clone())).await;
        };
        let mut failure = None;
        for address in Failure::with_timeout(timeout, lookup_host((name.as_str(), 0))).await? {
            let mut config = self.config.clone();
            config.hostaddr(address.ip());
            match Failure::with_timeout(timeout, self.log_in(config)).await {
                Ok(client) => return Ok(client),
                // The server has refused the login, and its other addresses would only hide that.
                Err(refusal) if refusal.nature == Nature::Permanent => return Err(refusal),
                Err(other) => failure = Some(other),
            }
        }
        Err(failure.unwrap_or_else(|| Failure::unreachable(format!("{name} has no IP address"))))
    }

    async fn log_in(&self, mut config: Config) -> Result<Client, Error> {
        // A rule of pg_hba.conf may allow only connections with TLS, or only those without it. PgBouncer refuses the
        // latter as a violation of the protocol.
        let is_refused = |error: &Error| {
            let states =
                [SqlState::INVALID_AUTHORIZATION_SPECIFICATION, SqlState::PROTOCOL_VIOLATION];
            failure::is_of_tls(error) || error.code().is_some_and(|state| states.contains(state))
        };
        let (client, connection) = match (config.connect(self.tls.clone()).await, self.fallback) {
            (Err(first), Some(mode)) if is_refused(&first) => {
                let second = config.ssl_mode(mode).connect(self.tls.clone()).await;
                // The attempt with TLS has the more telling refusal.
                let was_plain = mode == SslMode::Disable;
                second
                    .map_err(|error| if was_plain && is_refused(&error) { first } else { error })?
            }
            (connected, _) => connected?,
        };
        // The next statement reports a failure of the connection.
        tokio::spawn(connection);
        Ok(client)
    }
}
