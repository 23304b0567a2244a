//! A round-robin nginx in front of the HTTP and Redis ports of nodes, as a child process on loopback, from Debian's packages.

use std::net::{SocketAddr, TcpStream};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use tempfile::TempDir;

use crate::log::Log;
use crate::node::Node;
use crate::process::{Process, free_address};
use crate::wait::{TIMEOUT, wait_until};

/// Where Debian installs the program. That folder is only in the `PATH` of root.
pub const PROGRAM: &str = "/usr/sbin/nginx";

/// Where Debian installs the module that balances TCP connections.
const STREAM_MODULE: &str = "/usr/lib/nginx/modules/ngx_stream_module.so";

/// Keeps the files of an `http` block in the folder of the process.
pub const HTTP_FILES: &str = "access_log off; client_body_temp_path body; proxy_temp_path proxy; \
                              fastcgi_temp_path fastcgi; scgi_temp_path scgi; uwsgi_temp_path uwsgi;";

/// The response header with the status of each attempt, such as `504, 200`. A 504 means that nginx has given up on a node.
pub const ATTEMPTS_HEADER: &str = "Upstream-Status";

/// A load balancer without health checks. Dropping it kills its process.
#[derive(Debug)]
pub struct Nginx {
    /// The HTTP URL. After a timeout or a 503, nginx repeats the request at the next node.
    pub url: String,
    /// The address for Redis clients. Each connection goes to the next node.
    pub redis: SocketAddr,
    _process: Process,
    _folder: TempDir,
}

impl Nginx {
    /// Starts the process, and waits until it accepts connections. It waits `timeout` for the HTTP response of a node.
    pub fn start(nodes: &[Node], timeout: Duration) -> Self {
        let [http, redis] = [(); 2].map(|()| free_address());
        let folder = tempfile::tempdir().unwrap();
        let settings = balancing(nodes, timeout, http, redis);
        let process = run(folder.path(), &settings, &[http, redis]);
        Self { url: format!("http://{http}"), redis, _process: process, _folder: folder }
    }
}

/// Starts nginx as a single process with its files in `folder`, and waits until it accepts connections at the `addresses`.
/// `settings` is the text of its configuration. An `http` block there must contain [`HTTP_FILES`].
pub fn run(folder: &Path, settings: &str, addresses: &[SocketAddr]) -> Process {
    let settings =
        format!("daemon off; master_process off; pid nginx.pid; error_log stderr crit; {settings}");
    std::fs::write(folder.join("nginx.conf"), settings).unwrap();
    let mut command = Command::new(PROGRAM);
    command.arg("-p").arg(folder).args(["-c", "nginx.conf", "-e", "stderr"]);
    command.stdin(Stdio::null()).stderr(Stdio::piped());
    let log = Log::default();
    let process = Process::start(&mut command, &log)
        .expect("nginx is installed: run `apt-get install nginx-light libnginx-mod-stream`");
    for address in addresses {
        wait_until("nginx accepts connections", TIMEOUT, || {
            TcpStream::connect(address).map_err(|error| format!("{error}: {}", log.last_lines()))
        });
    }
    process
}

fn balancing(nodes: &[Node], timeout: Duration, http: SocketAddr, redis: SocketAddr) -> String {
    // With `max_fails=0`, a node gets its share of the requests however often it fails.
    let server = |url: &str| format!("server {} max_fails=0;", url.split_once("://").unwrap().1);
    let http_servers = String::from_iter(nodes.iter().map(|node| server(&node.url)));
    let redis_servers =
        String::from_iter(nodes.iter().map(|node| server(node.redis.as_ref().unwrap())));
    let timeout = timeout.as_millis();
    format!(
        "load_module {STREAM_MODULE};
        events {{ worker_connections 1000; }}
        http {{
            {HTTP_FILES}
            upstream nodes {{ {http_servers} keepalive 16; }}
            server {{
                listen {http};
                location / {{
                    proxy_pass http://nodes;
                    proxy_http_version 1.1;
                    proxy_set_header Connection '';
                    proxy_connect_timeout {timeout}ms;
                    proxy_read_timeout {timeout}ms;
                    proxy_next_upstream error timeout http_503;
                    add_header {ATTEMPTS_HEADER} $upstream_status always;
                }}
            }}
        }}
        stream {{
            upstream nodes {{ {redis_servers} }}
            server {{ listen {redis}; proxy_pass nodes; }}
        }}"
    )
}
