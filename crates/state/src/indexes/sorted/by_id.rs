//! Sorts likes by id, without a copy of all their ids.
//!
//! The ids of a huge post can take more memory than the node has left. So blocks of likes are sorted one by one, and then merged.

use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::collections::binary_heap::PeekMut;

use super::{IdOf, Timed};

/// The likes whose ids are copied at once. Even the longest ids then take only 8 MiB.
const BLOCK_LEN: usize = 16_384;

/// Keeps its buffers from one sort to the next, because most sorts have only a few likes.
pub(super) struct IdSorter<'a, N> {
    id_of: IdOf<'a, N>,
    ids: Vec<u8>,
    /// The start and the length of each id in `ids`, and its number.
    ranges: Vec<(usize, u32, N)>,
}

impl<'a, N: Copy> IdSorter<'a, N> {
    pub(super) const fn new(id_of: IdOf<'a, N>) -> Self {
        Self { id_of, ids: Vec::new(), ranges: Vec::new() }
    }

    /// Sorts likes that all have the same time.
    pub(super) fn sort(&mut self, likes: &mut [Timed<N>]) {
        for block in likes.chunks_mut(BLOCK_LEN) {
            self.sort_block(block);
        }
        if likes.len() > BLOCK_LEN {
            self.merge_blocks(likes);
        }
    }

    fn sort_block(&mut self, likes: &mut [Timed<N>]) {
        self.ids.clear();
        for &(_, number) in likes.iter() {
            let start = self.ids.len();
            (self.id_of)(number, &mut self.ids);
            self.ranges.push((start, (self.ids.len() - start) as u32, number));
        }
        self.ranges.sort_unstable_by_key(|&(start, len, _)| &self.ids[start..start + len as usize]);
        for (like, (_, _, number)) in likes.iter_mut().zip(self.ranges.drain(..)) {
            like.1 = number;
        }
    }

    fn merge_blocks(&self, likes: &mut [Timed<N>]) {
        let numbers: Vec<N> = likes.iter().map(|&(_, number)| number).collect();
        // The id and the index of the next like of each block.
        let mut heads = BinaryHeap::new();
        for index in (0..numbers.len()).step_by(BLOCK_LEN) {
            let mut id = Vec::new();
            (self.id_of)(numbers[index], &mut id);
            heads.push(Reverse((id, index)));
        }
        for like in likes {
            let mut least = heads.peek_mut().expect("the blocks have as many likes");
            let Reverse((id, index)) = &mut *least;
            like.1 = numbers[*index];
            *index += 1;
            if index.is_multiple_of(BLOCK_LEN) || *index == numbers.len() {
                PeekMut::pop(least);
            } else {
                id.clear();
                (self.id_of)(numbers[*index], id);
            }
        }
    }
}
