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

/// An nginx that does no work besides HTTP: it answers each request with the same count of a post.
pub(crate) struct FixedResponse {
    process: Process,
    address: SocketAddr,
}

impl FixedResponse {
    /// Starts nginx, and waits until it accepts connections.
    pub(crate) fn start(folder: &Path) -> Self {
        std::fs::create_dir_all(folder).expect("the folder can be created");
        let address = free_address();
        let body = format!(r#"{{"post":"{}","likes":1}}"#, Ids::At.post(0));
        let server = format!(
            "server {{
                listen {address};
                keepalive_requests {KEEP_ALIVE_REQUESTS};
                default_type application/json;
                return 200 '{body}';
            }}"
        );
        let settings =
            format!("events {{ worker_connections 1024; }} http {{ {HTTP_FILES} {server} }}");
        Self { process: nginx::run(folder, &settings, &[address]), address }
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
