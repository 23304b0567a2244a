//! The filter of a stream: some posts or all, one kind of like or several.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use likewise_access::visitors::Disclosure;
use likewise_replica::shards::query::streams::{NextRound, Position};
use likewise_state::id::{Kind, Kinds, PostId, UserId};
use likewise_state::slot::Slots;
use likewise_state::state::State;
use serde::Deserialize;

use super::{CHANGES, POSTS, VIEWER};
use crate::api::Api;
use crate::http::limits::STREAM_POSTS_MAX;
use crate::http::request::parameters::Parameters;
use crate::http::request::requester::Requester;
use crate::http::response::error::ApiError;

/// The filter of a stream.
pub(super) struct Filter {
    /// The selected posts with their slots; `None` for all posts.
    pub(super) posts: Option<BTreeMap<String, usize>>,
    /// The slots of these posts.
    slots: Slots,
    /// The slots that all posts stand for, and the state that tells the slot of a post. `None` for all slots.
    within: Option<(Slots, Arc<State>)>,
    kinds: String,
    /// The user whose like each count includes.
    pub(super) user: Option<String>,
    /// Whether the stream has counts only.
    pub(super) counts_only: bool,
    /// The client, if it must not see the changes of some of the kinds.
    restricted: Option<Requester>,
}

impl Filter {
    /// Builds the filter of a request. An empty `named` selects all posts.
    pub(super) fn of<const N: usize>(
        parameters: &Parameters<'_, N>,
        named: &[Cow<'_, str>],
        api: &Api,
        requester: &Requester,
    ) -> Result<Self, ApiError> {
        let counts_only = counts_only(parameters)?;
        let disclosure = if counts_only { Disclosure::Counts } else { Disclosure::LikersByKind };
        let kinds = parameters.kinds(requester, disclosure)?;
        if let Some(user) = parameters.text(&VIEWER) {
            requester.read(kinds, Disclosure::User(user))?;
        }
        let is_restricted = !counts_only && !requester.sees(kinds, Disclosure::Likers);
        let mut filter = Self {
            posts: None,
            slots: Slots::default(),
            within: None,
            kinds: kinds.as_str().to_owned(),
            user: match parameters.text(&VIEWER) {
                None => None,
                Some(text) => Some(UserId::new(text)?.as_str().to_owned()),
            },
            counts_only,
            restricted: is_restricted.then(|| requester.clone()),
        };
        for post in named {
            filter.select(PostId::new(post)?, api);
        }
        match named.len() {
            0 if filter.counts_only => {
                let problem = "can only be \"false\" if posts are named; add post=ID";
                Err(CHANGES.error(problem))
            }
            many if many > STREAM_POSTS_MAX => {
                let problem = format!(
                    "is given {many} times; name at most {STREAM_POSTS_MAX} posts, and open another stream for the rest"
                );
                Err(POSTS.error(problem))
            }
            _ => Ok(filter),
        }
    }

    /// The filter of a stream whose client is at another node.
    pub(super) fn of_query(query: &NextRound<'_>, slots: Slots, api: &Api) -> Self {
        let mut filter = Self {
            posts: None,
            slots: Slots::default(),
            within: (slots != Slots::ALL).then(|| (slots, api.node.state().clone())),
            kinds: query.kinds().as_str().to_owned(),
            user: query.user.map(|user| user.as_str().to_owned()),
            counts_only: matches!(query.after, Position::Counts(_)),
            restricted: None,
        };
        query.posts.iter().for_each(|&post| filter.select(post, api));
        filter
    }

    fn select(&mut self, post: PostId<'_>, api: &Api) {
        let slot = api.node.state().slot(post);
        self.slots.insert(slot);
        self.posts.get_or_insert_default().insert(post.as_str().to_owned(), slot);
    }

    /// Whether the filter selects a change.
    pub(super) fn includes(&self, post: PostId<'_>, kind: Kind<'_>) -> bool {
        let is_within =
            || self.within.as_ref().is_none_or(|(it, state)| it.contains(state.slot(post)));
        self.posts.as_ref().map_or_else(is_within, |posts| posts.contains_key(post.as_str()))
            && (self.kinds == kind.as_str() || self.selected().contains(kind))
    }

    /// Removes other users' changes of private kinds from the text of a round. It works on the text, because another shard
    /// may have written the round, and knows nothing about the client.
    pub(super) fn hide_private(&self, round: String) -> String {
        let Some(requester) = &self.restricted else { return round };
        let is_shown = |event: &&str| match event.strip_prefix("event: change\n") {
            Some(fields) => may_see_change(requester, fields),
            None => true,
        };
        round.split_inclusive("\n\n").filter(is_shown).collect()
    }

    /// Whether the filter may select changes in these slots.
    pub(super) fn may_select(&self, slots: &Slots) -> bool {
        self.posts.is_none() || self.slots.intersects(slots)
    }

    /// The kinds of a post that the stream counts.
    pub(super) fn kinds(&self, post: PostId<'_>, api: &Api) -> Vec<String> {
        if let Some(kind) = self.selected().one() {
            return vec![kind.as_str().to_owned()];
        }
        let kinds = api.node.state().reactions(post).into_iter().map(|(kind, _)| kind);
        kinds.filter(|name| self.selected().contains(kind(name))).collect()
    }

    /// The kind in the count of a post that has no likes of the selected kinds.
    pub(super) fn kind_without_likes(&self) -> String {
        self.selected().named().unwrap_or(Kind::LIKE).as_str().to_owned()
    }

    /// The selected kinds.
    pub(super) fn selected(&self) -> Kinds<'_> {
        Kinds::new(&self.kinds).expect("the kinds were validated before")
    }
}

/// Whether a client may see the `change` event with these fields. An event that can't be parsed is hidden.
fn may_see_change(requester: &Requester, fields: &str) -> bool {
    #[derive(Deserialize)]
    struct Change {
        kind: Option<String>,
        user: String,
    }
    let data = fields.lines().find_map(|line| line.strip_prefix("data: ")).unwrap_or_default();
    let Ok(Change { kind, user }) = serde_json::from_str(data) else { return false };
    let kind = kind.as_deref().map_or(Ok(Kind::LIKE), Kind::new);
    kind.is_ok_and(|kind| requester.sees(kind.into(), Disclosure::User(&user)))
}

/// Converts a kind or a group that was validated before.
pub(super) fn kind(text: &str) -> Kind<'_> {
    Kind::new_or_group(text).expect("the kind was validated before")
}

fn counts_only<const N: usize>(parameters: &Parameters<'_, N>) -> Result<bool, ApiError> {
    match parameters.text(&CHANGES) {
        None | Some("true") => Ok(false),
        Some("false") => Ok(true),
        Some(other) => Err(CHANGES.error(format!("must be true or false, not {other:?}"))),
    }
}
