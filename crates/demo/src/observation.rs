//! Collects the state of the nodes for the playground, and the cost of repair since the last heal.

use std::sync::Arc;
use std::time::{Duration, Instant};

use likewise_api::cluster::{ClusterAnswer, MemberAnswer};
use likewise_api::posts::{LikersAnswer, PostAnswer};
use likewise_cli::client::answer::Answer;
use likewise_cli::client::encoded;
use likewise_cli::client::metrics::samples;
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use crate::node::{Condition, Node};

/// How long a node may take to answer. After that its state is unknown.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(1);

/// The users of each node who are shown.
const NEWEST_MAX: usize = 32;

/// The traffic of repair, from the counters of one node or as the sum of all nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
struct Cost {
    /// When the node started. It changes with each restart.
    start: f64,
    bytes: u64,
    entries: u64,
}

/// The cost of repair since the last heal.
pub(crate) struct Repair {
    /// The last counters of each node.
    last: Vec<Cost>,
    /// The sum over all nodes, across restarts.
    total: Cost,
    /// The sum at the last heal, and its time.
    start: Cost,
    since: Instant,
    /// The cost and the time until all running nodes were in sync.
    settled: Option<(Cost, Duration)>,
}

/// The state of one node.
#[derive(Default)]
struct NodeState {
    likes: Option<u64>,
    /// The users who liked the post last, newest first.
    newest: Vec<String>,
    digest: Option<String>,
    sees: Option<usize>,
}

/// Resets the cost of repair, before a heal.
pub(crate) async fn reset_cost(repair: &Mutex<Repair>, nodes: &[Arc<Node>]) {
    update_cost(repair, nodes).await;
    repair.lock().begin(Instant::now());
}

/// The state of all nodes, and the cost of repair.
pub(crate) async fn observe(
    repair: &Mutex<Repair>,
    nodes: &[Arc<Node>],
    post: &str,
    kind: &str,
) -> (Vec<Value>, Value) {
    let began = Instant::now();
    let (post, kind) = (encoded(post), encoded(kind));
    let paths = [
        format!("/v1/posts/{post}?kind={kind}"),
        format!("/v1/posts/{post}/likes?kind={kind}&order=newest&limit={NEWEST_MAX}"),
    ];
    let mut conditions: Vec<_> =
        nodes.iter().map(|node| (node.condition(), NodeState::default())).collect();
    let ask = |node| state_of(node, paths.clone());
    for (index, state) in ask_running(nodes, ask).await {
        conditions[index].1 = state;
    }
    // After the states, so that the counters include the repair that led to these states.
    update_cost(repair, nodes).await;
    let running = conditions.iter().filter(|(condition, _)| *condition == Condition::Running);
    let mut digests: Vec<_> = running.map(|(_, state)| state.digest.as_ref()).collect();
    digests.dedup();
    let is_starting = conditions.iter().any(|(condition, _)| *condition == Condition::Starting);
    let is_equal = matches!(digests[..], [Some(_)]) && !is_starting;
    let repair = repair.lock().report(is_equal, began, Instant::now());
    let shown = nodes.iter().zip(conditions).map(|(node, (condition, state))| {
        json!({
            "name": node.name(), "state": condition, "url": format!("nodes/{}/", node.name()),
            "http": node.client.url(), "cluster": node.address, "likes": state.likes,
            "newest": state.newest, "digest": state.digest, "sees": state.sees,
        })
    });
    (shown.collect(), repair)
}

/// Reads the counters of all running nodes.
async fn update_cost(repair: &Mutex<Repair>, nodes: &[Arc<Node>]) {
    let ask = |node| async move { ask(node, "/metrics").await.as_deref().map(read_cost) };
    for (index, cost) in ask_running(nodes, ask).await {
        if let Some(cost) = cost {
            repair.lock().add(index, cost);
        }
    }
}

impl Repair {
    pub(crate) fn new(nodes: usize, now: Instant) -> Self {
        let (total, start) = Default::default();
        Self { last: vec![Cost::default(); nodes], total, start, since: now, settled: None }
    }

    /// Adds the current counters of a node, which start at 0 after each restart.
    fn add(&mut self, index: usize, cost: Cost) {
        let before = self.last[index];
        let is_same_process = cost.start == before.start;
        // An outdated answer: a newer one has already been counted.
        if cost.start < before.start || is_same_process && cost.bytes < before.bytes {
            return;
        }
        let before = if is_same_process { before } else { Cost::default() };
        self.total.bytes += cost.bytes.saturating_sub(before.bytes);
        self.total.entries += cost.entries.saturating_sub(before.entries);
        self.last[index] = cost;
    }

    fn begin(&mut self, now: Instant) {
        (self.start, self.since, self.settled) = (self.total, now, None);
    }

    /// The cost as JSON. It stays fixed once all nodes are in sync, because later traffic is only the regular check
    /// that they still are.
    fn report(&mut self, is_equal: bool, began: Instant, now: Instant) -> Value {
        let cost = Cost {
            start: 0.0,
            bytes: self.total.bytes - self.start.bytes,
            entries: self.total.entries - self.start.entries,
        };
        let took = now.saturating_duration_since(self.since);
        // A state from before the heal does not count.
        if is_equal && began >= self.since && self.settled.is_none() {
            self.settled = Some((cost, took));
        }
        let (cost, settled) = match self.settled {
            Some((cost, took)) => (cost, Some(took.as_millis() as u64)),
            None => (cost, None),
        };
        json!({ "bytes": cost.bytes, "entries": cost.entries, "equal_after_ms": settled })
    }
}

/// Asks all running nodes concurrently, and returns their answers with their indexes.
async fn ask_running<T, F>(nodes: &[Arc<Node>], ask: impl Fn(Arc<Node>) -> F) -> Vec<(usize, T)>
where
    T: Send + 'static,
    F: Future<Output = T> + Send + 'static,
{
    let mut requests = JoinSet::new();
    for (index, node) in nodes.iter().enumerate() {
        if node.condition() == Condition::Running {
            let answer = ask(node.clone());
            requests.spawn(async move { (index, answer.await) });
        }
    }
    requests.join_all().await
}

/// The state of a node. The paths are those of the post and of its newest likes.
async fn state_of(node: Arc<Node>, [post, newest]: [String; 2]) -> NodeState {
    let read = async |path: &str| {
        let text = ask(Arc::clone(&node), path).await?;
        Answer::parse(node.client.url(), text).ok()
    };
    let (post, newest, cluster) = tokio::join!(read(&post), read(&newest), read("/v1/cluster"));
    let post: Option<PostAnswer<'_>> = post.as_ref().and_then(|answer| answer.read().ok());
    let newest: Option<LikersAnswer> = newest.and_then(|answer| answer.read().ok());
    let cluster: Option<ClusterAnswer<'_>> = cluster.as_ref().and_then(|answer| answer.read().ok());
    let is_alive = |member: &&MemberAnswer<'_>| member.state == "alive";
    NodeState {
        likes: post.map(|post| post.likes),
        newest: newest.map(|page| page.users).unwrap_or_default(),
        sees: cluster.as_ref().map(|cluster| cluster.members.iter().filter(is_alive).count()),
        digest: cluster.map(|cluster| cluster.digest),
    }
}

/// The text of an answer, if it arrives in time.
async fn ask(node: Arc<Node>, path: &str) -> Option<String> {
    let path = path.to_owned();
    let request = move || node.client.within(ANSWER_TIMEOUT, &path).ok();
    tokio::task::spawn_blocking(request).await.ok()?
}

fn read_cost(metrics: &str) -> Cost {
    let mut cost = Cost::default();
    for (sample, value) in samples(metrics) {
        match sample.metric.as_str() {
            "likewise_start_time_seconds" => cost.start = value,
            "likewise_repair_bytes_total" => cost.bytes += value as u64,
            "likewise_repair_entries_total" => cost.entries += value as u64,
            _ => {}
        }
    }
    cost
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn cost(start: f64, bytes: u64, entries: u64) -> Cost {
        Cost { start, bytes, entries }
    }

    #[test]
    fn the_cost_of_repair_counts_from_the_heal_until_all_nodes_are_in_sync() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut repair = Repair::new(2, start);
        repair.add(0, cost(1.0, 100, 1));
        repair.add(1, cost(1.0, 50, 0));
        repair.begin(at(1));
        assert_eq!(repair.report(false, at(1), at(1))["bytes"], 0);
        repair.add(0, cost(1.0, 130, 3));
        // The second node has restarted.
        repair.add(1, cost(2.0, 7, 1));
        // Outdated answers.
        repair.add(0, cost(1.0, 110, 1));
        repair.add(1, cost(1.0, 60, 0));
        let report = repair.report(true, at(0), at(2));
        assert_eq!(report, json!({ "bytes": 37, "entries": 3, "equal_after_ms": null }));
        repair.add(1, cost(2.0, 8, 1));
        assert_eq!(repair.report(true, at(3), at(3))["equal_after_ms"], 2_000);
        repair.add(1, cost(2.0, 80, 1));
        let report = repair.report(true, at(9), at(9));
        assert_eq!(report, json!({ "bytes": 38, "entries": 3, "equal_after_ms": 2_000 }));
    }

    #[test]
    fn counters_are_read_from_the_metrics() {
        let text = "# TYPE likewise_repair_bytes counter\nlikewise_repair_bytes_total 12\n\
                    likewise_repair_bytes_totals 5\nlikewise_repair_entries_total 3\n\
                    likewise_start_time_seconds 1.5\n";
        assert_eq!(read_cost(text), cost(1.5, 12, 3));
    }
}
