//! Pipelines: a client sends further commands before it has read the replies to earlier ones.

use likewise_harness::client::metric;

use super::client::{Client, Reply, command, node};

mod script;
mod seeded;
mod endless;

const QUEUED_BYTES: &str = "likewise_redis_queued_replies_bytes";

#[test]
fn a_client_may_send_a_whole_pipeline_before_it_reads() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    // More than the buffers of the system hold, in both directions.
    let text = "x".repeat(10_000);
    let echo = command(&["ECHO", &text]);
    client.send(&echo.repeat(1_400));
    assert!(metric(&node.url, QUEUED_BYTES).unwrap() > f64::from(1 << 20));
    for _ in 0..1_400 {
        assert_eq!(client.reply(), Reply::Text(text.clone()));
    }
    assert_eq!(client.say("PING"), "+PONG");
    assert_eq!(metric(&node.url, QUEUED_BYTES), Ok(0.0));
}
