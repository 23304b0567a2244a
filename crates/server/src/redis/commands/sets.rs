//! Commands that read the users who like posts, as members of a set.

use likewise_node::node::RequestError;
use likewise_replica::shards::query::Tagged;
use likewise_state::id::{Kind, PostId, UserId};
use likewise_state::listing::Combination;
use likewise_state::query::PostQuery;
use likewise_state::query::post_batch::PostBatch;
use likewise_state::query::posts::Count;
use likewise_state::query::users::AreLiked;

use crate::redis::arguments::{NOT_AN_INTEGER, SYNTAX_ERROR, post, user};
use crate::redis::commands::Run;
use crate::redis::limits::{ASKED_MAX, COMBINED_POSTS_MAX};
use crate::redis::lists::List;
use crate::redis::protocol::request::{Arguments, number, unsigned};
use crate::redis::session::{CommandError, Next, Session};

impl Session {
    /// Answers a query about a post.
    pub(crate) async fn read<Q: PostQuery + Tagged>(
        &self,
        query: &Q,
    ) -> Result<Q::Answer, CommandError> {
        self.api.node.read(query).await.map_err(try_again)
    }

    pub(crate) async fn smismember(
        &mut self,
        arguments: Arguments<'_>,
    ) -> Result<(), CommandError> {
        let post = post(arguments.at(1))?;
        let users: Vec<UserId<'_>> = arguments.from(2).map(user).collect::<Result<_, _>>()?;
        let mut likes = Vec::with_capacity(users.len());
        for users in users.chunks(ASKED_MAX) {
            likes.extend(self.are_liked(vec![post], users.to_vec(), true).await?);
        }
        self.replies.list(likes.len());
        likes.into_iter().for_each(|likes| self.replies.integer(likes.into()));
        Ok(())
    }

    /// Which of some users like posts of one shard: all of these posts, or any of them.
    pub(crate) async fn are_liked(
        &self,
        posts: Vec<PostId<'_>>,
        users: Vec<UserId<'_>>,
        is_all: bool,
    ) -> Result<Vec<bool>, CommandError> {
        self.read(&AreLiked { posts, kind: Kind::LIKE, users, is_all }).await
    }

    pub(crate) async fn count(&self, post: PostId<'_>) -> Result<u64, CommandError> {
        self.read(&Count { post, kind: Kind::LIKE }).await
    }

    /// How many users like each of some posts.
    pub(crate) async fn counts(&self, posts: Vec<PostId<'_>>) -> Result<Vec<u64>, CommandError> {
        let mut counts = Vec::with_capacity(posts.len());
        for posts in posts.chunks(ASKED_MAX) {
            let (posts, kind) = (posts.to_vec(), Kind::LIKE);
            let batch = PostBatch { posts, kind, user: None, among: None, names_max: 0 };
            let items = self.api.node.read_post_batch(&batch).await.map_err(try_again)?;
            counts.extend(items.iter().map(|item| item.likes));
        }
        Ok(counts)
    }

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
        let members = self.random(post, many, is_distinct).await?;
        let list = List::new(self, members)?;
        match requested {
            None if list.len() == 0 => self.replies.nothing(),
            None => {}
            Some(_) => self.replies.list(list.len()),
        }
        Ok(Next::List(Box::new(list)))
    }

    pub(crate) async fn type_of(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let is_set = self.count(post(arguments.at(1))?).await? > 0;
        self.replies.word(if is_set { "set" } else { "none" });
        Ok(())
    }

    /// `TTL` and `PTTL`: -1 stands for a key that never expires, and -2 for a missing key.
    pub(crate) async fn ttl(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let exists = self.count(post(arguments.at(1))?).await? > 0;
        self.replies.integer(if exists { -1 } else { -2 });
        Ok(())
    }

    pub(crate) async fn exists(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let counts = self.counts(arguments.from(1).map(post).collect::<Result<_, _>>()?).await?;
        self.replies.count(counts.iter().filter(|&&likes| likes > 0).count() as u64);
        Ok(())
    }
}

/// The error if another shard did not answer.
pub(crate) fn try_again(error: RequestError) -> CommandError {
    format!("TRYAGAIN {error}").into()
}

/// `SMEMBERS`, `SINTER`, `SINTERCARD`, `SUNION` and `SDIFF`: the users who like one or several posts.
impl Session {
    /// Returns the members of the combined set in no particular order.
    pub(crate) async fn combine(
        &mut self,
        run: Run,
        arguments: Arguments<'_>,
    ) -> Result<Next, CommandError> {
        let combination = match run {
            Run::Smembers | Run::Sunion => Combination::Union,
            Run::Sdiff => Combination::Difference,
            _ => Combination::Intersection,
        };
        let members = self.combined(&posts(arguments.from(1))?, combination).await?;
        let list = List::new(self, members)?;
        self.replies.set(list.len());
        Ok(Next::List(Box::new(list)))
    }

    /// Counts the users who like all posts, up to a limit.
    pub(crate) async fn sintercard(
        &mut self,
        arguments: Arguments<'_>,
    ) -> Result<(), CommandError> {
        let many = unsigned(arguments.at(1));
        let many = many.filter(|&many| many > 0).ok_or("ERR numkeys should be greater than 0")?;
        if many > arguments.len() - 2 {
            return Err("ERR Number of keys can't be greater than number of args".into());
        }
        let mut limit = usize::MAX;
        let mut options = arguments.from(2 + many);
        while let Some(name) = options.next() {
            let value = options.next().filter(|_| name.eq_ignore_ascii_case(b"limit"));
            let value = unsigned(value.ok_or(SYNTAX_ERROR)?);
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
