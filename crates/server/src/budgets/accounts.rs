//! What each visitor has used. Accounts are found by a keyed hash, so they keep no id of an erased user.

use std::collections::HashMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::budgets::bucket::Bucket;
use crate::budgets::pool::Resource;
use crate::client_key::ClientKey;

/// The period of the budgets of changes and of anonymous ids.
pub(super) const DAY: Duration = Duration::from_hours(24);

/// The period of the budget of work.
pub(super) const MINUTE: Duration = Duration::from_mins(1);

/// The period of the bucket that spreads work: by default, 2 ms of work pass without a pause.
const SPREAD_PERIOD: Duration = Duration::from_millis(40);

/// Accounts without an open request that a sweep keeps: those that have used the most. The others start anew. A sweep
/// runs whenever as many accounts were added, so idle accounts take at most 5 MB.
pub(super) const IDLE_MAX: usize = 8_192;

/// Whom an account belongs to.
#[derive(Hash)]
pub(super) enum Owner<'a> {
    User(&'a str),
    Address(ClientKey),
    Unauthenticated,
}

/// What one visitor has used.
pub(super) struct Account {
    /// The amount of each resource in leases.
    pub(super) held: Mutex<[usize; Resource::ALL.len()]>,
    pub(super) changes: Bucket,
    pub(super) anonymous_ids: Bucket,
    pub(super) work: Bucket,
    /// The same work, with a period of milliseconds. This bucket spreads a burst of work: it delays, and never refuses.
    pub(super) spread: Bucket,
    /// Held during a costly read.
    pub(super) turn: tokio::sync::Mutex<()>,
    /// Held from the check of new kinds until they are written.
    pub(super) kinds: tokio::sync::Mutex<()>,
}

#[derive(Default)]
pub(super) struct Accounts {
    hasher: RandomState,
    table: Mutex<Table>,
}

#[derive(Default)]
struct Table {
    accounts: HashMap<u64, Arc<Account>>,
    /// The number of accounts after the last sweep.
    kept: usize,
}

impl Accounts {
    pub(super) fn of(&self, owner: Owner<'_>) -> Arc<Account> {
        let key = self.hasher.hash_one(owner);
        let mut table = self.table.lock();
        if table.accounts.len() >= table.kept + IDLE_MAX {
            table.sweep();
        }
        table.accounts.entry(key).or_insert_with(|| Arc::new(Account::new())).clone()
    }

    #[cfg(test)]
    pub(super) fn len(&self) -> usize {
        self.table.lock().accounts.len()
    }
}

impl Table {
    /// Removes the idle accounts whose buckets are full, which changes nothing for their visitors. If too many idle accounts
    /// remain, it also removes those that will be full soonest. So new accounts can't easily erase the debt of a heavy user.
    fn sweep(&mut self) {
        // A `Visitor` or a `Lease` holds a second reference. Without its account in the table, the next request of that
        // visitor would get a second account with fresh budgets.
        let idle = self.accounts.iter().filter(|(_, account)| Arc::strong_count(account) == 1);
        let mut idle: Vec<_> = idle.map(|(&key, account)| (account.full_at(), key)).collect();
        idle.sort_unstable();
        let now = Instant::now();
        let full = idle.partition_point(|&(full_at, _)| full_at <= now);
        for (_, key) in &idle[..full.max(idle.len().saturating_sub(IDLE_MAX))] {
            self.accounts.remove(key);
        }
        self.kept = self.accounts.len();
    }
}

impl Account {
    fn new() -> Self {
        Self {
            held: Mutex::default(),
            changes: Bucket::new(DAY),
            anonymous_ids: Bucket::new(DAY),
            work: Bucket::new(MINUTE),
            spread: Bucket::new(SPREAD_PERIOD),
            turn: tokio::sync::Mutex::default(),
            kinds: tokio::sync::Mutex::default(),
        }
    }

    /// From when on the account is as good as new.
    fn full_at(&self) -> Instant {
        self.changes.full_at().max(self.anonymous_ids.full_at()).max(self.work.full_at())
    }
}
