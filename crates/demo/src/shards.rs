//! The demo with shards: which node holds what.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use likewise_api::wording::counted;
use likewise_cli::client::metrics::samples;
use likewise_cli::error::ClientError;
use likewise_cli::output::print;

use crate::node::Node;
use crate::{Cluster, LAST_LINES, LIKES, Member, wait};

/// Nodes of each shard, unless the user says how many there are.
const NODES: u32 = 2;

/// How long a node may take to return its metrics.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);

/// The nodes of a cluster with this number of shards: a1, a2, b1 and so on.
pub(crate) fn members(shards: u32, nodes: Option<u32>) -> Result<Vec<Member>, ClientError> {
    let nodes = nodes.unwrap_or(NODES * shards);
    if nodes < shards {
        let few = format!("{shards} shards need at least {shards} nodes; use a larger --nodes");
        return Err(ClientError::file("run the demo")(io::Error::other(few)));
    }
    let names: Vec<String> = ('a'..).take(shards as usize).map(String::from).collect();
    let list = names.join(",");
    let members = names.iter().zip(0..).flat_map(|(shard, number)| {
        // The first shards have one more if the nodes can't be divided evenly.
        let count = nodes / shards + u32::from(number < nodes % shards);
        let role = ["--shards", &list, "--shard", shard].map(str::to_owned).to_vec();
        (1..=count).map(move |number| (format!("{shard}{number}"), role.clone()))
    });
    Ok(members.collect())
}

/// Waits until all nodes are ready, sends likes of many posts to one node, and shows how many of them each node holds.
pub(crate) fn show(cluster: &Cluster) -> Result<(), ClientError> {
    print("The nodes of a new shard wait 10 s for others that may hold its likes.\n\n")?;
    // A node that is in sync is ready, and can reach all shards.
    cluster.connect(|view| view.sync == "in-sync")?;
    let (first, last) = (&cluster.nodes[0], &cluster.nodes[cluster.nodes.len() - 1]);
    for post in 0..LIKES {
        first.client.put(&format!("/v1/posts/post-{post}/likes/ann"))?;
    }
    let mut held = Vec::new();
    wait(|| {
        let likes = cluster.nodes.iter().map(|node| Ok((node.name(), likes_on(node)?)));
        held = likes.collect::<Result<_, ClientError>>()?;
        let by_shard: BTreeMap<_, _> =
            held.iter().map(|&(name, likes)| (&name[..1], likes)).collect();
        let are_equal = held.iter().all(|(name, likes)| by_shard[&name[..1]] == *likes);
        Ok(are_equal && by_shard.values().sum::<u64>() == LIKES)
    })?;
    print(format!(
        "\nSent {LIKES} likes of different posts to {}. Each shard holds a part of them, on all its nodes:\n\n",
        first.name()
    ))?;
    for (name, likes) in held {
        print(format!("  {name}  {}\n", counted(likes, "like")))?;
    }
    let (url, last) = (first.client.url(), last.client.url());
    print(format!(
        "\nTry it: any node takes any request. If all nodes of a shard leave, its posts and lists of all posts \
         are unavailable.\n\n  \
         curl -X PUT {url}/v1/posts/hello/likes/you\n  curl {last}/v1/posts/hello\n  \
         likewise leave --url {last}\n  likewise members --url {url}\n\n{LAST_LINES}"
    ))
}

/// The number of likes that a node holds itself.
fn likes_on(node: &Node) -> Result<u64, ClientError> {
    let metrics = node.client.within(ANSWER_TIMEOUT, "/metrics")?;
    let likes = samples(&metrics).find(|(sample, _)| sample.metric == "likewise_likes");
    Ok(likes.map_or(0, |(_, likes)| likes as u64))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_shard_has_nodes() {
        let names = |shards, nodes| {
            let members = members(shards, nodes).unwrap();
            members.into_iter().map(|(name, _)| name).collect::<Vec<_>>().join(" ")
        };
        assert_eq!(names(2, None), "a1 a2 b1 b2");
        assert_eq!(names(3, Some(4)), "a1 a2 b1 c1");
        let (_, role) = members(2, None).unwrap().remove(2);
        assert_eq!(role, ["--shards", "a,b", "--shard", "b"]);
        let error = members(4, Some(3)).unwrap_err().to_string();
        assert!(error.contains("4 shards need at least 4 nodes"), "{error}");
    }
}
