//! The image of a peer becomes the first snapshot, although no record has its likes.

use std::num::NonZeroUsize;

use likewise_journal::disk::memory::Faults;
use likewise_journal::salvage::{Loss, Salvage};

use super::*;

const LIKES: usize = 100;

fn image() -> State {
    let image = state();
    image.merge_delta(&delta_of(0..LIKES));
    image
}

#[test]
fn a_power_cut_leaves_all_of_an_image_or_a_store_that_can_take_it_again() {
    let (mut whole, mut empty) = (0, 0);
    for changes in 0..60 {
        for mut seed in 1..8_usize {
            let disk = MemoryDisk::default();
            let (mut journal, ..) = open(&disk).unwrap();
            disk.set_faults(Faults { changes_max: Some(changes), ..Faults::default() });
            let is_adopted = journal.adopt(&image()).is_ok();
            let disk = disk.after_power_cut(|n| {
                seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(99);
                (seed >> 33) % n
            });
            let (mut journal, state, _) = open(&disk).unwrap();
            if holds(&state, 0) {
                whole += 1;
            } else {
                empty += 1;
                assert!(!is_adopted && journal.is_unused(), "after {changes} changes");
                journal.adopt(&image()).unwrap();
            }
            assert_holds_exactly(&open(&all_lost(&disk)).unwrap().1, LIKES);
        }
    }
    assert!(whole > 0 && empty > 0, "{whole} whole, {empty} empty");
}

#[test]
fn a_node_that_loses_its_only_snapshot_does_not_start_without_these_likes() {
    let (disk, image) = (MemoryDisk::default(), image());
    let (mut journal, ..) = open(&disk).unwrap();
    journal.adopt(&image).unwrap();
    commit(&mut journal, &image, LIKES..LIKES + 3);
    drop(journal);
    assert_holds_exactly(&open(&disk.image()).unwrap().1, LIKES + 3);

    let snapshot =
        disk.list().unwrap().into_iter().find(|name| name.starts_with("snapshot-")).unwrap();
    let (lost, damaged) = (disk.image(), disk.image());
    lost.remove(&snapshot).unwrap();
    damaged.put(&snapshot, &disk.bytes(&snapshot).unwrap()[..200]);
    for disk in [lost, damaged] {
        let (_, message) = open_error(&disk);
        assert!(message.contains("snapshot"), "{message}");
        let salvage = Salvage::read(&disk, Keys::for_tests(), NonZeroUsize::MIN).unwrap().unwrap();
        assert_eq!(Vec::from_iter(salvage.losses.iter().map(|loss| loss.first)), [Loss::IMAGE]);
        assert!(holds(&salvage.state, LIKES));
    }
}
