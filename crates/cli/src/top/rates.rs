//! Rates and latencies between two samples of a node's metrics.

use std::time::Duration;

use prometheus_parse::Sample;

use crate::client::metrics::samples;

/// The maximum number of latency buckets. A node has 17; further ones are ignored.
const BUCKETS_MAX: usize = 100;

/// The metrics of a node at one moment.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Metrics {
    /// The start time of the node. If it changes, all counters have started at 0 again.
    start: f64,
    /// The number of likes.
    pub(super) likes: f64,
    operations: f64,
    /// Changes replicated from peers.
    merged: f64,
    repair_bytes: f64,
    /// The latency histogram: upper bounds in seconds, with cumulative counts.
    buckets: Vec<(f64, f64)>,
}

/// The rates between two samples.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Rates {
    /// Likes and unlikes from clients, per second.
    pub(super) from_clients: f64,
    /// Changes replicated from peers, per second.
    pub(super) from_peers: f64,
    /// Bytes of repair traffic, per second.
    pub(super) repair_bytes: f64,
    /// The median latency in seconds; `None` if there were no requests.
    pub(super) median: Option<f64>,
    /// The 99th percentile of the latency in seconds.
    pub(super) p99: Option<f64>,
}

impl Metrics {
    /// Parses the text of `/metrics`.
    pub(super) fn parse(text: &str) -> Self {
        let mut metrics = Self::default();
        samples(text).for_each(|(sample, value)| metrics.add(&sample, value));
        metrics.buckets.sort_by(|a, b| a.0.total_cmp(&b.0));
        metrics
    }

    fn add(&mut self, sample: &Sample, value: f64) {
        match sample.metric.as_str() {
            "likewise_start_time_seconds" => self.start = value,
            "likewise_likes" => self.likes = value,
            "likewise_operations_total" => self.operations += value,
            "likewise_cluster_merged_entries_total" => self.merged = value,
            "likewise_repair_bytes_total" => self.repair_bytes = value,
            "likewise_http_request_duration_seconds_bucket" if is_about_likes(sample) => {
                let Some(Ok(up_to)) = sample.labels.get("le").map(str::parse::<f64>) else {
                    return;
                };
                let has_room = self.buckets.len() < BUCKETS_MAX;
                match self.buckets.iter_mut().find(|(bound, _)| *bound == up_to) {
                    Some((_, count)) => *count += value,
                    None if has_room => self.buckets.push((up_to, value)),
                    None => {}
                }
            }
            _ => {}
        }
    }
}

/// Whether a request was for likes. Monitoring requests, such as those of this program, don't count.
fn is_about_likes(sample: &Sample) -> bool {
    let route = sample.labels.get("route").unwrap_or_default();
    route.starts_with("/v1/posts/")
        || ["/v1/likes", "/v1/query", "/like", "/likes"].contains(&route)
}

impl Rates {
    /// The rates from `before` to `after`; `None` if no time has passed.
    pub(super) fn between(before: &Metrics, after: &Metrics, time: Duration) -> Option<Self> {
        let seconds = Some(time.as_secs_f64()).filter(|seconds| *seconds > 0.0)?;
        let is_same_process = before.start == after.start;
        let grown = |of: fn(&Metrics) -> f64| grown(of(before), of(after), is_same_process);
        let bucket = |&(bound, count): &(f64, f64)| {
            let earlier = before.buckets.iter().find(|(other, _)| *other == bound);
            (bound, self::grown(earlier.map_or(0.0, |(_, count)| *count), count, is_same_process))
        };
        let buckets: Vec<_> = after.buckets.iter().map(bucket).collect();
        Some(Self {
            from_clients: grown(|f| f.operations) / seconds,
            from_peers: grown(|f| f.merged) / seconds,
            repair_bytes: grown(|f| f.repair_bytes) / seconds,
            median: quantile(&buckets, 0.5),
            p99: quantile(&buckets, 0.99),
        })
    }
}

/// The increase of a counter. After a restart that is its whole value.
fn grown(before: f64, after: f64, is_same_process: bool) -> f64 {
    if is_same_process && after >= before { after - before } else { after }
}

/// The quantile `q` of a histogram. It interpolates linearly within a bucket, as Prometheus does; above the last finite
/// bound it is that bound.
fn quantile(buckets: &[(f64, f64)], q: f64) -> Option<f64> {
    let all = buckets.last().map(|(_, count)| *count).filter(|count| *count > 0.0)?;
    let wanted = q * all;
    let (mut lower, mut below) = (0.0, 0.0);
    for &(bound, count) in buckets {
        if count >= wanted && count > below {
            let share = (wanted - below) / (count - below);
            return Some(if bound.is_finite() { lower + (bound - lower) * share } else { lower });
        }
        (lower, below) = (bound, count);
    }
    Some(lower)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metrics(
        start: u32,
        operations: u32,
        merged: u32,
        repair: u32,
        fast: u32,
        all: u32,
    ) -> Metrics {
        let bucket = "likewise_http_request_duration_seconds_bucket";
        Metrics::parse(&format!(
            "likewise_start_time_seconds {start}\n\
             likewise_operations_total{{action=\"like\",changed=\"true\"}} {operations}\n\
             likewise_operations_total{{action=\"like\",changed=\"false\"}} 50\n\
             likewise_cluster_merged_entries_total {merged}\n\
             likewise_repair_bytes_total {repair}\n\
             {bucket}{{route=\"/v1/posts/{{post}}\",le=\"0.1\"}} {fast}\n\
             {bucket}{{route=\"/v1/query\",le=\"0.1\"}} 0\n\
             {bucket}{{route=\"/metrics\",le=\"0.1\"}} 99999\n\
             {bucket}{{route=\"/v1/posts/{{post}}\",le=\"+Inf\"}} {all}\n"
        ))
    }

    const TWO: Duration = Duration::from_secs(2);

    #[test]
    fn rates_are_increases_per_second() {
        let (before, after) = (metrics(1, 10, 10, 0, 0, 0), metrics(1, 30, 130, 2048, 90, 100));
        let rates = Rates::between(&before, &after, TWO).unwrap();
        let expected = Rates {
            from_clients: 10.0,
            from_peers: 60.0,
            repair_bytes: 1024.0,
            median: Some(0.1 * (50.0 / 90.0)),
            p99: Some(0.1),
        };
        assert_eq!(rates, expected);
        assert_eq!(Rates::between(&before, &after, Duration::ZERO), None);
    }

    #[test]
    fn counters_restart_at_zero_with_the_node() {
        // The repair bytes are higher than before, although they started at 0 again.
        let (before, after) = (metrics(1, 1_000, 1_000, 10, 5, 5), metrics(2, 4, 4, 20, 2, 2));
        let rates = Rates::between(&before, &after, TWO).unwrap();
        // Operations without a change count too, here 50.
        assert_eq!((rates.from_clients, rates.from_peers, rates.repair_bytes), (27.0, 2.0, 10.0));
        assert_eq!(rates.median, Some(0.05));
    }

    #[test]
    fn without_requests_there_is_no_latency() {
        let same = metrics(1, 10, 10, 0, 7, 7);
        let rates = Rates::between(&same, &same, TWO).unwrap();
        assert_eq!((rates.median, rates.p99, rates.from_clients), (None, None, 0.0));
    }

    #[test]
    fn an_answer_without_metrics_gives_zeros() {
        let nothing = Metrics::parse("<html>");
        assert_eq!(nothing, Metrics::default());
    }
}
