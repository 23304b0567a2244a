//! The JWTs that were verified before. A signature takes several times as long as the rest of a request, and a client sends
//! the same JWT with each request.
//!
//! The cache belongs to one [`Verifier`](crate::jwt::Verifier), so it ends when the keys change. Only valid JWTs enter it.
//!
//! A JWT that finds room in the protected part of the cache stays there until its entry ends. Further JWTs go to the overflow,
//! which is emptied when it is full. So an attacker with many valid JWTs can't evict the JWTs in the protected part.
//! The cache does not prefer JWTs that are used often, because an attacker can use each JWT as often as a real client does.

use std::collections::HashMap;
use std::ops::RangeInclusive;

use parking_lot::RwLock;
use sha2::{Digest, Sha256};

use crate::permission::Caller;

/// The size of all entries together. The protected part has three quarters of it.
const BYTES_MAX: usize = 16 << 20;

/// An estimate of the memory of an entry without the id of its user.
const ENTRY_BYTES: usize = 140;

/// The same for each post of the claims `posts` and `counts`, without the post's id.
const POST_BYTES: usize = 56;

/// How long an entry lasts at most, so that abandoned JWTs with a distant expiry don't keep the protected part.
const ENTRY_SECONDS_MAX: u64 = 3_600;

/// The shortest time between two removals of all entries that have ended.
const SWEEP_SECONDS: u64 = 60;

/// The SHA-256 hash of a JWT, which is shorter than the JWT and of no use to a thief.
type Hash = [u8; 32];

/// The cache.
pub(crate) struct VerifiedJwts(RwLock<Parts>);

struct Parts {
    protected: CachePart,
    overflow: CachePart,
    /// When the entries that had ended were last removed from the protected part.
    swept_at: u64,
}

struct CachePart {
    entries: HashMap<Hash, Verified>,
    bytes: usize,
    bytes_max: usize,
}

/// What a valid JWT says.
pub(crate) struct Verified {
    pub(crate) caller: Caller,
    /// From the verification to the expiry, in seconds since 1970. After the clock is set back, a JWT may not be valid yet.
    pub(crate) valid: RangeInclusive<u64>,
}

impl Verified {
    fn bytes(&self) -> usize {
        let claimed = self.caller.claimed_posts().into_iter();
        let posts = claimed.flat_map(|posts| posts.open.iter().chain(&posts.closed));
        let user = self.caller.user().unwrap_or_default();
        ENTRY_BYTES + user.len() + posts.map(|post| POST_BYTES + post.len()).sum::<usize>()
    }
}

impl Default for VerifiedJwts {
    fn default() -> Self {
        Self::with_bytes_max(BYTES_MAX)
    }
}

impl VerifiedJwts {
    fn with_bytes_max(bytes_max: usize) -> Self {
        let part = |bytes_max| CachePart { entries: HashMap::new(), bytes: 0, bytes_max };
        let (protected, overflow) = (part(bytes_max / 4 * 3), part(bytes_max / 4));
        Self(RwLock::new(Parts { protected, overflow, swept_at: 0 }))
    }

    /// Returns the caller who has a JWT. Calls `verify` unless the JWT is known to be valid at the time `now`.
    pub(crate) fn caller<E>(
        &self,
        jwt: &str,
        now: u64,
        verify: impl FnOnce() -> Result<Verified, E>,
    ) -> Result<Caller, E> {
        let hash = Sha256::digest(jwt).into();
        if let Some(caller) = self.0.read().caller(&hash, now) {
            return Ok(caller.clone());
        }
        let Verified { caller, valid } = verify()?;
        let valid = *valid.start()..=(now + ENTRY_SECONDS_MAX).min(*valid.end());
        self.0.write().insert(hash, Verified { caller: caller.clone(), valid }, now);
        Ok(caller)
    }
}

impl Parts {
    fn caller(&self, hash: &Hash, now: u64) -> Option<&Caller> {
        let known = self.protected.entries.get(hash).or_else(|| self.overflow.entries.get(hash))?;
        known.valid.contains(&now).then_some(&known.caller)
    }

    fn insert(&mut self, hash: Hash, verified: Verified, now: u64) {
        self.protected.remove(&hash);
        self.overflow.remove(&hash);
        if now.abs_diff(self.swept_at) >= SWEEP_SECONDS {
            self.swept_at = now;
            self.protected.retain(|known| known.valid.contains(&now));
        }
        if self.protected.has_room_for(&verified) {
            return self.protected.add(hash, verified);
        }
        if !self.overflow.has_room_for(&verified) {
            self.overflow.retain(|_| false);
        }
        self.overflow.add(hash, verified);
    }
}

impl CachePart {
    fn has_room_for(&self, verified: &Verified) -> bool {
        self.bytes + verified.bytes() <= self.bytes_max
    }

    fn add(&mut self, hash: Hash, verified: Verified) {
        self.bytes += verified.bytes();
        self.entries.insert(hash, verified);
    }

    fn remove(&mut self, hash: &Hash) {
        self.bytes -= self.entries.remove(hash).as_ref().map_or(0, Verified::bytes);
    }

    fn retain(&mut self, stays: impl Fn(&Verified) -> bool) {
        self.entries.retain(|_, known| stays(known));
        self.bytes = self.entries.values().map(Verified::bytes).sum();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Uses a JWT that is valid from second 10 to second 20, and returns whether it had to be verified.
    fn is_verified(cache: &VerifiedJwts, jwt: &str, now: u64) -> bool {
        let mut is_verified = false;
        let user = cache.caller(jwt, now, || {
            is_verified = true;
            Ok::<_, ()>(Verified { caller: Caller::User(jwt.into()), valid: 10..=20 })
        });
        assert_eq!(user, Ok(Caller::User(jwt.into())));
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
        assert_eq!(cache.caller("a", 10, || Err("not yet valid")), Err("not yet valid"));
        assert!(is_verified(&cache, "a", 10));
    }

    /// The size of a cache for fewer than 4,000 JWTs.
    const SMALL: usize = 4_000 * ENTRY_BYTES;

    /// Uses JWTs that never expire, each several times in a row, and returns the number of verifications.
    fn verifications(cache: &VerifiedJwts, name: &str, jwts: u32, uses: u32, now: u64) -> u32 {
        let mut verifications = 0;
        for number in 0..jwts * uses {
            let jwt = format!("{name}-{}", number / uses);
            let user = cache.caller(&jwt, now, || {
                verifications += 1;
                Ok::<_, ()>(Verified {
                    caller: Caller::User(jwt.as_str().into()),
                    valid: now..=u64::MAX,
                })
            });
            assert_eq!(user, Ok(Caller::User(jwt.as_str().into())));
        }
        verifications
    }

    #[test]
    fn a_flood_of_new_jwts_stays_within_the_memory_and_pushes_out_no_other() {
        for uses in 1..=3 {
            let cache = VerifiedJwts::with_bytes_max(SMALL);
            assert_eq!(verifications(&cache, "user", 500, 2, 10), 500);
            assert_eq!(verifications(&cache, "flood", 20_000, uses, 100), 20_000);
            let entries =
                |parts: &Parts| parts.protected.entries.len() + parts.overflow.entries.len();
            assert!(entries(&cache.0.read()) < 4_000);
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
    fn a_jwt_that_comes_after_a_flood_is_remembered_too() {
        let cache = VerifiedJwts::with_bytes_max(SMALL);
        verifications(&cache, "flood", 10_000, 1, 10);
        assert_eq!(verifications(&cache, "user", 500, 3, 10), 500);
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
