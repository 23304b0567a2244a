//! `SADD`, `SREM`, `ZADD`, `ZREM` and `DEL`. All writes that a client has pipelined form one batch, and so do the members
//! of one command.
//!
//! Replies are sent once the batch is as durable as the node promises. Later commands in the pipeline wait for that.

use std::collections::{BTreeSet, VecDeque};

use likewise_api::wording::counted;
use likewise_node::node::RequestError;
use likewise_replica::limits::WRITES_MAX;
use likewise_replica::request::condition::Condition;
use likewise_replica::request::majority::Consistency;
use likewise_replica::request::write::{Outcome, Refusal, Writes};
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::length::Action;
use likewise_state::value::Time;
use tokio::time::timeout;

use crate::audit;
use crate::budgets::Exceeded;
use crate::limits::VISITOR_CHUNK_LINES_MAX;
use crate::permit::Click;
use crate::redis::arguments::timed_likes::TimedLikes;
use crate::redis::arguments::{post, user};
use crate::redis::commands::Run;
use crate::redis::commands::sets::try_again;
use crate::redis::protocol::request::Arguments;
use crate::redis::session::{CommandError, Next, Session};
use crate::timestamp;

/// Writes that were not sent to the node yet, with their commands.
#[derive(Default)]
pub(crate) struct Pending {
    writes: Writes,
    commands: VecDeque<PendingCommand>,
}

/// A command and the progress of its writes.
struct PendingCommand {
    action: Action,
    counted: Counted,
    /// How many of its writes are in the current batch.
    waiting: usize,
    /// How many writes in earlier batches count.
    count: u64,
    /// How many of its writes the node has done. An error of another write does not undo them.
    done: u64,
    error: Option<CommandError>,
}

/// Which writes the reply to a command counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Counted {
    /// Those that changed something.
    Changed,
    /// Those that added a like, and not those that only changed its time.
    New,
    /// None: the reply was known before.
    None,
}

impl Session {
    /// `SADD`, `SREM` and `ZREM`: returns how many likes were added or removed. All members are validated before the
    /// first one is written.
    pub(crate) async fn write(
        &mut self,
        run: Run,
        arguments: Arguments<'_>,
    ) -> Result<Next, CommandError> {
        let post = post(arguments.at(1))?;
        let action = if run == Run::Sadd { Action::Like } else { Action::Unlike };
        // The members share their post and their kind, so all are written in the same way.
        let mut click = Click::REMOVAL;
        for argument in arguments.from(2) {
            click = self.permit(Like { post, kind: Kind::LIKE, user: user(argument)? }, action)?;
        }
        self.take_changes(post, arguments.len() - 2).await?;
        self.pending.begin(action, Counted::Changed);
        for argument in arguments.from(2) {
            self.make_room().await;
            let like = Like { post, kind: Kind::LIKE, user: user(argument)? };
            self.pending.push(|writes| click.push(writes, like, None));
        }
        Ok(Next::Continue)
    }

    /// `ZADD`: likes a post at given times. All scores and members are validated before the first one is written.
    pub(crate) async fn zadd(&mut self, arguments: Arguments<'_>) -> Result<Next, CommandError> {
        let post = post(arguments.at(1))?;
        let TimedLikes { condition, counted, likes } = TimedLikes::parse(arguments)?;
        for &(user, _) in &likes {
            self.permit(Like { post, kind: Kind::LIKE, user }, Action::Like)?;
        }
        self.take_changes(post, likes.len()).await?;
        self.pending.begin(Action::Like, counted);
        // A visitor's like has the time of the node.
        let time_of_visitor = self.visitor().and_then(|_| Time::new(timestamp::now()));
        for (user, at) in likes {
            let at = time_of_visitor.unwrap_or(at);
            self.make_room().await;
            let like = Like { post, kind: Kind::LIKE, user };
            self.pending.push(|writes| push_timed(writes, like, at, condition));
        }
        Ok(Next::Continue)
    }

    /// `DEL` and `UNLINK`: removes all likes of posts, and returns how many of the posts had any.
    pub(crate) async fn del(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let posts: BTreeSet<PostId<'_>> = arguments.from(1).map(post).collect::<Result<_, _>>()?;
        let counts = self.counts(posts.iter().copied().collect()).await?;
        self.pending.begin(Action::Unlike, Counted::None);
        for (post, likes) in posts.into_iter().zip(counts) {
            self.make_room().await;
            audit::log_del(self.logged_in_as(), post);
            let floor = Floor::Kind(post, Kind::LIKE);
            self.pending.push(|writes| writes.push_floor(floor, FloorChange::Clear, Writes::NOW));
            self.pending.count(likes > 0);
        }
        self.flush_writes().await;
        Ok(())
    }

    /// Takes changes of one post from the budget of a visitor.
    async fn take_changes(&mut self, post: PostId<'_>, changes: usize) -> Result<(), CommandError> {
        let Some(visitor) = self.visitor() else { return Ok(()) };
        let for_new_post =
            visitor.changes_for_new_posts(&self.api.node, &[(post, Kind::LIKE)]).await;
        Ok(visitor.take_changes(changes + for_new_post.map_err(try_again)?)?)
    }

    /// Submits the pending writes if they fill a batch. The last command is still adding writes, so it gets no reply yet.
    async fn make_room(&mut self) {
        let max = if self.visitor().is_some() { VISITOR_CHUNK_LINES_MAX } else { WRITES_MAX };
        if self.pending.writes.len() >= max {
            self.submit().await;
            self.reply_except(1);
        }
    }

    /// Sends the pending writes to the node, waits until they are durable, and writes the replies.
    pub(crate) async fn flush_writes(&mut self) {
        if !self.pending.is_empty() {
            self.submit().await;
            self.reply_except(0);
        }
    }

    async fn submit(&mut self) {
        let writes = std::mem::take(&mut self.pending.writes);
        let time = self.api.limits.write_time;
        self.copies.observe(&self.api.node);
        let write = self.api.write_path.write(writes, Consistency::Local, &self.presence);
        let result = match timeout(time, write).await {
            Ok(Ok(outcomes)) => Ok(outcomes),
            Ok(Err(error)) => Err(self.write_error(&error)),
            Err(_) => Err(format!(
                "TRYAGAIN the writes were not durable within {} s, and their outcome is unknown: retrying is \
                 safe",
                time.as_secs()
            )),
        };
        self.copies.observe(&self.api.node);
        match result {
            Ok(outcomes) => self.tally(&outcomes),
            Err(text) => self.pending.commands.iter_mut().for_each(|command| {
                command.waiting = 0;
                command.error = Some(text.clone().into());
            }),
        }
    }

    /// The error for a batch that the node has not done.
    fn write_error(&self, error: &RequestError) -> String {
        match error {
            RequestError::ReadOnly(_) | RequestError::TooFewCopies(_) => {
                self.unavailable("MISCONF", error)
            }
            _ => write_error(error),
        }
    }

    /// Divides the outcomes of a batch among its commands. The outcomes have the order of the writes.
    fn tally(&mut self, mut outcomes: &[Outcome]) {
        for command in &mut self.pending.commands {
            let (own, others) = outcomes.split_at(std::mem::take(&mut command.waiting));
            outcomes = others;
            for outcome in own {
                match outcome {
                    Ok(written) => {
                        command.done += 1;
                        command.count += u64::from(match command.counted {
                            Counted::Changed => written.changed,
                            Counted::New => written.is_new,
                            Counted::None => continue,
                        });
                        let changed = Some(written.changed);
                        self.api.metrics.count_operation(command.action, changed);
                    }
                    Err(refusal) => command.error = Some(write_error(&(*refusal).into()).into()),
                }
            }
        }
    }

    /// Writes the replies of all commands except the last `open` ones, whose writes are incomplete.
    fn reply_except(&mut self, open: usize) {
        while self.pending.commands.len() > open {
            let Some(command) = self.pending.commands.pop_front() else { return };
            match command.error {
                None => self.replies.count(command.count),
                Some(text) => {
                    self.copies.fail();
                    self.api.metrics.redis.errors.inc();
                    self.replies.error(&match command.done {
                        0 => text,
                        done => format!(
                            "{text}; the command has still stored {}",
                            counted(done, "other write")
                        )
                        .into(),
                    });
                }
            }
        }
    }
}

impl Pending {
    /// Whether no command waits for its reply.
    pub(crate) fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    fn begin(&mut self, action: Action, counted: Counted) {
        let command =
            PendingCommand { action, counted, waiting: 0, count: 0, done: 0, error: None };
        self.commands.push_back(command);
    }

    /// Adds a write of the last command.
    fn push(&mut self, push: impl FnOnce(&mut Writes)) {
        push(&mut self.writes);
        let command = self.commands.back_mut().expect("`begin` has added the command");
        command.waiting += 1;
    }

    /// Adds to the reply of the last command.
    fn count(&mut self, counts: bool) {
        let command = self.commands.back_mut().expect("`begin` has added the command");
        command.count += u64::from(counts);
    }
}

fn push_timed(writes: &mut Writes, like: Like<'_>, at: Time, condition: Option<Condition>) {
    match condition {
        None => writes.push(like, Action::Like, None, Some(at)),
        Some(condition) => writes.push_if(condition, like, at),
    }
}

/// The error if the node of another shard was lost before it answered. Redis clients can't send a version.
const OUTCOME_UNKNOWN: &str = "TRYAGAIN the node that had the write did not answer, and the outcome is unknown; retry, or \
                               read who likes the post";

impl From<Exceeded> for CommandError {
    fn from(exceeded: Exceeded) -> Self {
        format!("TRYAGAIN {exceeded}").into()
    }
}

/// The error if writes were not done, with the code that Redis clients know.
fn write_error(error: &RequestError) -> String {
    use RequestError::*;
    let code = match error {
        OutcomeUnknown(_) | Refused(Refusal::OutcomeUnknown) => return OUTCOME_UNKNOWN.to_owned(),
        Overloaded | ShardOverloaded(_) | Refused(Refusal::ShardOverloaded) => "TRYAGAIN",
        ShardUnreachable(_) | Refused(Refusal::ShardUnreachable) => "TRYAGAIN",
        CopiesUnconfirmed | DiskLate | Abandoned | Refused(Refusal::NotRedone) => "TRYAGAIN",
        ReadOnly(_) | ShardReadOnly(_) | Refused(Refusal::ShardReadOnly) => "MISCONF",
        TooFewCopies(_) => "MISCONF",
        Refused(Refusal::MemoryFull) => "OOM",
        Refilling | ShuttingDown => "LOADING",
        Refused(_) | Unanswerable(_) | NoVoters | HasShards | NoMajority(_) => "ERR",
    };
    format!("{code} {error}")
}
