//! The arguments of `ZADD`: options, then pairs of a score and a member.

use likewise_replica::request::condition::{Condition, Replaces};
use likewise_state::id::UserId;
use likewise_state::value::Time;

use crate::redis::arguments::{SYNTAX_ERROR, score, user};
use crate::redis::commands::writes::Counted;
use crate::redis::protocol::request::Arguments;
use crate::redis::session::CommandError;

/// Likes of one post, each with its time.
pub(crate) struct TimedLikes<'a> {
    /// `None` if all of them are written.
    pub(crate) condition: Option<Condition>,
    pub(crate) counted: Counted,
    pub(crate) likes: Vec<(UserId<'a>, Time)>,
}

/// The options of `ZADD`.
#[derive(Default)]
struct Options {
    nx: bool,
    xx: bool,
    gt: bool,
    lt: bool,
    ch: bool,
    incr: bool,
}

impl<'a> TimedLikes<'a> {
    pub(crate) fn parse(arguments: Arguments<'a>) -> Result<Self, CommandError> {
        let mut options = Options::default();
        let count = arguments.from(2).take_while(|argument| options.set(argument)).count();
        let mut pairs = arguments.from(2 + count);
        let len = arguments.len() - 2 - count;
        if len == 0 || len % 2 == 1 {
            return Err(SYNTAX_ERROR.into());
        }
        let condition = options.condition()?;
        let mut likes = Vec::with_capacity(len / 2);
        while let (Some(score), Some(member)) = (pairs.next(), pairs.next()) {
            likes.push((user(member)?, score::time(score)?));
        }
        let counted = if options.ch { Counted::Changed } else { Counted::New };
        Ok(Self { condition, counted, likes })
    }
}

impl Options {
    /// Sets an option. Returns whether there is one with this name.
    fn set(&mut self, name: &[u8]) -> bool {
        let options = [
            ("nx", &mut self.nx),
            ("xx", &mut self.xx),
            ("gt", &mut self.gt),
            ("lt", &mut self.lt),
            ("ch", &mut self.ch),
            ("incr", &mut self.incr),
        ];
        let option = options.into_iter().find(|(it, _)| name.eq_ignore_ascii_case(it.as_bytes()));
        option.map(|(_, option)| *option = true).is_some()
    }

    fn condition(&self) -> Result<Option<Condition>, CommandError> {
        if self.nx && self.xx {
            return Err("ERR XX and NX options at the same time are not compatible".into());
        }
        if self.gt && (self.lt || self.nx) || self.lt && self.nx {
            return Err("ERR GT, LT, and/or NX options at the same time are not compatible".into());
        }
        if self.incr {
            return Err(
                "ERR INCR is not supported: a score is the time of a like; set it without INCR"
                    .into(),
            );
        }
        let replaces = match self {
            Self { nx: true, .. } => Replaces::Nothing,
            Self { gt: true, .. } => Replaces::Earlier,
            Self { lt: true, .. } => Replaces::Later,
            _ => Replaces::Any,
        };
        let condition = Condition { adds: !self.xx, replaces };
        Ok(Some(condition).filter(|_| self.xx || replaces != Replaces::Any))
    }
}
