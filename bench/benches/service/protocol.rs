//! The requests that are compared, and the protocols in which the servers take them.

use std::io;
use std::net::{SocketAddr, TcpStream};

use crate::ids::Ids;
use crate::likes::Like;
use crate::{http, resp, sql};

/// A request. Each like that a server stores has a time, and is listed with its post and with its user.
pub(crate) enum Request {
    Like(Like),
    /// A few likes, of which any number of clients may send a batch at once.
    Pipeline(Vec<Like>),
    /// A part of the data that a server is loaded with.
    Bulk(Vec<Like>),
    IsLiked(Like),
    Count {
        post: u32,
    },
    /// The counts of posts, and whether the user likes each of them.
    Feed {
        posts: Vec<u32>,
        user: u32,
        /// Whether Likewise is asked for all kinds, as by a page with like buttons and reactions. The data has only one kind,
        /// so the other servers get their usual feed.
        all_kinds: bool,
    },
    /// The newest 50 likes of a post, with their times.
    NewestOfPost {
        post: u32,
    },
    /// The newest 50 likes of a user, with their times.
    NewestOfUser {
        user: u32,
    },
    /// The ten posts with the most likes of the last day.
    TopOfDay,
    /// A pipeline of `SADD`, for which Valkey keeps neither times nor the posts of users.
    SetAdd(Vec<Like>),
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Protocol {
    /// The HTTP API of Likewise.
    Http,
    /// The Redis port of Likewise.
    RedisPort,
    /// The same protocol, with a sorted set for each post and one for each user.
    Valkey,
    /// The same as [`Self::Valkey`], and a hash with the count of each post.
    ValkeyWithCounters,
    /// The same as [`Self::Valkey`], but each request also waits until a replica has its writes.
    ValkeyWithReplicas,
    Sql,
    /// The HTTP requests of Likewise, at a server that stores nothing. Its response is only as large as that of a small read.
    FixedResponse,
}

impl Protocol {
    /// Appends a request, and returns the number of its responses, or 0 if the server has no such request.
    pub(crate) fn append(self, to: &mut Vec<u8>, ids: Ids, request: &Request) -> usize {
        match self {
            Self::Http => http::append(to, ids, request),
            Self::RedisPort => resp::append(to, ids, request),
            Self::Valkey => resp::append_with_users(to, ids, request),
            Self::ValkeyWithCounters => resp::append_with_counters(to, ids, request),
            Self::ValkeyWithReplicas => {
                resp::append_with_users(to, ids, request) + resp::wait_for_replica(to)
            }
            Self::Sql => sql::append(to, ids, request),
            Self::FixedResponse => match request {
                Request::IsLiked(_) | Request::Count { .. } => http::append(to, ids, request),
                _ => 0,
            },
        }
    }

    /// The length of the first response in `received`, or `None` if it is incomplete. A failed request is an error.
    pub(crate) fn answer(self, received: &[u8]) -> Result<Option<usize>, String> {
        match self {
            Self::Http | Self::FixedResponse => http::answer(received),
            Self::RedisPort
            | Self::Valkey
            | Self::ValkeyWithCounters
            | Self::ValkeyWithReplicas => resp::answer(received),
            Self::Sql => sql::answer(received),
        }
    }
}

/// Where and how clients reach a server.
#[derive(Clone, Copy)]
pub(crate) struct Endpoint {
    pub(crate) address: SocketAddr,
    pub(crate) protocol: Protocol,
}

impl Endpoint {
    /// Opens a connection, including any handshake.
    pub(crate) fn connect(self) -> io::Result<TcpStream> {
        let stream = match self.protocol {
            Protocol::Sql => sql::open_prepared(self.address)?,
            _ => TcpStream::connect(self.address)?,
        };
        stream.set_nodelay(true)?;
        Ok(stream)
    }
}
