//! `likewise changes`: prints the feed as lines of JSON, each item at least once.

use crate::client::ClientError;
use crate::consumers::args::{ChangesArgs, Only};
use crate::consumers::changes::cursor_file::CursorFile;
use crate::consumers::changes::output::Output;
use crate::consumers::feed::{Feed, Position};

mod cursor_file;
mod output;

/// Runs until the feed has caught up, or with `--follow` until the reader of the output stops.
pub(crate) fn run(args: &ChangesArgs) -> Result<(), ClientError> {
    let mut feed = Feed::of(&args.feed, args.only == Some(Only::Counts), args.follow)?;
    let file = args.cursor_file.as_deref().map(CursorFile::lock).transpose()?;
    let saved = file.as_ref().map(CursorFile::load).transpose()?.flatten();
    let mut position = Position::at(saved.or_else(|| args.from_now.then(|| "now".to_owned())));
    let failed = || ClientError::file("write to standard output");
    let mut output = Output::open().map_err(failed())?;
    loop {
        let page = feed.fetch(&position).map_err(|error| match &file {
            Some(file) => file.explain(error),
            None => error,
        })?;
        let lines = String::from_iter(page.changes.iter().flat_map(|item| [item.get(), "\n"]));
        if !output.deliver(&lines).map_err(failed())? {
            return Ok(());
        }
        if let Some(file) = &file {
            file.save(&page.next)?;
        }
        if page.has_caught_up() && !args.follow {
            return Ok(());
        }
        position = page.end();
    }
}
