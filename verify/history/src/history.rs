//! A history: what the clients of one post observed, operation by operation.

use crate::call::{Call, Reply};
use crate::check::{Outcome, Search};
use crate::steps::Steps;
use crate::violation::Violation;

/// What the clients of one post observed.
#[derive(Clone, Debug, Default)]
pub struct History {
    operations: Vec<Operation>,
}

/// A call with its time, and the reply with its time if there was one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Operation {
    pub(crate) client: usize,
    pub(crate) call: Call,
    pub(crate) begin: u64,
    pub(crate) end: Option<(u64, Reply)>,
}

/// Whether a history is linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Verdict {
    /// There is an order of the operations that explains each reply.
    Linearizable,
    /// There is no such order.
    Violated(Violation),
    /// The search stopped at its limit before it found out.
    Undecided,
}

impl History {
    /// Records a call, and returns the number of the operation.
    pub fn begin(&mut self, client: usize, call: Call, at: u64) -> usize {
        self.operations.push(Operation { client, call, begin: at, end: None });
        self.operations.len() - 1
    }

    /// Records the reply to an operation. An operation without a reply is pending: a write may take effect at any
    /// time after its call, or never; a read doesn't matter.
    ///
    /// # Panics
    ///
    /// If the operation doesn't exist, has a reply already, was called after `at`, or if `reply` is of the wrong kind.
    pub fn end(&mut self, operation: usize, reply: Reply, at: u64) {
        let begun = self.operations.len();
        let Some(begun) = self.operations.get_mut(operation) else {
            panic!(
                "operation {operation} does not exist, only {begun} have begun: pass what `begin` returned"
            );
        };
        assert!(
            begun.end.is_none(),
            "operation {operation} has two replies: {begun:?}, then {reply:?}"
        );
        assert!(
            begun.begin <= at,
            "operation {operation} got its reply at {at}, before the call: {begun:?}"
        );
        assert!(
            begun.call.is_answered_by(&reply),
            "operation {operation}: {reply:?} to {:?}",
            begun.call
        );
        begun.end = Some((at, reply));
    }

    /// Only the operations on the like of this user. Level `quorum` promises nothing beyond these.
    #[must_use]
    pub fn of_user(&self, user: usize) -> Self {
        let about = self.operations.iter().filter(|op| op.call.user() == Some(user));
        Self { operations: about.cloned().collect() }
    }

    /// Checks whether the history is linearizable. An operation can't take effect before another one that completed
    /// strictly before its call.
    ///
    /// The search visits at most `states_max` states; beyond that the verdict is [`Verdict::Undecided`]. It keeps
    /// each state in memory: some dozens of bytes, plus a bit an operation and four bytes a user. If there is a
    /// violation, a binary search for the shortest prefix follows, with the same limit for each of its steps.
    #[must_use]
    pub fn check(&self, states_max: u64) -> Verdict {
        let completed = self.by_completion();
        match self.check_prefix(&completed, states_max) {
            Outcome::Linearizable => Verdict::Linearizable,
            Outcome::Undecided => Verdict::Undecided,
            Outcome::NotLinearizable => {
                Verdict::Violated(self.shortest_violation(&completed, states_max))
            }
        }
    }

    /// The completed operations, by completion time.
    fn by_completion(&self) -> Vec<usize> {
        let mut completed: Vec<(u64, usize)> = self
            .operations
            .iter()
            .enumerate()
            .filter_map(|(number, op)| op.end.as_ref().map(|&(at, _)| (at, number)))
            .collect();
        completed.sort_unstable();
        completed.into_iter().map(|(_, number)| number).collect()
    }

    /// The history as it was when the last of `completed` got its reply. Other operations that had begun by then are
    /// pending.
    fn prefix(&self, completed: &[usize]) -> Vec<Operation> {
        let Some(&last) = completed.last() else { return Vec::new() };
        let now = self.operations[last].end.as_ref().map_or(0, |&(at, _)| at);
        let mut known = vec![false; self.operations.len()];
        completed.iter().for_each(|&number| known[number] = true);
        let begun = self.operations.iter().zip(known).filter(|(op, _)| op.begin <= now);
        begun
            .map(|(op, known)| Operation { end: op.end.clone().filter(|_| known), ..*op })
            .collect()
    }

    fn check_prefix(&self, completed: &[usize], states_max: u64) -> Outcome {
        Search::new(Steps::new(&self.prefix(completed)), states_max).run()
    }

    /// Finds the shortest prefix that is not linearizable, by binary search: one more reply never makes a prefix
    /// linearizable again. An undecided prefix counts as linearizable, so the result is a violation for certain.
    fn shortest_violation(&self, completed: &[usize], states_max: u64) -> Violation {
        let (mut linearizable, mut violated) = (0, completed.len());
        while linearizable + 1 < violated {
            let middle = linearizable.midpoint(violated);
            if self.check_prefix(&completed[..middle], states_max) == Outcome::NotLinearizable {
                violated = middle;
            } else {
                linearizable = middle;
            }
        }
        Violation::new(
            self.prefix(&completed[..violated]),
            self.operations[completed[violated - 1]].clone(),
        )
    }
}
