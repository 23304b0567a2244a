//! Keeps the id of a removed user for the lists that were begun before the removal.
//!
//! A list first copies the numbers of its users, and reads their ids later. If an id were gone by then, a reply would
//! have fewer members than it announced, and a short page would look like the last one.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;

/// The ids that open lists may need: at most those that were removed since the oldest open list began.
#[derive(Default)]
struct ListedIds {
    ids: BTreeMap<u32, Box<[u8]>>,
    /// The users in `ids`, in the order of their removals.
    order: VecDeque<u32>,
    /// How many ids were ever kept.
    removals: u64,
    /// The number of open lists, by the value of `removals` at their start.
    lists: BTreeMap<u64, usize>,
}

impl ListedIds {
    /// Ends a list, and forgets the ids that no other list needs.
    fn close(&mut self, start: u64) {
        let open = self.lists.get_mut(&start).expect("the list was opened");
        *open -= 1;
        if *open == 0 {
            self.lists.remove(&start);
        }
        let needed = self.lists.keys().next().map_or(0, |oldest| self.removals - oldest);
        for user in self.order.drain(..self.order.len() - needed as usize) {
            self.ids.remove(&user);
        }
    }
}

/// The lists of users that are being read.
#[derive(Default)]
pub(crate) struct OpenLists(Arc<Mutex<ListedIds>>);

/// While this guard exists, the id of every user who existed at its start can be read.
#[derive(Default)]
#[must_use]
pub(crate) struct OpenList(Option<(Arc<Mutex<ListedIds>>, u64)>);

impl OpenLists {
    /// Begins a list. Call this before copying the numbers of its users.
    pub(crate) fn open(&self) -> OpenList {
        let mut listed = self.0.lock();
        let start = listed.removals;
        *listed.lists.entry(start).or_default() += 1;
        OpenList(Some((self.0.clone(), start)))
    }

    /// A user is about to be removed.
    pub(super) fn keep(&self, user: u32, id: &[u8]) {
        let mut listed = self.0.lock();
        if !listed.lists.is_empty() {
            listed.ids.insert(user, id.into());
            listed.order.push_back(user);
            listed.removals += 1;
        }
    }

    /// The id of a removed user, if an open list may need it.
    pub(super) fn id(&self, user: u32) -> Option<Box<[u8]>> {
        self.0.lock().ids.get(&user).cloned()
    }
}

impl Clone for OpenList {
    fn clone(&self) -> Self {
        if let Some((listed, start)) = &self.0 {
            *listed.lock().lists.entry(*start).or_default() += 1;
        }
        Self(self.0.clone())
    }
}

impl Drop for OpenList {
    fn drop(&mut self) {
        if let Some((listed, start)) = &self.0 {
            listed.lock().close(*start);
        }
    }
}

/// Lists are compared by their users.
impl PartialEq for OpenList {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for OpenList {}

impl fmt::Debug for OpenList {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("OpenList")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_removed_id_lasts_as_long_as_the_lists_from_before() {
        let lists = OpenLists::default();
        let ids =
            || String::from_utf8((0..3).filter_map(|user| lists.id(user)).flatten().collect());
        let ids = || ids().unwrap();
        lists.keep(0, b"a");
        let first = lists.open();
        lists.keep(1, b"b");
        let second = lists.open();
        let copy = second.clone();
        lists.keep(2, b"c");
        let _later = lists.open();
        assert_eq!(ids(), "bc");
        drop((first, second));
        assert_eq!(ids(), "c");
        drop(copy);
        assert_eq!(ids(), "");
    }
}
