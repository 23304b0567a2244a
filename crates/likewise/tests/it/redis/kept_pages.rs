//! A first page that the node has kept is the same as one that it reads anew, on both ports.

use super::client::{Client, node};
use crate::api::client::Client as HttpClient;
use crate::sharded::address;

/// Each list, and the same list with a bound that excludes no like. The node keeps only the first of these.
const REDIS_LISTS: [[&str; 2]; 4] = [
    ["ZREVRANGE p 0 9", "ZREVRANGEBYSCORE p +inf 1 LIMIT 0 10"],
    ["ZREVRANGE p 0 9 WITHSCORES", "ZREVRANGEBYSCORE p +inf 1 WITHSCORES LIMIT 0 10"],
    ["ZRANGE p 0 9", "ZRANGEBYSCORE p 1 +inf LIMIT 0 10"],
    ["ZRANGE p 0 99", "ZRANGEBYSCORE p 1 +inf"],
];

#[test]
fn a_first_page_follows_each_change_of_its_post() {
    let node = node(&[]);
    let (mut redis, mut http) = (Client::of(&node), HttpClient::connect(address(&node)));
    for user in 0..30 {
        redis.say(&format!("ZADD p {} user-{user}", 100 + user));
    }
    let mut pages = Vec::new();
    for step in 0..6 {
        match step {
            1 => assert_eq!(redis.say("ZADD p 500 ann"), "1"),
            2 => assert_eq!(redis.say("ZREM p user-29"), "1"),
            3 => assert_eq!(redis.say("ZADD p CH 7 ann"), "1"),
            4 => assert_eq!(http.delete("/v1/users/user-28").status, 200),
            5 => assert_eq!(http.delete("/v1/posts/p/likes").status, 200),
            _ => {}
        }
        // The first read keeps the page, and the second one gets the kept page.
        for _ in 0..2 {
            for [kept, anew] in REDIS_LISTS {
                assert_eq!(redis.say(kept), redis.say(anew), "{kept}, step {step}");
            }
            for options in ["order=newest&limit=10", "order=oldest&limit=10", "order=newest"] {
                let kept = format!("/v1/posts/p/likes?{options}");
                let anew = format!("{kept}&since=1970-01-01T00:00:01Z");
                assert_eq!(http.get(&kept).body, http.get(&anew).body, "{kept}, step {step}");
            }
        }
        pages.push(redis.say(REDIS_LISTS[0][0]));
    }
    assert!(pages.array_windows().all(|[before, after]| before != after), "{pages:?}");
}
