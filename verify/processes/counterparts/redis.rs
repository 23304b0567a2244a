//! Compares the Redis port with Redis 7.0. Later releases and Valkey word some replies differently.

use std::process::{Child, Command, Stdio};

use likewise_harness::process::free_address;
use likewise_harness::redis::Client;
use likewise_harness::redis::conversation::check_replies;
use likewise_harness::wait::{TIMEOUT, wait_until};

mod bytes;
mod sorted_sets;
mod transactions;

/// A running Redis server.
struct Redis {
    child: Child,
    port: u16,
}

impl Redis {
    fn start() -> Self {
        // Redis can't choose a free port itself. If another process takes this one first, the test fails.
        let port = free_address().port();
        let mut server = Command::new("redis-server");
        server.args(["--bind", "127.0.0.1", "--save", "", "--appendonly", "no"]);
        server.args(["--databases", "1", "--port", &port.to_string()]);
        let child = server.stdout(Stdio::null()).stdin(Stdio::null()).spawn();
        Self { child: child.expect("`.ci/run counterparts` installs redis-server"), port }
    }

    /// Connects, once the server accepts connections.
    fn client(&self) -> Client {
        wait_until("Redis accepts connections", TIMEOUT, || {
            Client::connect(self.port).map_err(|error| error.to_string())
        })
    }
}

impl Drop for Redis {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[test]
fn redis_gives_the_documented_replies() {
    let redis = Redis::start();
    check_replies(redis.client(), '<');
}
