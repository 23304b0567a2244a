//! The parameters of a list of likes: its order, its times, and the page.

use std::ops::RangeInclusive;

use likewise_state::id::Kinds;
use likewise_state::like_list::LikeList;
use likewise_state::page::{Listed, Order, PageRequest};
use likewise_state::value::Time;

use crate::http::limits::PAGE_DEFAULT;
use crate::http::request::cursor;
use crate::http::request::parameter::{CURSOR, Form, Parameter, SINCE, query};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;

pub(crate) const ORDER: Parameter = query(
    "order",
    Form::Pattern("^(newest|oldest)$"),
    "Which like comes first, the newest by default. An unknown time counts as the oldest",
);
pub(crate) const LIKED_SINCE: Parameter =
    SINCE.about("Only likes from then on: how long ago, or a time such as 2026-03-01T00:00:00Z");
pub(crate) const UNTIL: Parameter =
    query("until", Form::Example("24h"), "Only likes before then, written like `since`");

/// Whose likes a list has.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum ListOf {
    Post,
    User,
    Scope,
}

impl<const N: usize> Parameters<'_, N> {
    /// The values of `since` and `until`, in seconds since 1970. The times of likes are whole seconds, so a period keeps each
    /// second of which it has a part.
    pub(crate) fn since_and_until(&self) -> Result<(Option<u32>, Option<u32>), ApiError> {
        let whole = |seconds: i64| seconds.clamp(0, u32::MAX.into()) as u32;
        let since = self.time(&SINCE)?.map(|since| whole(since.as_second()));
        let until = self.time(&UNTIL)?;
        let until =
            until.map(|until| whole(until.as_second() + i64::from(until.subsec_nanosecond() > 0)));
        if since.zip(until).is_some_and(|(since, until)| until < since) {
            return Err(UNTIL.error("is before `since`; swap them"));
        }
        Ok((since, until))
    }

    /// The page of a list. It has one like more than the client wants, which shows whether there is a next page.
    pub(crate) fn page(&self, list: ListOf, kinds: Kinds<'_>) -> Result<PageRequest, ApiError> {
        let (since, until) = self.since_and_until()?;
        let times = match (since, until) {
            (None, None) => PageRequest::ALL_TIMES,
            _ => {
                let last = until.map_or(u32::MAX, |until| until.saturating_sub(1));
                Time::new(since.unwrap_or(0).max(1))..=Time::new(last)
            }
        };
        let order = match self.text(&ORDER) {
            None if list == ListOf::Post && since.or(until).is_none() => Order::ById,
            None | Some("newest") => Order::Newest,
            Some("oldest") => Order::Oldest,
            Some(other) => return Err(ORDER.invalid(other, "newest or oldest, or omit it")),
        };
        let has_ids = [list != ListOf::Post, list != ListOf::User, kinds.one().is_none()];
        let after =
            self.text(&CURSOR).map(|text| cursor::read(text, order != Order::ById, has_ids));
        let after = after.transpose()?;
        let after =
            after.map(|(at, [post, user, kind])| Listed { post, user, kind, at: Time::new(at) });
        Ok(PageRequest { order, times, after, limit: self.limit(PAGE_DEFAULT)? + 1 })
    }
}

/// The times of the likes that count in a ranking or a total, or `None` if all likes count.
pub(crate) fn counted_times(
    since: Option<u32>,
    until: Option<u32>,
    now: u32,
) -> Option<RangeInclusive<Time>> {
    since.or(until)?;
    let first = Time::new(since.unwrap_or(0).max(1))?;
    let last = until.map_or(now, |until| until.saturating_sub(1).min(now));
    // No like is older than the first second, so a period that ends before that second is empty.
    Some(Time::new(last).map_or(Time::MAX..=Time::new(1)?, |last| first..=last))
}

/// Cuts the likes of a [page](Parameters::page) to what the client wants. Returns the cursor for the next page, if there is one.
pub(crate) fn cut(list: &mut LikeList, page: &PageRequest) -> Option<String> {
    if list.len() < page.limit {
        return None;
    }
    list.truncate(page.limit - 1);
    let Listed { post, user, kind, at } = list.likes().next_back()?;
    let seconds = at.map_or(0, Time::seconds).into();
    Some(cursor::write((page.order != Order::ById).then_some(seconds), &[post, user, kind]))
}
