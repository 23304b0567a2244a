//! `WAIT` and `WAITAOF` report the copies that writes have waited for.

use likewise_harness::node::Node;

use super::client::{Client, node};
use crate::copies::setup;

const REDIS: [&str; 2] = ["--redis", "127.0.0.1:0"];

#[test]
fn a_single_node_reports_no_replica_and_whether_it_syncs() {
    let folder = tempfile::tempdir().unwrap();
    for (node, expected) in [(Node::start(folder.path(), &REDIS), "[1 0]"), (node(&[]), "[0 0]")] {
        let mut client = Client::of(&node);
        assert_eq!(client.say("SADD p ann"), "1");
        assert_eq!(client.say("WAIT 1 0"), "0");
        assert_eq!(client.say("WAITAOF 1 1 0"), expected);
        assert_eq!(client.say("WAIT one 0"), "-ERR value is not an integer or out of range");
        assert_eq!(client.say("WAIT 1 -1"), "-ERR timeout is negative");
    }
}

#[test]
fn wait_reports_the_other_copies_unless_a_write_of_the_connection_has_failed() {
    let folder = tempfile::tempdir().unwrap();
    let first = setup("a1", folder.path()).with(&REDIS).start();
    let mut failed = Client::of(&first);
    let refusal = failed.say("SADD p ann");
    assert!(refusal.starts_with("-MISCONF ") && refusal.contains("min-copies is 2"), "{refusal}");
    let _second = setup("b1", folder.path()).join(&first.address).start();
    first.wait_until_ready();

    let mut client = Client::of(&first);
    assert_eq!(client.say("SADD p ann"), "1");
    assert_eq!(client.say("WAIT 5 0"), "1");
    assert_eq!(client.say("WAITAOF 1 5 0"), "[1 1]");

    assert_eq!(failed.say("SADD p bob"), "1");
    assert_eq!(failed.say("WAIT 1 0"), "0");
    assert_eq!(failed.say("WAITAOF 1 1 0"), "[0 0]");
    assert_eq!(failed.say("RESET"), "+RESET");
    assert_eq!(failed.say("WAIT 1 0"), "1");
}
