//! Gray failures, in which a machine is half alive. They last long enough for nodes to change their health.

use std::time::Duration;

use likewise_replica::limits::JOIN_TIMEOUT;

use super::{Fault, Planned, fault_times};
use crate::options::Options;
use crate::rng::Rng;

const SECOND: Duration = Duration::from_secs(1);

/// The gray failures of a run, with a random stream of their own.
pub(super) fn faults(options: &Options) -> Vec<Planned> {
    let mut rng = Rng::new(options.seed, "gray");
    if options.health.is_some() {
        return one_after_another(&mut rng, options);
    }
    // In the other scenarios, one such failure sometimes meets all the other faults.
    if options.is_gentle || options.faults == 0 || !rng.chance(0.2) {
        return Vec::new();
    }
    let (machine, lasts) = (rng.below(options.machines), rng.duration(SECOND..SECOND * 25));
    let fault = match rng.chance(0.5) {
        true => Fault::HungDisk { machine, lasts },
        false => Fault::OneWayLinks { machine, is_inbound: rng.chance(0.5), lasts },
    };
    vec![Planned { at: rng.duration(fault_times(options)), fault }]
}

/// One sick machine at a time, as three nodes with two copies must survive. Sometimes the storage of all machines hangs.
fn one_after_another(rng: &mut Rng, options: &Options) -> Vec<Planned> {
    let mut planned = Vec::new();
    let mut at = JOIN_TIMEOUT + rng.duration(SECOND..SECOND * 5);
    while at < options.fault_phase {
        let (machine, lasts) = (rng.below(options.machines), rng.duration(SECOND..SECOND * 30));
        let fault = match rng.below(12) {
            0 => {
                let hung = (0..options.machines).map(|machine| Fault::HungDisk { machine, lasts });
                planned.extend(hung.map(|fault| Planned { at, fault }));
                at += lasts;
                continue;
            }
            1..=3 => Fault::HungDisk { machine, lasts },
            4 | 5 => Fault::OneWayLinks { machine, is_inbound: rng.chance(0.5), lasts },
            6 => Fault::Pause { machine, lasts },
            7 => Fault::Partition { side: 1 << machine, one_way: rng.chance(0.3), lasts },
            8 => {
                // The links break once, and gossip can't say that the members are back.
                let cut =
                    Fault::Partition { side: 1 << machine, one_way: false, lasts: SECOND * 8 };
                planned.push(Planned { at, fault: cut });
                planned.push(Planned {
                    at,
                    fault: Fault::DatagramLoss { machine, lasts: lasts + SECOND * 8 },
                });
                at += lasts + SECOND * 8;
                continue;
            }
            9 => Fault::SlowDisk { machine, sync: rng.duration(SECOND / 10..SECOND), lasts },
            10 => Fault::Kill { machine, down: lasts },
            _ => Fault::PowerLoss { machine, down: lasts },
        };
        planned.push(Planned { at, fault });
        at += lasts + rng.duration(SECOND..SECOND * 25);
    }
    planned
}
