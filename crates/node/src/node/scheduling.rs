//! CPU scheduling of the node thread: `SCHED_BATCH` on Linux, so that it wakes up to many requests instead of one.
//!
//! Every request wakes the node thread. By default, Linux lets a thread that wakes up preempt the one that is
//! running, here the tokio worker that has just queued the request. On a busy core this costs two context switches
//! for each like, and the node thread finds only that one like in its queue.
//!
//! A thread with the policy `SCHED_BATCH` does not preempt others when it wakes up (see sched(7)). The worker goes on
//! and queues what else it has, and the node thread then handles all of it in one turn. An idle core runs the thread
//! at once under either policy. On a core that other programs keep busy, it gets its turn a little later.

/// Gives the calling thread the policy `SCHED_BATCH`. If the system has no such policy or does not allow it, the
/// thread keeps the default one, which is slower and otherwise the same.
pub(super) fn use_batch_scheduling() {
    #[cfg(target_os = "linux")]
    {
        use thread_priority::{
            NormalThreadSchedulePolicy, ThreadPriority, ThreadPriorityValue, ThreadSchedulePolicy,
            set_thread_priority_and_policy, thread_native_id,
        };

        let policy = ThreadSchedulePolicy::Normal(NormalThreadSchedulePolicy::Batch);
        // The crate sets a policy only together with a priority. So find the priority that stands for the present
        // nice value, or a node that was started with `nice` would lose it.
        let nice = rustix::process::getpriority_process(None).unwrap_or(0);
        let is_nice = |priority: &ThreadPriority| priority.to_posix(policy) == Ok(nice);
        let priorities = (0..=u8::MAX).filter_map(|n| ThreadPriorityValue::try_from(n).ok());
        let Some(same) = priorities.map(ThreadPriority::Crossplatform).find(is_nice) else {
            return;
        };
        if let Err(error) = set_thread_priority_and_policy(thread_native_id(), same, policy) {
            tracing::debug!(?error, "the node thread keeps the default scheduling policy");
        }
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use thread_priority::{
        NormalThreadSchedulePolicy, ThreadSchedulePolicy, thread_schedule_policy,
    };

    use super::*;

    #[test]
    fn a_thread_gets_the_batch_policy_and_keeps_its_nice_value() {
        let nice = || rustix::process::getpriority_process(None).unwrap();
        std::thread::spawn(move || {
            let before = nice();
            use_batch_scheduling();
            let batch = ThreadSchedulePolicy::Normal(NormalThreadSchedulePolicy::Batch);
            assert_eq!((thread_schedule_policy(), nice()), (Ok(batch), before));
        })
        .join()
        .unwrap();
    }
}
