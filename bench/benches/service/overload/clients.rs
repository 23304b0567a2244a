//! Clients with a growing pool: they open a connection if none is idle, and close the connection of a request that they give up.

use std::cell::RefCell;
use std::io;
use std::net::SocketAddr;

use super::connection::{Connection, is_success};

/// The protocol of the clients.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Http,
    Redis,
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
    address: SocketAddr,
    idle: RefCell<Vec<Connection>>,
}

impl Clients {
    pub(super) fn new(kind: Kind, address: SocketAddr) -> Self {
        Self { kind, address, idle: RefCell::default() }
    }

    /// Sends a request once, and returns whether it has succeeded. To give up, drop the future.
    pub(super) async fn send(&self, request: Request) -> io::Result<bool> {
        let idle = self.idle.borrow_mut().pop();
        let mut connection = match idle {
            Some(connection) => connection,
            None => Connection::open(self.address).await?,
        };
        let response = match (self.kind, request) {
            (Kind::Redis, Request::Like(user)) => {
                connection.redis(&format!("SADD viral {user}")).await?
            }
            (Kind::Redis, Request::Count) => connection.redis("SCARD viral").await?,
            (Kind::Http, _) => {
                let (method, path) = request.method_and_path();
                connection.http(method, &path).await?
            }
        };
        if !response.contains("onnection: close") {
            self.idle.borrow_mut().push(connection);
        }
        Ok(is_success(&response))
    }
}
