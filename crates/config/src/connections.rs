//! The limits of connections and streams, which follow from the memory and the open files of a node.

use ipnet::IpNet;
use likewise_server::limits::ServeLimits;

/// The memory limit that allows one connection. Most connections take far less, and the server checks its memory too.
const BYTES_PER_CONNECTION: u64 = 48 << 10;

/// The memory that a proxy takes for an open stream. Caddy 2.6 takes 83 KiB without TLS, which is eight times as much as
/// the node takes.
const PROXY_BYTES_PER_STREAM: u64 = 128 << 10;

/// The highest default.
const DEFAULT_MAX: u64 = 100_000;

/// The limits of a node. `setting` is the operator's limit of connections, and `by_files` is what the system allows.
pub(super) fn limits(setting: Option<usize>, memory_max: u64, by_files: usize) -> ServeLimits {
    let by_memory = (memory_max / BYTES_PER_CONNECTION).min(DEFAULT_MAX) as usize;
    let connections_max = setting.unwrap_or_else(|| by_memory.min(by_files));
    // The rest is left to clicks and other requests.
    let share_of_streams = |connections: usize| connections - connections / 8;
    // A Redis client needs little memory, and an idle one can't give way. So the server measures the memory for further
    // Redis clients, and those may have the files that HTTP can't use.
    let spare_files = by_files.saturating_sub(connections_max);
    let streaming_connections_max = share_of_streams(connections_max.min(by_files));
    // Streams of counts leave one connection for each seven that they may hold. Other streams get half of those.
    let left_by_counts = streaming_connections_max / 7;
    ServeLimits {
        connections_max,
        redis_connections_max: setting
            .unwrap_or_else(|| spare_files.clamp(connections_max, DEFAULT_MAX as usize)),
        streaming_connections_max,
        all_streaming_connections_max: streaming_connections_max + left_by_counts / 2,
        // A few connections of HTTP/2 can carry many streams, so a low limit of connections does not lower this one.
        count_streams_max: share_of_streams(connections_max.max(by_memory)),
        ..ServeLimits::default()
    }
}

/// The memory that each stream takes in a proxy on the node's machine, which the node can't measure. An operator who has
/// `setting`, a limit of connections, has already decided how many readers the machine holds.
pub(super) fn proxy_bytes_per_stream(setting: Option<usize>, trusted_proxies: &[IpNet]) -> u64 {
    let has_local_proxy = trusted_proxies.iter().any(|network| network.addr().is_loopback());
    if has_local_proxy && setting.is_none() { PROXY_BYTES_PER_STREAM } else { 0 }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limits_follow_from_memory_and_files_unless_the_operator_sets_one() {
        for (setting, mebibytes, by_files, expected) in [
            (None, 120, 500_000, [2_560, 2_240, 2_240]),
            (None, 960, 500_000, [20_480, 17_920, 17_920]),
            (None, 960, 800, [800, 700, 17_920]),
            (None, 64_000, 500_000, [100_000, 87_500, 87_500]),
            (Some(80), 960, 500_000, [80, 70, 17_920]),
            (Some(8_000), 120, 500_000, [8_000, 7_000, 7_000]),
            (Some(8_000), 120, 800, [8_000, 700, 7_000]),
        ] {
            let it = limits(setting, mebibytes << 20, by_files);
            let found = [it.connections_max, it.streaming_connections_max, it.count_streams_max];
            assert_eq!(found, expected, "{setting:?}, {mebibytes} MiB, {by_files} files");
        }
    }

    #[test]
    fn only_a_proxy_on_loopback_shares_the_memory_of_the_node() {
        for (setting, proxy, is_counted) in [
            (None, "127.0.0.1/32", true),
            (None, "127.0.0.0/8", true),
            (None, "::1/128", true),
            (None, "10.0.0.0/8", false),
            (None, "0.0.0.0/0", false),
            (Some(8_000), "127.0.0.1/32", false),
        ] {
            let proxies = ["192.0.2.0/24", proxy].map(|network| network.parse().unwrap());
            let bytes = proxy_bytes_per_stream(setting, &proxies);
            assert_eq!(bytes > 0, is_counted, "{setting:?}, {proxy}");
        }
    }

    #[test]
    fn other_streams_get_half_of_what_streams_of_counts_leave() {
        for (setting, expected) in [(1, 1), (80, 75), (10_000, 9_375)] {
            let found = limits(Some(setting), 120 << 20, 500_000);
            assert_eq!(found.all_streaming_connections_max, expected);
        }
    }

    #[test]
    fn further_redis_clients_leave_http_its_files() {
        for (setting, by_files, expected) in [
            (None, 500_000, 100_000),
            (None, 8_000, 5_440),
            (None, 800, 800),
            (Some(80), 8_000, 80),
        ] {
            assert_eq!(limits(setting, 120 << 20, by_files).redis_connections_max, expected);
        }
    }
}
