//! The lines in which a mirror shows its progress and its lag.

use std::time::{Duration, Instant};

use likewise_api::wording::count;

use crate::consumers::feed::FetchedPage;

/// The time between two lines. An idle mirror writes none.
const INTERVAL: Duration = Duration::from_secs(10);

/// What the mirror has done since its start and since the last line.
pub(super) struct Progress {
    changes: u64,
    /// The tables have all changes before this time. Until they first catch up, it is the start of the process.
    caught_up_at: Instant,
    shown_at: Instant,
    shown_changes: u64,
    /// The state in the last line.
    shown: Option<State>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    Replaying,
    Behind,
    CaughtUp,
}

impl Progress {
    pub(super) fn new(now: Instant) -> Self {
        Self { changes: 0, caught_up_at: now, shown_at: now, shown_changes: 0, shown: None }
    }

    /// Counts an applied page, and returns a line if one is due.
    pub(super) fn add(&mut self, page: &FetchedPage, items: usize, now: Instant) -> Option<String> {
        self.changes += items as u64;
        let state = match (page.has_caught_up(), page.replaying) {
            (true, _) => State::CaughtUp,
            (false, true) => State::Replaying,
            (false, false) => State::Behind,
        };
        if state == State::CaughtUp {
            self.caught_up_at = now;
        }
        let (elapsed, changes) = (now - self.shown_at, self.changes - self.shown_changes);
        // Under load, single pages are behind all the time. That alone is worth no line.
        let is_news = state != State::Behind && self.shown != Some(state);
        let is_idle = state == State::CaughtUp && changes == 0;
        if !is_news && (is_idle || elapsed < INTERVAL) {
            return None;
        }
        (self.shown_at, self.shown_changes, self.shown) = (now, self.changes, Some(state));
        let name = match state {
            State::Replaying => "replaying",
            State::Behind => "catching up",
            State::CaughtUp => "caught up",
        };
        let rate = count((changes as f64 / elapsed.as_secs_f64()) as u64);
        let lag = (now - self.caught_up_at).as_secs_f64();
        Some(format!("{name}: {} changes, {rate} a second, lag {lag:.1} s", count(self.changes)))
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_line_is_due_at_a_new_state_and_at_intervals_unless_the_mirror_is_idle() {
        let start = Instant::now();
        let mut progress = Progress::new(start);
        for (seconds, changes, more, replaying, expected) in [
            (1, 0, true, true, Some("replaying: 0 changes, 0 a second, lag 1.0 s")),
            (2, 1_000, true, true, None),
            (11, 1_000, true, true, Some("replaying: 2,000 changes, 200 a second, lag 11.0 s")),
            (12, 5, false, false, Some("caught up: 2,005 changes, 5 a second, lag 0.0 s")),
            (30, 0, false, false, None),
            (32, 20, true, false, Some("catching up: 2,025 changes, 1 a second, lag 2.0 s")),
            (33, 1, false, false, Some("caught up: 2,026 changes, 1 a second, lag 0.0 s")),
            (34, 1, true, false, None),
            (35, 1, false, false, None),
        ] {
            let page = json!({
                "changes": [], "next": "", "more": more, "replaying": replaying, "unavailable": [],
            });
            let page = FetchedPage::parse(String::new(), page.to_string().into()).unwrap();
            let line = progress.add(&page, changes, start + Duration::from_secs(seconds));
            assert_eq!(line.as_deref(), expected, "after {seconds} s");
        }
    }
}
