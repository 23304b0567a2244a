//! A network of namespaces, one for each node, that can be partitioned.
//!
//! ```text
//!   hub:  whole (bridge)   isolated (bridge) manage (bridge, for the test's requests)
//!          |  |  |          |  |              |  |  |  |  |
//!         n0 n1 n2         n3 n4             n0 n1 n2 n3 n4
//! ```
//! [`Network::cut`] moves nodes from the bridge `whole` to the bridge `isolated`. Nodes on the same bridge can still
//! reach each other.

use std::fs::File;
use std::os::fd::AsFd;
use std::process::{Command, Output, Stdio};
use std::sync::atomic::{AtomicU32, Ordering};

use rustix::thread::{LinkNameSpaceType, move_into_link_name_space};

/// The number of networks that this process has created. It is part of their names.
static NETWORKS: AtomicU32 = AtomicU32::new(0);

/// A network of several namespaces. Dropping it removes them.
pub(crate) struct Network {
    /// The namespace with the bridges.
    hub: String,
    /// The namespaces of the nodes.
    pub(crate) namespaces: Vec<String>,
}

/// The links of a node that a firewall blocks.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Way {
    /// Those that its peers open.
    Inbound,
    /// Those that it opens.
    Outbound,
}

/// Checks whether this process can create such a network.
pub(crate) fn is_possible() -> Result<(), String> {
    let network = NETWORKS.fetch_add(1, Ordering::Relaxed);
    let probe = format!("likewise-{}-{network}-probe", std::process::id());
    let steps = [
        &["netns", "add", &probe][..],
        &["-n", &probe, "link", "add", "whole", "type", "bridge"],
        &["-n", &probe, "link", "add", "cluster0", "type", "veth", "peer", "name", "cluster"],
    ];
    let done = steps.iter().try_for_each(|step| {
        let output = run(step)?;
        let message = String::from_utf8_lossy(&output.stderr);
        if output.status.success() { Ok(()) } else { Err(message.trim().to_owned()) }
    });
    let _ = run(&["netns", "delete", &probe]);
    done
}

impl Network {
    /// Creates a network for `size` nodes, and moves the calling thread into the namespace with the bridges. Processes
    /// that the thread starts later are in this namespace too.
    pub(crate) fn new(size: usize) -> Self {
        let network = NETWORKS.fetch_add(1, Ordering::Relaxed);
        let prefix = format!("likewise-{}-{network}", std::process::id());
        let namespaces = (0..size).map(|number| format!("{prefix}-{number}")).collect();
        let this = Self { hub: format!("{prefix}-hub"), namespaces };
        ip(&["netns", "add", &this.hub]);
        for bridge in ["whole", "isolated", "manage"] {
            this.in_hub(&["link", "add", bridge, "type", "bridge"]);
            this.in_hub(&["link", "set", bridge, "up"]);
        }
        this.in_hub(&["address", "add", "10.0.1.254/24", "dev", "manage"]);
        for (number, namespace) in this.namespaces.iter().enumerate() {
            ip(&["netns", "add", namespace]);
            ip(&["-n", namespace, "link", "set", "lo", "up"]);
            this.connect("whole", "cluster", number, &Self::cluster_ip(number));
            this.connect("manage", "manage", number, &Self::http_ip(number));
        }
        let hub = File::open(format!("/run/netns/{}", this.hub)).unwrap();
        move_into_link_name_space(hub.as_fd(), Some(LinkNameSpaceType::Network)).unwrap();
        this
    }

    /// The address of a node in the cluster.
    pub(crate) fn cluster_ip(number: usize) -> String {
        format!("10.0.0.{}", number + 1)
    }

    /// The address of a node for clients, which a cut does not affect.
    pub(crate) fn http_ip(number: usize) -> String {
        format!("10.0.1.{}", number + 1)
    }

    /// Separates these nodes from the others, but not from each other.
    pub(crate) fn cut(&self, numbers: &[usize]) {
        for number in numbers {
            self.in_hub(&["link", "set", &format!("cluster{number}"), "master", "isolated"]);
        }
    }

    /// Drops all UDP packets that a node sends, like a firewall that allows only TCP.
    pub(crate) fn block_udp(&self, number: usize) {
        let namespace = &self.namespaces[number];
        ip(&["-n", namespace, "rule", "add", "pref", "1", "ipproto", "udp", "blackhole"]);
    }

    /// Blocks some links of a node, or ends that. Gossip and the other links go on.
    pub(crate) fn set_firewall(&self, number: usize, way: Way, is_blocked: bool) {
        let port = match way {
            Way::Inbound => "sport",
            Way::Outbound => "dport",
        };
        let change = if is_blocked { "add" } else { "delete" };
        let rule = ["pref", "2", "ipproto", "tcp", port, "9293", "blackhole"];
        ip(&[&["-n", &self.namespaces[number], "rule", change], &rule[..]].concat());
    }

    /// Limits the rate at which a node sends to its peers. `rate` has the form of `tc`, such as `400kbit`.
    pub(crate) fn limit_rate(&self, number: usize, rate: &str) {
        let command =
            format!("tc qdisc add dev cluster root tbf rate {rate} burst 4kb latency 10s");
        let words = Vec::from_iter(command.split(' '));
        ip(&[&["netns", "exec", &self.namespaces[number]], &words[..]].concat());
    }

    /// Removes every cut.
    pub(crate) fn heal(&self) {
        for number in 0..self.namespaces.len() {
            self.in_hub(&["link", "set", &format!("cluster{number}"), "master", "whole"]);
        }
    }

    /// Connects a node to a bridge. `name` is the name of the interface in the node's namespace.
    fn connect(&self, bridge: &str, name: &str, number: usize, address: &str) {
        let port = format!("{name}{number}");
        let namespace = &self.namespaces[number];
        let there = ["peer", "name", name, "netns", namespace];
        self.in_hub(&[&["link", "add", &port, "type", "veth"], &there[..]].concat());
        self.in_hub(&["link", "set", &port, "master", bridge, "up"]);
        ip(&["-n", namespace, "address", "add", &format!("{address}/24"), "dev", name]);
        ip(&["-n", namespace, "link", "set", name, "up"]);
    }

    fn in_hub(&self, arguments: &[&str]) {
        ip(&[&["-n", &self.hub], arguments].concat());
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        // If creating the network failed, some of them do not exist.
        for namespace in self.namespaces.iter().chain([&self.hub]) {
            let _ = run(&["netns", "delete", namespace]);
        }
    }
}

fn run(arguments: &[&str]) -> Result<Output, String> {
    let output = Command::new("ip").args(arguments).stdin(Stdio::null()).output();
    output.map_err(|error| format!("`ip`: {error}"))
}

fn ip(arguments: &[&str]) {
    let output = run(arguments).unwrap();
    assert!(output.status.success(), "ip {arguments:?}: {output:?}");
}
