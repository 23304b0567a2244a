//! How many bytes a bulk request may have in flight at a node whose writes wait for copies.
//!
//! Peers confirm writes in order, and a write fails after [`COPIES_TIMEOUT`]. With a fixed amount in flight, a slow line or a
//! busy peer would make the chunks fail, and the clicks behind them too. The client would then repeat its whole request, with
//! the same result. So the window follows the speed at which chunks are confirmed.

use std::time::Duration;

use likewise_replica::limits::COPIES_TIMEOUT;
use tokio::time::Instant;

/// The time in which the peers should confirm a window. A round of repair takes the likes in flight for missing, and sends
/// them again, at worst with the rest of their slots. A click can then have about four windows ahead of it, and must still be
/// in time.
const TARGET: Duration = COPIES_TIMEOUT.checked_div(8).expect("8 is not 0");

/// A long line or a slow disk delays even the smallest chunk, and a small window would not help. So the target is at least twice
/// the fastest confirmation, up to this time.
const TARGET_MAX: Duration = COPIES_TIMEOUT.saturating_sub(Duration::from_millis(500));

/// The window while the speed is unknown. A new TCP connection carries that much in about two round trips.
const FIRST_BYTES: usize = 16 << 10;

const BYTES_MIN: usize = 4 << 10;

/// The window grows to at most this many times the bytes that the peers have confirmed at once.
const GROWTH_MAX: usize = 2;

/// A *probe* divides the window by this number, until the peers have confirmed such a small window.
const PROBE_DIVISOR: usize = 4;

/// How long a measured speed counts, and how long the result of a probe does.
const MEMORY_TIME: Duration = Duration::from_secs(10);

#[derive(Default)]
pub(crate) struct Window(Option<Measured>);

#[derive(Clone, Copy)]
struct Measured {
    bytes: usize,
    /// The time of the fastest confirmation since the line was last nearly empty.
    fastest: Duration,
    at: Instant,
    last_probe: Option<Probe>,
}

impl Measured {
    const fn without_speed(bytes: usize, now: Instant) -> Self {
        Self { bytes, fastest: TARGET_MAX, at: now, last_probe: None }
    }
}

/// Checks a target above [`TARGET`]. The fastest confirmation may have been slow only because of its own bytes, or because the
/// peer was busy for a while. A window that follows such a target fills the line, so no later confirmation would be faster.
#[derive(Clone, Copy)]
struct Probe {
    began: Instant,
    /// The fastest confirmation before the probe.
    fastest: Duration,
    is_over: bool,
}

impl Probe {
    /// Whether the probe is recent, and the fastest confirmation has changed by less than a quarter since the probe began.
    fn vouches_for(self, fastest: Duration, now: Instant) -> bool {
        now < self.began + MEMORY_TIME && fastest.abs_diff(self.fastest) < self.fastest / 4
    }
}

impl Window {
    pub(crate) fn bytes(&self, now: Instant) -> usize {
        self.recent(now).bytes
    }

    /// The peers have confirmed these bytes, which were in flight at `sent_at`. If `is_exact` is false, the confirmation may have
    /// come long before `now`, while the request was waiting for its body.
    pub(crate) fn confirmed(
        &mut self,
        bytes: usize,
        sent_at: Instant,
        now: Instant,
        is_exact: bool,
    ) {
        let before = self.recent(now);
        let took = now - sent_at;
        if !is_exact && took > TARGET {
            return;
        }
        // Chunks that were filled before the window shrank say nothing about the small window.
        let fits_window = bytes <= before.bytes * 3 / 2;
        let is_probing = before.last_probe.is_some_and(|probe| !probe.is_over);
        if is_probing && !fits_window {
            return;
        }
        // If few bytes had nothing ahead of them, their time is the delay of the line itself, which may have grown. On a slow
        // line, only a small part of the window counts as few.
        let few_bytes = FIRST_BYTES.min(before.bytes / PROBE_DIVISOR);
        let was_alone = bytes <= few_bytes && before.at <= sent_at;
        let is_smallest = before.bytes == BYTES_MIN && fits_window;
        let fastest = if was_alone || is_smallest { took } else { before.fastest.min(took) };
        let target = (2 * fastest).clamp(TARGET, TARGET_MAX);
        // A few late bytes don't show that the window fills the line.
        let is_queueing = took > fastest * 3 / 2 && bytes > before.bytes / PROBE_DIVISOR;
        let is_checked = before.last_probe.is_some_and(|probe| probe.vouches_for(fastest, now));
        if target > TARGET && is_queueing && !is_checked {
            let bytes = (before.bytes.min(bytes) / PROBE_DIVISOR).max(BYTES_MIN);
            let last_probe = Some(Probe { began: now, fastest, is_over: false });
            self.0 = Some(Measured { bytes, fastest, at: now, last_probe });
            return;
        }
        let fitting = (bytes as f64 * target.div_duration_f64(took)) as usize;
        // A line may let a short burst pass at a higher speed than it can keep up.
        let fitting = fitting.min(GROWTH_MAX * bytes);
        // Few bytes that were confirmed in time don't show that more would have been late.
        let bytes =
            if took <= target { before.bytes.max(fitting) } else { before.bytes.min(fitting) };
        let last_probe = before.last_probe.map(|probe| Probe { is_over: true, ..probe });
        self.0 = Some(Measured { bytes: bytes.max(BYTES_MIN), fastest, at: now, last_probe });
    }

    /// A chunk has failed. If its time had run out, its repetition begins with the smallest window.
    pub(crate) fn failed(&mut self, sent_at: Instant, now: Instant) {
        if now - sent_at > TARGET_MAX {
            self.0 = Some(Measured::without_speed(BYTES_MIN, now));
        }
    }

    fn recent(&self, now: Instant) -> Measured {
        let unknown = Measured::without_speed(FIRST_BYTES, now);
        self.0.filter(|measured| now < measured.at + MEMORY_TIME).unwrap_or(unknown)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ROUND_TRIP: Duration = Duration::from_millis(160);

    /// Sends 20 windows over a line, and returns the time of each.
    fn send(window: &mut Window, now: &mut Instant, bytes_per_second: f64) -> [Duration; 20] {
        std::array::from_fn(|_| {
            let bytes = window.bytes(*now);
            let sent_at = *now;
            *now += ROUND_TRIP + Duration::from_secs_f64(bytes as f64 / bytes_per_second);
            window.confirmed(bytes, sent_at, *now, true);
            *now - sent_at
        })
    }

    #[test]
    fn no_window_times_out_and_the_line_is_used_whatever_its_speed() {
        for first_speed in [2e5, 1e6, 1e8] {
            let mut window = Window::default();
            let mut now = Instant::now();
            for speed in [first_speed, first_speed / 3.0, first_speed] {
                let times = send(&mut window, &mut now, speed);
                assert!(times.iter().all(|&time| time < COPIES_TIMEOUT), "{speed}: {times:?}");
                // The line works for at least a round trip of each window, and four windows fit into the timeout.
                assert!(times[19] > 2 * ROUND_TRIP * 9 / 10, "{speed}: {times:?}");
                assert!(4 * times[19] < COPIES_TIMEOUT, "{speed}: {times:?}");
            }
        }
    }

    #[test]
    fn the_window_opens_again_if_a_slow_disk_delays_chunks_of_any_size() {
        let mut window = Window::default();
        let mut now = Instant::now();
        send(&mut window, &mut now, 1e6);
        let open = window.bytes(now);
        for _ in 0..20 {
            let bytes = window.bytes(now);
            let sent_at = now;
            now += Duration::from_secs(1);
            window.confirmed(bytes, sent_at, now, true);
        }
        assert!(window.bytes(now) >= open);
    }

    #[test]
    fn a_slow_short_line_has_time_for_four_windows_and_as_much_again() {
        let mut window = Window::default();
        let mut now = Instant::now();
        let time_of = |bytes: usize| Duration::from_secs_f64(bytes as f64 / 62_500.0);
        for _ in 0..20 {
            let bytes = window.bytes(now) / 2;
            let sent_at = now;
            now += time_of(bytes);
            window.confirmed(bytes, sent_at, now, true);
        }
        assert!(time_of(8 * window.bytes(now)) < COPIES_TIMEOUT * 11 / 10);
    }

    /// Sends 40 chunks over a short line as a request does: two at a time, and each is filled before its turn. The peer is busy
    /// during the first `late` chunks. Returns the longest time that the line needs for the bytes in flight during the last 20.
    fn longest_queue(bytes_per_second: f64, late: usize) -> Duration {
        let time_of = |bytes: usize| Duration::from_secs_f64(bytes as f64 / bytes_per_second);
        let mut window = Window::default();
        let mut now = Instant::now();
        let mut line_free_at = now;
        let mut in_flight: Vec<(usize, usize, Instant, Instant)> = Vec::new();
        let mut longest = Duration::ZERO;
        for number in 0..40 {
            let bytes = window.bytes(now) / 2;
            if in_flight.len() == 2 {
                let (_, with_earlier, sent_at, confirmed_at) = in_flight.remove(0);
                now = now.max(confirmed_at);
                window.confirmed(with_earlier, sent_at, now, true);
            }
            let with_earlier = bytes + in_flight.first().map_or(0, |earlier| earlier.0);
            line_free_at = line_free_at.max(now) + time_of(bytes);
            let delay = Duration::from_millis(if number < late { 600 } else { 5 });
            in_flight.push((bytes, with_earlier, now, line_free_at + delay));
            if number >= 20 {
                longest = longest.max(time_of(with_earlier));
            }
        }
        longest
    }

    #[test]
    fn four_windows_fit_into_the_timeout_after_slow_first_confirmations() {
        for bytes_per_second in [31_250.0, 62_500.0, 250_000.0] {
            for late in 0..=6 {
                let queue = longest_queue(bytes_per_second, late);
                assert!(4 * queue < COPIES_TIMEOUT, "{bytes_per_second}, {late}: {queue:?}");
            }
        }
    }

    #[test]
    fn the_first_chunk_of_the_next_request_does_not_raise_the_target() {
        let mut window = Window::default();
        let mut now = Instant::now();
        window.confirmed(FIRST_BYTES, now, now + TARGET / 2, true);
        now += TARGET;
        let open = window.bytes(now);
        // The chunk waits behind likes that repair sends again.
        window.confirmed(open / 2, now, now + 2 * TARGET, true);
        assert!(window.bytes(now + 2 * TARGET) < open);
    }

    #[test]
    fn one_fast_burst_does_not_open_the_window_wide() {
        let mut window = Window::default();
        let sent_at = Instant::now();
        let now = sent_at + Duration::from_millis(1);
        window.confirmed(FIRST_BYTES, sent_at, now, true);
        assert_eq!(window.bytes(now), 2 * FIRST_BYTES);
    }

    #[test]
    fn a_longer_round_trip_does_not_close_the_window() {
        let mut window = Window::default();
        let mut now = Instant::now();
        send(&mut window, &mut now, 1e6);
        let open = window.bytes(now);
        let confirmed_at = now + 4 * ROUND_TRIP;
        window.confirmed(5_000, now, confirmed_at, true);
        assert_eq!(window.bytes(confirmed_at), open);
    }

    #[test]
    fn only_a_pause_or_a_timeout_closes_the_window_of_a_steady_line() {
        let mut window = Window::default();
        let mut now = Instant::now();
        send(&mut window, &mut now, 1e6);
        let open = window.bytes(now);
        window.confirmed(50, now - ROUND_TRIP, now, true);
        window.confirmed(50, now - COPIES_TIMEOUT, now, false);
        window.failed(now, now);
        assert_eq!(window.bytes(now), open);
        assert_eq!(window.bytes(now + MEMORY_TIME), FIRST_BYTES);
        window.failed(now - COPIES_TIMEOUT, now);
        assert_eq!(window.bytes(now), BYTES_MIN);
    }
}
