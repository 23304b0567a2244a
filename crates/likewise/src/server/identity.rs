//! The id and the role of this node, and the settings for visitors that the node tells its peers.

use std::net::SocketAddr;
use std::path::Path;
use std::time::Duration;

use likewise_access::{Access, AccessSettings};
use likewise_journal::placement::PLACEMENT_NAME;
use likewise_journal::recovery::Recovery;
use likewise_node::cluster::links::visitor_settings::VisitorSettings;
use likewise_node::node::Role;
use likewise_replica::cluster::member::{NodeId, Peer};
use likewise_replica::shards::moving::placement::Saved;
use likewise_replica::voters::VotersConfig;
use likewise_state::digest::Digest;
use likewise_state::state::State;

use super::error::StartError;
use crate::config::Config;

/// This node as a peer. Its id comes from its data folder: a new folder makes a new node, even with the same name and
/// address.
pub(super) fn me(
    config: &Config,
    recovery: Option<&Recovery>,
    state: &State,
    http: SocketAddr,
) -> Result<Peer, StartError> {
    let store = recovery.map_or_else(random, |recovery| Ok(recovery.store.0))?;
    // Gossip uses the id 0 for a node of which only the address is known.
    let id = u64::from_le_bytes(*store.first_chunk().expect("it has 16 bytes")).max(1);
    Ok(Peer {
        node: NodeId(id),
        name: recovery.map_or_else(|| config.name.clone(), |recovery| recovery.node.clone()),
        http: http.to_string(),
        incarnation: recovery.map_or(1, |recovery| recovery.incarnation),
        takes_contexts: config.traces.is_some(),
        shard: config.own_shard.shard.clone(),
        voters: config.voters.clone(),
        round_trip: Duration::ZERO,
        started_empty: state.root_digest() == Digest::default(),
        // The cluster fills this in for each hello.
        is_learner: false,
        copies: config.copies.clone(),
    })
}

/// The shard of this node with its saved placement, and its part in votes.
pub(super) fn role(
    config: &Config,
    recovery: Option<&Recovery>,
    voting: Option<VotersConfig>,
    state: &State,
) -> Result<Role, StartError> {
    let file = || config.data.as_deref().unwrap_or_else(|| Path::new(".")).join(PLACEMENT_NAME);
    let placement = recovery.and_then(|recovery| recovery.placement.as_deref());
    let saved = placement.map(|bytes| Saved::decode(bytes, state));
    let saved =
        saved.transpose().map_err(|source| StartError::Placement { file: file(), source })?;
    Ok(Role { shard: config.own_shard.clone(), placement: saved.map(Box::new), voting })
}

/// What the node tells its peers about visitors.
pub(super) fn visitor_settings(settings: &AccessSettings, access: &Access) -> VisitorSettings {
    let has_jwts = settings.jwks_file.is_some() || settings.jwks_url.is_some();
    // A node that takes only the tokens of back ends has no visitors.
    let has_visitors = settings.is_open() || has_jwts || access.needs_addresses();
    VisitorSettings { private_kinds: has_visitors.then(|| settings.visitors.private.digest()) }
}

pub(super) fn random() -> Result<[u8; 16], StartError> {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).map_err(StartError::Random)?;
    Ok(bytes)
}
