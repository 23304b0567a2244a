//! The scan of a replay: all that a node holds, a part for each page.
//!
//! It finds every entry that is there from its beginning to its end. All others are in the journal after the position at
//! which the replay began.

use std::ops::ControlFlow;

use likewise_journal::tail::Size;
use likewise_state::delta::Delta;
use likewise_state::entry::Entry;
use likewise_state::length::CausalLength;
use likewise_state::slot::Slots;
use likewise_state::state::State;
use likewise_state::state::entries::{Position, Visit};
use likewise_state::value::Value;
use serde::{Deserialize, Serialize};

use crate::question::WantedItems;

/// Where a scan goes on.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Scan {
    /// After this many floors of users.
    UserFloors(u32),
    /// Among the entries of posts.
    Posts(Position),
}

impl Scan {
    pub(crate) fn begin(wanted: WantedItems) -> Self {
        match wanted {
            WantedItems::Entries => Self::UserFloors(0),
            WantedItems::Likes | WantedItems::Counts => Self::Posts(Position::default()),
        }
    }

    /// Where the scan goes on in another process, which has numbered its posts and users anew.
    pub(crate) const fn after_restart(self) -> Self {
        match self {
            Self::UserFloors(_) => Self::UserFloors(0),
            Self::Posts(position) => Self::Posts(position.of_slot()),
        }
    }

    /// The next entries, and where the scan goes on unless it is complete. A backup gets these entries as they are, so its
    /// scan leaves out the likes that a floor has ended.
    pub(crate) fn read(
        self,
        state: &State,
        slots: &Slots,
        wanted: WantedItems,
        size: Size,
    ) -> (Delta, Option<Self>) {
        let position = match self {
            Self::Posts(position) => position,
            Self::UserFloors(skipped) => {
                let floors = state.some_user_floors(skipped, size.changes);
                let next = match floors.len() < size.changes {
                    true => Self::Posts(Position::default()),
                    false => Self::UserFloors(skipped + floors.len() as u32),
                };
                return (floors, Some(next));
            }
        };
        let mut found = Delta::default();
        let mut examined = 0;
        let which = if wanted == WantedItems::Counts { Visit::Kinds } else { Visit::All };
        let next = state.visit_entries(slots, position, which, |entry: Entry<'_>, value| {
            // Only the name of a kind matters, and a delta has no lengths of 0.
            let named = Value::from(CausalLength::LIKED_ONCE);
            if wanted != WantedItems::Entries || is_in_force(entry, value, state) {
                found.push(entry, if which == Visit::Kinds { named } else { value });
            }
            examined += 1;
            match examined < size.changes && found.as_bytes().len() < size.bytes {
                true => ControlFlow::Continue(()),
                false => ControlFlow::Break(()),
            }
        });
        (found, next.map(Self::Posts))
    }
}

/// Whether no floor has ended an entry. The state removes the likes of an erased user bit by bit, and a backup must not get
/// the user's id in the meantime.
fn is_in_force(entry: Entry<'_>, value: Value, state: &State) -> bool {
    entry.like().is_none_or(|like| state.floors_of(like).keeps(value.length()))
}
