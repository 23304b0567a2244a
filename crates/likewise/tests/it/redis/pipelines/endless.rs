//! A client that sends reads without a pause, so that the node always has more of its commands to run.

use std::io::Write;
use std::net::{Shutdown, TcpStream};
use std::time::Instant;

use likewise_harness::jwt::{JWKS, but, claims, now, signed};
use likewise_harness::node::Setup;
use likewise_harness::wait::TIMEOUT;

use crate::access::{replace, written};
use crate::api::access::{line, token};
use crate::api::client::Client as HttpClient;
use crate::api::visitors::ANY_WORK;
use crate::redis::client::{Client, Reply, command, node};
use crate::sharded::address;

/// The reads of one client that a node may answer while another client clicks three times.
const READS_BESIDE_CLICKS_MAX: usize = 2_000_000;

/// For how many seconds after its expiry a node accepts a JWT.
const LEEWAY_SECONDS: i64 = 30;

/// A connection on which a thread asks for the count of the post "p" until this value is dropped.
struct EndlessPipeline(Client);

impl EndlessPipeline {
    /// Returns after the first reply.
    fn start(mut client: Client) -> Self {
        let mut socket: TcpStream = client.socket().try_clone().unwrap();
        let reads = command(&["SCARD", "p"]).repeat(50_000);
        std::thread::spawn(move || while socket.write_all(&reads).is_ok() {});
        assert_eq!(client.reply(), Reply::Integer(0));
        Self(client)
    }

    /// Waits for the first reply that is not the count 0. Returns how many replies came before it, and that reply.
    fn next_change(&mut self) -> (usize, String) {
        let deadline = Instant::now() + TIMEOUT;
        let mut unchanged = 0;
        loop {
            match self.0.reply() {
                Reply::Integer(0) => unchanged += 1,
                reply => return (unchanged, reply.to_string()),
            }
            assert!(Instant::now() < deadline, "the count is still 0 after {unchanged} replies");
        }
    }

    /// Checks that the node refuses the token for this reason, and then answers no more reads.
    fn expect_logout(&mut self, reason: &str) {
        let (_, reply) = self.next_change();
        assert!(reply.starts_with("-NOAUTH ") && reply.contains(reason), "{reply}");
        for _ in 0..10_000 {
            assert_eq!(self.0.reply().to_string(), "-NOAUTH Authentication required.");
        }
    }
}

impl Drop for EndlessPipeline {
    fn drop(&mut self) {
        // The next write of the thread fails, which ends the thread.
        let _ = self.0.socket().shutdown(Shutdown::Both);
    }
}

/// The node has one thread for all clients, so the pipeline has to make way for the clicks.
#[test]
fn clicks_are_answered_in_the_middle_of_a_pipeline_of_another_client() {
    let setup = Setup::single("unused".as_ref()).with(&["--redis", "127.0.0.1:0", "--in-memory"]);
    let node = setup.under(&["env", "TOKIO_WORKER_THREADS=1"]).start();
    let mut http = HttpClient::connect(address(&node));
    let mut redis = Client::of(&node);
    let mut pipeline = EndlessPipeline::start(Client::of(&node));
    let clicks = std::thread::spawn(move || {
        assert_eq!(http.put("/v1/posts/q/likes/ann").status, 200);
        assert_eq!(redis.say("SADD q bob"), "1");
        // The pipeline can see this like only after both clicks above were answered.
        assert_eq!(redis.say("SADD p eve"), "1");
    });
    let (reads, count) = pipeline.next_change();
    assert_eq!(count, "1");
    assert!(reads <= READS_BESIDE_CLICKS_MAX, "the clicks waited for {reads} reads");
    drop(pipeline);
    clicks.join().unwrap();
}

#[test]
fn a_revoked_token_stops_working_in_the_middle_of_a_pipeline() {
    let folder = tempfile::tempdir().unwrap();
    let (file, argument) = written(folder.path(), "tokens", &line("read", &token("old")));
    let node = node(&["--tokens-file", &argument]);
    let mut client = Client::of(&node);
    assert_eq!(client.say(&format!("AUTH {}", token("old"))), "+OK");
    let mut pipeline = EndlessPipeline::start(client);
    replace(&file, &line("read", &token("new")));
    node.reload();
    pipeline.expect_logout("unknown token");
}

#[test]
fn a_jwt_expires_in_the_middle_of_a_pipeline() {
    let folder = tempfile::tempdir().unwrap();
    let (_, jwks) = written(folder.path(), "jwks", JWKS);
    let node = node(&["--jwks-file", &jwks, "--jwt-audience", "likewise", ANY_WORK]);
    let mut client = Client::of(&node);
    // The node accepts this JWT for three more seconds.
    let expiry = now() - LEEWAY_SECONDS + 3;
    let jwt = signed(&but(claims("ann"), "exp", expiry.into()));
    assert_eq!(client.say(&format!("AUTH {jwt}")), "+OK");
    EndlessPipeline::start(client).expect_logout("expired");
}
