//! A long list that can be read and changed at any rank. It is kept in blocks, so that a change moves little.

use std::ops::Range;

use crate::storage::records::reserve;

/// The items of a new block. It is split at twice as many.
const BLOCK_LEN: usize = 256;

/// Items by rank.
pub(crate) struct RankedList<T> {
    /// None is empty.
    blocks: Vec<Vec<T>>,
    /// The rank after the last item of each block.
    ends: Vec<u32>,
}

impl<T: Copy> RankedList<T> {
    pub(crate) fn new(items: &[T]) -> Self {
        let blocks: Vec<Vec<T>> = items.chunks(BLOCK_LEN).map(<[T]>::to_vec).collect();
        let ends = (1..=blocks.len()).map(|blocks| items.len().min(blocks * BLOCK_LEN) as u32);
        Self { ends: ends.collect(), blocks }
    }

    pub(crate) fn len(&self) -> usize {
        self.start(self.blocks.len())
    }

    /// The rank of the first item of a block.
    fn start(&self, block: usize) -> usize {
        block.checked_sub(1).map_or(0, |before| self.ends[before] as usize)
    }

    /// The block of a rank, and the position in it.
    fn place(&self, rank: usize) -> (usize, usize) {
        let block = self.ends.partition_point(|&end| end as usize <= rank);
        (block, rank - self.start(block))
    }

    pub(crate) fn get(&self, rank: usize) -> Option<T> {
        let (block, at) = self.place(rank);
        self.blocks.get(block).map(|block| block[at])
    }

    /// The items at these ranks, as far as there are any.
    pub(crate) fn range(&self, ranks: Range<usize>) -> impl Iterator<Item = T> {
        let (block, at) = self.place(ranks.start);
        self.blocks[block..].iter().flatten().skip(at).take(ranks.len()).copied()
    }

    /// The rank of the first item that is not `is_before`. All that are must come first. O(log n).
    pub(crate) fn partition_point(&self, mut is_before: impl FnMut(T) -> bool) -> usize {
        let block = self.blocks.partition_point(|block| is_before(block[block.len() - 1]));
        let within =
            self.blocks.get(block).map(|items| items.partition_point(|&item| is_before(item)));
        self.start(block) + within.unwrap_or(0)
    }

    pub(crate) fn insert(&mut self, rank: usize, item: T) {
        if self.blocks.is_empty() {
            return *self = Self::new(&[item]);
        }
        let number = self.place(rank).0.min(self.blocks.len() - 1);
        let start = self.start(number);
        let block = &mut self.blocks[number];
        reserve(block, 1);
        block.insert(rank - start, item);
        self.ends[number..].iter_mut().for_each(|end| *end += 1);
        if block.len() == 2 * BLOCK_LEN {
            let second = block.split_off(BLOCK_LEN);
            block.shrink_to_fit();
            self.blocks.insert(number + 1, second);
            self.ends.insert(number, (start + BLOCK_LEN) as u32);
        }
    }

    pub(crate) fn remove(&mut self, rank: usize) {
        let (number, at) = self.place(rank);
        let block = &mut self.blocks[number];
        block.remove(at);
        self.ends[number..].iter_mut().for_each(|end| *end -= 1);
        if block.is_empty() {
            self.blocks.remove(number);
            self.ends.remove(number);
        } else if block.len() < block.capacity() / 2 {
            block.shrink_to_fit();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_ranked_list_is_a_vector() {
        let mut model: Vec<u32> = (0..600).map(|n| n * 100).collect();
        let (mut list, mut random) = (RankedList::new(&model), 1u32);
        for step in 0..20_000 {
            random = random.wrapping_mul(0x0019_660d).wrapping_add(0x3c6e_f35f);
            let item = random >> 16;
            let rank = list.partition_point(|other| other < item);
            assert_eq!(rank, model.partition_point(|&other| other < item));
            assert_eq!(list.get(rank), model.get(rank).copied());
            assert!(list.range(rank..rank + 3).eq(model.iter().copied().skip(rank).take(3)));
            // It grows, and then shrinks to nothing again and again.
            if step < 4_000 || model.is_empty() {
                list.insert(rank, item);
                model.insert(rank, item);
            } else {
                list.remove(rank % model.len());
                model.remove(rank % model.len());
            }
            assert_eq!(list.len(), model.len());
        }
    }
}
