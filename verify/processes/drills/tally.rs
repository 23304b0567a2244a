//! The results of a drill.

use std::path::PathBuf;
use std::time::Duration;

use likewise_harness::bulk::Ballast;
use likewise_harness::load::Load;
use likewise_harness::random::Random;
use likewise_harness::record::Record;

/// The options and the results of a drill.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// The requested number of rounds.
    pub(crate) rounds_wanted: usize,
    /// The binary of an earlier release, if there is one.
    pub(crate) old: Option<PathBuf>,
    /// The source of the drill's random choices.
    pub(crate) random: Random,
    /// How often the fault has occurred.
    pub(crate) rounds: usize,
    /// Likes with an acknowledged change.
    pub(crate) likes: usize,
    /// Acknowledged requests, which is at least two for each like if all succeed.
    pub(crate) requests: usize,
    pub(crate) lost: Vec<String>,
    pub(crate) doubled: Vec<String>,
    notes: Vec<String>,
    worst: Vec<(&'static str, Duration)>,
    counts: Vec<(&'static str, usize)>,
}

impl Tally {
    pub(crate) fn new(rounds_wanted: usize, seed: u64) -> Self {
        Self { rounds_wanted, random: Random::new(seed), ..Self::default() }
    }

    /// Stops the clients, counts their acknowledged likes, and returns their record.
    pub(crate) fn stop(&mut self, load: Load) -> Record {
        self.requests += load.acknowledgements();
        let record = load.stop();
        self.likes += record.likes.values().filter(|known| known.acknowledged > 0).count();
        record
    }

    /// Counts the likes and the acknowledged writes of a ballast.
    pub(crate) fn count_ballast(&mut self, ballast: &Ballast) {
        for known in ballast.record.likes.values() {
            self.likes += 1;
            self.requests += known.acknowledged as usize;
        }
    }

    /// Adds a note to the table, unless it is there already.
    pub(crate) fn note(&mut self, note: String) {
        if !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }

    /// Adds a duration. The table shows the longest one.
    pub(crate) fn worst(&mut self, what: &'static str, took: Duration) {
        match self.worst.iter_mut().find(|(known, _)| *known == what) {
            Some((_, worst)) => *worst = took.max(*worst),
            None => self.worst.push((what, took)),
        }
    }

    /// Adds a number. The table shows the sum.
    pub(crate) fn count(&mut self, what: &'static str, more: usize) {
        match self.counts.iter_mut().find(|(known, _)| *known == what) {
            Some((_, count)) => *count += more,
            None => self.counts.push((what, more)),
        }
    }

    pub(crate) fn notes(&self) -> Vec<String> {
        let counts = self.counts.iter().map(|(what, count)| format!("{count} {what}"));
        let worst = self.worst.iter().map(|(what, took)| {
            let took = took.as_secs_f64();
            match took < 1.0 {
                true => format!("{what}: {:.0} ms at most", took * 1e3),
                false => format!("{what}: {took:.1} s at most"),
            }
        });
        counts.chain(worst).chain(self.notes.iter().cloned()).collect()
    }
}
