//! Tells clients apart by their address, for the rate limit and for the budgets of visitors without an account.

use std::net::{IpAddr, Ipv4Addr};

/// The client that a request counts for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ClientKey {
    /// An IPv4 address.
    Address(Ipv4Addr),
    /// A /64 network of IPv6, which is what a single subscriber gets.
    Network(u64),
}

impl From<IpAddr> for ClientKey {
    fn from(address: IpAddr) -> Self {
        match address.to_canonical() {
            IpAddr::V4(address) => Self::Address(address),
            IpAddr::V6(address) => Self::Network((address.to_bits() >> 64) as u64),
        }
    }
}
