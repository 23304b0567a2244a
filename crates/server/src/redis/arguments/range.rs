//! The arguments of `ZRANGE` and its older forms.

use likewise_state::by_time::Times;
use likewise_state::query::by_time::Ranks;
use likewise_state::value::Time;

use crate::redis::arguments::{NOT_AN_INTEGER, SYNTAX_ERROR, score};
use crate::redis::commands::Run;
use crate::redis::commands::unsupported::LEX;
use crate::redis::protocol::request::{Arguments, number};
use crate::redis::session::CommandError;

/// Which members to list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct MemberRange {
    pub(crate) times: Times,
    pub(crate) ranks: Ranks,
    pub(crate) is_reversed: bool,
    pub(crate) with_scores: bool,
}

impl MemberRange {
    pub(crate) fn parse(run: Run, arguments: Arguments<'_>) -> Result<Self, CommandError> {
        // Only ZRANGE has the options BYSCORE and REV. The names of the others say it.
        let has_both = run == Run::Zrange;
        let mut is_by_score = matches!(run, Run::Zrangebyscore | Run::Zrevrangebyscore);
        let mut is_reversed = matches!(run, Run::Zrevrange | Run::Zrevrangebyscore);
        let (mut with_scores, mut limit) = (false, None);
        let mut options = arguments.from(4);
        while let Some(name) = options.next() {
            let is = |option: &str| name.eq_ignore_ascii_case(option.as_bytes());
            if is("withscores") {
                with_scores = true;
            } else if is("limit") {
                let (offset, count) = options.next().zip(options.next()).ok_or(SYNTAX_ERROR)?;
                let offset = number(offset).ok_or(NOT_AN_INTEGER)?;
                limit = Some((offset, number(count).ok_or(NOT_AN_INTEGER)?));
            } else if is("byscore") && has_both && !is_by_score {
                is_by_score = true;
            } else if is("rev") && has_both && !is_reversed {
                is_reversed = true;
            } else if is("bylex") && has_both && !is_by_score {
                return Err(format!("ERR BYLEX is not supported: {LEX}").into());
            } else {
                return Err(SYNTAX_ERROR.into());
            }
        }
        let [start, end] = [arguments.at(2), arguments.at(3)];
        let (times, ranks) = if is_by_score {
            let [min, max] = if is_reversed { [end, start] } else { [start, end] };
            let limit = limit.map(|(offset, count)| Ranks::Limit { offset, count });
            (score::times(min, max)?, limit.unwrap_or(Ranks::Between(0, -1)))
        } else if limit.is_some_and(|(_, count)| count != -1) {
            return Err("ERR syntax error, LIMIT is only supported in combination with either \
                        BYSCORE or BYLEX"
                .into());
        } else {
            let [first, last] = [number(start), number(end)];
            let ranks = Ranks::Between(first.ok_or(NOT_AN_INTEGER)?, last.ok_or(NOT_AN_INTEGER)?);
            (None..=Time::new(u32::MAX), ranks)
        };
        Ok(Self { times, ranks, is_reversed, with_scores })
    }
}
