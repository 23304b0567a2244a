//! The kinds of clients. They differ in when they open a connection.

use std::cell::RefCell;
use std::io;
use std::time::Duration;

use tokio::sync::Semaphore;
use tokio::time::timeout;

use super::connection::{Connection, Target, is_success};
use super::http2::Multiplexed;

/// The connections of a fixed pool for each server. As many clients measure the capacity.
pub(super) const POOL: usize = 128;

/// How long a request waits for a free connection of a fixed pool, or for a free stream.
pub(super) const POOL_WAIT: Duration = Duration::from_secs(1);

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// Opens a connection if none is idle, and closes the connection of a request that it gives up.
    Growing,
    Pool,
    /// `Growing` behind nginx.
    Proxy,
    /// `Growing` with TLS.
    Tls,
    /// Opens a connection for each request.
    Once,
    TlsOnce,
    Http2,
    /// `Growing` with Redis commands.
    Redis,
}

impl Kind {
    pub(super) const ALL: [Self; 8] = [
        Self::Growing,
        Self::Pool,
        Self::Proxy,
        Self::Tls,
        Self::Once,
        Self::TlsOnce,
        Self::Http2,
        Self::Redis,
    ];

    pub(super) const fn name(self) -> &'static str {
        match self {
            Self::Growing => "growing pool",
            Self::Pool => "fixed pool",
            Self::Proxy => "behind nginx",
            Self::Tls => "growing pool, TLS",
            Self::Once => "no pool",
            Self::TlsOnce => "no pool, TLS",
            Self::Http2 => "HTTP/2",
            Self::Redis => "Redis commands",
        }
    }

    pub(super) const fn has_tls(self) -> bool {
        matches!(self, Self::Tls | Self::TlsOnce | Self::Http2)
    }
}

/// A like by the user with this number, or a read of the count.
#[derive(Clone, Copy)]
pub(super) enum Request {
    Like(u64),
    Count,
}

impl Request {
    pub(super) fn method_and_path(self) -> (&'static str, String) {
        match self {
            Self::Like(user) => ("PUT", format!("/v1/posts/viral/likes/{user}")),
            Self::Count => ("GET", "/v1/posts/viral".to_owned()),
        }
    }
}

/// The clients of one server.
pub(super) struct Clients {
    kind: Kind,
    target: Target,
    idle: RefCell<Vec<Connection>>,
    pool: Semaphore,
    multiplexed: Multiplexed,
}

impl Clients {
    pub(super) fn new(kind: Kind, target: Target) -> Self {
        let (pool, multiplexed) = (Semaphore::new(POOL), Multiplexed::new());
        Self { kind, target, idle: RefCell::default(), pool, multiplexed }
    }

    /// Sends a request once, and returns whether it has succeeded. To give up, drop the future.
    pub(super) async fn send(&self, request: Request) -> io::Result<bool> {
        let _place = match self.kind {
            Kind::Http2 => return self.multiplexed.send(&self.target, request).await,
            Kind::Pool => Some(timeout(POOL_WAIT, self.pool.acquire()).await?),
            _ => None,
        };
        let idle = self.idle.borrow_mut().pop();
        let mut connection = match idle {
            Some(connection) => connection,
            None => self.target.connect().await?,
        };
        let response = match (self.kind, request) {
            (Kind::Redis, Request::Like(user)) => {
                connection.redis(&format!("SADD viral {user}")).await?
            }
            (Kind::Redis, Request::Count) => connection.redis("SCARD viral").await?,
            _ => {
                let (method, path) = request.method_and_path();
                connection.http(method, &path).await?
            }
        };
        if !matches!(self.kind, Kind::Once | Kind::TlsOnce)
            && !response.contains("onnection: close")
        {
            self.idle.borrow_mut().push(connection);
        }
        Ok(is_success(&response))
    }
}
