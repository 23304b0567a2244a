//! Keeps the id of an erased user for the lists that were begun before the erasure.
//!
//! A list first copies the numbers of its users, and reads their ids later. If an id were gone by then, a reply would
//! have fewer members than it announced, and a short page would look like the last one.

use std::collections::{BTreeMap, VecDeque};
use std::fmt;
use std::sync::Arc;

use parking_lot::Mutex;

use super::{UserIndex, Users};

/// The ids that open lists may need: at most those that were erased since the oldest open list began.
#[derive(Default)]
pub(super) struct ListedIds {
    ids: BTreeMap<UserIndex, String>,
    /// The users in `ids`, in the order of their erasures.
    order: VecDeque<UserIndex>,
    /// How many ids were ever kept.
    erasures: u64,
    /// The number of open lists, by the value of `erasures` at their start.
    lists: BTreeMap<u64, usize>,
}

impl ListedIds {
    /// Notes an erasure, before the id is overwritten.
    pub(super) fn keep(&mut self, user: UserIndex, id: &str) {
        if !self.lists.is_empty() {
            self.ids.insert(user, id.to_owned());
            self.order.push_back(user);
            self.erasures += 1;
        }
    }

    pub(super) fn id(&self, user: UserIndex) -> Option<String> {
        self.ids.get(&user).cloned()
    }

    /// Ends a list, and forgets the ids that no other list needs.
    fn close(&mut self, start: u64) {
        let open = self.lists.get_mut(&start).expect("the list was opened");
        *open -= 1;
        if *open == 0 {
            self.lists.remove(&start);
        }
        let needed = self.lists.keys().next().map_or(0, |oldest| self.erasures - oldest);
        for user in self.order.drain(..self.order.len() - needed as usize) {
            self.ids.remove(&user);
        }
    }
}

/// While this guard exists, [`Users::with_listed`] finds every user who existed at its start.
#[derive(Default)]
#[must_use]
pub(crate) struct OpenList(Option<(Arc<Mutex<ListedIds>>, u64)>);

impl Users {
    /// Begins a list. Call this before copying the numbers of its users.
    pub(crate) fn open_list(&self) -> OpenList {
        let mut listed = self.listed.lock();
        let start = listed.erasures;
        *listed.lists.entry(start).or_default() += 1;
        OpenList(Some((self.listed.clone(), start)))
    }

    /// Calls `read` with the id of a user in an open list.
    pub(crate) fn with_listed<T>(
        &self,
        user: UserIndex,
        mut read: impl FnMut(&str) -> T,
    ) -> Option<T> {
        self.with_text(user, &mut read).or_else(|| {
            let id = self.listed.lock().id(user)?;
            Some(read(&id))
        })
    }

    /// Sorts users by the bytes of their ids.
    pub(crate) fn sort(&self, users: impl IntoIterator<Item = u32>) -> Vec<u32> {
        let users = users.into_iter();
        let mut names = String::new();
        let mut ends = Vec::with_capacity(users.size_hint().0);
        for user in users {
            let _ = self.with_listed(UserIndex(user), |name| names.push_str(name));
            ends.push((user, names.len()));
        }
        let mut start = 0;
        let mut named: Vec<(&[u8], u32)> = Vec::with_capacity(ends.len());
        for (user, end) in ends {
            named.push((&names.as_bytes()[start..end], user));
            start = end;
        }
        named.sort_unstable();
        named.into_iter().map(|(_, user)| user).collect()
    }

    /// `None` for an erased user.
    pub(crate) fn has_name(&self, user: u32, is_wanted: impl Fn(&str) -> bool) -> Option<bool> {
        self.with_listed(UserIndex(user), is_wanted)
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
    use crate::state::{Keys, State};

    #[test]
    fn an_erased_id_lasts_as_long_as_the_lists_from_before() {
        let users = &State::new(Keys::for_tests()).users;
        let all = ["a", "b", "c"].map(|id| users.add(&users.key_to_insert(id)));
        let ids = || -> String {
            all.iter().filter_map(|&user| users.with_listed(user, str::to_owned)).collect()
        };
        users.forget(all[0]);
        let first = users.open_list();
        users.forget(all[1]);
        let second = users.open_list();
        let copy = second.clone();
        users.forget(all[2]);
        let _later = users.open_list();
        assert_eq!(ids(), "bc");
        assert_eq!(users.with_text(all[1], str::len), None);
        drop((first, second));
        assert_eq!(ids(), "c");
        drop(copy);
        assert_eq!(ids(), "");
    }
}
