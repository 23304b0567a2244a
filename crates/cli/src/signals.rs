//! The signals that stop a node, or a command that keeps running.

use std::io;

use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::oneshot;

/// Completes with the first SIGTERM or SIGINT. A second signal ends the process at once, as does the first one if the
/// node is already stopping for another reason; acknowledged likes are on disk by then. Signals are handled from the
/// call on, not only from the first poll.
///
/// # Errors
/// If the signal handlers can't be installed.
pub fn shutdown() -> io::Result<impl Future<Output = ()> + Send> {
    let mut terminate = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    let (tell, told) = oneshot::channel();
    // A task of its own, because the returned future may be dropped while signals must still be handled.
    tokio::spawn(async move {
        let mut tell = Some(tell);
        loop {
            let (name, code) = tokio::select! {
                _ = terminate.recv() => ("SIGTERM", 128 + 15),
                _ = interrupt.recv() => ("SIGINT", 128 + 2),
            };
            if tell.take().is_none_or(|tell| tell.send(()).is_err()) {
                std::process::exit(code);
            }
            tracing::info!("{name}: finishing open requests; a second signal stops at once");
        }
    });
    Ok(async {
        if told.await.is_err() {
            std::future::pending().await
        }
    })
}
