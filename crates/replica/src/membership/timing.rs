//! The timing of probes and gossip.

use std::num::{NonZeroU8, NonZeroUsize};

use foca::{Config, PeriodicParams};

use crate::limits::{
    GOSSIP_BYTES_MAX, GOSSIP_INTERVAL, PEERS_MAX, PROBE_INTERVAL, PROBE_TIMEOUT, SEEDS_INTERVAL,
    SUSPICION_TIMEOUT, TRANSMISSIONS,
};

/// The configuration of foca in a cluster of this many members. In a larger one a suspect needs more time to refute the
/// suspicion (SWIM, 4.2).
pub(super) fn config(members: usize) -> Config {
    let nonzero = |n| NonZeroUsize::new(n).expect("it is not zero");
    let factor = (members as f64).log10().max(1.0);
    Config {
        probe_period: PROBE_INTERVAL,
        probe_rtt: PROBE_TIMEOUT,
        num_indirect_probes: nonzero(3),
        max_transmissions: NonZeroU8::new(TRANSMISSIONS).expect("it is not zero"),
        suspect_to_down_after: SUSPICION_TIMEOUT.mul_f64(factor),
        // The roster decides that.
        remove_down_after: None,
        max_packet_size: nonzero(GOSSIP_BYTES_MAX),
        notify_down_members: true,
        periodic_announce: Some(PeriodicParams {
            frequency: SEEDS_INTERVAL,
            num_members: nonzero(1),
        }),
        // Membership does that itself, because foca stops when it knows no active member.
        periodic_announce_to_down_members: None,
        periodic_gossip: Some(PeriodicParams {
            frequency: GOSSIP_INTERVAL,
            num_members: nonzero(3),
        }),
    }
}

/// The configuration of a node that leaves. The peers that have its goodbye pass nothing on, so its own gossip must reach
/// each peer that has missed the goodbye. foca sends a round of gossip to `num_indirect_probes` members.
pub(super) fn config_for_leaving() -> Config {
    Config {
        num_indirect_probes: NonZeroUsize::new(PEERS_MAX).expect("it is not zero"),
        max_transmissions: NonZeroU8::MAX,
        ..config(1)
    }
}
