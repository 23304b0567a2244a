//! Posts as sorted sets, whose scores are the times of the likes.

use std::time::{SystemTime, UNIX_EPOCH};

use likewise_harness::jwt::{JWKS, claims, signed};

use super::client::{Client, Reply, command, node};
use crate::access::written;
use crate::api::visitors::ANY_WORK;

#[test]
fn a_like_without_a_given_time_has_the_current_one() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    let now = || SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs();
    let before = now();
    assert_eq!(client.say("SADD p ann"), "1");
    let Reply::Text(score) = client.ask(&["ZSCORE", "p", "ann"]) else { panic!("no score") };
    assert!((before..=now()).contains(&score.parse().unwrap()), "{score}");
    // ZADD corrects the time, and the like stays one like.
    assert_eq!(client.say("ZADD p 1000 ann 2000 bob"), "1");
    assert_eq!(client.say("ZADD p 3000 ann"), "0");
    assert_eq!(client.say("ZRANGE p 0 -1 WITHSCORES"), r#"["bob" "2000" "ann" "3000"]"#);
    assert_eq!(client.say("ZRANK p ann WITHSCORE"), r#"[1 "3000"]"#);
    assert_eq!(client.say("ZRANK p eve WITHSCORE"), "nothing");
    assert_eq!(client.say("SMISMEMBER p ann bob"), "[1 1]");
}

#[test]
fn all_writes_of_a_pipeline_are_batched_in_order() {
    let node = node(&[]);
    let mut client = Client::of(&node);
    let mut bytes = Vec::new();
    for n in 0..1_000 {
        let user = format!("user-{n}");
        let time = (n + 1).to_string();
        bytes.extend(command(&["ZADD", "p", &time, &user]));
        bytes.extend(command(&["SADD", "p", &user]));
        bytes.extend(command(&["ZADD", "p", "NX", "5000", &user, "5000", "last"]));
        bytes.extend(command(&["ZADD", "p", "CH", "6000", &user]));
    }
    client.send(&bytes);
    for n in 0..1_000 {
        for expected in [1, 0, i64::from(n == 0), 1] {
            assert_eq!(client.reply(), Reply::Integer(expected), "{n}");
        }
    }
    assert_eq!(client.say("ZCOUNT p 6000 6000"), "1000");
    assert_eq!(client.say("ZRANGE p 0 0 WITHSCORES"), r#"["last" "5000"]"#);
}

#[test]
fn a_user_can_set_only_the_times_of_their_own_likes() {
    let folder = tempfile::tempdir().unwrap();
    let (_, argument) = written(folder.path(), "jwks", JWKS);
    let node = node(&["--jwks-file", &argument, "--jwt-audience", "likewise", ANY_WORK]);
    let mut client = Client::of(&node);
    assert_eq!(client.say("ZADD p 1 ann"), "-NOAUTH Authentication required.");
    assert_eq!(client.say(&format!("AUTH {}", signed(&claims("ann")))), "+OK");
    for other in ["ZADD p 1 ann 2 bob", "ZREM p bob"] {
        let reply = client.say(other);
        assert!(reply.starts_with("-NOPERM ") && reply.contains("bob"), "{reply}");
    }
    assert_eq!(client.say("ZCARD p"), "0", "a member was written before all were checked");
    assert_eq!(client.say("ZADD p 1 ann"), "1");
}
