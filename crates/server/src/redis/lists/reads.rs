//! Reads the members of lists. Commands don't know which shard holds a post.
//!
//! A list of this node's posts is a snapshot, which takes a few bytes a member. Any other list is [`Fetched`].

use std::collections::HashSet;

use likewise_state::by_time::TimedUser;
use likewise_state::id::{Kind, PostId, UserId};
use likewise_state::listing::Combination;
use likewise_state::query::by_time::{LikersByTime, PageByTime};
use likewise_state::query::users::{RandomLikers, pick};
use likewise_state::query::work_of_sets;
use likewise_state::state::State;
use rand::RngExt;

use crate::redis::arguments::range::MemberRange;
use crate::redis::limits::{ASKED_MAX, LIST_PIECE, RANDOM_MEMBERS_MAX};
use crate::redis::lists::fetched::{Fetched, Likers};
use crate::redis::lists::{Members, write_timed};
use crate::redis::protocol::reply::Replies;
use crate::redis::session::{CommandError, Session};

/// Bytes that a user takes in a set, besides the id.
const USER_BYTES: usize = 48;

impl Session {
    /// Combines the users who like some posts.
    pub(crate) async fn combined(
        &self,
        posts: &[PostId<'_>],
        combination: Combination,
    ) -> Result<Members, CommandError> {
        let read = move |state: &State, posts: &[PostId<'_>]| {
            state.combined(posts.iter().copied(), Kind::LIKE, combination)
        };
        if let Some(listing) =
            self.api.node.snapshot(posts, || self.work_of_sets(posts), read).await
        {
            return Ok(Members::All(listing));
        }
        // One query must find all of its posts on one node. So posts form a group only if the same shard serves them now,
        // and the same shard owns them. Then they also stay together if they move during the command.
        let (node, layout) = (&self.api.node, self.api.node.layout());
        let (owners, mut by_shard) = (node.owners(), Vec::<(_, Vec<PostId<'_>>)>::new());
        for &post in posts {
            let shard = [&layout.shards, &owners].map(|map| map.owner(node.state().slot(post)));
            match by_shard.iter_mut().find(|(other, _)| *other == shard) {
                Some((_, posts)) => posts.push(post),
                None => by_shard.push((shard, vec![post])),
            }
        }
        let shards = by_shard.into_iter().map(|(_, posts)| posts).collect();
        let members = match combination {
            Combination::Union => self.union_of_shards(shards).await,
            _ => self.filtered_by_shards(shards, combination).await,
        };
        members.map(Members::Fetched)
    }

    /// A range of the users who like a post, sorted by time.
    pub(crate) async fn by_time(
        &self,
        post: PostId<'_>,
        range: MemberRange,
    ) -> Result<Members, CommandError> {
        let MemberRange { times, ranks, is_reversed, with_scores } = range.clone();
        let state = self.api.node.state();
        let copied = || ranks.len_max(state.count(post, Kind::LIKE));
        let work = || state.work_by_time(post, Kind::LIKE) + work_of_sets(copied());
        let read = move |state: &State, posts: &[PostId<'_>]| {
            state.by_time(posts[0], Kind::LIKE, &times, is_reversed, |len| ranks.within(len))
        };
        match self.api.node.snapshot(&[post], work, read).await {
            Some(users) => Ok(Members::ByTime { users, with_scores }),
            None => self.fetch_range(post, range).await.map(Members::Fetched),
        }
    }

    /// Random users who like a post.
    pub(crate) async fn random(
        &mut self,
        post: PostId<'_>,
        many: u64,
        is_distinct: bool,
    ) -> Result<Members, CommandError> {
        if many > LIST_PIECE as u64 {
            let likes = self.count(post).await?;
            if likes == 0 || is_distinct && many >= likes {
                return self.combined(&[post], Combination::Union).await;
            }
        }
        if many > RANDOM_MEMBERS_MAX {
            return Err(too_many(many));
        }
        let read = |state: &State, posts: &[PostId<'_>]| state.listing(posts[0], Kind::LIKE);
        if let Some(listing) =
            self.api.node.snapshot(&[post], || self.work_of_sets(&[post]), read).await
        {
            let len = listing.len();
            if len == 0 || is_distinct && many >= len as u64 {
                return Ok(Members::All(listing));
            }
            return Ok(Members::Picked(
                listing,
                pick(&mut self.rng, len, many as usize, is_distinct),
            ));
        }
        let (many, mut users) = (many as usize, Vec::new());
        if is_distinct && many > ASKED_MAX {
            let (mut likers, mut seen) = (Likers::new(vec![post], Combination::Union), 0);
            while let Some(page) = likers.next(self).await? {
                for user in page {
                    // Reservoir sampling: of those seen, each is picked with the same probability.
                    seen += 1;
                    if users.len() < many {
                        users.push(user);
                    } else if let Some(picked) = users.get_mut(self.rng.random_range(0..seen)) {
                        *picked = user;
                    }
                }
            }
        } else {
            while users.len() < many {
                let (many, seed) = (ASKED_MAX.min(many - users.len()), self.rng.random());
                let query = RandomLikers { post, kind: Kind::LIKE, many, is_distinct, seed };
                let picked = self.read(&query).await?;
                let is_last = is_distinct || picked.is_empty();
                users.extend(picked);
                if is_last {
                    break;
                }
            }
        }
        let mut members = Fetched::new(self);
        members.add(self, &users, |replies, user| replies.text(user))?;
        Ok(Members::Fetched(members))
    }

    fn work_of_sets(&self, posts: &[PostId<'_>]) -> u64 {
        work_of_sets(posts.iter().map(|&post| self.api.node.state().count(post, Kind::LIKE)).sum())
    }

    /// The users who like any post. Each shard combines its own posts.
    async fn union_of_shards(&self, shards: Vec<Vec<PostId<'_>>>) -> Result<Fetched, CommandError> {
        let is_one = shards.len() == 1;
        let (mut members, mut seen) = (Fetched::new(self), HashSet::new());
        for posts in shards {
            let mut likers = Likers::new(posts, Combination::Union);
            while let Some(mut users) = likers.next(self).await? {
                if !is_one {
                    users.retain(|user| seen.insert(user.clone()));
                    members.grow(users.iter().map(|user| user.len() + USER_BYTES).sum())?;
                }
                members.add(self, &users, |replies, user| replies.text(user))?;
            }
        }
        Ok(members)
    }

    /// The users who like all posts, or only the first one. The first shard lists users, and the others are asked about them.
    async fn filtered_by_shards(
        &self,
        mut shards: Vec<Vec<PostId<'_>>>,
        combination: Combination,
    ) -> Result<Fetched, CommandError> {
        let is_all = combination == Combination::Intersection;
        if is_all && shards.len() > 1 {
            // The post with the fewest likes has the fewest users to ask about.
            let counts = self.counts(shards.concat()).await?;
            let fewest = counts.into_iter().zip(shards.concat()).min();
            shards.sort_by_key(|posts| !fewest.is_some_and(|(_, post)| posts.contains(&post)));
        }
        let mut members = Fetched::new(self);
        let mut likers = Likers::new(shards.remove(0), combination);
        while let Some(mut users) = likers.next(self).await? {
            for posts in &shards {
                let asked =
                    users.iter().map(|user| UserId::new(user).expect("users have valid ids"));
                let likes = self.are_liked(posts.clone(), asked.collect(), is_all).await?;
                let mut likes = likes.into_iter();
                users.retain(|_| likes.next() == Some(is_all));
            }
            members.add(self, &users, |replies, user| replies.text(user))?;
        }
        Ok(members)
    }

    /// Fetches a range of the members of a post that another shard holds.
    async fn fetch_range(
        &self,
        post: PostId<'_>,
        range: MemberRange,
    ) -> Result<Fetched, CommandError> {
        let MemberRange { times, ranks, is_reversed, with_scores } = range;
        let mut members = Fetched::new(self);
        let write = |replies: &mut Replies, (user, at): &TimedUser| {
            write_timed(replies, user.as_bytes(), *at, with_scores);
        };
        let (kind, page) = (Kind::LIKE, PageByTime::First(times, ranks));
        let (mut users, mut last) =
            self.read(&LikersByTime { post, kind, is_reversed, page }).await?;
        members.add(self, &users, write)?;
        while let (Some((user, at)), Some((last_user, last_at))) = (users.last(), &last) {
            let page = PageByTime::After { user: (user, *at), last: (last_user, *last_at) };
            (users, last) = self.read(&LikersByTime { post, kind, is_reversed, page }).await?;
            members.add(self, &users, write)?;
        }
        Ok(members)
    }
}

fn too_many(many: u64) -> CommandError {
    format!(
        "ERR {many} random members are too many: request at most {RANDOM_MEMBERS_MAX}, or use SMEMBERS"
    )
    .into()
}
