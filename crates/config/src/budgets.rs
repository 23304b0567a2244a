//! Validates the limits of memory and buffers, and the budgets of visitors.

use std::ops::RangeInclusive;
use std::time::Duration;

use likewise_node::memory::{self, MEMORY_MAX_MIN};
use likewise_server::limits::{ServeLimits, VisitorLimits};

use crate::error::{ConfigError, invalid};
use crate::settings::Settings;
use crate::size::size;

/// The smallest budget of bytes. A visitor gets an eighth, which is the largest JSON body.
const BUFFER_BYTES_MIN: u64 = 8 << 20;

/// The times that `visitor-work-per-minute` can have. An hour is 60 cores.
const WORK: RangeInclusive<Duration> = Duration::from_millis(1)..=Duration::from_hours(1);

pub(super) fn memory_max(settings: &Settings) -> Result<u64, ConfigError> {
    match &settings.memory_max {
        Some(value) => size("memory-max", value, MEMORY_MAX_MIN),
        None => Ok(memory::default_max()),
    }
}

/// The budget for unfinished requests and unread responses. By default it takes a quarter of the memory's reserve at most.
pub(super) fn buffer_bytes_max(settings: &Settings, memory_max: u64) -> Result<usize, ConfigError> {
    let bytes = match &settings.buffers_max {
        Some(value) => size("buffers-max", value, BUFFER_BYTES_MIN)?,
        None => (memory_max / 16)
            .clamp(BUFFER_BYTES_MIN, ServeLimits::default().buffer_bytes_max as u64),
    };
    Ok(usize::try_from(bytes).unwrap_or(usize::MAX))
}

pub(super) fn visitor(settings: &Settings) -> Result<VisitorLimits, ConfigError> {
    let set = "it has a default";
    let count = |setting, value: Option<u32>| match value.expect(set) {
        0 => Err(invalid(setting, 0, "use 1 or more")),
        count => Ok(count),
    };
    Ok(VisitorLimits {
        changes_per_day: count("visitor-changes-per-day", settings.visitor_changes_per_day)?,
        work_per_minute: work(settings.visitor_work_per_minute.as_deref().expect(set))?,
        kinds_max: count("visitor-kinds-max", settings.visitor_kinds_max)?,
        requests_max: count("visitor-requests-max", settings.visitor_requests_max)?,
        streams_max: count("visitor-streams-max", settings.visitor_streams_max)?,
        anonymous_per_day: count("anonymous-per-day", settings.anonymous_per_day)?,
    })
}

fn work(value: &str) -> Result<Duration, ConfigError> {
    let time = humantime::parse_duration(value).ok().filter(|time| WORK.contains(time));
    let remedy = "use a time from 1ms to 1h, such as 300ms";
    time.ok_or_else(|| invalid("visitor-work-per-minute", value, remedy))
}
