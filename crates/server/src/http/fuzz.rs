//! Entry points for the fuzz targets: see [`crate::fuzz`].

use std::net::IpAddr;
use std::time::Duration;

use axum::http::{HeaderMap, HeaderValue, Uri};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;

use crate::consistency::Consistency;
use crate::http::handlers::bulk::lines::{Lines, WriteLine};
use crate::http::limits::LINE_BYTES_MAX;
use crate::http::middleware::client_address::{TrustedProxies, network};
use crate::http::request::cursor;
use crate::http::request::parameter::{
    CONSISTENCY, CURSOR, KIND, LIKER, LIMIT, POST, SEEN, TIMEOUT,
};
use crate::http::request::parameters::Parameters;

/// A parsed line of a bulk write.
#[derive(Debug, PartialEq, Eq)]
pub struct BulkWrite {
    /// Post, kind and user.
    pub like: [String; 3],
    /// Whether the line is a like or an unlike.
    pub liked: bool,
    /// The last version that the client has seen.
    pub seen: Option<u64>,
}

/// Parses one line of a bulk write.
///
/// # Errors
/// If it is invalid.
pub fn bulk_line(line: &[u8]) -> Result<BulkWrite, String> {
    let line = WriteLine::parse(line)?;
    let like = line.like().map_err(|error| error.to_string())?;
    Ok(BulkWrite {
        like: [like.post.as_str(), like.kind.as_str(), like.user.as_str()].map(str::to_owned),
        liked: line.action() == likewise_state::length::Action::Like,
        seen: line.seen().map(|seen| seen.value()),
    })
}

/// Splits a stream that arrives in these pieces into lines. Lines that are too long are `None`.
///
/// # Panics
/// If a line exceeds the length limit.
#[must_use]
pub fn bulk_lines<'a>(pieces: impl Iterator<Item = &'a [u8]>) -> Vec<(u64, Option<Vec<u8>>)> {
    let mut lines = Lines::default();
    let mut found = Vec::new();
    for mut piece in pieces {
        while let Some(line) = lines.next(&mut piece) {
            assert!(line.bytes.is_none_or(|bytes| bytes.len() <= LINE_BYTES_MAX));
            found.push((line.number, line.bytes.map(<[u8]>::to_vec)));
        }
    }
    found.extend(lines.last().map(|line| (line.number, line.bytes.map(<[u8]>::to_vec))));
    found
}

/// Returns the client's address for a connection from `peer`, trusted networks and
/// `X-Forwarded-For` headers. Invalid networks are ignored.
#[must_use]
pub fn client_address(peer: IpAddr, networks: &[&str], lists: &[&[u8]]) -> IpAddr {
    let trusted = networks.iter().filter_map(|text| network(text)).collect();
    let mut headers = HeaderMap::new();
    for list in lists {
        if let Ok(value) = HeaderValue::from_bytes(list) {
            headers.append("x-forwarded-for", value);
        }
    }
    TrustedProxies(trusted).client(peer, &headers)
}

/// Whether a configured network contains an address. `None` if the network is invalid.
#[must_use]
pub fn network_holds(text: &str, address: IpAddr) -> Option<bool> {
    network(text).map(|network| network.contains(&address))
}

/// Counts the certificates in a PEM file.
///
/// # Errors
/// If it is invalid.
pub fn certificates(text: &[u8]) -> Result<usize, String> {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(text).collect();
    found.map(|found| found.len()).map_err(|error| error.to_string())
}

/// A value from the path or the query string.
#[derive(Debug, PartialEq, Eq)]
pub enum Parameter {
    /// An id from the path.
    Segment(String),
    /// The kind.
    Kind(String),
    /// The version last seen.
    Seen(Option<u64>),
    /// The page size.
    Limit(usize),
    /// The last user of the previous page.
    After(Option<String>),
    /// The timeout for voters, if any are asked.
    QuorumTimeout(Option<Duration>),
}

/// Parses the path and the query string as the handlers do.
///
/// # Errors
/// The error that the client gets.
pub fn parameters(uri: &Uri) -> Result<Vec<Parameter>, String> {
    let read = || {
        let parameters = Parameters::parse(
            uri,
            &[POST, LIKER, KIND, SEEN, LIMIT, CURSOR, CONSISTENCY, TIMEOUT],
        )?;
        let cursor = parameters.text(&CURSOR).map(id_in);
        Ok(vec![
            Parameter::Segment(parameters.post()?.as_str().to_owned()),
            Parameter::Segment(parameters.user()?.as_str().to_owned()),
            Parameter::Kind(parameters.kind_to_write()?.as_str().to_owned()),
            Parameter::Seen(parameters.seen()?.map(|seen| seen.value())),
            Parameter::Limit(parameters.limit(1)?),
            Parameter::After(cursor.transpose()?),
            Parameter::QuorumTimeout(
                parameters.quorum_options(Consistency::Local)?.map(|options| options.timeout),
            ),
        ])
    };
    read().map_err(|error: crate::http::response::error::ApiError| error.to_string())
}

/// The cursor for the page after `user`.
#[must_use]
pub fn cursor_after(user: &str) -> String {
    cursor::write(None, &[user])
}

/// The last user of the page before `cursor`.
///
/// # Errors
/// The error that the client gets.
pub fn user_of_cursor(cursor: &str) -> Result<String, String> {
    id_in(cursor).map_err(|error| error.to_string())
}

fn id_in(cursor: &str) -> Result<String, crate::http::response::error::ApiError> {
    cursor::read::<u32, 1>(cursor, false, [true]).map(|(_, [id])| id)
}
