//! The budgets of one visitor over time: changes, anonymous ids, and work.
//!
//! Work is the node's time. Most requests cost about as much as their bytes, so their work is computed, and is the same
//! on a busy node. Reads that depend on the number of likes are timed instead, which includes blocking threads and
//! other shards: see [`in_turn`].

use std::sync::Arc;
use std::time::Duration;

use tokio::time::{Instant, sleep, timeout};

use crate::budgets::accounts::{Account, DAY, MINUTE};
use crate::budgets::{Budgets, Exceeded};
use crate::timestamp::seconds;

/// The work of a request or a command without its bytes.
pub(crate) const REQUEST_WORK: Duration = Duration::from_micros(20);

/// The work to check and write a line of a bulk request.
pub(crate) const LINE_WORK: Duration = Duration::from_micros(5);

/// The work to receive and parse a byte, or to produce and send one.
const BYTE_WORK: Duration = Duration::from_nanos(10);

/// How long a request waits for its turn, and then for the budget of work. If that is not enough, it is refused.
const WAIT_MAX: Duration = Duration::from_secs(3);

/// How long such a refusal waits, so that a client that retries at once causes little work too.
const REFUSAL_DELAY: Duration = Duration::from_secs(1);

/// How much faster than it refills a visitor may spend the budget of work: by default, at 5% of a core. Spent at once, it
/// would take the cores from other users for a noticeable time.
const SPEND_FACTOR: u32 = 10;

/// The longest pause that one piece of work causes through [`SPEND_FACTOR`].
const PAUSE_MAX: Duration = Duration::from_secs(1);

/// The most that a failed read is charged. It has probably waited for a node that is down.
const FAILURE_WORK_MAX: Duration = Duration::from_millis(10);

/// The user of a JWT, or the address of clients without an account. Cheap to clone.
#[derive(Clone)]
pub(crate) struct Visitor {
    pub(super) budgets: Budgets,
    pub(super) account: Arc<Account>,
}

impl Visitor {
    /// Takes all of these changes from the budget, or none.
    pub(crate) fn take_changes(&self, changes: usize) -> Result<(), Exceeded> {
        let max = self.budgets.0.limits.changes_per_day;
        let amount = DAY / max * u32::try_from(changes).unwrap_or(u32::MAX);
        let exceeded = |debt: Duration| Exceeded::Changes { max, seconds: seconds(debt.min(DAY)) };
        let taken = self.account.changes.take(amount, Duration::ZERO);
        taken.map(|_| ()).map_err(|debt| self.budgets.refuse(exceeded(debt)))
    }

    /// Takes a new anonymous id from the budget of an address.
    pub(crate) fn take_anonymous_id(&self) -> Result<(), Exceeded> {
        let max = self.budgets.0.limits.anonymous_per_day;
        let exceeded = |debt| Exceeded::AnonymousIds { max, seconds: seconds(debt) };
        let taken = self.account.anonymous_ids.take(DAY / max, Duration::ZERO);
        taken.map(|_| ()).map_err(|debt| self.budgets.refuse(exceeded(debt)))
    }

    /// Waits until the budget has the work of a request of this size, and takes it.
    pub(crate) async fn pace(&self, bytes: usize) -> Result<(), Exceeded> {
        self.take_work(REQUEST_WORK + work_of(bytes)).await
    }

    /// Waits until the budget has this work, and takes it.
    pub(crate) async fn take_work(&self, work: Duration) -> Result<(), Exceeded> {
        // The amount is capped at a whole budget. Otherwise a large request would be refused however long its client waits.
        match self.account.work.take(self.refill_time(work).min(MINUTE), WAIT_MAX) {
            Ok(debt) => {
                let pause = debt.max(self.spread(work));
                if !pause.is_zero() {
                    sleep(pause).await;
                }
                Ok(())
            }
            Err(debt) => {
                sleep(REFUSAL_DELAY).await;
                Err(self.overworked(debt))
            }
        }
    }

    /// Charges work that is done.
    pub(crate) fn charge(&self, work: Duration) {
        self.account.work.overdraw(self.refill_time(work));
        self.spread(work);
    }

    /// Returns the pause that keeps this work apart from earlier work.
    fn spread(&self, work: Duration) -> Duration {
        self.account.spread.overdraw((self.refill_time(work) / SPEND_FACTOR).min(PAUSE_MAX))
    }

    /// Charges the bytes of a response.
    pub(crate) fn charge_bytes(&self, bytes: usize) {
        self.charge(work_of(bytes));
    }

    /// How long the budget of work is still overdrawn.
    pub(crate) fn debt(&self) -> Duration {
        self.account.work.debt()
    }

    fn refill_time(&self, work: Duration) -> Duration {
        MINUTE.mul_f64(work.div_duration_f64(self.budgets.0.limits.work_per_minute))
    }

    fn overworked(&self, debt: Duration) -> Exceeded {
        let max = self.budgets.0.limits.work_per_minute;
        self.budgets.refuse(Exceeded::Work { max, seconds: seconds(debt) })
    }
}

/// Runs a read that may be costly. The reads of one visitor run one at a time, and are charged with their duration.
///
/// The cost of a read is known only afterwards. If the reads ran at the same time, all of them would pass the check of
/// the budget before the first one is charged.
pub(crate) async fn in_turn<T, E: From<Exceeded>>(
    visitor: Option<&Visitor>,
    read: impl Future<Output = Result<T, E>>,
) -> Result<T, E> {
    let Some(visitor) = visitor else { return read.await };
    let turn = timeout(WAIT_MAX, visitor.account.turn.lock()).await;
    let _turn = turn.map_err(|_| visitor.overworked(visitor.debt()))?;
    visitor.take_work(REQUEST_WORK).await?;
    let mut bill = Bill { visitor, work: visitor.budgets.0.limits.work_per_minute };
    let began = Instant::now();
    let result = read.await;
    // A shard that hangs once must not lock the visitor out for minutes.
    let work_max = if result.is_ok() { bill.work } else { FAILURE_WORK_MAX };
    bill.work = began.elapsed().min(work_max);
    result
}

/// Charges a read even if its client disconnects. The read then goes on for an unknown time, on a blocking thread or in
/// another shard, so it costs the budget of a minute.
struct Bill<'a> {
    visitor: &'a Visitor,
    work: Duration,
}

impl Drop for Bill<'_> {
    fn drop(&mut self) {
        self.visitor.charge(self.work);
    }
}

fn work_of(bytes: usize) -> Duration {
    BYTE_WORK * u32::try_from(bytes).unwrap_or(u32::MAX)
}
