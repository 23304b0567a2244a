//! Users switch their votes at three nodes at once, while the network splits and heals.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;

use likewise_harness::client::{agent, get};
use likewise_harness::cluster::Cluster;
use likewise_harness::node::{FAULTS, ONE_COPY};
use likewise_harness::wait::{DETECTION_TIMEOUT, TIMEOUT, check, wait_until};

const SWITCHES: usize = 10_000;
const CLIENTS: usize = 6;
const USERS: usize = 20;
const CHOICES: [&str; 3] = ["vote:up", "vote:down", "vote:neither"];

/// The network changes at this interval: each node is isolated once, and all are connected in between.
const PHASES: usize = 6;

/// Votes, and checks that the node then shows exactly one choice of the user.
fn switch(agent: &ureq::Agent, url: &str, number: usize) {
    // Three requests in a row are those of one user, at three nodes, with different choices.
    let (user, kind) = (number / 3 % USERS, CHOICES[(number + number / 63) % 3]);
    let put = agent.put(format!("{url}/v1/posts/poll/likes/{user}?kind={kind}")).send_empty();
    assert_eq!(put.unwrap().status(), 200);
    let query = format!(r#"{{"posts":["poll"],"user":{user},"kind":"vote:"}}"#);
    let request = agent.post(format!("{url}/v1/query")).content_type("application/json");
    let feed = request.send(query).unwrap().body_mut().read_to_string().unwrap();
    let feed: serde_json::Value = serde_json::from_str(&feed).unwrap();
    let (post, kinds) = (&feed["posts"][0], feed["posts"][0]["kinds"].as_object().unwrap());
    assert_eq!(kinds.values().filter(|kind| kind["liked"] == true).count(), 1, "{feed}");
    assert!(post["likes"].as_u64().unwrap() <= USERS as u64, "{feed}");
}

#[test]
fn concurrent_switches_never_leave_two_choices() {
    // Both sides of each split take votes.
    let mut cluster = Cluster::start_with(3, &[FAULTS, ONE_COPY]);
    let (urls, next) = (cluster.urls(), AtomicUsize::new(0));
    let addresses = Vec::from_iter(cluster.nodes.iter().map(|node| node.address.clone()));
    for phase in 0..PHASES {
        let isolated = phase / 2;
        let others =
            addresses.iter().enumerate().filter(|&(node, _)| node != isolated && phase % 2 == 0);
        cluster.nodes[isolated].cut(&Vec::from_iter(others.map(|(_, address)| address.as_str())));
        let end = SWITCHES * (phase + 1) / PHASES;
        let take = |number| (number < end).then_some(number + 1);
        let client = || {
            let agent = agent(TIMEOUT);
            while let Ok(number) = next.try_update(Ordering::Relaxed, Ordering::Relaxed, take) {
                switch(&agent, &urls[number % 3], number);
            }
        };
        thread::scope(|scope| (0..CLIENTS).for_each(|_| _ = scope.spawn(client)));
    }
    let votes = wait_until("all nodes list the same votes", DETECTION_TIMEOUT, || {
        let list = |url| get(&format!("{url}/v1/posts/poll/likes?kind=vote:"));
        let lists = urls.iter().map(list).collect::<Result<Vec<_>, _>>()?;
        check(lists.iter().all(|list| *list == lists[0]), || format!("{lists:?}"))?;
        Ok(lists[0]["users"].as_array().unwrap().clone())
    });
    let users = BTreeSet::from_iter(votes.iter().map(ToString::to_string));
    assert_eq!((votes.len(), users.len()), (USERS, USERS));
}
