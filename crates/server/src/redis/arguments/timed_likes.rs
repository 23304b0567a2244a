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
const OPTIONS: [&[u8]; 6] = [b"nx", b"xx", b"gt", b"lt", b"ch", b"incr"];

impl<'a> TimedLikes<'a> {
    pub(crate) fn parse(arguments: Arguments<'a>) -> Result<Self, CommandError> {
        let is_option =
            |name: &[u8]| OPTIONS.iter().any(|option| name.eq_ignore_ascii_case(option));
        let count = arguments.from(2).take_while(|name| is_option(name)).count();
        let has = |option: &[u8]| {
            arguments.from(2).take(count).any(|name| name.eq_ignore_ascii_case(option))
        };
        let [nx, xx, gt, lt, ch, incr] = OPTIONS.map(has);
        let mut pairs = arguments.from(2 + count);
        let len = arguments.len() - 2 - count;
        if len == 0 || len % 2 == 1 {
            return Err(SYNTAX_ERROR.into());
        }
        if nx && xx {
            return Err("ERR XX and NX options at the same time are not compatible".into());
        }
        if gt && (lt || nx) || lt && nx {
            return Err("ERR GT, LT, and/or NX options at the same time are not compatible".into());
        }
        if incr {
            return Err(
                "ERR INCR is not supported: a score is the time of a like; set it without INCR"
                    .into(),
            );
        }
        let replaces = match (nx, gt, lt) {
            (true, _, _) => Replaces::Nothing,
            (_, true, _) => Replaces::Earlier,
            (_, _, true) => Replaces::Later,
            _ => Replaces::Any,
        };
        let is_conditional = xx || replaces != Replaces::Any;
        let condition = is_conditional.then_some(Condition { adds: !xx, replaces });
        let mut likes = Vec::with_capacity(len / 2);
        while let (Some(score), Some(member)) = (pairs.next(), pairs.next()) {
            likes.push((user(member)?, score::time(score)?));
        }
        let counted = if ch { Counted::Changed } else { Counted::New };
        Ok(Self { condition, counted, likes })
    }
}
