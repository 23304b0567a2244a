//! The commands of the playground: cut and heal links between nodes; pause, resume, kill and restart their processes.
//! Nothing is simulated.

use std::collections::BTreeSet;
use std::io;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use parking_lot::Mutex;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::STOPPING;
use crate::node::{Condition, Node};
use crate::observation::{Repair, observe, reset_cost};

/// A link: the indexes of its two nodes, the smaller one first.
type Pair = (usize, usize);

/// The nodes and the cut links.
pub(crate) struct Playground {
    nodes: Vec<Arc<Node>>,
    cuts: Mutex<BTreeSet<Pair>>,
    /// Allows one command at a time.
    lock: Arc<tokio::sync::Mutex<()>>,
    repair: Mutex<Repair>,
}

/// A command: the last segment of the path, with the body.
#[derive(Debug)]
pub(crate) enum Action {
    Cut(Links),
    Heal(Links),
    Pause(NamedNode),
    Resume(NamedNode),
    Kill(NamedNode),
    Restart(NamedNode),
}

/// The links of a command.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "lowercase", deny_unknown_fields)]
pub(crate) enum Links {
    /// These links, by the names of their nodes.
    Links(Vec<(String, String)>),
    /// All links.
    All(bool),
}

/// The node of a command.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct NamedNode {
    node: String,
}

/// Why a command failed.
#[derive(Debug)]
pub(crate) enum Refused {
    /// The node does not exist.
    Unknown(String),
    /// Both ends of the link are the same node.
    OneNode(String),
    /// The command is not possible in this condition of the node.
    Condition(String, Condition),
    /// An error while running the command.
    Failed(String),
}

impl Action {
    /// Parses a command. `None` if there is no command with this name.
    pub(crate) fn read(name: &str, body: &[u8]) -> Option<serde_json::Result<Self>> {
        Some(match name {
            "cut" => serde_json::from_slice(body).map(Self::Cut),
            "heal" => serde_json::from_slice(body).map(Self::Heal),
            "pause" => serde_json::from_slice(body).map(Self::Pause),
            "resume" => serde_json::from_slice(body).map(Self::Resume),
            "kill" => serde_json::from_slice(body).map(Self::Kill),
            "restart" => serde_json::from_slice(body).map(Self::Restart),
            _ => return None,
        })
    }
}

impl Playground {
    pub(crate) fn new(nodes: Vec<Arc<Node>>) -> Self {
        let repair = Mutex::new(Repair::new(nodes.len(), Instant::now()));
        Self { nodes, cuts: Mutex::default(), lock: Arc::default(), repair }
    }

    /// The node of that name.
    pub(crate) fn node(&self, name: &str) -> Result<&Node, Refused> {
        self.index(name).map(|index| &*self.nodes[index])
    }

    /// Runs a command. It completes even if the client disconnects.
    pub(crate) async fn act(self: Arc<Self>, action: Action) -> Result<(), Refused> {
        let guard = self.lock.clone().lock_owned().await;
        if let Action::Heal(_) | Action::Resume(_) | Action::Restart(_) = action {
            reset_cost(&self.repair, &self.nodes).await;
        }
        let done = tokio::task::spawn_blocking(move || {
            let _guard = guard;
            self.run(action)
        });
        done.await.unwrap_or_else(|panic| std::panic::resume_unwind(panic.into_panic()))
    }

    /// The state of all nodes and links, with the likes of `post` on each node.
    pub(crate) async fn state(&self, post: &str, kind: &str) -> Value {
        let Self { nodes, cuts, repair, .. } = self;
        let (nodes_now, repair) = observe(repair, nodes, post, kind).await;
        let cuts = cuts.lock().clone();
        let link = |(a, b): Pair| {
            let state = if cuts.contains(&(a, b)) { "cut" } else { "up" };
            json!({ "between": [nodes[a].name(), nodes[b].name()], "state": state })
        };
        let links: Vec<Value> = pairs(nodes.len()).map(link).collect();
        json!({ "post": post, "kind": kind, "nodes": nodes_now, "links": links, "repair": repair })
    }

    fn run(&self, action: Action) -> Result<(), Refused> {
        if STOPPING.load(Ordering::Relaxed) {
            return Err(Refused::Failed("the demo is stopping".to_owned()));
        }
        match action {
            Action::Cut(links) => self.cut(links, true),
            Action::Heal(links) => self.cut(links, false),
            Action::Pause(target) => {
                let node = self.running_or_paused(&target.node)?;
                node.pause().map_err(failed(node))
            }
            Action::Resume(target) => {
                let node = self.running_or_paused(&target.node)?;
                node.resume(&self.cut_from(node)).map_err(failed(node))
            }
            Action::Kill(target) => {
                self.node(&target.node)?.kill();
                Ok(())
            }
            Action::Restart(target) => {
                let node = self.node(&target.node)?;
                let others = self.nodes.iter().filter(|other| other.name() != node.name());
                let joins: Vec<String> = others.map(|other| other.address.clone()).collect();
                let started = node.restart(&joins, &self.cut_from(node));
                started.map_err(|error| Refused::Failed(error.to_string()))
            }
        }
    }

    /// The node of that name. Fails if it is neither running nor paused.
    fn running_or_paused(&self, name: &str) -> Result<&Node, Refused> {
        let node = self.node(name)?;
        match node.condition() {
            Condition::Running | Condition::Paused => Ok(node),
            condition => Err(Refused::Condition(name.to_owned(), condition)),
        }
    }

    fn index(&self, name: &str) -> Result<usize, Refused> {
        let index = self.nodes.iter().position(|node| node.name() == name);
        index.ok_or_else(|| Refused::Unknown(name.chars().take(100).collect()))
    }

    /// Cuts or heals links, and sends the change to all nodes, even if one of them fails.
    fn cut(&self, links: Links, is_cut: bool) -> Result<(), Refused> {
        let wanted: Vec<Pair> = match links {
            Links::All(true) => pairs(self.nodes.len()).collect(),
            Links::All(false) => Vec::new(),
            Links::Links(names) => {
                let pair = |(one, other): &(String, String)| {
                    let (a, b) = (self.index(one)?, self.index(other)?);
                    if a == b {
                        return Err(Refused::OneNode(one.clone()));
                    }
                    Ok((a.min(b), a.max(b)))
                };
                names.iter().map(pair).collect::<Result<_, _>>()?
            }
        };
        if is_cut {
            self.cuts.lock().extend(wanted);
        } else {
            self.cuts.lock().retain(|pair| !wanted.contains(pair));
        }
        let apply = |node: &Arc<Node>| node.cut_off(&self.cut_from(node)).map_err(failed(node));
        let results: Vec<Result<(), Refused>> = self.nodes.iter().map(apply).collect();
        results.into_iter().collect()
    }

    /// The addresses of the nodes that `node` has no link to.
    fn cut_from(&self, node: &Node) -> BTreeSet<String> {
        let cuts = self.cuts.lock();
        let other = |&(a, b): &Pair| {
            let (a, b) = (&self.nodes[a], &self.nodes[b]);
            if a.name() == node.name() {
                Some(b.address.clone())
            } else {
                (b.name() == node.name()).then(|| a.address.clone())
            }
        };
        cuts.iter().filter_map(other).collect()
    }
}

fn failed(node: &Node) -> impl FnOnce(io::Error) -> Refused {
    move |error| Refused::Failed(format!("{}: {error}", node.name()))
}

/// All links between this many nodes.
fn pairs(count: usize) -> impl Iterator<Item = Pair> {
    (0..count).flat_map(move |a| (a + 1..count).map(move |b| (a, b)))
}
