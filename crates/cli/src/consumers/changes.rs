//! `likewise changes`: prints the feed as lines of JSON, each item at least once.

use std::sync::mpsc::{self, Receiver};
use std::thread;

use likewise_args::consumers::{ChangesArgs, Only};

use crate::consumers::changes::cursor_file::CursorFile;
use crate::consumers::changes::output::Output;
use crate::consumers::feed::{Feed, FetchedPage, Position};
use crate::error::ClientError;
use crate::output::note;

mod cursor_file;
mod output;

/// Runs until the feed has caught up, or with `--follow` until the reader of the output stops.
pub(crate) fn run(args: &ChangesArgs) -> Result<(), ClientError> {
    let feed = Feed::of(&args.feed, args.only == Some(Only::Counts), args.follow)?;
    let file = args.cursor_file.as_deref().map(CursorFile::lock).transpose()?;
    let saved = file.as_ref().map(CursorFile::load).transpose()?.flatten();
    let position = Position::at(saved.or_else(|| args.from_now.then(|| "now".to_owned())));
    let failed = || ClientError::file("write to standard output");
    let mut output = Output::open().map_err(failed())?;
    let mut warns_of_discarding = file.is_some() && output.is_discarded();
    if file.is_some() && output.is_socket() {
        note(
            "standard output is a socket, so the cursor can pass lines that your program never reads; \
             send the output to a file or a named pipe",
        );
    }
    for page in prefetch(feed, position, args.follow) {
        let page = page.map_err(|error| match &file {
            Some(file) => file.explain(error),
            None => error,
        })?;
        let lines: String = page.changes()?.iter().flat_map(|item| [item.get(), "\n"]).collect();
        if warns_of_discarding && !lines.is_empty() {
            warns_of_discarding = false;
            note(
                "warning: standard output is closed or is /dev/null, so the cursor file moves past changes \
                 that no program reads; to keep the changes, send the output to a file or a program",
            );
        }
        if !output.deliver(&lines).map_err(failed())? {
            break;
        }
        // The cursor is saved only after the lines are delivered. So a crash repeats lines, and never loses any.
        if let Some(file) = &file {
            file.save(&page.next)?;
        }
    }
    Ok(())
}

/// Fetches pages on another thread, so that the node prepares the next one while this one is printed.
fn prefetch(
    mut feed: Feed,
    mut position: Position,
    follows: bool,
) -> Receiver<Result<FetchedPage, ClientError>> {
    let (sender, pages) = mpsc::sync_channel(0);
    thread::spawn(move || {
        loop {
            let page = feed.fetch(&position);
            let goes_on = page.as_ref().ok().filter(|page| follows || !page.has_caught_up());
            let next = goes_on.map(FetchedPage::end);
            match (sender.send(page), next) {
                (Ok(()), Some(next)) => position = next,
                _ => return,
            }
        }
    });
    pages
}
