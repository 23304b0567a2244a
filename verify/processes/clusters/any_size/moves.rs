//! Shards with voters: moves, and a shard that loses all its disks.

use likewise_harness::client::get;
use likewise_harness::command::run;
use likewise_harness::growing::Growing;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use super::clickers::Clickers;
use super::{add_shard, click, heal, insist, request, split, start, wait_for_reason};
use crate::clicks::like_path;

fn start_with_closed_shard() -> Growing {
    let mut cluster = start(3);
    add_shard(&mut cluster, "b", 3, &[]);
    cluster
}

#[test]
fn a_move_and_its_undoing_fail_no_click() {
    let cluster = start_with_closed_shard();
    let clickers = Clickers::start(&cluster);
    for change in ["open", "close", "open"] {
        clickers.go_on(&cluster);
        cluster.shard(&[change, "b", "--wait"]);
    }
    clickers.go_on(&cluster);
    assert_eq!(clickers.finish(&cluster).failures, Vec::<String>::new());
}

/// Only the first old node reaches the new ones. Both shards then serve the slots, and two old voters are still a majority.
#[test]
fn a_move_during_a_split_loses_no_unlike() {
    let mut cluster = start_with_closed_shard();
    let posts = Vec::from_iter((0..12).map(|number| format!("post-{number}")));
    posts.iter().for_each(|post| insist(&cluster.nodes[0], "PUT", &like_path(post, "earlier")));
    split(&mut cluster, &[1, 2], &[3, 4, 5]);
    cluster.shard(&["open", "b"]);
    wait_until("a new node serves slots", TIMEOUT, || {
        let survey = cluster.survey()?;
        let serves = survey.holders().any(|node| node.name == "b-1" && node.held > 0);
        check(serves, || format!("{survey:?}"))
    });
    let is_undone = |post: &&String| {
        click(&cluster.nodes[3], "PUT", post) == 200
            && click(&cluster.nodes[2], "DELETE", post) == 200
    };
    let undone = Vec::from_iter(posts.iter().filter(is_undone));
    assert!(!undone.is_empty(), "the posts that stay in the first shard take clicks");
    heal(&mut cluster);
    cluster.wait_until_settled(&["0", "b"]);
    for post in undone {
        let answer = get(&format!("{}/v1/posts/{post}", cluster.nodes[0].url)).unwrap();
        assert_eq!(answer["likes"], 0, "{post}");
    }
}

#[test]
fn a_shard_whose_voters_all_return_empty_waits_for_the_operator() {
    let mut cluster = start_with_closed_shard();
    cluster.shard(&["open", "b", "--wait"]);
    let posts = Vec::from_iter((0..20).map(|number| format!("post-{number}")));
    posts.iter().for_each(|post| insist(&cluster.nodes[0], "PUT", &like_path(post, "like")));
    cluster.nodes[3..].iter_mut().for_each(|node| node.wipe());
    ["b-1", "b-2", "b-3"].into_iter().for_each(|name| cluster.restart(name));
    cluster.of("b").for_each(|node| wait_for_reason(node, "have returned empty"));
    let first = &cluster.nodes[0];
    let is_lost = |post: &&String| request(first, "GET", &format!("/v1/posts/{post}")) == 503;
    let lost = posts.iter().find(is_lost).expect("shard b has some of the posts");
    assert_eq!(click(first, "DELETE", lost), 503);
    assert_eq!(run(&first.url, &["check"]).code, Some(1));
    cluster.shard(&["open", "b", "--empty"]);
    cluster.wait_until_formed();
    insist(first, "PUT", &like_path(lost, "like"));
}
