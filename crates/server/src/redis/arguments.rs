//! Parses the arguments of commands.

use likewise_state::id::{Kind, Like, PostId, UserId};

use crate::redis::protocol::request::Arguments;
use crate::redis::session::CommandError;

pub(crate) mod score;
pub(crate) mod range;
pub(crate) mod timed_likes;
pub(crate) mod pattern;
pub(crate) mod subcommands;

/// The error for an invalid number.
pub(crate) const NOT_AN_INTEGER: &str = "ERR value is not an integer or out of range";

/// The error for an unknown option.
pub(crate) const SYNTAX_ERROR: &str = "ERR syntax error";

/// Parses a key as a post.
#[inline]
pub(crate) fn post(key: &[u8]) -> Result<PostId<'_>, CommandError> {
    PostId::new(text("key", key)?).map_err(|error| format!("ERR the key: {error}").into())
}

/// Parses a member as a user.
pub(crate) fn user(member: &[u8]) -> Result<UserId<'_>, CommandError> {
    UserId::new(text("member", member)?).map_err(|error| format!("ERR the member: {error}").into())
}

/// Parses a key and a member.
pub(crate) fn like(arguments: Arguments<'_>) -> Result<Like<'_>, CommandError> {
    let (post, user) = (post(arguments.at(1))?, user(arguments.at(2))?);
    Ok(Like { post, kind: Kind::LIKE, user })
}

fn text<'a>(what: &str, bytes: &'a [u8]) -> Result<&'a str, CommandError> {
    std::str::from_utf8(bytes).map_err(|error| {
        let at = error.valid_up_to();
        format!("ERR the {what} is not valid UTF-8 at byte {at}: the ids of posts and users must be UTF-8")
            .into()
    })
}
