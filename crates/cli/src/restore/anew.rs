//! `likewise restore --anew`: undoes a clear or a deletion by giving the likes in a backup again.
//!
//! The chosen likes are first merged with the backup's own floors, because a backup can hold likes that were removed
//! while the backup was written. The merged likes take as much memory as they take on a node.
//!
//! Only the floors of the named posts and users are overruled. A like that is also under another floor stays removed,
//! unless wrong clocks have made that floor too low. An unlike of a post that is still deleted leaves no entry, so
//! that like comes back.

use std::collections::BTreeSet;
use std::ops::ControlFlow;

use jiff::Timestamp;
use likewise_api::users::UserAnswer;
use likewise_api::wording::counted;
use likewise_args::backup::RestoreArgs;
use likewise_import::like::Line;
use likewise_state::entry::Entry;
use likewise_state::floor::{is_closed, is_deletion_or_reopening};
use likewise_state::id::Like;
use likewise_state::slot::SLOTS;
use likewise_state::state::State;
use likewise_state::value::Value;
use serde::Serialize;
use serde_json::json;

use crate::bulk::floors::{self, scratch_state};
use crate::bulk::writer::{Tally, Writer};
use crate::client::{Client, NO_USER, encoded};
use crate::error::ClientError;
use crate::output::{note, print};

/// The likes of the named posts and users in a backup.
pub(super) struct Chosen<'a> {
    pub(super) posts: BTreeSet<&'a str>,
    users: BTreeSet<&'a str>,
    state: State,
}

/// What has become of these likes.
#[derive(Serialize)]
struct Report {
    likes: u64,
    changed: u64,
    void: u64,
    rejected: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    time: Option<String>,
}

/// Gives the chosen likes again. `point` is the restore point that `--until` has selected.
pub(super) fn run(
    args: &RestoreArgs,
    client: &Client,
    chosen: &Chosen<'_>,
    point: Option<Timestamp>,
) -> Result<(), ClientError> {
    let time = point.map(|point| format!("{point:.3}"));
    let name = match &time {
        Some(time) => format!("{} as of {time}", args.file.display()),
        None => args.file.display().to_string(),
    };
    chosen.check(&name, client)?;
    if let Some(cause) = client.why_stale() {
        note(&format!(
            "warning: the node may have missed the deletion, so repeat the command when the node is current: {cause}"
        ));
    }
    let mut writer = Writer::new(client, "/v1/likes");
    chosen.give(client, &mut writer).map_err(|cause| {
        cause.after(format!("{} of {name} came back", counted(writer.tally.changed, "like")))
    })?;
    let report = Report::of(&writer.tally, time);
    print(if args.json { format!("{}\n", json!(report)) } else { report.text(&name) })
}

impl<'a> Chosen<'a> {
    pub(super) fn new(args: &'a RestoreArgs) -> Self {
        Self {
            posts: args.post.iter().map(String::as_str).collect(),
            users: args.user.iter().map(String::as_str).collect(),
            state: scratch_state(),
        }
    }

    /// Takes an entry of the backup, unless the entry is a like that is not chosen. All floors are taken, because each
    /// may remove chosen likes.
    pub(super) fn merge(&self, entry: Entry<'_>, value: Value) {
        if entry.like().is_none_or(|like| self.overruled(like).is_some()) {
            self.state.merge_entry(entry, value, |_, _, _| {});
        }
    }

    /// Whose clears and deletions to undo for a like, as the parameter `anew` names them.
    fn overruled(&self, like: Like<'_>) -> Option<&'static str> {
        match (self.posts.contains(like.post.as_str()), self.users.contains(like.user.as_str())) {
            (true, true) => Some("all"),
            (true, false) => Some("post"),
            (false, true) => Some("user"),
            (false, false) => None,
        }
    }

    /// Refuses a name without likes, which may be a typo, and a user who is erased. A deletion proves that a post is no typo.
    fn check(&self, name: &str, client: &Client) -> Result<(), ClientError> {
        let mut posts = self.posts.clone();
        let mut users = self.users.clone();
        self.for_each_like(|like, _| {
            posts.remove(like.post.as_str());
            users.remove(like.user.as_str());
            Ok(())
        })?;
        let mut unknown_post = None;
        for post in &posts {
            if !self.is_deleted_since(post, client)? {
                unknown_post = Some(post);
                break;
            }
        }
        if let Some(id) = unknown_post.or_else(|| users.first()) {
            return Err(ClientError::NotRestored(format!(
                "{name} has no likes of {id:?}; check the id, or use a backup or an --until from before the likes were removed"
            )));
        }
        for user in &self.users {
            let answer = client.get(&format!("/v1/users/{}", encoded(user)))?;
            if answer.read::<UserAnswer<'_>>()?.erased {
                return Err(ClientError::NotRestored(format!(
                    "the user {user:?} is erased; if that was a mistake, first run `likewise erase USER --reopen`"
                )));
            }
        }
        if let Some(example) = posts.first() {
            let count = counted(posts.len() as u64, "deleted post");
            note(&format!(
                "{name} has no likes of {count}, such as {example:?}; such posts are only reopened"
            ));
        }
        Ok(())
    }

    /// Whether a post is open in the chosen state, and was deleted later. An earlier run may have reopened the post.
    fn is_deleted_since(&self, post: &str, client: &Client) -> Result<bool, ClientError> {
        let Ok(like) = Like::new(post, "like", NO_USER) else { return Ok(false) };
        let saved = self.state.floors_of(like).post;
        let present = floors::of_post(client, post)?;
        Ok(!is_closed(saved) && present > saved && is_deletion_or_reopening(present))
    }

    fn give(&self, client: &Client, writer: &mut Writer<'_>) -> Result<(), ClientError> {
        // A deleted post takes no likes, so each post is reopened first.
        for post in &self.posts {
            client.put(&format!("/v1/posts/{}", encoded(post)))?;
        }
        // `anew` is a parameter of a whole request, so each of its values needs requests of its own.
        for anew in ["post", "user", "all"] {
            writer.path = format!("/v1/likes?anew={anew}");
            self.for_each_like(|like, value| {
                if self.overruled(like) != Some(anew) {
                    return Ok(());
                }
                let seen = if anew == "all" { 1 } else { value.length().value() };
                writer.push(&Line { seen: Some(seen), ..Line::of(like, value) })
            })?;
            writer.flush()?;
        }
        Ok(())
    }

    pub(super) fn for_each_like(
        &self,
        mut visit: impl FnMut(Like<'_>, Value) -> Result<(), ClientError>,
    ) -> Result<(), ClientError> {
        // The likes of erased users go first.
        self.state.settle();
        let flow = (0..SLOTS).try_for_each(|slot| {
            self.state.try_for_each_entry(slot, |entry, value| match entry.like() {
                Some(like) if value.liked() => {
                    visit(like, value).map_or_else(ControlFlow::Break, ControlFlow::Continue)
                }
                _ => ControlFlow::Continue(()),
            })
        });
        flow.break_value().map_or(Ok(()), Err)
    }
}

impl Report {
    fn of(tally: &Tally, time: Option<String>) -> Self {
        let Tally { accepted, changed, void, ref rejected, .. } = *tally;
        Self {
            likes: accepted.saturating_add(rejected.count),
            changed,
            void,
            rejected: rejected.count,
            time,
        }
    }

    fn text(&self, name: &str) -> String {
        let mut text =
            format!("brought back {} of {} in {name}\n", self.changed, counted(self.likes, "like"));
        let unchanged = self.likes.saturating_sub(self.changed + self.void + self.rejected);
        for (likes, why) in [
            (unchanged, "already there, or the user has unliked the post or voted again since"),
            (self.void, "removed by the user, or by another clear or deletion"),
            (self.rejected, "the user is erased, or the post is deleted"),
        ] {
            if likes > 0 {
                text += &format!("left out {}: {why}\n", counted(likes, "like"));
            }
        }
        text
    }
}
