//! Rate limits over real connections. Unit tests in the server check the buckets with a simulated clock.

use std::time::Instant;

use likewise::config::settings::Settings;

use super::{served, texts};
use crate::api::client::{Answer, Client};

const BURST: u64 = 5;

fn limited() -> Settings {
    let burst = u32::try_from(BURST).ok();
    Settings { rate_limit: Some(1), rate_limit_burst: burst, ..Settings::default() }
}

/// Sends requests until one is rejected. Returns the number of allowed requests and the error response.
fn exhaust(client: &mut Client, forwarded: &[(&str, &str)]) -> (u64, Answer) {
    let begun = Instant::now();
    for allowed in 0.. {
        let answer = client.request("GET", "/v1/posts/p", forwarded, b"");
        if answer.status == 429 {
            return (allowed, answer);
        }
        assert_eq!(answer.status, 200);
        // The bucket refills while the test runs, so the limit depends on the elapsed time.
        assert!(allowed <= BURST + 1 + begun.elapsed().as_secs(), "{allowed} were allowed");
    }
    unreachable!("the loop returns or panics")
}

#[test]
fn a_client_over_its_rate_gets_429_with_the_time_to_retry() {
    let served = served(limited());
    let mut client = served.client();
    let first = client.get("/v1/posts/p");
    assert_eq!(first.header("ratelimit-policy"), Some("\"client\";q=5;w=5"));
    assert_eq!(first.header("ratelimit"), Some("\"client\";r=4;t=1"));
    let (allowed, answer) = exhaust(&mut client, &[]);
    assert!(allowed >= BURST - 1, "{allowed}");
    let detail = answer.problem(429, "rate-limited");
    assert!(detail.contains("retry in 1 s") && detail.contains("--rate-limit"), "{detail}");
    assert_eq!(answer.header("retry-after"), Some("1"));
    assert_eq!(answer.header("ratelimit"), Some("\"client\";r=0;t=1"));
    // Another connection counts as the same client. An unread body does not disturb the next request.
    let body = "{\"posts\":[]}".repeat(100);
    let mut same = served.client();
    let bulk = (0..2).map(|_| same.post("/v1/likes", &body).status);
    assert!(bulk.into_iter().any(|status| status == 429));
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
    exhaust(&mut client, &[("x-forwarded-for", "198.51.100.1")]);
    // A client can't choose its address with a forged header.
    let forged = [("x-forwarded-for", "6.6.6.6, 198.51.100.1")];
    let statuses = [0; 2].map(|_| client.request("GET", "/v1/posts/p", &forged, b"").status);
    assert!(statuses.contains(&429), "{statuses:?}");
    let other = [("x-forwarded-for", "198.51.100.2")];
    let answer = client.request("GET", "/v1/posts/p", &other, b"");
    assert_eq!(answer.header("ratelimit"), Some("\"client\";r=4;t=1"));
}

#[test]
fn an_untrusted_proxy_is_ignored() {
    let served = served(Settings { trusted_proxies: texts(&["10.0.0.0/8"]), ..limited() });
    let mut client = served.client();
    exhaust(&mut client, &[("x-forwarded-for", "198.51.100.1")]);
    let statuses = [1, 2, 3].map(|n| {
        let other = format!("198.51.100.{n}");
        client.request("GET", "/v1/posts/p", &[("x-forwarded-for", &other)], b"").status
    });
    assert!(statuses.contains(&429), "{statuses:?}");
}

#[test]
fn pages_of_other_origins_can_read_the_rate_limit() {
    let origin = "https://shop.example";
    let served = served(Settings { cors_origins: texts(&[origin]), ..limited() });
    let mut client = served.client();
    let (_, answer) = exhaust(&mut client, &[("origin", origin)]);
    assert_eq!(answer.header("access-control-allow-origin"), Some(origin));
    // Preflight requests are not limited, because the page can't control them.
    let preflight = [("origin", origin), ("access-control-request-method", "PUT")];
    for _ in 0..=BURST {
        assert_eq!(client.request("OPTIONS", "/v1/posts/p/likes/u", &preflight, b"").status, 204);
    }
}
