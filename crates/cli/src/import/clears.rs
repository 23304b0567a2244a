//! Finds the clears and deletions that cover the differences of `likewise import --verify --json`.
//!
//! An export leaves out these floors, and its versions count from them. A backup has all floors, but needs the permission
//! `admin`. Without that permission, one query finds the floors of many posts, but the floor of only one user.

use std::collections::{BTreeMap, BTreeSet};

use likewise_import::like::Line;
use likewise_state::floor::Floors;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::State;

use crate::bulk::floors;
use crate::client::{Client, NO_USER};
use crate::error::ClientError;

/// The most users whose floors are queried for one batch of differences. The other users count as never cleared. If that is
/// wrong, the fix gets a version below the user's floor, and has no effect.
const QUERIED_USERS_MAX: usize = 100;

/// A like whose floors are needed.
pub(super) struct Wanted<'a> {
    pub(super) like: &'a Line<'a>,
    /// Whether a fix is to remove the like. The users of such likes are queried first.
    pub(super) is_removal: bool,
}

/// The source of the floors. It sends no request before the first batch.
pub(super) struct Clears<'a> {
    client: &'a Client,
    /// A state with only floors, or the reason why the node gives no backup. A failed download is not repeated.
    backup: Option<Result<State, ClientError>>,
    has_skipped_users: bool,
}

impl<'a> Clears<'a> {
    pub(super) const fn new(client: &'a Client) -> Self {
        Self { client, backup: None, has_skipped_users: false }
    }

    /// The floors of each like of a batch.
    pub(super) fn floors_of(&mut self, batch: &[Wanted<'_>]) -> Result<Vec<Floors>, ClientError> {
        let backup = self.backup.get_or_insert_with(|| floors::download(self.client));
        let Ok(state) = backup else { return self.query(batch) };
        let floors_of = |Wanted { like, .. }: &Wanted<'_>| {
            let like = Like::new(&like.post, like.kind(), &like.user);
            like.map(|like| state.floors_of(like)).unwrap_or_default()
        };
        Ok(batch.iter().map(floors_of).collect())
    }

    /// The warning about users whose floors are unknown, if there were any.
    pub(super) fn warning(&self) -> Option<String> {
        let Some(Err(error)) = &self.backup else { return None };
        self.has_skipped_users.then(|| {
            format!(
                "warning: if you have cleared or erased users, some fixes may be about these users, and have no effect; \
                 to look up more than {QUERIED_USERS_MAX} users, the check must read a backup, which has failed: {error}"
            )
        })
    }

    fn query(&mut self, batch: &[Wanted<'_>]) -> Result<Vec<Floors>, ClientError> {
        let of_posts = self.query_posts(batch)?;
        let of_users = self.query_users(batch)?;
        let floors_of = |Wanted { like, .. }: &Wanted<'_>| Floors {
            post: of_posts.get(&(like.group(), &*like.post)).copied().unwrap_or_default(),
            user: of_users.get(&*like.user).copied().unwrap_or_default(),
            ..Floors::default()
        };
        Ok(batch.iter().map(floors_of).collect())
    }

    /// The floor for each group and post. It includes the clears of only that group.
    fn query_posts<'b>(
        &self,
        batch: &[Wanted<'b>],
    ) -> Result<BTreeMap<(&'b str, &'b str), CausalLength>, ClientError> {
        let mut posts_by_group: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
        for Wanted { like, .. } in batch {
            posts_by_group.entry(like.group()).or_default().insert(&like.post);
        }
        let mut found = BTreeMap::new();
        for (group, posts) in posts_by_group {
            let posts = Vec::from_iter(posts);
            let answers = floors::query(self.client, &posts, group, NO_USER)?;
            for (post, answer) in posts.into_iter().zip(answers) {
                found.insert((group, post), answer.version);
            }
        }
        Ok(found)
    }

    fn query_users<'b>(
        &mut self,
        batch: &[Wanted<'b>],
    ) -> Result<BTreeMap<&'b str, CausalLength>, ClientError> {
        let user_of = |wanted: &Wanted<'b>| &*wanted.like.user;
        let mut users: BTreeSet<&str> = batch.iter().map(user_of).collect();
        if users.len() > QUERIED_USERS_MAX {
            self.has_skipped_users = true;
            users = batch.iter().filter(|wanted| wanted.is_removal).map(user_of).collect();
        }
        let mut found = BTreeMap::new();
        if users.len() <= QUERIED_USERS_MAX {
            for user in users {
                found.insert(user, floors::of_user(self.client, user)?);
            }
        }
        Ok(found)
    }
}
