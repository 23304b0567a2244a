//! Commands that read the users who like a post, as members of a sorted set. The scores are the times of the likes.

use likewise_replica::query::by_time::{CountBetween, LikersByTime, Page, RankOf};
use likewise_replica::query::users::ValuesOfUsers;
use likewise_state::id::{Kind, PostId, UserId};
use likewise_state::newest::TimedUser;
use likewise_state::state::State;
use likewise_state::value::Value;

use crate::redis::arguments::range::MemberRange;
use crate::redis::arguments::{SYNTAX_ERROR, like, post, score, user};
use crate::redis::commands::Run;
use crate::redis::limits::ASKED_MAX;
use crate::redis::lists::fetched::Fetched;
use crate::redis::lists::{List, Members, write_timed};
use crate::redis::protocol::reply::{Protocol, Replies};
use crate::redis::protocol::request::Arguments;
use crate::redis::session::{CommandError, Next, Session};

impl Session {
    pub(crate) async fn zmscore(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let post = post(arguments.at(1))?;
        let users: Vec<UserId<'_>> = arguments.from(2).map(user).collect::<Result<_, _>>()?;
        let values = self.values(post, &users).await?;
        self.replies.list(values.len());
        values.into_iter().for_each(|value| score::write(&mut self.replies, value));
        Ok(())
    }

    /// Whether each of some users likes a post, and since when.
    pub(crate) async fn values(
        &self,
        post: PostId<'_>,
        users: &[UserId<'_>],
    ) -> Result<Vec<Value>, CommandError> {
        let mut values = Vec::with_capacity(users.len());
        for users in users.chunks(ASKED_MAX) {
            let users = users.to_vec();
            values.extend(self.read(&ValuesOfUsers { post, kind: Kind::LIKE, users }).await?);
        }
        Ok(values)
    }

    pub(crate) async fn zcount(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let post = post(arguments.at(1))?;
        let times = score::times(arguments.at(2), arguments.at(3))?;
        let count = self.read(&CountBetween { post, kind: Kind::LIKE, times }).await?;
        self.replies.count(count);
        Ok(())
    }

    /// `ZRANK` and `ZREVRANK`: returns how many members come before this one.
    pub(crate) async fn zrank(
        &mut self,
        run: Run,
        arguments: Arguments<'_>,
    ) -> Result<(), CommandError> {
        let like = like(arguments)?;
        let with_score = match arguments.len() {
            3 => false,
            4 if arguments.at(3).eq_ignore_ascii_case(b"withscore") => true,
            _ => return Err(SYNTAX_ERROR.into()),
        };
        match self.read(&RankOf(like)).await? {
            Some(([before, after], at)) => {
                if with_score {
                    self.replies.list(2);
                }
                self.replies.count(if run == Run::Zrank { before } else { after });
                if with_score {
                    self.replies.score(score::of(at));
                }
            }
            None if with_score => self.replies.no_list(),
            None => self.replies.nothing(),
        }
        Ok(())
    }

    /// `ZRANGE` and its older forms: lists a range of members, sorted by score.
    pub(crate) async fn zrange(
        &mut self,
        run: Run,
        arguments: Arguments<'_>,
    ) -> Result<Next, CommandError> {
        let post = post(arguments.at(1))?;
        let range = MemberRange::parse(run, arguments)?;
        let with_scores = range.with_scores;
        let members = if self.holds(post) {
            let read = move |state: &State, post: PostId<'_>, kind: Kind<'_>| {
                let MemberRange { times, ranks, is_reversed, .. } = range;
                state.by_time(post, kind, &times, is_reversed, |len| ranks.within(len))
            };
            let users = self.api.read_list(post, Kind::LIKE, read).await;
            Members::ByTime { users, with_scores }
        } else {
            Members::Fetched(self.fetch_range(post, range).await?)
        };
        let list = List::new(self, members)?;
        // RESP2 lists members and scores alternately, RESP3 in pairs.
        let is_flat = with_scores && self.replies.protocol == Protocol::Two;
        self.replies.list(list.len() * if is_flat { 2 } else { 1 });
        Ok(Next::List(list))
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
            write_timed(replies, user, *at, with_scores);
        };
        let (kind, page) = (Kind::LIKE, Page::First(times, ranks));
        let (mut users, mut last) =
            self.read(&LikersByTime { post, kind, is_reversed, page }).await?;
        members.add(self, &users, write)?;
        while let (Some((user, at)), Some((last_user, last_at))) = (users.last(), &last) {
            let page = Page::After { user: (user, *at), last: (last_user, *last_at) };
            (users, last) = self.read(&LikersByTime { post, kind, is_reversed, page }).await?;
            members.add(self, &users, write)?;
        }
        Ok(members)
    }
}
