//! Shares the work of a pass between two threads: one reads the rows, and the other one checks them.
//!
//! ```text
//! calling thread   reads a row ── `inspect` ── adds it to a block ──> full blocks ──┐
//! second thread                                      └── used blocks <── `check` ───┘
//! ```

use std::ops::ControlFlow;
use std::sync::mpsc;
use std::thread;

use crate::cells::row::Row;
use crate::fault::Fault;
use crate::rows::Rows;

/// A block is full when its rows take this many bytes of memory.
const BLOCK_BYTES: usize = 512 << 10;

/// The full blocks that wait for the second thread. Then the reading pauses.
const WAITING_MAX: usize = 2;

/// A row that takes more bytes is not used again, because it would take the room of many short rows.
const REUSED_BYTES_MAX: usize = BLOCK_BYTES / 8;

/// Passes each row to `inspect`, and later to `check`, which may run on another thread. Both get the rows in order.
///
/// The pass ends after a row for which `inspect` returns `false`, or when `check` breaks. The result is the value with
/// which `check` has broken. That value comes before a fault of the file, because it is about an earlier row.
pub(crate) fn for_each_row<B: Send>(
    rows: &mut Rows<'_>,
    mut inspect: impl FnMut(&Row) -> bool,
    mut check: impl FnMut(&Row) -> ControlFlow<B> + Send,
) -> Result<Option<B>, Fault> {
    let mut block = Vec::new();
    let mut has_more = fill(&mut block, rows, &mut inspect);
    let broken = if matches!(has_more, Ok(true)) {
        let (full_sender, full) = mpsc::sync_channel::<Vec<Row>>(WAITING_MAX);
        let (used_sender, used) = mpsc::channel();
        thread::scope(|scope| {
            let checking = scope.spawn(move || {
                full.into_iter().try_for_each(|block| {
                    let flow = block.iter().try_for_each(&mut check);
                    used_sender.send(block).expect("the receiver outlives this thread");
                    flow
                })
            });
            while full_sender.send(block).is_ok() && matches!(has_more, Ok(true)) {
                block = used.try_recv().unwrap_or_default();
                has_more = fill(&mut block, rows, &mut inspect);
            }
            // The second thread ends when the channel is closed.
            drop(full_sender);
            checking.join().expect("a panic aborts the process")
        })
    } else {
        // One block is not worth a thread.
        block.iter().try_for_each(check)
    };
    match broken {
        ControlFlow::Break(value) => Ok(Some(value)),
        ControlFlow::Continue(()) => has_more.map(|_| None),
    }
}

/// Replaces the rows of a block with the next ones, and returns whether more may follow. After a fault, the block has
/// the rows before the fault.
fn fill(
    block: &mut Vec<Row>,
    rows: &mut Rows<'_>,
    inspect: &mut impl FnMut(&Row) -> bool,
) -> Result<bool, Fault> {
    block.retain(|row| row.bytes() <= REUSED_BYTES_MAX);
    let (mut filled, mut bytes, mut has_more) = (0, 0, Ok(true));
    while bytes < BLOCK_BYTES && matches!(has_more, Ok(true)) {
        if filled == block.len() {
            block.push(Row::default());
        }
        let row = &mut block[filled];
        has_more = rows.read(row);
        if matches!(has_more, Ok(true)) {
            (filled, bytes) = (filled + 1, bytes + row.bytes());
            has_more = Ok(inspect(row));
        }
    }
    block.truncate(filled);
    has_more
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::reading::Reading;
    use crate::rows::layout::Layout;
    use crate::source::Source;

    /// The lines that `check` gets from a table, and the result. `inspect` ends the pass at the line `last`, and `check`
    /// breaks at the line `wrong`.
    fn pass(table: &str, last: u64, wrong: u64) -> (Vec<u64>, Result<Option<u64>, Fault>) {
        let source = Source::of_bytes(table.as_bytes(), None);
        let layout = Layout::of(&source, &Reading::default()).unwrap();
        let mut lines = Vec::new();
        let check = |row: &Row| {
            assert_eq!(row.cell(0).text, row.number.to_string());
            lines.push(row.number);
            match row.number == wrong {
                true => ControlFlow::Break(wrong),
                false => ControlFlow::Continue(()),
            }
        };
        let mut rows = Rows::new(&source, &layout).unwrap();
        let result = for_each_row(&mut rows, |row| row.number != last, check);
        (lines, result)
    }

    #[test]
    fn each_row_is_checked_once_and_in_order_until_the_pass_ends() {
        for end in [10, 30_000] {
            let user = |line| "u".repeat(if line % 20_000 == 0 { BLOCK_BYTES } else { 1 });
            let rows = String::from_iter((2..=end).map(|line| format!("{line},{}\n", user(line))));
            let whole = format!("post,user\n{rows}");
            let unclosed = format!("{whole}\"p,u\n");
            for (table, last, wrong, checked, expected) in [
                (&whole, 0, 0, end, Some(None)),
                (&whole, 0, 5, 5, Some(Some(5))),
                (&unclosed, end - 1, 0, end - 1, Some(None)),
                (&unclosed, 0, end, end, Some(Some(end))),
                (&unclosed, 0, 0, end, None),
            ] {
                let (lines, result) = pass(table, last, wrong);
                assert!(lines.into_iter().eq(2..=checked), "{end} {last} {wrong}");
                assert_eq!(result.ok(), expected, "{end} {last} {wrong}");
            }
        }
    }
}
