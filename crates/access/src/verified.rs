//! The JWTs that were verified before. A signature takes several times as long as the rest of a request, and a client sends
//! the same JWT with each request.
//!
//! The cache belongs to one [`Verifier`](crate::jwt::Verifier), so it ends when the keys change. Only valid JWTs enter it. When
//! it is full, it first drops the JWTs that were used only once, so a flood of new JWTs does not push out the others.

use std::ops::RangeInclusive;

use quick_cache::Weighter;
use quick_cache::sync::Cache;
use sha2::{Digest, Sha256};

/// The memory of the cache, which is enough for about 100,000 JWTs. Further ones are verified for each request.
const BYTES_MAX: u64 = 16 << 20;

/// The memory of an entry without the id of its user.
const ENTRY_BYTES: u64 = 140;

/// Verified JWTs by their SHA-256 hash, which is shorter than a JWT and of no use to a thief.
pub(crate) struct VerifiedJwts(Cache<[u8; 32], Verified, Bytes>);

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
        Self(Cache::with_weighter((bytes_max / ENTRY_BYTES) as usize, bytes_max, Bytes))
    }

    /// Returns the user of a JWT. Calls `verify` unless the JWT is known to be valid at the time `now`.
    pub(crate) fn user<E>(
        &self,
        jwt: &str,
        now: u64,
        verify: impl FnOnce() -> Result<Verified, E>,
    ) -> Result<String, E> {
        let hash = Sha256::digest(jwt).into();
        if let Some(known) = self.0.get(&hash) {
            if known.valid.contains(&now) {
                return Ok(known.user);
            }
            self.0.remove(&hash);
        }
        let verified = verify()?;
        let user = verified.user.clone();
        self.0.insert(hash, verified);
        Ok(user)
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

    #[test]
    fn a_flood_of_new_jwts_stays_within_the_memory_and_pushes_out_no_other() {
        let bytes_max = 4_000 * ENTRY_BYTES;
        let cache = VerifiedJwts::with_bytes_max(bytes_max);
        let verifications =
            || (0..500).filter(|n| is_verified(&cache, &format!("user-{n}"), 10)).count();
        assert_eq!([verifications(), verifications()], [500, 0]);
        for number in 0..40_000 {
            is_verified(&cache, &format!("flood-{number}"), 10);
        }
        assert!(cache.0.weight() <= bytes_max);
        assert_eq!(verifications(), 0);
    }
}
