//! The JWTs that were verified before. A signature takes several times as long as the rest of a request, and a client sends
//! the same JWT with each request.
//!
//! The cache belongs to one [`Verifier`](crate::jwt::Verifier), so it ends when the keys change. Only valid JWTs enter it.
//!
//! A JWT that finds room in the protected part of the cache stays there until its entry ends. Further JWTs share the rest, where a
//! new one replaces the oldest. Uses don't count, because a flood can use each of its JWTs as often as a real client does.

use std::ops::RangeInclusive;

use parking_lot::Mutex;
use quick_cache::sync::Cache;
use quick_cache::{OptionsBuilder, Weighter};
use sha2::{Digest, Sha256};

/// The size of all entries together, each counted as [`ENTRY_BYTES`] and the id of its user.
const BYTES_MAX: u64 = 16 << 20;

/// An estimate of the memory of an entry without the id of its user.
const ENTRY_BYTES: u64 = 140;

/// The share of the cache whose entries are never replaced.
const PROTECTED_SHARE: f64 = 0.75;

/// The parts of the cache that have their own lock. So few that each has room for many of the longest ids.
const SHARDS: usize = 16;

/// How long an entry lasts at most, so that abandoned JWTs with a distant expiry don't keep the protected part.
const ENTRY_SECONDS_MAX: u64 = 3_600;

/// The shortest time between two removals of all entries that have ended.
const SWEEP_SECONDS: u64 = 60;

/// Verified JWTs by their SHA-256 hash, which is shorter than a JWT and of no use to a thief.
pub(crate) struct VerifiedJwts {
    /// The protected part is what the library calls hot. The library replaces a hot entry only for one that was read with
    /// `get`, inserted twice, or remembered as a ghost. So this module does none of that.
    entries: Cache<[u8; 32], Verified, Bytes>,
    /// The time of the last sweep. Locked during each insertion.
    swept_at: Mutex<u64>,
}

/// What a valid JWT says.
#[derive(Clone)]
pub(crate) struct Verified {
    pub(crate) user: String,
    /// From the verification to the expiry, in seconds since 1970. After the clock is set back, a JWT may not be valid yet.
    pub(crate) valid: RangeInclusive<u64>,
}

#[derive(Clone)]
struct Bytes;

impl Weighter<[u8; 32], Verified> for Bytes {
    fn weight(&self, _: &[u8; 32], verified: &Verified) -> u64 {
        ENTRY_BYTES + verified.user.len() as u64
    }
}

impl Default for VerifiedJwts {
    fn default() -> Self {
        Self::with_bytes_max(BYTES_MAX)
    }
}

impl VerifiedJwts {
    fn with_bytes_max(bytes_max: u64) -> Self {
        let options = OptionsBuilder::new()
            .shards(SHARDS)
            .estimated_items_capacity((bytes_max / ENTRY_BYTES) as usize)
            .weight_capacity(bytes_max)
            .hot_allocation(PROTECTED_SHARE)
            .ghost_allocation(0.0)
            .build()
            .expect("the options have a capacity");
        let entries = Cache::with_options(options, Bytes, Default::default(), Default::default());
        Self { entries, swept_at: Mutex::new(0) }
    }

    /// Returns the user of a JWT. Calls `verify` unless the JWT is known to be valid at the time `now`.
    pub(crate) fn user<E>(
        &self,
        jwt: &str,
        now: u64,
        verify: impl FnOnce() -> Result<Verified, E>,
    ) -> Result<String, E> {
        let hash = Sha256::digest(jwt).into();
        if let Some(known) = self.entries.peek(&hash) {
            if known.valid.contains(&now) {
                return Ok(known.user);
            }
            self.entries.remove(&hash);
        }
        let Verified { user, valid } = verify()?;
        let valid = *valid.start()..=(now + ENTRY_SECONDS_MAX).min(*valid.end());
        self.insert(hash, Verified { user: user.clone(), valid }, now);
        Ok(user)
    }

    fn insert(&self, hash: [u8; 32], verified: Verified, now: u64) {
        let mut swept_at = self.swept_at.lock();
        if now.abs_diff(*swept_at) >= SWEEP_SECONDS {
            *swept_at = now;
            self.entries.retain(|_, known| known.valid.contains(&now));
        }
        // Another thread may have verified the same JWT meanwhile.
        if !self.entries.contains_key(&hash) {
            self.entries.insert(hash, verified);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Uses a JWT that is valid from second 10 to second 20, and returns whether it had to be verified.
    fn is_verified(cache: &VerifiedJwts, jwt: &str, now: u64) -> bool {
        let mut is_verified = false;
        let user = cache.user(jwt, now, || {
            is_verified = true;
            Ok::<_, ()>(Verified { user: jwt.to_owned(), valid: 10..=20 })
        });
        assert_eq!(user.as_deref(), Ok(jwt));
        is_verified
    }

    #[test]
    fn a_jwt_is_verified_once_while_it_is_valid() {
        let cache = VerifiedJwts::default();
        let verified = [10, 10, 20, 21, 15, 9].map(|now| is_verified(&cache, "a", now));
        assert_eq!(verified, [true, false, false, true, false, true]);
        assert!(is_verified(&cache, "b", 10));
    }

    #[test]
    fn a_refusal_is_not_remembered() {
        let cache = VerifiedJwts::default();
        assert_eq!(cache.user("a", 10, || Err("not yet valid")), Err("not yet valid"));
        assert!(is_verified(&cache, "a", 10));
    }

    /// The size of a cache for fewer than 4,000 JWTs.
    const SMALL: u64 = 4_000 * ENTRY_BYTES;

    /// Uses JWTs that never expire, each several times in a row, and returns the number of verifications.
    fn verifications(cache: &VerifiedJwts, name: &str, jwts: u32, uses: u32, now: u64) -> u32 {
        let mut verifications = 0;
        for number in 0..jwts * uses {
            let jwt = format!("{name}-{}", number / uses);
            let user = cache.user(&jwt, now, || {
                verifications += 1;
                Ok::<_, ()>(Verified { user: jwt.clone(), valid: now..=u64::MAX })
            });
            assert_eq!(user, Ok(jwt));
        }
        verifications
    }

    #[test]
    fn a_flood_of_new_jwts_stays_within_the_memory_and_pushes_out_no_other() {
        for uses in 1..=3 {
            let cache = VerifiedJwts::with_bytes_max(SMALL);
            assert_eq!(verifications(&cache, "user", 500, 2, 10), 500);
            assert_eq!(verifications(&cache, "flood", 20_000, uses, 100), 20_000);
            assert!(cache.entries.weight() <= SMALL);
            assert_eq!(verifications(&cache, "user", 500, 1, 100), 0, "{uses} uses");
        }
    }

    #[test]
    fn a_flood_that_returns_to_its_jwts_pushes_out_no_other() {
        let cache = VerifiedJwts::with_bytes_max(SMALL);
        verifications(&cache, "user", 500, 1, 10);
        for round in 0..30 {
            verifications(&cache, &format!("flood-{}", round / 3), 1_500, 1, 10);
        }
        assert_eq!(verifications(&cache, "user", 500, 1, 10), 0);
    }

    #[test]
    fn a_flood_leaves_the_protected_part_after_an_hour() {
        let cache = VerifiedJwts::with_bytes_max(SMALL);
        verifications(&cache, "flood", 10_000, 1, 10);
        let later = 11 + ENTRY_SECONDS_MAX;
        verifications(&cache, "user", 500, 1, later);
        verifications(&cache, "next-flood", 10_000, 1, later);
        assert_eq!(verifications(&cache, "user", 500, 1, later), 0);
    }
}
