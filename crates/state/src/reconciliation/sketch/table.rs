//! The symbols of a sketch: an invertible Bloom lookup table.
//!
//! The literature calls the symbols of such a table *cells*, and so does this file. A cell holds the exclusive or of
//! its elements. The table has three parts of equal size, and each element is in one cell of each part.
//!
//! After the tables of two nodes are combined, only the differences are left. A cell with a single element reveals that
//! element, which can then be removed from its two other cells. That leaves further cells with a single element, and so
//! on. In theory this takes 1.23 cells for each of many differences. A table gets 1.3, and more if they are few.
//!
//! ```text
//! part 1     part 2     part 3
//! a^b   0    a    b     0   a^b     `a` is alone in a cell: remove `a` from all three parts
//! b     0    0    b     0   b       now `b` is alone: remove `b`
//! 0     0    0    0     0   0       the table is empty, so `a` and `b` are the whole difference
//! ```
//!
//! The cells of the paper also count their elements, which tells whose set a revealed element is from. Here the node finds
//! that out when it looks up the entry.
//!
//! Source: D. Eppstein, M. Goodrich, F. Uyeda and G. Varghese, "What's the difference? Efficient set reconciliation
//! without prior context", SIGCOMM 2011.

use super::element::{is_element, salted};

/// The parts of a table.
const PARTS: usize = 3;

/// The bits of a hash that choose the cell in one part. They are enough for six million cells.
const CELL_BITS: u32 = 21;

/// The cells for each difference, if there are many: the theoretical minimum of 1.23, with a margin.
const CELLS_PER_DIFFERENCE: f64 = 1.3;

/// A table gets this many extra cells, times the square root of the differences. In a small table, two elements often share all their
/// cells, and an estimate of few differences is often wrong.
const SPARE_CELLS: f64 = 4.0;

/// The cells of an element in a table of this size. They differ for each size, so a second table does not fail for the
/// same reason as the first.
#[inline]
fn cells_of(element: u64, size: usize) -> [usize; PARTS] {
    let (hash, part_size) = (salted(element, size as u64), (size / PARTS) as u64);
    std::array::from_fn(|part| {
        let bits = (hash >> (part as u32 * CELL_BITS)) % (1 << CELL_BITS);
        (part as u64 * part_size + ((bits * part_size) >> CELL_BITS)) as usize
    })
}

/// How many cells are likely to reveal this many differences.
pub(super) fn size_for(differences: f64) -> usize {
    let spare = SPARE_CELLS * (differences - 1.0).max(0.0).sqrt();
    let cells = (CELLS_PER_DIFFERENCE * differences + spare) as usize;
    cells.div_ceil(PARTS).max(1).saturating_mul(PARTS)
}

/// Adds elements to a table.
pub(super) fn add(elements: &[u64], table: &mut [u64]) {
    if table.is_empty() {
        return;
    }
    for &element in elements {
        for cell in cells_of(element, table.len()) {
            table[cell] ^= element;
        }
    }
}

/// The sorted elements that only one node has, from the combined tables of both nodes. The error is the size to try next.
pub(super) fn decode(mut table: Vec<u64>) -> Result<Vec<u64>, usize> {
    let size = table.len();
    let (mut found, mut unchecked) = (Vec::new(), Vec::from_iter(0..size));
    // A table reveals at most one element for each cell. The bound keeps forged cells from looping.
    while let Some(cell) = unchecked.pop().filter(|_| found.len() < size) {
        let element = table[cell];
        let cells = cells_of(element, size);
        // A mix of several elements rarely has a valid checksum, and even more rarely belongs into this very cell.
        if is_element(element) && cells.contains(&cell) {
            found.push(element);
            cells.into_iter().for_each(|cell| table[cell] ^= element);
            unchecked.extend(cells);
        }
    }
    // A cell that is not empty still holds differences, so `found` would be only a part of them.
    if size < PARTS || table.iter().any(|&cell| cell != 0) {
        return Err(2 * size.max(PARTS));
    }
    found.sort_unstable();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::super::element;
    use super::*;

    fn table_of(elements: &[u64], size: usize) -> Vec<u64> {
        let mut table = vec![0; size];
        add(elements, &mut table);
        table
    }

    #[test]
    fn the_first_table_reveals_most_differences_and_a_single_one_always() {
        for (differences, successes_min) in
            [(1, 200), (2, 170), (10, 170), (100, 185), (2_000, 195)]
        {
            let is_revealed = |&salt: &u64| {
                let mut elements =
                    Vec::from_iter((0..differences).map(|n| element(n, salted(salt, 1))));
                elements.sort_unstable();
                decode(table_of(&elements, size_for(differences as f64))) == Ok(elements)
            };
            let successes = (0..200).filter(is_revealed).count();
            assert!(successes >= successes_min, "{differences} differences: {successes} of 200");
        }
        assert_eq!(size_for(1.0), 3);
    }

    #[test]
    fn a_table_that_is_too_small_asks_for_a_larger_one() {
        let elements = Vec::from_iter((0..100).map(|n| element(n, 7)));
        for size in [0, 1, 2, 3, 99] {
            let next = decode(table_of(&elements, size)).unwrap_err();
            assert!(next >= 2 * size && next >= PARTS, "{next} after {size}");
        }
    }

    #[test]
    fn decoding_an_element_that_is_in_only_one_of_its_cells_ends() {
        let mut table = vec![0; 30];
        let forged = element(1, 7);
        table[cells_of(forged, 30)[0]] = forged;
        assert!(decode(table).is_err());
    }
}
