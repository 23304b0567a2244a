//! Network faults on purpose: the demo and the tests cut this node off from some of its peers.
//!
//! Only a node that was started with a hidden flag has [`Faults`]. No route, setting or variable leads to them. The
//! parent process writes commands to the standard input of the node, one in each line. A command lists the cluster
//! addresses of all peers that are cut off from now on. The node logs its number once it is applied:
//!
//! ```text
//! {"number": 7, "cut": ["127.0.0.1:9301", "127.0.0.1:9302"]}
//! ```
//!
//! A fault looks like lost packets, and closes nothing. Gossip is dropped in both directions. Links carry no data and
//! end only by their own timeouts. If a link outlives the fault, it continues with the bytes that were held back.

use std::collections::BTreeSet;
use std::future::pending;
use std::io::{self, BufRead, Read};
use std::net::SocketAddr;
use std::sync::Arc;

use likewise_replica::cluster::member::NodeId;
use serde::Deserialize;
use tokio::sync::watch;

use crate::cluster::Shared;

/// Bytes of a command. A longer line ends the reading, because it can't be one.
const LINE_BYTES_MAX: u64 = 64 << 10;

/// The log message for an applied command. The demo waits for it.
pub const FAULTS_APPLIED: &str = "network faults applied";

type Addresses = BTreeSet<SocketAddr>;

/// A command: one line of standard input.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Command {
    number: u64,
    cut: Addresses,
}

/// The peers that this node is cut off from. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Faults(watch::Receiver<Addresses>);

/// Sets the [`Faults`] of a node.
#[derive(Debug)]
pub struct FaultControl(watch::Sender<Addresses>);

impl FaultControl {
    /// Applies the commands from `input` until it ends.
    ///
    /// # Errors
    /// If it can't be read, or if a line is too long.
    pub fn follow(&self, mut input: impl BufRead) -> io::Result<()> {
        let mut line = String::new();
        loop {
            line.clear();
            let mut bounded = input.by_ref().take(LINE_BYTES_MAX);
            if bounded.read_line(&mut line)? == 0 {
                return Ok(());
            }
            if !line.ends_with('\n') && line.len() as u64 == LINE_BYTES_MAX {
                let why = format!("a command is longer than {LINE_BYTES_MAX} bytes");
                return Err(io::Error::new(io::ErrorKind::InvalidData, why));
            }
            match serde_json::from_str::<Command>(&line) {
                Ok(Command { number, cut }) => {
                    self.0.send_replace(cut);
                    tracing::info!(number, "{FAULTS_APPLIED}");
                }
                Err(error) => tracing::warn!(%error, "invalid command for network faults"),
            }
        }
    }
}

impl Faults {
    /// No faults yet, and the control that sets them.
    #[must_use]
    pub fn new() -> (FaultControl, Self) {
        let (control, faults) = watch::channel(Addresses::new());
        (FaultControl(control), Self(faults))
    }

    /// Whether this node is cut off from `address`.
    pub(crate) fn is_cut(&self, address: SocketAddr) -> bool {
        self.0.borrow().contains(&address)
    }

    /// Waits until this node is not cut off from `address`.
    pub(crate) async fn restored(&self, address: SocketAddr) {
        wait(&mut self.0.clone(), |cut| !cut.contains(&address)).await;
    }
}

/// Waits until the faults are as `wanted`. If the control is gone, they never change, and this waits forever.
async fn wait(cut: &mut watch::Receiver<Addresses>, wanted: impl Fn(&Addresses) -> bool) {
    let has_ended = cut.wait_for(|cut| wanted(cut)).await.is_err();
    if has_ended {
        pending().await
    }
}

/// The faults between this node and one peer, for a link. The peer is given by its id, because an incoming link comes
/// from an arbitrary port.
#[derive(Clone)]
pub(crate) struct PeerFaults {
    cut: watch::Receiver<Addresses>,
    shared: Arc<Shared>,
    peer: NodeId,
}

impl PeerFaults {
    /// The faults between this node and `peer`; `None` if faults can't be injected.
    pub(crate) fn new(shared: &Arc<Shared>, peer: NodeId) -> Option<Self> {
        let Faults(cut) = shared.faults.clone()?;
        Some(Self { cut, shared: shared.clone(), peer })
    }

    /// Waits until data can pass.
    pub(crate) async fn restored(&mut self) {
        self.until(false).await;
    }

    /// Waits until no data can pass.
    pub(crate) async fn cut(&mut self) {
        self.until(true).await;
    }

    async fn until(&mut self, is_cut: bool) {
        let Self { cut, shared, peer } = self;
        let has_peer =
            |cut: &Addresses| shared.address_of(*peer).is_some_and(|at| cut.contains(&at));
        wait(cut, |cut| has_peer(cut) == is_cut).await;
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use tokio::time::timeout;

    use super::*;

    fn address(port: u16) -> SocketAddr {
        ([127, 0, 0, 1], port).into()
    }

    #[test]
    fn each_command_replaces_the_faults_before_it() {
        let (control, faults) = Faults::new();
        assert!(!faults.is_cut(address(1)));
        let follow = |lines: &str| control.follow(lines.as_bytes());
        follow("{\"number\":1,\"cut\":[\"127.0.0.1:1\",\"127.0.0.1:2\"]}\n").unwrap();
        assert!(
            faults.is_cut(address(1)) && faults.is_cut(address(2)) && !faults.is_cut(address(3))
        );
        follow("{\"number\":2,\"cut\":[\"127.0.0.1:2\"]}").unwrap();
        assert!(!faults.is_cut(address(1)) && faults.is_cut(address(2)));
    }

    #[test]
    fn an_invalid_command_changes_nothing() {
        let (control, faults) = Faults::new();
        let follow = |lines: &str| control.follow(lines.as_bytes());
        follow("{\"number\":1,\"cut\":[\"127.0.0.1:1\"]}\n").unwrap();
        for line in ["", "cut\n", "{\"cut\":[]}\n", "{\"number\":2,\"cut\":[\"localhost:1\"]}\n"] {
            follow(line).unwrap();
            assert!(faults.is_cut(address(1)), "{line}");
        }
        let long = " ".repeat(LINE_BYTES_MAX as usize);
        assert!(follow(&long).is_err());
        follow(&format!("{}\n{{\"number\":3,\"cut\":[]}}\n", &long[2..])).unwrap();
        assert!(!faults.is_cut(address(1)));
    }

    #[tokio::test]
    async fn waiting_ends_when_the_fault_is_removed() {
        let (control, faults) = Faults::new();
        faults.restored(address(1)).await;
        control.0.send_replace([address(1)].into());
        let moment = Duration::from_millis(20);
        assert!(timeout(moment, faults.restored(address(1))).await.is_err());
        faults.restored(address(2)).await;
        let waiting = tokio::spawn({
            let faults = faults.clone();
            async move { faults.restored(address(1)).await }
        });
        control.0.send_replace(Addresses::new());
        waiting.await.unwrap();
        control.0.send_replace([address(1)].into());
        drop(control);
        assert!(timeout(moment, faults.restored(address(1))).await.is_err());
    }
}
