//! The inputs of a target. Each has a number, from which it can be generated again.

use std::ops::Range;
use std::path::Path;

use likewise_fuzz::{FuzzTarget, MAX_INPUT};
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};

use crate::mutation::mutate;

/// The usual seed of all mutations, so that a change is always checked with the same inputs.
const SEED: u64 = 0x6c69_6b65_7769_7365;

/// The seed of this run. `LIKEWISE_FUZZ_SEED` names another one, for new inputs.
pub(crate) fn seed() -> u64 {
    let text = std::env::var("LIKEWISE_FUZZ_SEED").ok();
    text.map_or(SEED, |text| text.parse().expect("LIKEWISE_FUZZ_SEED is a number"))
}

/// The known inputs come first: the empty one, the seeds, and inputs that once failed. Mutations follow.
pub(crate) struct Inputs {
    known: Vec<Vec<u8>>,
    /// Different for each target.
    seed: u64,
}

impl Inputs {
    pub(crate) fn new(target: &FuzzTarget, seed: u64) -> Self {
        let mut known = vec![Vec::new()];
        known.extend((target.seeds)());
        known.extend(regressions(target.name));
        let seed =
            target.name.bytes().fold(seed, |seed, byte| seed.rotate_left(5) ^ u64::from(byte));
        Self { known, seed }
    }

    pub(crate) fn known(&self) -> Range<u64> {
        0..self.known.len() as u64
    }

    /// Writes the known inputs to a folder in `corpus`, as the initial corpus of cargo-fuzz.
    pub(crate) fn write_known(&self, target: &str, corpus: &Path) {
        let folder = corpus.join(target);
        std::fs::create_dir_all(&folder).unwrap();
        for (number, input) in self.known.iter().enumerate() {
            std::fs::write(folder.join(format!("known-{number}")), input).unwrap();
        }
    }

    pub(crate) fn mutations(&self, count: u64) -> Range<u64> {
        let first = self.known.len() as u64;
        first..first + count
    }

    pub(crate) fn make(&self, number: u64) -> Vec<u8> {
        if let Some(known) = self.known.get(number as usize) {
            return known.clone();
        }
        let mut random =
            SmallRng::seed_from_u64(self.seed ^ number.wrapping_mul(0x9e37_79b9_7f4a_7c15));
        let pick = |random: &mut SmallRng| &self.known[random.random_range(0..self.known.len())];
        let mut input = pick(&mut random).clone();
        let other = pick(&mut random).clone();
        for _ in 0..random.random_range(1..6) {
            mutate(&mut input, &other, &mut random);
        }
        input.truncate(MAX_INPUT);
        input
    }
}

fn regressions(name: &str) -> Vec<Vec<u8>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("regressions").join(name);
    let Ok(files) = std::fs::read_dir(folder) else { return Vec::new() };
    let mut files: Vec<_> = files.map(|file| file.unwrap().path()).collect();
    files.sort();
    files.iter().map(|file| std::fs::read(file).unwrap()).collect()
}

#[test]
fn a_seed_repeats_its_inputs_and_the_next_seed_has_new_ones() {
    let target = likewise_fuzz::TARGETS.iter().find(|target| target.name == "hello").unwrap();
    let mutations = |seed| {
        let inputs = Inputs::new(target, seed);
        std::collections::BTreeSet::from_iter(inputs.mutations(200).map(|case| inputs.make(case)))
    };
    let tonight = mutations(1_798_564_000);
    assert_eq!(tonight, mutations(1_798_564_000));
    let repeated = tonight.intersection(&mutations(1_798_564_001)).count();
    assert!(repeated < tonight.len() / 10, "{repeated} of {} inputs are repeated", tonight.len());
}
