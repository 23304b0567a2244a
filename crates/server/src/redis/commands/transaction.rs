//! `MULTI`, `EXEC` and `DISCARD`. Commands are queued, and `EXEC` runs them like a pipeline.
//!
//! Many clients wrap their pipelines in a transaction. As in Redis, no command runs unless all were accepted. Unlike in
//! Redis, there is no isolation: other clients read and write while the commands run.

use crate::budgets::pool::{Lease, Resource};
use crate::redis::arguments::subcommands;
use crate::redis::commands::{Command, Run, info};
use crate::redis::limits::TRANSACTION_PART;
use crate::redis::protocol::reply::Replies;
use crate::redis::protocol::request::{Arguments, Bounds, Requests};
use crate::redis::session::{CommandError, Next, Session};

/// The state of a client between `MULTI` and `EXEC`.
pub(crate) enum Transaction {
    Open(Box<Queue>),
    /// A command was rejected. Later commands are dropped, and `EXEC` fails.
    Aborted,
}

/// The commands of a transaction.
pub(crate) struct Queue {
    /// The commands as on the wire, where they take less memory than their parsed arguments.
    encoded: Replies,
    len: usize,
    parser: Requests,
    lease: Lease,
}

impl Queue {
    fn new(lease: Lease) -> Self {
        Self { encoded: Replies::default(), len: 0, parser: Requests::default(), lease }
    }

    fn push(&mut self, arguments: Arguments<'_>, bytes_max: usize) -> Result<(), CommandError> {
        self.encoded.list(arguments.len());
        arguments.from(0).for_each(|argument| self.encoded.text(argument));
        self.len += 1;
        let bytes = self.encoded.queued().len();
        if bytes > bytes_max {
            return Err(format!(
                "ERR the transaction is larger than {bytes_max} bytes; split it, use a pipeline without MULTI, or raise \
                 --buffers-max"
            )
            .into());
        }
        Ok(self.lease.resize(bytes)?)
    }

    /// Returns the commands one by one, in their order.
    pub(crate) fn next_command(&mut self) -> Option<Arguments<'_>> {
        let bytes = self.encoded.queued();
        let parsed = self.parser.advance(bytes, Bounds::AUTHENTICATED);
        let is_found = parsed.expect("each command was within the bounds when it arrived");
        is_found.then(|| self.parser.arguments(bytes))
    }
}

impl Session {
    pub(crate) fn multi(&mut self) -> Result<(), CommandError> {
        if self.transaction.is_some() {
            return Err("ERR MULTI calls can not be nested".into());
        }
        let lease = Lease::empty(&self.api.budgets, Resource::Bytes, self.visitor());
        self.transaction = Some(Transaction::Open(Box::new(Queue::new(lease))));
        self.replies.word("OK");
        Ok(())
    }

    pub(crate) fn discard(&mut self) -> Result<(), CommandError> {
        self.transaction.take().ok_or("ERR DISCARD without MULTI")?;
        self.replies.word("OK");
        Ok(())
    }

    /// Begins the reply to `EXEC`. Its items are the replies to the queued commands.
    pub(crate) fn exec(&mut self) -> Result<Next, CommandError> {
        match self.transaction.take().ok_or("ERR EXEC without MULTI")? {
            Transaction::Open(queue) => {
                self.replies.list(queue.len);
                Ok(Next::Exec(queue))
            }
            Transaction::Aborted => {
                Err("EXECABORT Transaction discarded because of previous errors.".into())
            }
        }
    }

    /// Whether a command has to wait for `EXEC`.
    pub(crate) const fn must_queue(&self, command: &Command) -> bool {
        self.transaction.is_some()
            && !matches!(
                command.run,
                Run::Multi | Run::Exec | Run::Discard | Run::Reset | Run::Quit
            )
    }

    /// Adds a command to the transaction.
    pub(crate) fn queue(
        &mut self,
        command: &Command,
        arguments: Arguments<'_>,
    ) -> Result<(), CommandError> {
        // For Redis a subcommand is a command, so a wrong one aborts the transaction too.
        if command.run == Run::Command && arguments.len() > 1 {
            subcommands::find(command.name, &info::SUBCOMMANDS, arguments)?;
        }
        if command.run == Run::Client && self.find_client_subcommand(arguments)? == "REPLY" {
            // The reply to `EXEC` would have fewer items than it announces.
            return Err(
                "ERR CLIENT REPLY is not allowed inside a transaction; send it before MULTI".into(),
            );
        }
        if let Some(Transaction::Open(queue)) = &mut self.transaction {
            queue.push(arguments, self.api.limits.buffer_bytes_max / TRANSACTION_PART)?;
        }
        self.replies.word("QUEUED");
        Ok(())
    }

    /// Replies to a command that can neither run nor be queued, and aborts the transaction if there is one.
    pub(crate) async fn reject(&mut self, arguments: Arguments<'_>, error: &str) -> Next {
        if arguments.at(0).eq_ignore_ascii_case(b"exec") {
            self.transaction = None;
            let reason = error.strip_prefix("ERR ").unwrap_or(error);
            return self
                .fail(&format!("EXECABORT Transaction discarded because of: {reason}"))
                .await;
        }
        if let Some(transaction) = &mut self.transaction {
            *transaction = Transaction::Aborted;
        }
        self.fail(error).await
    }
}
