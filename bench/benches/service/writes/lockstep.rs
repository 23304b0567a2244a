//! Clients in lockstep: all of them send a request, and then all wait for their answers.

use std::time::Duration;

use crate::cpu::CpuClock;
use crate::load::Connection;
use crate::long_tail::IDS;
use crate::open_loop::Call;
use crate::protocol::{Protocol, Request};
use crate::service::Service;

/// The clients of one service.
pub(super) struct Lockstep {
    protocol: Protocol,
    connections: Vec<Connection>,
    clock: CpuClock,
    /// For how long after the last answer the work of the servers still counts.
    copy_time: Duration,
}

impl Lockstep {
    pub(super) fn connect(service: &dyn Service, clients: usize, copy_time: Duration) -> Self {
        let endpoints = service.endpoints().into_iter().cycle().take(clients);
        let connections = endpoints.map(Connection::open).collect();
        Self {
            protocol: service.endpoint().protocol,
            connections,
            clock: service.clock(),
            copy_time,
        }
    }

    /// Sends the requests, and returns the CPU time of all servers for them.
    pub(super) fn microseconds(&mut self, requests: &[Request]) -> f64 {
        let calls = Vec::from_iter(requests.iter().map(|it| Call::new(self.protocol, IDS, it)));
        let before = self.clock.read();
        for step in calls.chunks(self.connections.len()) {
            for (connection, call) in self.connections.iter_mut().zip(step) {
                connection.write(&call.bytes);
            }
            // The last answer comes last, so the clients wake up only once.
            for (connection, call) in self.connections.iter_mut().zip(step).rev() {
                connection.read(call.responses).expect("the request succeeds");
            }
        }
        std::thread::sleep(self.copy_time);
        (self.clock.read() - before).as_secs_f64() * 1e6
    }
}
