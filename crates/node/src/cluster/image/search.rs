//! A newcomer asks all its seeds for an image at once, and takes the first offer.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use likewise_replica::cluster::member::Peer;
use likewise_replica::cluster::shard::OwnShard;
use tokio::net::{TcpStream, lookup_host};
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::message::Message;
use crate::cluster::Sockets;
use crate::cluster::faults::Faults;
use crate::cluster::gossip::seeds::canonical;
use crate::cluster::keys::secret::Secret;
use crate::cluster::links::handshake::{self, SecureChannel, Versions};
use crate::cluster::links::hello::Hello;
use crate::cluster::links::metadata::NodeMetadata;

/// How long a node looks for a donor before it starts empty. That is enough for two handshakes between continents. Only a
/// seed that neither answers nor refuses takes so long.
const SEARCH_TIME: Duration = Duration::from_secs(3);

/// The addresses that a newcomer asks. Further ones are left out.
const ADDRESSES_MAX: usize = 64;

/// An empty node that is about to join a cluster.
pub struct Newcomer {
    /// The node, as it introduces itself.
    pub me: Peer,
    /// The address at which its peers will reach it.
    pub address: SocketAddr,
    /// Its shard.
    pub own_shard: OwnShard,
    /// The cluster secret.
    pub secret: Arc<Secret>,
    /// The protocol versions that it speaks.
    pub versions: Versions,
    /// Injected network faults, for the demo and the tests.
    pub faults: Option<Faults>,
}

/// A node that is ready to send its image.
pub struct ImageOffer {
    /// The name of that node.
    pub donor: String,
    /// The memory that it uses.
    pub(super) memory_bytes: u64,
    pub(super) own_address: SocketAddr,
    pub(super) channel: SecureChannel<TcpStream>,
}

/// What a look-up or a question has found.
enum Found {
    Addresses(Vec<SocketAddr>),
    Offer(Box<ImageOffer>),
}

impl Newcomer {
    /// The first offer of the seeds, or of the nodes that they name. Failures are not reported here, because gossip and
    /// links meet the same ones a moment later.
    pub async fn find_donor(self, seeds: &[String], sockets: &Sockets) -> Option<ImageOffer> {
        // The nodes of a new cluster start together and ask each other. None may wait for another one, or for itself.
        let hang_up_on_others = async {
            while sockets.tcp.accept().await.is_ok() {}
            std::future::pending().await
        };
        tokio::select! {
            offer = timeout(SEARCH_TIME, Arc::new(self).search(seeds)) => offer.ok().flatten(),
            never = hang_up_on_others => never,
        }
    }

    async fn search(self: Arc<Self>, seeds: &[String]) -> Option<ImageOffer> {
        let (mut tasks, mut asked) = (JoinSet::new(), BTreeSet::new());
        for seed in seeds.iter().cloned() {
            tasks.spawn(async { Some(Found::Addresses(lookup_host(seed).await.ok()?.collect())) });
        }
        while let Some(found) = tasks.join_next().await {
            match found.ok().flatten() {
                Some(Found::Offer(offer)) => return Some(*offer),
                Some(Found::Addresses(addresses)) => {
                    for address in addresses.into_iter().map(canonical) {
                        if asked.len() < ADDRESSES_MAX && asked.insert(address) {
                            tasks.spawn(self.clone().ask(address));
                        }
                    }
                }
                None => {}
            }
        }
        None
    }

    async fn ask(self: Arc<Self>, address: SocketAddr) -> Option<Found> {
        if self.faults.as_ref().is_some_and(|faults| faults.is_cut(address)) {
            return None;
        }
        let stream = TcpStream::connect(address).await.ok()?;
        stream.set_nodelay(true).ok()?;
        let key = self.secret.digest_key();
        let metadata = NodeMetadata { wants_image: true, ..NodeMetadata::default() };
        let hello = Hello::new(&self.me, metadata, &key, &self.own_shard).encode();
        let mut channel =
            handshake::open(stream, &self.secret, &hello, self.versions).await.ok()?;
        let (donor, _) = Hello::read(&channel.hello, &key, &self.own_shard).ok()?;
        match Message::decode(&channel.reader.next().await.ok()??).ok()? {
            Message::Offer { memory_bytes } if donor.shard == self.me.shard => {
                let own_address = self.address;
                let offer = ImageOffer { donor: donor.name, memory_bytes, own_address, channel };
                Some(Found::Offer(Box::new(offer)))
            }
            Message::Refusal(addresses) => Some(Found::Addresses(addresses)),
            _ => None,
        }
    }
}
