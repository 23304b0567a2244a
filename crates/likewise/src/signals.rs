//! What stops a node: a signal, or the end of standard input.

use std::io::{self, StdinLock};

use likewise_cli::signals::shutdown;
use tokio::sync::oneshot;

/// A function that reads standard input to its end.
pub type Reading = Box<dyn FnOnce(StdinLock<'static>) -> io::Result<()> + Send>;

/// Reads and ignores all input.
pub fn ignore_input() -> Reading {
    Box::new(|mut input| io::copy(&mut input, &mut io::sink()).map(drop))
}

/// Like [`shutdown`], but with `reading` also completes when standard input ends. This way a node stops with the
/// process that started it, even if that one was killed.
///
/// # Errors
/// If the signal handlers can't be installed.
pub fn shutdown_or_end_of_input(
    reading: Option<Reading>,
) -> io::Result<impl Future<Output = ()> + Send> {
    let signalled = shutdown()?;
    let (ended, end) = oneshot::channel();
    if let Some(reading) = reading {
        std::thread::spawn(move || {
            // An error also ends the input.
            if let Err(error) = reading(io::stdin().lock()) {
                tracing::warn!(%error, "standard input can't be read");
            }
            let _ = ended.send(());
        });
    }
    Ok(async move {
        tokio::select! {
            () = signalled => {}
            Ok(()) = end => tracing::info!("standard input has ended: finishing open requests"),
        }
    })
}
