//! Keeps a connection from checking its timers and signals at each request.
//!
//! A task that is woken does not know why, and so polls all futures that it waits for. Each of them reads memory that has
//! left the cache since the last request of that connection, and most of them take a lock.

use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};

/// Wraps a future that seldom wakes its task, and polls that future only after it has done so.
pub(crate) struct Seldom<F> {
    future: Pin<Box<F>>,
    /// `None` until the first poll.
    alarm: Option<Arc<Alarm>>,
}

/// The waker of the wrapped future.
struct Alarm {
    has_rung: AtomicBool,
    task: Waker,
}

impl<F> Seldom<F> {
    /// After its first poll, the result must stay in the same task.
    pub(crate) fn new(future: F) -> Self {
        Self { future: Box::pin(future), alarm: None }
    }
}

impl<F: Future> Future for Seldom<F> {
    type Output = F::Output;

    #[inline]
    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<F::Output> {
        let Self { future, alarm } = &mut *self;
        let alarm = alarm.get_or_insert_with(|| {
            Arc::new(Alarm { has_rung: AtomicBool::new(true), task: context.waker().clone() })
        });
        // Reading is much cheaper than swapping.
        if !alarm.has_rung.load(Ordering::Relaxed) || !alarm.has_rung.swap(false, Ordering::Acquire)
        {
            return Poll::Pending;
        }
        future.as_mut().poll(&mut Context::from_waker(&Waker::from(alarm.clone())))
    }
}

impl Wake for Alarm {
    fn wake(self: Arc<Self>) {
        self.has_rung.store(true, Ordering::Release);
        self.task.wake_by_ref();
    }
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::future::poll_fn;
    use std::pin::pin;

    use tokio::sync::oneshot;

    use super::*;

    #[test]
    fn a_future_is_polled_at_first_and_after_it_has_woken_the_task() {
        let task =
            Arc::new(Alarm { has_rung: AtomicBool::new(false), task: Waker::noop().clone() });
        let waker = Waker::from(task.clone());
        let context = &mut Context::from_waker(&waker);
        let (sender, mut receiver) = oneshot::channel();
        let polls = Cell::new(0);
        let mut seldom = pin!(Seldom::new(poll_fn(|context| {
            polls.set(polls.get() + 1);
            Pin::new(&mut receiver).poll(context)
        })));
        for _ in 0..3 {
            assert_eq!(seldom.as_mut().poll(context), Poll::Pending);
        }
        assert_eq!((polls.get(), task.has_rung.load(Ordering::Relaxed)), (1, false));

        sender.send(7).unwrap();
        assert!(task.has_rung.load(Ordering::Relaxed), "the task was not woken");
        assert_eq!(seldom.poll(context), Poll::Ready(Ok(7)));
    }
}
