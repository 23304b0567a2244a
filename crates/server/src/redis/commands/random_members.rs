//! `SRANDMEMBER`: random users who like a post.

use likewise_replica::query::users::{RandomLikers, pick};
use likewise_state::combined::Combination;
use likewise_state::id::{Kind, PostId};
use rand::RngExt;

use crate::redis::arguments::{NOT_AN_INTEGER, SYNTAX_ERROR, post};
use crate::redis::limits::{ASKED_MAX, RANDOM_MEMBERS_MAX};
use crate::redis::lists::fetched::{Fetched, Likers};
use crate::redis::lists::{List, Members};
use crate::redis::protocol::request::{Arguments, number};
use crate::redis::session::{CommandError, Next, Session};

impl Session {
    /// Returns one random member, or several: distinct ones for a positive count, possibly repeated
    /// ones for a negative count.
    pub(crate) async fn srandmember(
        &mut self,
        arguments: Arguments<'_>,
    ) -> Result<Next, CommandError> {
        let post = post(arguments.at(1))?;
        let requested = match arguments.len() {
            2 => None,
            3 => Some(number(arguments.at(2)).ok_or(NOT_AN_INTEGER)?),
            _ => return Err(SYNTAX_ERROR.into()),
        };
        let many = requested.map_or(1, i64::unsigned_abs);
        let is_distinct = requested >= Some(0);
        let members = if self.holds(post) {
            self.random_here(post, many, is_distinct).await?
        } else {
            self.random_elsewhere(post, many, is_distinct).await?
        };
        let list = List::new(self, members)?;
        match requested {
            None if list.len() == 0 => self.replies.nothing(),
            None => {}
            Some(_) => self.replies.list(list.len()),
        }
        Ok(Next::List(list))
    }

    async fn random_here(
        &mut self,
        post: PostId<'_>,
        many: u64,
        is_distinct: bool,
    ) -> Result<Members, CommandError> {
        let listing = self.combined_here(&[post], Combination::Union).await;
        let len = listing.len();
        if len == 0 || is_distinct && many >= len as u64 {
            return Ok(Members::All(listing));
        }
        if many > RANDOM_MEMBERS_MAX {
            return Err(too_many(many));
        }
        let picked = pick(&mut self.rng, len, many as usize, is_distinct);
        Ok(Members::Picked(listing, picked))
    }

    /// The same for a post of another shard.
    async fn random_elsewhere(
        &mut self,
        post: PostId<'_>,
        many: u64,
        is_distinct: bool,
    ) -> Result<Members, CommandError> {
        if many > RANDOM_MEMBERS_MAX {
            let likes = self.count(post).await?;
            if likes > 0 && !(is_distinct && many >= likes) {
                return Err(too_many(many));
            }
            return self.combined(&[post], Combination::Union).await;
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
}

fn too_many(many: u64) -> CommandError {
    format!(
        "ERR {many} random members are too many: request at most {RANDOM_MEMBERS_MAX}, or use SMEMBERS"
    )
    .into()
}
