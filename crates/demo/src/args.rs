//! The command line of `likewise demo`, as typed.

use std::net::SocketAddr;

/// `likewise demo`
#[derive(Debug, clap::Args)]
pub struct DemoArgs {
    /// Number of nodes [default: 3, or 2 for each shard]
    #[arg(long, value_name = "COUNT", value_parser = clap::value_parser!(u32).range(1..=32))]
    pub nodes: Option<u32>,
    /// Divide the posts between this number of shards
    #[arg(long, value_name = "COUNT", conflicts_with = "playground", value_parser = clap::value_parser!(u32).range(2..=16))]
    pub shards: Option<u32>,
    /// Fill the cluster with three months of made-up likes, reactions and votes, to try out the dashboard
    #[arg(long)]
    pub sample: bool,
    /// Serve a web page on which you can cut the network between nodes, and pause, kill and restart nodes
    #[arg(long)]
    pub playground: bool,
    /// Address of the playground's web page, which must be on 127.0.0.1 or another loopback address
    #[arg(long, requires = "playground", default_value = "127.0.0.1:8090", value_name = "ADDRESS", value_parser = loopback)]
    pub http: SocketAddr,
}

/// Parses a loopback address.
fn loopback(text: &str) -> Result<SocketAddr, String> {
    let text = text.replacen("localhost:", "127.0.0.1:", 1);
    match text.parse::<SocketAddr>() {
        Ok(address) if address.ip().is_loopback() => Ok(address),
        Ok(_) => Err("the playground can stop processes, so it must not be reachable from outside this machine: \
                      use 127.0.0.1 and a port"
            .to_owned()),
        Err(_) => Err("use an IP address and a port, such as 127.0.0.1:8090".to_owned()),
    }
}
