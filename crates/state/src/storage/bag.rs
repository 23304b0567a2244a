//! Many numbers in no order, at a few bytes each. Adding and removing one takes constant time.
//!
//! The numbers are varints in short lists, chosen by a hash. The lists are split one by one as in [`index`](super::index).

use std::ops::Range;

use crate::encoding::codec::{put_varint, take_varint};
use crate::storage::index::page_of;
use crate::storage::records::reserve;

/// The numbers in a list, on average.
const LIST_NUMBERS: usize = 64;

/// Numbers, each of which can occur more than once.
#[derive(Default)]
pub(super) struct Bag {
    lists: Vec<Vec<u8>>,
    len: usize,
}

impl Bag {
    /// A bag of the numbers in a list of varints.
    pub(super) fn of(list: &[u8]) -> Self {
        let len = count(list);
        let lists = len.div_ceil(LIST_NUMBERS);
        let empty = || Vec::with_capacity(list.len() / lists);
        let mut bag = Self { lists: std::iter::repeat_with(empty).take(lists).collect(), len };
        numbers(list).for_each(|number| bag.put(number));
        bag
    }

    pub(super) const fn len(&self) -> usize {
        self.len
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = u64> {
        self.lists.iter().flat_map(|list| numbers(list))
    }

    /// All numbers as one list of varints.
    pub(super) fn to_list(&self) -> Vec<u8> {
        self.lists.concat()
    }

    pub(super) fn insert(&mut self, number: u64) {
        if self.len >= self.lists.len() * LIST_NUMBERS {
            self.add_list();
        }
        self.put(number);
        self.len += 1;
    }

    /// Removes a number once. Returns whether it was there.
    pub(super) fn remove(&mut self, number: u64) -> bool {
        let at = self.list_of(number);
        let Some(list) = self.lists.get_mut(at) else { return false };
        let Some(range) = find(list, number) else { return false };
        list.drain(range);
        if list.len() < list.capacity() / 2 {
            list.shrink_to_fit();
        }
        self.len -= 1;
        true
    }

    /// Returns the memory that removed numbers have left.
    pub(super) fn compact(&mut self) {
        for list in &mut self.lists {
            // Unlike `shrink_to_fit`, a copy leaves no gap that is too small for another list.
            *list = list.clone();
        }
    }

    fn list_of(&self, number: u64) -> usize {
        page_of(number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 32, self.lists.len())
    }

    fn put(&mut self, number: u64) {
        let at = self.list_of(number);
        reserve(&mut self.lists[at], Varint::new(number).len);
        put_varint(&mut self.lists[at], number);
    }

    fn add_list(&mut self) {
        let added = self.lists.len();
        reserve(&mut self.lists, 1);
        self.lists.push(Vec::with_capacity(2 * LIST_NUMBERS));
        if added > 0 {
            let split = &mut self.lists[added - (1 << added.ilog2())];
            let split = std::mem::replace(split, Vec::with_capacity(2 * LIST_NUMBERS));
            numbers(&split).for_each(|number| self.put(number));
        }
    }
}

/// The bytes of a number below 2^42 in a list.
pub(super) struct Varint {
    /// Zeros follow them.
    bytes: [u8; 8],
    len: usize,
}

impl Varint {
    /// It has no branch for each length, which would often be mispredicted.
    #[inline]
    pub(super) fn new(number: u64) -> Self {
        let number = number & ((1 << 42) - 1);
        let len = (number | 1).ilog2() as usize / 7 + 1;
        let spread = (0..6).fold(0, |spread, byte| spread | (number & 0x7f << (7 * byte)) << byte);
        let more = 0x80_8080_8080 & ((1 << (8 * (len - 1))) - 1);
        Self { bytes: (spread | more).to_le_bytes(), len }
    }

    #[inline]
    pub(super) fn as_bytes(&self) -> &[u8] {
        &self.bytes[..self.len]
    }
}

/// The numbers in a list of varints.
pub(crate) fn numbers(mut list: &[u8]) -> impl Iterator<Item = u64> {
    std::iter::from_fn(move || (!list.is_empty()).then(|| take_varint(&mut list)))
}

pub(super) fn count(list: &[u8]) -> usize {
    list.iter().filter(|&&byte| byte < 0x80).count()
}

/// Where a number is in a list of varints. It compares bytes, which is faster than to decode them.
pub(super) fn find(list: &[u8], number: u64) -> Option<Range<usize>> {
    let varint = Varint::new(number);
    let wanted = varint.as_bytes();
    let is_wanted =
        |&at: &usize| (at == 0 || list[at - 1] < 0x80) && list[at..].starts_with(wanted);
    let mut candidates = (0..list.len()).filter(|&at| list[at] == wanted[0]);
    candidates.find(is_wanted).map(|at| at..at + wanted.len())
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn a_bag_is_a_list_in_no_order(
            steps in prop::collection::vec((0..4u8, 0..300u64, 0..30u32), 0..1_000)
        ) {
            let mut bag = Bag::of(&[1, 0x81, 1]);
            let mut model = vec![1, 129];
            for (what, number, shift) in steps {
                let number = number << (shift / 10 * 14);
                if what > 0 {
                    bag.insert(number);
                    model.push(number);
                } else {
                    bag.remove(number);
                    model.iter().position(|&other| other == number).map(|at| model.swap_remove(at));
                }
            }
            let mut all: Vec<_> = bag.iter().collect();
            all.sort_unstable();
            model.sort_unstable();
            prop_assert_eq!((bag.len(), all), (model.len(), model));
        }
    }
}
