//! `SINTER`, `SINTERCARD`, `SUNION` and `SDIFF`: the users who like several posts.

use std::collections::HashSet;

use likewise_replica::query::SHORT_LIST_MAX;
use likewise_replica::shards::Shard;
use likewise_state::combined::Combination;
use likewise_state::id::{Kind, PostId, UserId};
use likewise_state::listing::Listing;

use crate::redis::arguments::{SYNTAX_ERROR, post};
use crate::redis::commands::Run;
use crate::redis::limits::COMBINED_POSTS_MAX;
use crate::redis::lists::fetched::{Fetched, Likers};
use crate::redis::lists::{List, Members};
use crate::redis::protocol::request::{Arguments, number};
use crate::redis::session::{CommandError, Next, Session};

/// Bytes that a user takes in a set, besides the id.
const USER_BYTES: usize = 48;

impl Session {
    /// Returns the members of the combined set in no particular order.
    pub(crate) async fn combine(
        &mut self,
        run: Run,
        arguments: Arguments<'_>,
    ) -> Result<Next, CommandError> {
        let combination = match run {
            Run::Sunion => Combination::Union,
            Run::Sdiff => Combination::Difference,
            _ => Combination::Intersection,
        };
        let members = self.combined(&posts(arguments.from(1))?, combination).await?;
        let list = List::new(self, members)?;
        self.replies.set(list.len());
        Ok(Next::List(list))
    }

    /// Counts the users who like all posts, up to a limit.
    pub(crate) async fn sintercard(
        &mut self,
        arguments: Arguments<'_>,
    ) -> Result<(), CommandError> {
        let many = number(arguments.at(1)).and_then(|many| usize::try_from(many).ok());
        let many = many.filter(|&many| many > 0).ok_or("ERR numkeys should be greater than 0")?;
        if many > arguments.len() - 2 {
            return Err("ERR Number of keys can't be greater than number of args".into());
        }
        let mut limit = usize::MAX;
        let mut options = arguments.from(2 + many);
        while let Some(name) = options.next() {
            let value = options.next().filter(|_| name.eq_ignore_ascii_case(b"limit"));
            let value = number(value.ok_or(SYNTAX_ERROR)?).and_then(|it| usize::try_from(it).ok());
            // 0 is no limit, as in Redis.
            limit = match value.ok_or("ERR LIMIT can't be negative")? {
                0 => usize::MAX,
                limit => limit,
            };
        }
        let posts = posts(arguments.from(2).take(many))?;
        let members = self.combined(&posts, Combination::Intersection).await?;
        self.replies.count(members.len().min(limit) as u64);
        Ok(())
    }

    /// Combines the users who like some posts.
    pub(crate) async fn combined(
        &self,
        posts: &[PostId<'_>],
        combination: Combination,
    ) -> Result<Members, CommandError> {
        if posts.iter().all(|&post| self.holds(post)) {
            return Ok(Members::All(self.combined_here(posts, combination).await));
        }
        let mut by_shard: Vec<(Shard, Vec<PostId<'_>>)> = Vec::new();
        for &post in posts {
            let shard = self.api.node.shard_of(post);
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

    /// Combines the users who like some posts that this node holds. If there are many, it does so on a blocking thread.
    pub(crate) async fn combined_here(
        &self,
        posts: &[PostId<'_>],
        combination: Combination,
    ) -> Listing {
        let state = self.api.node.state();
        let likes: u64 = posts.iter().map(|&post| state.count(post, Kind::LIKE)).sum();
        if likes <= SHORT_LIST_MAX {
            return state.combined(posts.iter().copied(), Kind::LIKE, combination);
        }
        let posts: Vec<String> = posts.iter().map(|post| post.as_str().to_owned()).collect();
        let combined = self.api.node.scan(move |state| {
            let posts = posts.iter().map(|post| PostId::new(post).expect("the id was valid"));
            state.combined(posts, Kind::LIKE, combination)
        });
        combined.await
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
}

/// Parses the keys of some posts.
fn posts<'a>(keys: impl Iterator<Item = &'a [u8]>) -> Result<Vec<PostId<'a>>, CommandError> {
    let posts: Vec<PostId<'_>> = keys.map(post).collect::<Result<_, _>>()?;
    if posts.len() > COMBINED_POSTS_MAX {
        let many = posts.len();
        return Err(format!(
            "ERR {many} posts are too many: combine at most {COMBINED_POSTS_MAX} per command"
        )
        .into());
    }
    Ok(posts)
}
