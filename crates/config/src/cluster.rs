//! Validates the settings for the cluster.

use std::net::SocketAddr;

use likewise_node::cluster::links::handshake::Versions;
use likewise_replica::limits::{JOIN_TIMEOUT, PEERS_MAX};

use crate::error::{ConfigError, invalid};
use crate::settings::Settings;
use crate::{ClusterConfig, address, with_port};

/// The remedy for a setting that works only in a cluster.
pub(super) const SET_CLUSTER: &str =
    "set cluster too, as in --cluster 10.0.0.1:9293, so that other nodes can connect to this node";

/// How to reach other nodes, if `cluster` is set.
pub(super) fn cluster(settings: &Settings) -> Result<Option<ClusterConfig>, ConfigError> {
    let join = settings.join.clone().unwrap_or_default();
    let Some(bind) = &settings.cluster else {
        let key_file = settings.cluster_key_file.as_ref().map(|file| file.display().to_string());
        let dependent = [
            ("advertise", settings.advertise.clone()),
            ("advertise-http", settings.advertise_http.clone()),
            ("join", join.first().cloned()),
            ("cluster-key-file", key_file),
        ];
        let first = dependent.into_iter().find_map(|(setting, value)| Some((setting, value?)));
        return first
            .map_or(Ok(None), |(setting, value)| Err(invalid(setting, value, SET_CLUSTER)));
    };
    let bind = address("cluster", bind)?;
    let key_file = settings.cluster_key_file.clone();
    if !bind.ip().is_loopback() && key_file.is_none() && settings.insecure != Some(true) {
        let remedy = "other machines can reach this address, so the cluster needs a key: create one with \
             `likewise keygen FILE`, copy it to all nodes and set --cluster-key-file; or set --insecure if only \
             trusted machines can reach the port";
        return Err(invalid("cluster", bind, remedy));
    }
    let advertised = |setting, value: &Option<String>| {
        value.as_deref().map(|value| host_and_port(setting, value)).transpose()
    };
    let advertise = advertised("advertise", &settings.advertise)?;
    let advertise_http = advertised("advertise-http", &settings.advertise_http)?;
    if bind.ip().is_unspecified() && advertise.is_none() {
        let remedy = "this means all addresses of the machine; set advertise to the address that other nodes should \
                      connect to, as in --advertise 10.0.0.1:9293";
        return Err(invalid("cluster", bind, remedy));
    }
    let join = join.iter().map(|value| host_and_port("join", value));
    let join = join.collect::<Result<Vec<_>, _>>()?;
    let advertised = advertise.as_ref().map_or(Some(bind), |value| value.parse().ok());
    let local = advertised.filter(|address| address.ip().is_loopback());
    let is_remote = |join: &&String| {
        join.parse::<SocketAddr>().is_ok_and(|address| !address.ip().is_loopback())
    };
    if let (Some(local), Some(remote)) = (local, join.iter().find(is_remote)) {
        let remedy = format!(
            "{remote} can't reach this node at {local}; set advertise to an address that it can reach, or cluster \
             to an address of this machine's network"
        );
        return Err(invalid("join", remote, &remedy));
    }
    let versions = Versions::SPOKEN;
    Ok(Some(ClusterConfig {
        bind,
        advertise,
        advertise_http,
        join,
        join_timeout: JOIN_TIMEOUT,
        key_file,
        versions,
    }))
}

/// The nodes that a new node waits for, including itself.
pub(super) fn expect_nodes(settings: &Settings) -> Result<usize, ConfigError> {
    let nodes = settings.expect_nodes.expect("it has a default") as usize;
    if !(1..=PEERS_MAX).contains(&nodes) {
        return Err(invalid("expect-nodes", nodes, &format!("use 1 to {PEERS_MAX}")));
    }
    if nodes > 1 && settings.cluster.is_none() {
        return Err(invalid("expect-nodes", nodes, SET_CLUSTER));
    }
    Ok(nodes)
}

fn host_and_port(setting: &'static str, value: &str) -> Result<String, ConfigError> {
    let address = with_port(setting, value)?;
    let parts = address.rsplit_once(':');
    let fits = parts.is_some_and(|(host, port)| {
        !host.is_empty() && port.parse::<u16>().is_ok_and(|port| port > 0)
    });
    let remedy = "use a host name or an IP address, and a port, such as likes-0.likes:9293";
    if fits { Ok(address) } else { Err(invalid(setting, value, remedy)) }
}
