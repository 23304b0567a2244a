//! Shares of pools, and budgets over time, on a paused clock.

use std::assert_matches;
use std::future::pending;

use bytes::Bytes;
use tokio::time::{Instant, sleep, timeout};

use super::accounts::{DAY, IDLE_MAX, MINUTE};
use super::visitor::in_turn;
use super::*;

const MIB: usize = 1 << 20;

fn budgets() -> Budgets {
    let limits = ServeLimits { buffer_bytes_max: 8 * MIB, ..ServeLimits::default() };
    Budgets::new(&limits, BudgetMetrics::default())
}

fn visitor(budgets: &Budgets, user: impl ToString) -> Visitor {
    budgets.visitor_of(Owner::User(&user.to_string()))
}

async fn read(visitor: &Visitor, millis: u64) -> Result<(), Exceeded> {
    let read = async {
        sleep(Duration::from_millis(millis)).await;
        Ok(())
    };
    in_turn(Some(visitor), read).await
}

#[test]
fn visitors_leave_a_part_of_each_pool() {
    let budgets = budgets();
    for resource in Resource::ALL {
        let amount = if resource == Resource::Bytes { MIB } else { 1 };
        let mut leases = Vec::new();
        let mut user = 0;
        loop {
            match budgets.lease(resource, Some(&visitor(&budgets, user)), amount) {
                Ok(lease) => leases.push(lease),
                Err(Exceeded::ShareOfVisitor { .. }) => user += 1,
                Err(Exceeded::ShareOfVisitors { .. }) => break,
                Err(error) => panic!("{error}"),
            }
        }
        assert!(user >= 4, "{user} visitors took all {resource}");
        assert!(budgets.lease(resource, None, 4 * amount).is_ok(), "{resource}");
        leases.clear();
        assert!(budgets.lease(resource, Some(&visitor(&budgets, 0)), amount).is_ok(), "{resource}");
    }
}

#[test]
fn one_lease_of_a_token_may_exceed_the_pool_until_its_last_byte_is_gone() {
    let budgets = budgets();
    let lease = |bytes| budgets.lease(Resource::Bytes, None, bytes);
    let rest = lease(16 * MIB).unwrap().attach(Bytes::from("text")).slice(3..);
    assert_eq!(lease(MIB).err(), Some(Exceeded::Pool { resource: Resource::Bytes, max: 8 * MIB }));
    assert!(lease(pool::SMALL_BYTES_MAX).is_ok());
    drop(rest);
    assert_eq!(budgets.0.metrics.buffered.get(), 0);
}

#[test]
fn a_visitor_must_read_forced_responses_before_the_next_request() {
    let budgets = budgets();
    let ann = visitor(&budgets, "ann");
    let mut lease = budgets.lease(Resource::Bytes, Some(&ann), MIB).unwrap();
    ann.check_bytes().unwrap();
    lease.force(MIB + 1);
    assert!(ann.check_bytes().is_err());
}

#[tokio::test(start_paused = true)]
async fn changes_return_over_a_day_and_do_not_pile_up() {
    let ann = visitor(&budgets(), "ann");
    ann.take_changes(20_000).unwrap();
    assert_eq!(ann.take_changes(1), Err(Exceeded::Changes { max: 20_000, seconds: 5 }));
    sleep(Duration::from_secs(5)).await;
    ann.take_changes(1).unwrap();
    sleep(DAY * 3).await;
    assert!(ann.take_changes(20_001).is_err());
    ann.take_changes(20_000).unwrap();
}

#[tokio::test(start_paused = true)]
async fn concurrent_reads_get_the_work_of_the_budget() {
    let ann = visitor(&budgets(), "ann");
    let end = Instant::now() + MINUTE * 9;
    let reader = async || {
        let mut millis = 0;
        while Instant::now() < end {
            millis += read(&ann, 50).await.map_or(0, |()| 50);
        }
        millis
    };
    let millis: [u64; 3] = tokio::join!(reader(), reader(), reader()).into();
    assert!((2_900..=3_100).contains(&millis.iter().sum::<u64>()), "{millis:?}");
}

#[tokio::test(start_paused = true)]
async fn a_full_budget_of_work_is_spent_over_seconds() {
    let ann = visitor(&budgets(), "ann");
    let began = Instant::now();
    for millis in 1..=100 {
        ann.take_work(Duration::from_millis(1)).await.unwrap();
        assert!(millis > 1 || began.elapsed().is_zero());
    }
    assert!((1_900..=2_000).contains(&began.elapsed().as_millis()), "{:?}", began.elapsed());
}

#[tokio::test(start_paused = true)]
async fn one_slow_read_does_not_lock_a_visitor_out() {
    let ann = visitor(&budgets(), "ann");
    read(&ann, 1_500).await.unwrap();
    read(&ann, 1).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn disconnecting_does_not_make_reads_free() {
    let budgets = budgets();
    let ann = visitor(&budgets, "ann");
    for _ in 0..2 {
        let read = in_turn(Some(&ann), pending::<Result<(), Exceeded>>());
        assert!(timeout(Duration::from_secs(2), read).await.is_err());
    }
    assert_matches!(read(&ann, 1).await, Err(Exceeded::Work { .. }));
    read(&visitor(&budgets, "bob"), 1).await.unwrap();
}

#[tokio::test(start_paused = true)]
async fn a_crowd_neither_fills_the_memory_nor_resets_a_spent_budget() {
    let budgets = budgets();
    visitor(&budgets, "ann").take_changes(20_000).unwrap();
    for user in 0..4 * IDLE_MAX {
        visitor(&budgets, user).take_changes(1).unwrap();
        assert!(budgets.0.accounts.len() <= 2 * IDLE_MAX);
    }
    assert!(visitor(&budgets, "ann").take_changes(1).is_err());
}
