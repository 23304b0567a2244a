//! `GET /v1/posts/{post}/history` and `GET /v1/history`: how many likes a post or a scope got when.

use std::collections::BTreeSet;

use axum::response::Response;
use jiff::Timestamp;
use jiff::civil::date;
use jiff::tz::{AmbiguousOffset, TimeZone};
use likewise_access::visitors::Disclosure;
use likewise_api::length::Length;
use likewise_api::posts::{HistoryAnswer, HistoryStep};
use likewise_api::scopes::ScopeHistoryAnswer;
use likewise_api::time::At;
use likewise_state::query::all::StepsOfScope;
use likewise_state::query::kinds::Steps;
use likewise_state::value::Time;

use crate::budgets::visitor::in_turn;
use crate::http::handlers::scopes::{SCOPE, scope_to_count};
use crate::http::limits::HISTORY_STEPS_MAX;
use crate::http::request::call::Call;
use crate::http::request::page::UNTIL;
use crate::http::request::parameter::{Form, KINDS, POST, Parameter, SINCE, parameters, query};
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::{json, non_default};
use crate::timestamp::now;

const START: Parameter = query(
    SINCE.name,
    Form::Example("30d"),
    "How long ago the history begins, or a time such as 2026-03-01T00:00:00Z; by default 30 days before its end",
);
const STEP: Parameter = query(
    "step",
    Form::Example("1d"),
    "The length of a step, 1d by default. Steps such as 1month or 1y follow the calendar. There can be 1,000 steps",
);

const ZONE: Parameter = query(
    "tz",
    Form::Example("Europe/Berlin"),
    "A time zone. With it, days begin at local midnight, and weeks on Monday",
);

const DAY: u32 = 86_400;

/// The most by which a zone sets its clocks back, in seconds.
const CLOCK_CHANGE_MAX: i64 = 2 * 3_600;

/// The length of each step.
#[derive(Clone, Copy)]
enum Step {
    Seconds(u32),
    Months(u32),
}

parameters!(ToRead: POST, START, STEP, KINDS, ZONE, UNTIL);
parameters!(ToReadScope: SCOPE, START, STEP, KINDS, ZONE, UNTIL);

/// Returns the likes of a post by when they were given, as known to this node.
///
/// Each step is as long as `step`, and begins at a multiple of it in UTC or in `tz`, so that steps of a day are whole days.
/// Steps of months and years begin on the first day of a month.
/// Likes that were removed and likes whose time is unknown or in the future don't count. Several kinds are added up.
#[utoipa::path(
    get, path = "/v1/posts/{post}/history", operation_id = "getHistory", tag = "posts",
    params(ToRead),
    responses((status = 200, description = "The likes in each step, the oldest first", body = HistoryAnswer<'static>)),
)]
pub(crate) async fn read(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, .. } = call;
    let parameters = ToRead::parse(uri)?;
    let post = parameters.post()?;
    let kinds = parameters.kinds(requester, Disclosure::Counts)?;
    let (starts, end) = period(&parameters)?;
    let query = Steps { post, kinds, starts, end };
    let read = async { api.node.read(&query).await.map_err(ApiError::from) };
    let steps = with_times(&query.starts, in_turn(visitor, read).await?);
    Ok(json(&HistoryAnswer { post: post.as_str(), kind: non_default(kinds), steps }))
}

/// Returns the likes of all posts with a prefix by when they were given, as known to this node.
///
/// The steps are those of a post's history. Visitors can ask for any prefix, but not for the history of all posts.
#[utoipa::path(
    get, path = "/v1/history", operation_id = "getHistoryOfScope", tag = "posts",
    params(ToReadScope),
    responses((status = 200, description = "The likes in each step, the oldest first", body = ScopeHistoryAnswer<'static>)),
)]
pub(crate) async fn of_scope(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, visitor, uri, .. } = call;
    let parameters = ToReadScope::parse(uri)?;
    let scope = scope_to_count(&parameters, requester)?;
    let (starts, end) = period(&parameters)?;
    let query = StepsOfScope { scope, starts, end };
    let read = async { api.node.read_all(&query).await.map_err(ApiError::from) };
    let steps = with_times(&query.starts, in_turn(visitor, read).await?);
    Ok(json(&ScopeHistoryAnswer { prefix: scope.prefix, kind: non_default(scope.kinds), steps }))
}

/// When the steps of a request begin, and the last second of the last step.
fn period<const N: usize>(parameters: &Parameters<'_, N>) -> Result<(Vec<Time>, Time), ApiError> {
    let step = step(parameters.text(&STEP).unwrap_or("1d"))?;
    let zone = parameters.text(&ZONE).map(zone).transpose()?;
    let (since, until) = parameters.since_and_until()?;
    let last = until.map_or(u32::MAX, |until| until.saturating_sub(1)).min(now());
    let end = Time::new(last.max(1)).expect("it is not 0");
    let since = since.unwrap_or_else(|| end.seconds().saturating_sub(30 * DAY));
    Ok((starts(since, end.seconds(), step, zone.as_ref())?, end))
}

fn with_times(starts: &[Time], counts: Vec<u64>) -> Vec<HistoryStep> {
    starts.iter().zip(counts).map(|(&at, likes)| HistoryStep { at: At(at), likes }).collect()
}

/// When the steps begin, from the one that contains `since` to the one that contains `now`. There is at least one.
fn starts(
    since: u32,
    now: u32,
    step: Step,
    zone: Option<&TimeZone>,
) -> Result<Vec<Time>, ApiError> {
    match step {
        Step::Seconds(seconds) => starts_by_clock(since, now, seconds, zone),
        Step::Months(months) => {
            starts_by_calendar(since, now, months.into(), zone.unwrap_or(&TimeZone::UTC))
        }
    }
}

/// Months count from January 1970, so that steps of three months are quarters, and steps of a year begin in January.
fn starts_by_calendar(
    since: u32,
    now: u32,
    months: i64,
    zone: &TimeZone,
) -> Result<Vec<Time>, ApiError> {
    let [first, last] = [since, now.max(since)].map(|time| {
        let local = zone.to_datetime(instant(time.into()));
        // West of Greenwich, the first hours of 1970 are still in December.
        (i64::from(local.year() - 1970) * 12 + i64::from(local.month() - 1)).max(0) / months
    });
    check_count(last - first + 1, since)?;
    let start = |number: i64| {
        let month = number * months;
        let day = date(1970 + (month / 12) as i16, 1 + (month % 12) as i8, 1);
        let seconds = zone.to_timestamp(day.into()).ok()?.as_second();
        Time::new(seconds.clamp(1, u32::MAX.into()) as u32)
    };
    Ok((first..=last).filter_map(start).collect())
}

fn starts_by_clock(
    since: u32,
    now: u32,
    step: u32,
    zone: Option<&TimeZone>,
) -> Result<Vec<Time>, ApiError> {
    if zone.is_some() && !step.is_multiple_of(DAY) && !DAY.is_multiple_of(step) {
        return Err(STEP.error(
            "does not fit local days; use whole days or weeks, or a part of a day such as 1h",
        ));
    }
    // Steps are regular on the clocks of the zone. The 5th of January 1970 was a Monday.
    let origin =
        if zone.is_some() && step.is_multiple_of(7 * DAY) { 4 * i64::from(DAY) } else { 0 };
    // While the clocks repeat an hour, a time on them may be earlier than `since` shows, or later than `now` shows.
    let margin = if zone.is_some() { CLOCK_CHANGE_MAX / i64::from(step) } else { 0 };
    let (zone, step) = (zone.cloned().unwrap_or(TimeZone::UTC), i64::from(step));
    let now = now.max(since);
    let [first, last] = [since, now].map(|time| {
        let local = i64::from(time) + i64::from(zone.to_offset(instant(time.into())).seconds());
        (local - origin).div_euclid(step)
    });
    check_count(last - first + 1, since)?;
    let mut starts = BTreeSet::new();
    for number in first - margin..=last + margin {
        let instants = instants_of_clock(&zone, origin + number * step, step);
        let seconds =
            instants.into_iter().flatten().map(|time| time.clamp(1, u32::MAX.into()) as u32);
        starts.extend(seconds);
    }
    let earliest = *starts.range(..=since).next_back().or_else(|| starts.first()).unwrap_or(&since);
    let starts = starts.range(earliest..=now.max(earliest));
    let starts = Vec::from_iter(starts.filter_map(|&seconds| Time::new(seconds)));
    check_count(starts.len() as i64, since)?;
    Ok(starts)
}

/// When the clocks of a zone show a time, which is counted in seconds like an instant in UTC.
///
/// A time that the clocks skip stands for one that they show later. A time that they repeat begins two steps, if a `step`
/// fits between the two instants. A longer step contains the repeated hour instead.
fn instants_of_clock(zone: &TimeZone, clock: i64, step: i64) -> [Option<i64>; 2] {
    let ambiguous = zone.to_ambiguous_timestamp(TimeZone::UTC.to_datetime(instant(clock)));
    let first = ambiguous.compatible().ok().map(Timestamp::as_second);
    let repeated_after = match ambiguous.offset() {
        AmbiguousOffset::Fold { before, after } => i64::from(before.seconds() - after.seconds()),
        _ => 0,
    };
    [first, first.filter(|_| repeated_after >= step).map(|first| first + repeated_after)]
}

fn instant(seconds: i64) -> Timestamp {
    Timestamp::from_second(seconds).expect("it is within 200 years of 1970")
}

fn check_count(steps: i64, since: u32) -> Result<(), ApiError> {
    if steps <= HISTORY_STEPS_MAX.into() {
        return Ok(());
    }
    let since = Time::new(since).map_or_else(|| "1970".to_owned(), |time| At(time).to_string());
    Err(STEP.error(format!(
        "makes {steps} steps since {since}, and there can be {HISTORY_STEPS_MAX}; use a longer one"
    )))
}

fn zone(name: &str) -> Result<TimeZone, ApiError> {
    TimeZone::get(name)
        .map_err(|_| ZONE.invalid(name, "the name of a time zone, such as Europe/Berlin or UTC"))
}

fn step(text: &str) -> Result<Step, ApiError> {
    let step =
        Length::parse(text).and_then(|Length { months, rest }| match (months, rest.as_secs()) {
            _ if rest.subsec_nanos() > 0 => None,
            (1.., 0) => Some(Step::Months(months)),
            (0, seconds @ 1..) => u32::try_from(seconds).ok().map(Step::Seconds),
            _ => None,
        });
    step.ok_or_else(|| {
        STEP.invalid(
            text,
            "a whole number of seconds, such as 1h or 1d, or whole months, such as 1month or 1y",
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn steps(since: &str, now: &str, step: &str, name: Option<&str>) -> Vec<String> {
        let [since, now] = [since, now].map(|time| At::parse(time).unwrap().0.seconds());
        let zone = name.map(|name| zone(name).unwrap());
        let starts = starts(since, now, super::step(step).unwrap(), zone.as_ref()).unwrap();
        starts.into_iter().map(|start| At(start).to_string()).collect()
    }

    #[test]
    fn short_steps_keep_their_length_while_the_clocks_repeat_an_hour() {
        let berlin = Some("Europe/Berlin");
        for (since, now) in
            [("00:50", "00:58"), ("00:50", "01:11"), ("01:06", "01:11"), ("00:10", "02:30")]
        {
            let [since, now] = [since, now].map(|time| format!("2027-10-31T{time}:00Z"));
            for step in ["1m", "5m", "1h"] {
                let in_utc = steps(&since, &now, step, None);
                assert_eq!(steps(&since, &now, step, berlin), in_utc, "{since} {now} {step}");
            }
        }
        // Longer steps stay at their times of the day.
        assert_eq!(
            steps("2027-10-31T01:30:00Z", "2027-10-31T05:00:00Z", "6h", berlin),
            ["2027-10-30T22:00:00Z", "2027-10-31T05:00:00Z"]
        );
    }

    #[test]
    fn months_quarters_and_years_follow_the_calendar() {
        let (since, now) = ("2025-12-31T23:30:00Z", "2026-04-01T00:00:00Z");
        let days = |step| {
            Vec::from_iter(
                steps(since, now, step, None).iter().map(|at| at.replace("T00:00:00Z", "")),
            )
        };
        assert_eq!(
            days("1month"),
            ["2025-12-01", "2026-01-01", "2026-02-01", "2026-03-01", "2026-04-01"]
        );
        assert_eq!(days("3M"), ["2025-10-01", "2026-01-01", "2026-04-01"]);
        assert_eq!(days("1y"), ["2025-01-01", "2026-01-01"]);
        assert_eq!(
            steps(since, now, "3months", Some("Europe/Berlin")),
            ["2025-12-31T23:00:00Z", "2026-03-31T22:00:00Z"]
        );
        assert!(step("1month 1d").is_err() && step("1.5M").is_err());
    }

    #[test]
    fn local_days_follow_summer_time_and_weeks_begin_on_monday() {
        let (since, now) = ("2026-03-28T23:30:00Z", "2026-03-30T12:00:00Z");
        let berlin = Some("Europe/Berlin");
        assert_eq!(
            steps(since, now, "1d", berlin),
            ["2026-03-28T23:00:00Z", "2026-03-29T22:00:00Z"]
        );
        assert_eq!(
            steps(since, now, "1w", berlin),
            ["2026-03-22T23:00:00Z", "2026-03-29T22:00:00Z"]
        );
        // Without a zone, weeks begin on Thursday, as 1970 did.
        assert_eq!(steps(since, now, "1w", None), ["2026-03-26T00:00:00Z"]);
        assert_eq!(
            steps("2026-03-29T00:10:00Z", "2026-03-29T02:10:00Z", "1h", berlin),
            ["2026-03-29T00:00:00Z", "2026-03-29T01:00:00Z", "2026-03-29T02:00:00Z"]
        );
        assert_eq!(steps(now, now, "1d", Some("Asia/Kolkata")), ["2026-03-29T18:30:00Z"]);
    }
}
