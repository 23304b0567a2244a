//! Rate limits over real connections. Unit tests in the server check the buckets with a simulated clock.

use std::time::Instant;

use likewise::config::settings::Settings;

use super::{served, texts};
use crate::api::client::{Answer, Client};

const BURST: u64 = 5;

fn limited() -> Settings {
    let burst = u32::try_from(BURST).ok();
    Settings {
        rate_limit: Some(1),
        rate_limit_burst: burst,
        open: Some(true),
        ..Settings::default()
    }
}

/// Counts the requests that must all come out of one bucket.
struct Bucket {
    begun: Instant,
    allowed: u64,
}

impl Bucket {
    fn new() -> Self {
        Self { begun: Instant::now(), allowed: 0 }
    }

    /// Sends requests until one is rejected, and returns that response. Fails if the server allows more than one bucket holds.
    fn exhaust(&mut self, mut send: impl FnMut() -> Answer) -> Answer {
        loop {
            let answer = send();
            if answer.status == 429 {
                return answer;
            }
            assert_eq!(answer.status, 200);
            self.allowed += 1;
            // The bucket refills while the test runs, so the limit depends on the elapsed time.
            let limit = BURST + 1 + self.begun.elapsed().as_secs();
            assert!(self.allowed <= limit, "{} were allowed", self.allowed);
        }
    }
}

fn read_for(client: &mut Client, addresses: &str) -> Answer {
    client.request("GET", "/v1/posts/p", &[("x-forwarded-for", addresses)], b"")
}

#[test]
fn a_client_over_its_rate_gets_429_with_the_time_to_retry() {
    let served = served(limited());
    let mut client = served.client();
    let mut bucket = Bucket::new();
    let first = client.get("/v1/posts/p");
    assert_eq!(first.header("ratelimit-policy"), Some("\"client\";q=5;w=5"));
    assert_eq!(first.header("ratelimit"), Some("\"client\";r=4;t=1"));
    let answer = bucket.exhaust(|| client.get("/v1/posts/p"));
    assert!(bucket.allowed >= BURST - 1, "{}", bucket.allowed);
    let detail = answer.problem(429, "rate-limited");
    assert!(detail.contains("retry in 1 s") && detail.contains("--rate-limit"), "{detail}");
    assert_eq!(answer.header("retry-after"), Some("1"));
    assert_eq!(answer.header("ratelimit"), Some("\"client\";r=0;t=1"));
    // Another connection counts as the same client. An unread body does not disturb the next request.
    let body = "{\"post\":\"p\",\"user\":\"u\"}\n".repeat(50);
    let mut same = served.client();
    bucket.exhaust(|| same.post("/v1/likes", &body));
    assert_eq!(same.get("/livez").status, 200);
    for path in ["/livez", "/readyz", "/metrics", "/openapi.json", "/v1/cluster"] {
        let answer = client.get(path);
        assert_eq!((answer.status, answer.header("ratelimit")), (200, None), "{path}");
    }
    let metrics = client.get("/metrics");
    let line = metrics.text().lines().find(|line| line.starts_with("likewise_rate_limited_total "));
    let count: u64 = line.unwrap().rsplit(' ').next().unwrap().parse().unwrap();
    assert!(count >= 2, "{count}");
}

#[test]
fn each_client_behind_a_trusted_proxy_has_its_own_rate() {
    let served = served(Settings { trusted_proxies: texts(&["127.0.0.0/8"]), ..limited() });
    let mut client = served.client();
    let mut bucket = Bucket::new();
    bucket.exhaust(|| read_for(&mut client, "198.51.100.1"));
    // A client can't choose its address with a forged header.
    bucket.exhaust(|| read_for(&mut client, "6.6.6.6, 198.51.100.1"));
    let answer = read_for(&mut client, "198.51.100.2");
    assert_eq!(answer.header("ratelimit"), Some("\"client\";r=4;t=1"));
}

#[test]
fn an_untrusted_proxy_is_ignored() {
    let served = served(Settings { trusted_proxies: texts(&["10.0.0.0/8"]), ..limited() });
    let mut client = served.client();
    let mut bucket = Bucket::new();
    bucket.exhaust(|| read_for(&mut client, "198.51.100.1"));
    bucket.exhaust(|| read_for(&mut client, "198.51.100.2"));
}

#[test]
fn pages_of_other_origins_can_read_the_rate_limit() {
    let origin = "https://shop.example";
    let served = served(Settings { cors_origins: texts(&[origin]), ..limited() });
    let mut client = served.client();
    let answer =
        Bucket::new().exhaust(|| client.request("GET", "/v1/posts/p", &[("origin", origin)], b""));
    assert_eq!(answer.header("access-control-allow-origin"), Some(origin));
    // Preflight requests are not limited, because the page can't control them.
    let preflight = [("origin", origin), ("access-control-request-method", "PUT")];
    for _ in 0..=BURST {
        assert_eq!(client.request("OPTIONS", "/v1/posts/p/likes/u", &preflight, b"").status, 204);
    }
}
