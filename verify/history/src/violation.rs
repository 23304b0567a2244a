//! A violation of linearizability, printed for people.

use std::fmt;

use crate::history::Operation;

/// The shortest prefix of the completed operations, by completion time, that is not linearizable.
///
/// It prints one line an operation: the completed ones, and the writes that were pending at that time.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// By call time.
    operations: Vec<Operation>,
    /// The last one to complete.
    last: Operation,
}

impl Violation {
    pub(crate) fn new(mut operations: Vec<Operation>, last: Operation) -> Self {
        operations.retain(|op| op.end.is_some() || op.call.writes());
        operations.sort_by_key(|op| op.begin);
        Self { operations, last }
    }

    /// How many completed operations the prefix has. Without the last one it is linearizable, or the search could
    /// not decide.
    #[must_use]
    pub fn completed(&self) -> usize {
        self.operations.iter().filter(|op| op.end.is_some()).count()
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let completed = self.completed();
        writeln!(
            f,
            "no order explains the replies of these {completed} operations (`>` completed last):"
        )?;
        for operation in &self.operations {
            let mark = if *operation == self.last { '>' } else { ' ' };
            let (end, reply) = match &operation.end {
                Some((at, reply)) => (at.to_string(), reply.to_string()),
                None => ("...".to_owned(), "(pending)".to_owned()),
            };
            let Operation { client, call, begin, .. } = operation;
            let call = call.to_string();
            writeln!(f, "{mark} client {client:<3} {begin:>9} to {end:<9} {call:<20} -> {reply}")?;
        }
        Ok(())
    }
}
