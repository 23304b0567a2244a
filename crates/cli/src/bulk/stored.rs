//! Asks a node for the present state of one like.

use likewise_api::time::At;
use likewise_import::like::Line;
use serde::Deserialize;

use crate::client::{Client, encoded};
use crate::error::ClientError;

/// What a node has for one post, user and group.
#[derive(Debug, Deserialize)]
pub(crate) struct Stored {
    liked: bool,
    pub(crate) choice: Option<String>,
    pub(crate) at: Option<At>,
    /// Unlike the version in an export, this version includes the clears of the post and the user.
    pub(crate) version: u64,
}

impl Stored {
    /// Reads the like that a line is about.
    pub(crate) fn ask(client: &Client, line: &Line<'_>) -> Result<Self, ClientError> {
        let [post, user, group] = [&line.post, &line.user, line.group()].map(encoded);
        let path = format!("/v1/posts/{post}/likes/{user}?kind={group}&consistency=local");
        let mut stored: Self = client.get(&path)?.read()?;
        if stored.liked && stored.choice.is_some() {
            // The version of a group is that of the user's choice, rounded up to an even number.
            stored.version = stored.version.saturating_sub(1);
        }
        Ok(stored)
    }

    /// Whether the node and a line agree on whether the user likes the post, and with which choice.
    pub(crate) fn agrees_with(&self, line: Option<&Line<'_>>) -> bool {
        match line.filter(|line| line.liked) {
            Some(line) => self.liked && self.choice.as_ref().is_none_or(|own| own == line.kind()),
            None => !self.liked,
        }
    }
}
