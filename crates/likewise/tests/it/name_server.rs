//! Shutdown while a DNS lookup is pending.

use std::io::Write;
use std::net::UdpSocket;

use likewise_harness::node::{ANY_PORT, Setup};
use likewise_harness::wait::TIMEOUT;

/// The address of the name server, with the standard port.
const SERVER: &str = "127.0.0.94";

/// With these options, a lookup takes 150 seconds. That is longer than the test waits for the node to stop.
const OPTIONS: &str = "timeout:30 attempts:5";

/// Binds the port of the name server, which needs root. It must succeed if `CI` is set.
fn silent_server() -> Option<UdpSocket> {
    match UdpSocket::bind((SERVER, 53)) {
        Ok(server) => Some(server),
        Err(why) => {
            assert!(std::env::var_os("CI").is_none(), "CI must be able to bind port 53: {why}");
            // Written directly, because libtest hides what a successful test prints.
            let skipped = format!("SKIPPED the test of name servers: can't bind port 53: {why}\n");
            std::io::stderr().write_all(skipped.as_bytes()).unwrap();
            None
        }
    }
}

#[test]
fn a_name_server_that_never_answers_does_not_delay_shutdown() {
    let Some(server) = silent_server() else { return };
    let folder = tempfile::tempdir().unwrap();
    let resolver = folder.path().join("resolv.conf");
    let text = format!("nameserver {SERVER}\noptions {OPTIONS}\n");
    std::fs::write(&resolver, text).unwrap();
    let data = folder.path().join("data");
    let more = ["--cluster", ANY_PORT, "--voters=tested", "--join", "likes-9.likes.test:9293"];
    // In its own mount namespace, only the node uses this name server.
    let mount = "mount --bind \"$0\" /etc/resolv.conf && exec \"$@\"";
    let under = ["unshare", "--mount", "sh", "-c", mount, resolver.to_str().unwrap()];
    let mut node = Setup::single(&data).with(&more).under(&under).start();
    server.set_read_timeout(Some(TIMEOUT)).unwrap();
    server.recv(&mut [0; 512]).expect("the node sent no lookup for its seed");
    assert!(node.stop().success());
}
