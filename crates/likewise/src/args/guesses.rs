//! Hints for commands that newcomers guess. Clap suggests commands by their spelling, so it would offer `shard` for `start`.

use std::ffi::OsString;

use clap::error::{ContextKind, ContextValue};

/// Words that are no commands, and the hint for them.
const GUESSES: [(&[&str], &str); 9] = [
    (&["setup", "install", "config", "configure"], "to set up a site, use `likewise init`"),
    (&["start", "run", "server", "up"], "to run a node, use `likewise serve`"),
    (&["stop"], "press Ctrl-C in the node's terminal, or use `systemctl stop likewise`"),
    (&["restart"], "if the node runs as a service, use `systemctl restart likewise`"),
    (
        &["status", "info"],
        "`likewise health` says whether a node is ready, and `likewise check` whether it is safe",
    ),
    (&["version"], "to show the version, use `likewise --version`"),
    (&["dashboard", "ui"], "open a node's address in a browser, by default http://127.0.0.1:8080/"),
    (
        &["list", "ls"],
        "`likewise users` lists who likes a post, and `likewise likes` lists what a user likes",
    ),
    (
        &["rm"],
        "use `likewise unlike` for a like, `likewise remove` for many likes, `likewise delete` for a post, or `likewise erase` for a user",
    ),
];

/// If the unknown command is a common guess, replaces the suggestions of clap with the hint.
pub(super) fn with_hint(mut error: clap::Error) -> clap::Error {
    let Some(ContextValue::String(unknown)) = error.get(ContextKind::InvalidSubcommand) else {
        return error;
    };
    // The hints don't fit an unknown word after a command, as in `likewise shard start`.
    let first_word = std::env::args_os().skip(1).find(|word| word != "help");
    if first_word != Some(OsString::from(unknown)) {
        return error;
    }
    if let Some(&(_, hint)) = GUESSES.iter().find(|(words, _)| words.contains(&unknown.as_str())) {
        error.remove(ContextKind::SuggestedSubcommand);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![hint.into()]));
    }
    error
}
