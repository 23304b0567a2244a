//! `SMEMBERS`, `SINTER`, `SINTERCARD`, `SUNION` and `SDIFF`: the users who like one or several posts.

use likewise_state::id::PostId;
use likewise_state::listing::Combination;

use crate::redis::arguments::{SYNTAX_ERROR, post};
use crate::redis::commands::Run;
use crate::redis::limits::COMBINED_POSTS_MAX;
use crate::redis::lists::List;
use crate::redis::protocol::request::{Arguments, unsigned};
use crate::redis::session::{CommandError, Next, Session};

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
        Ok(Next::List(list))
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
