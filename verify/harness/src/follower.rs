//! `likewise backup --follow` as a child process.

use std::process::{Command, ExitStatus, Stdio};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use crate::client::{agent, metric};
use crate::log::Log;
use crate::node::ANY_PORT;
use crate::process::Process;
use crate::wait::{TIMEOUT, check, wait_until};

/// The post whose likes [`Follower::wait_until_saved`] adds.
pub const TICKS: &str = "ticks";

/// A follower. Dropping it kills its process, and prints its log if the test failed.
#[derive(Debug)]
pub struct Follower {
    /// The URL of its port for metrics.
    pub url: String,
    process: Process,
    log: Log,
}

impl Follower {
    /// Adds the arguments to a command of the binary, and starts it.
    pub fn start(mut command: Command, target: &str, urls: &str, more: &[&str]) -> Self {
        command
            .args(["backup", "--follow", target, "--url", urls, "--metrics", ANY_PORT])
            .args(more);
        let log = Log::default();
        let process = Process::start(command.stdin(Stdio::null()).stderr(Stdio::piped()), &log);
        let mut follower = Self { url: String::new(), process: process.unwrap(), log };
        let line = follower.wait_for_log("/metrics", 1);
        line.rsplit(' ').next().unwrap().trim_end_matches("/metrics").clone_into(&mut follower.url);
        follower
    }

    /// Waits until this many lines of the log have this text, and returns the last of them.
    pub fn wait_for_log(&self, text: &str, count: usize) -> String {
        let line = self.log.wait_for(0, TIMEOUT, |lines| {
            lines.iter().filter(|line| line.contains(text)).nth(count - 1).cloned()
        });
        line.unwrap_or_else(|| panic!("the follower does not log {text:?} {count} times"))
    }

    /// How many lines of the log have this text.
    pub fn count_logs(&self, text: &str) -> usize {
        self.log.from(0).iter().filter(|line| line.contains(text)).count()
    }

    /// The metric `likewise_backup_NAME`.
    pub fn metric(&self, name: &str) -> f64 {
        metric(&self.url, &format!("likewise_backup_{name}")).unwrap()
    }

    /// Waits for a restore point with all that the followed nodes have now, and returns its time.
    pub fn wait_until_saved(&self, node_url: &str) -> String {
        let mut point = UNIX_EPOCH;
        // The pages of the first point may have been read before the call.
        for _ in 0..2 {
            let start = SystemTime::now().max(point);
            // An idle follower writes a point only once a minute.
            let user = start.duration_since(UNIX_EPOCH).unwrap().as_nanos();
            let url = format!("{node_url}/v1/posts/{TICKS}/likes/{user}");
            assert_eq!(agent(TIMEOUT).put(url).send_empty().unwrap().status(), 200);
            wait_until("the follower writes a restore point", TIMEOUT, || {
                let millis = (self.metric("last_success_timestamp_seconds") * 1e3).round();
                point = UNIX_EPOCH + Duration::from_millis(millis as u64);
                check(point > start, || format!("the last one is of {point:?}"))
            });
        }
        humantime::format_rfc3339_millis(point).to_string()
    }

    /// Sends SIGTERM, and waits for the end of the process.
    pub fn stop(mut self) -> ExitStatus {
        self.process.stop()
    }
}

impl Drop for Follower {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!("-- log of the follower --\n{}", self.log.from(0).join("\n"));
        }
    }
}
