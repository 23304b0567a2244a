//! nginx as a single process, which is its own worker and keeps no access log.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

use likewise_harness::nginx::{self, HTTP_FILES, PROGRAM};
use likewise_harness::process::{Process, free_address};

use crate::ids::Ids;
use crate::protocol::{Endpoint, Protocol};
use crate::service::Service;

/// nginx closes a connection after this many requests. It has no setting for "never".
const KEEP_ALIVE_REQUESTS: u32 = u32::MAX;

/// The version of nginx, if it is installed.
pub(crate) fn version() -> Option<String> {
    let output = Command::new(PROGRAM).arg("-v").output().ok()?;
    let text = String::from_utf8(output.stderr).ok()?;
    text.split_whitespace().find_map(|word| word.strip_prefix("nginx/")).map(str::to_owned)
}

/// Starts nginx with these `blocks` in its `http` block, and waits until it accepts connections at the `address`.
pub(crate) fn start(folder: &Path, address: SocketAddr, blocks: &str) -> Process {
    std::fs::create_dir_all(folder).expect("the folder can be created");
    let settings =
        format!("events {{ worker_connections 19000; }} http {{ {HTTP_FILES} {blocks} }}");
    nginx::run(folder, &settings, &[address])
}

/// An nginx that does no work besides HTTP: it answers each request with the same count of a post.
pub(crate) struct FixedResponse {
    pub(crate) process: Process,
    pub(crate) address: SocketAddr,
}

impl FixedResponse {
    /// `tls` has the files of a certificate and of its key, if the clients use TLS.
    pub(crate) fn start(folder: &Path, tls: Option<(&str, &str)>) -> Self {
        let address = free_address();
        let listen = match tls {
            Some((file, key_file)) => format!(
                "listen {address} ssl; ssl_protocols TLSv1.3; ssl_certificate {file}; ssl_certificate_key {key_file};"
            ),
            None => format!("listen {address};"),
        };
        let body = format!(r#"{{"post":"{}","likes":1}}"#, Ids::At.post(0));
        let server = format!(
            "server {{
                {listen}
                keepalive_requests {KEEP_ALIVE_REQUESTS};
                default_type application/json;
                return 200 '{body}';
            }}"
        );
        Self { process: start(folder, address, &server), address }
    }
}

impl Service for FixedResponse {
    fn endpoint(&self) -> Endpoint {
        Endpoint { address: self.address, protocol: Protocol::FixedResponse }
    }

    fn process(&self) -> &Process {
        &self.process
    }
}
