//! Logs and panic messages. Both go to standard error, because standard output is for the results of commands.

use std::io::{self, IsTerminal, Write};
use std::time::Duration;

use tracing_subscriber::filter::Targets;
use tracing_subscriber::layer::SubscriberExt;
use tracing_subscriber::util::SubscriberInitExt;

use crate::config::{Config, LogFormat};

mod queue;

pub use queue::LogQueue;

/// The crates whose modules a filter names as `likewise::MODULE`.
const CRATES: [&str; 5] = [
    "likewise_node::",
    "likewise_keeper::",
    "likewise_access::",
    "likewise_server::",
    "likewise_cli::",
];

/// How long the message of a panic may take. If the reader of the log has stalled, the process must still end.
const PANIC_TIMEOUT: Duration = Duration::from_secs(10);

/// Starts logging as configured. All that the node prints from now on must go through the queue, which keeps it in order.
///
/// # Errors
/// If the system can't start a thread.
pub fn start(config: &Config) -> io::Result<LogQueue> {
    let queue = LogQueue::start(io::stderr(), |lines| {
        tracing::warn!(lines, "lines of the log were dropped, because its reader was too slow");
    })?;
    let (filter, writer) = (filter(&config.log), queue.clone());
    let layer = tracing_subscriber::fmt::layer().with_writer(move || writer.clone());
    let registry = tracing_subscriber::registry().with(filter);
    // It fails only if logging has already started.
    let _ = match config.log_format {
        LogFormat::Human => registry.with(layer.with_ansi(io::stderr().is_terminal())).try_init(),
        LogFormat::Json => registry.with(layer.json().flatten_event(true)).try_init(),
    };
    Ok(queue)
}

/// Parses a filter. Operators write modules as `likewise::MODULE`, independent of the crate that they are in.
fn filter(typed: &str) -> Targets {
    let modules = typed.split(',').filter_map(|part| part.trim().strip_prefix("likewise::"));
    let aliases = modules.flat_map(|module| CRATES.map(|name| format!(",{name}{module}")));
    // The library for S3 logs each repeated request, and the backup reports its failures by itself.
    let filter = format!("object_store=off,{typed}{}", aliases.collect::<String>());
    filter.parse().expect("the configuration is valid")
}

/// Makes every panic abort the process. After a bug a node must not continue with a state that may be wrong; it
/// recovers from its journal when it starts again.
pub fn abort_on_panic() {
    std::panic::set_hook(Box::new(|panic| {
        let _ = std::thread::Builder::new().spawn(|| {
            std::thread::sleep(PANIC_TIMEOUT);
            std::process::abort();
        });
        let backtrace = std::backtrace::Backtrace::force_capture();
        // If standard error is closed, nothing more can be done.
        let _ = writeln!(
            io::stderr(),
            "likewise {} stopped because of a bug: {panic}\n{backtrace}\n\
             Acknowledged likes are not lost: start the node again. Please report the lines above\n\
             and what the node was doing.",
            crate::args::VERSION,
        );
        std::process::abort();
    }));
}

#[cfg(test)]
mod tests {
    use tracing::Level;

    use super::*;

    #[test]
    fn a_filter_names_modules_of_every_crate() {
        let filter = filter("info, likewise::node=debug,likewise::http=trace");
        for (target, level) in [
            ("likewise_node::node::turn", Level::DEBUG),
            ("likewise_server::http", Level::TRACE),
            ("likewise::server", Level::INFO),
            ("likewise_node::cluster", Level::INFO),
        ] {
            assert!(filter.would_enable(target, &level), "{target} logs {level}");
            let next = if level == Level::INFO { Level::DEBUG } else { Level::TRACE };
            assert_eq!(filter.would_enable(target, &next), level == Level::TRACE, "{target}");
        }
    }
}
