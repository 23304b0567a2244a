//! When keys are fetched and how long requests wait, on a paused clock.

use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering};

use likewise_harness::jwt::{JWKS, SECRET, claims, golden, signed_by};
use serde_json::json;
use tokio::task::JoinSet;

use super::*;
use crate::Access;
use crate::denial::Denial;

const EMPTY: &str = r#"{"keys":[]}"#;
const BROKEN: &str = "<html>";
const SECOND: Duration = Duration::from_secs(1);

/// A provider's response, and a node that fetches it.
struct Fixture {
    response: Arc<Mutex<&'static str>>,
    fetches: Arc<AtomicU64>,
    provider: Arc<Provider>,
    access: Access,
    stale: Gauge,
}

impl Fixture {
    fn new(response: &'static str) -> Self {
        let response = Arc::new(Mutex::new(response));
        let fetches = Arc::new(AtomicU64::new(0));
        let (served, counted) = (response.clone(), fetches.clone());
        let rules = ClaimRules { audiences: vec!["likewise".to_owned()], ..ClaimRules::default() };
        let provider = Arc::new(Provider::new(rules, move || {
            counted.fetch_add(1, Ordering::Relaxed);
            Keys::parse(Path::new("URL"), served.lock().as_bytes())
        }));
        let jwts = Some(provider.verifier.clone());
        let access = Access { jwts, provider: Some(provider.clone()), ..Access::default() };
        Self { response, fetches, provider, access, stale: Gauge::default() }
    }

    fn running(response: &'static str) -> Self {
        let fixture = Self::new(response);
        tokio::spawn(fixture.provider.clone().run(fixture.stale.clone()));
        fixture
    }

    fn fetches(&self) -> u64 {
        self.fetches.load(Ordering::Relaxed)
    }

    async fn denial(&self) -> Option<Denial> {
        self.access.wait_for_caller(&golden("HS256")).await.err()
    }
}

#[tokio::test(start_paused = true)]
async fn keys_are_fetched_again_when_they_are_old_and_sooner_after_a_failure() {
    let it = Fixture::running(JWKS);
    *it.response.lock() = BROKEN;
    sleep(REFRESH_INTERVAL - SECOND).await;
    assert_eq!((it.fetches(), it.stale.get()), (1, 0));
    sleep(2 * SECOND).await;
    assert_eq!((it.fetches(), it.stale.get()), (2, 1));
    assert_eq!(it.denial().await, None, "the last keys stay in use");
    *it.response.lock() = JWKS;
    sleep(RETRY_INTERVAL).await;
    assert_eq!((it.fetches(), it.stale.get()), (3, 0));
}

#[tokio::test(start_paused = true)]
async fn the_first_request_with_a_new_key_waits_for_it() {
    for before in [BROKEN, EMPTY] {
        let it = Fixture::running(before);
        *it.response.lock() = JWKS;
        assert_eq!(it.denial().await, None, "{before}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_key_is_refused_only_while_a_recent_fetch_lacks_it() {
    let it = Fixture::running(EMPTY);
    assert_eq!(it.denial().await, Some(Denial::Key));
    sleep(3 * PAUSE).await;
    let fetches = it.fetches();
    assert_eq!(it.denial().await, Some(Denial::Key));
    sleep(3 * PAUSE).await;
    assert_eq!(it.fetches(), fetches, "the provider was asked for the same key again");
    *it.response.lock() = BROKEN;
    sleep(RETRY_INTERVAL).await;
    assert_eq!(it.denial().await, Some(Denial::KeysUnavailable));
}

#[tokio::test(start_paused = true)]
async fn invented_keys_fill_neither_the_provider_nor_the_memory() {
    let it = Fixture::running(JWKS);
    let began = Instant::now();
    for number in 0..2 * UNKNOWN_KEYS_MAX {
        let header = json!({ "alg": "HS256", "kid": number.to_string() });
        assert!(it.access.caller(&signed_by(SECRET, &header, &claims("ann"))).is_err());
        sleep(SECOND / 100).await;
    }
    assert_eq!(it.fetches(), 1 + began.elapsed().as_secs() / PAUSE.as_secs());
    assert!(it.provider.unknown_keys.lock().len() <= UNKNOWN_KEYS_MAX);
}

#[tokio::test(start_paused = true)]
async fn few_requests_wait_for_a_fetch_that_does_not_end_and_only_briefly() {
    let it = Arc::new(Fixture::new(BROKEN));
    let began = Instant::now();
    let mut requests = JoinSet::new();
    for _ in 0..=WAITERS_MAX {
        let it = it.clone();
        requests.spawn(async move {
            assert_eq!(it.denial().await, Some(Denial::KeysUnavailable));
            began.elapsed()
        });
    }
    let waits = requests.join_all().await;
    assert_eq!(waits[0], Duration::ZERO);
    assert_eq!(waits[1..], [WAIT_TIME; WAITERS_MAX]);
}

#[tokio::test(start_paused = true)]
async fn verified_jwts_outlast_a_fetch_of_the_same_keys_but_not_the_withdrawal_of_a_key() {
    let it = Fixture::new(JWKS);
    assert_eq!(it.denial().await, None);
    let first = it.provider.verifier.now();
    it.provider.fetch();
    assert!(Arc::ptr_eq(&first, &it.provider.verifier.now()));
    *it.response.lock() = EMPTY;
    it.provider.fetch();
    assert!(it.access.caller(&golden("HS256")).is_err());
}
