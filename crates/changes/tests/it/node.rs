//! A node whose batches reach its journal only when a test says so.

use std::sync::Arc;
use std::time::Duration;

use likewise_changes::answer::{Answer, Draft};
use likewise_changes::cursor::Cursor;
use likewise_changes::page::FeedPage;
use likewise_changes::question::{Followed, Read};
use likewise_changes::request::Request;
use likewise_journal::disk::memory::MemoryDisk;
use likewise_journal::journal::{Journal, Options};
use likewise_journal::store::StoreId;
use likewise_replica::cluster::member::NodeId;
use likewise_replica::input::Input;
use likewise_replica::output::Output;
use likewise_replica::replica::Replica;
use likewise_replica::request::id::RequestId;
use likewise_replica::request::write::Writes;
use likewise_state::slot::Slots;
use likewise_state::state::{Keys, State};

pub(crate) struct Node {
    pub(crate) state: Arc<State>,
    pub(crate) journal: Journal<MemoryDisk>,
    disk: MemoryDisk,
    replica: Replica,
    requests: u64,
}

impl Node {
    pub(crate) fn start(disk: MemoryDisk, run: u64) -> Self {
        let state = Arc::new(State::new(Keys::for_tests()));
        let (segment_bytes, keep_changes) = (4_096, Duration::from_secs(1));
        let options =
            Options { run, segment_bytes, keep_changes, ..Options::new(StoreId([1; 16]), "n") };
        let (journal, _) = Journal::open(disk.clone(), options, &state).unwrap();
        let mut replica = Replica::new(NodeId(1), state.clone());
        replica.handle(Input::Alone, Duration::ZERO);
        replica.handle(Input::Members([].into()), Duration::ZERO);
        Self { state, journal, disk, replica, requests: 0 }
    }

    /// Loses what is not in the journal.
    pub(crate) fn restart(self, run: u64) -> Self {
        Self::start(self.disk, run)
    }

    pub(crate) fn write(&mut self, writes: Writes) {
        self.requests += 1;
        let request = RequestId(self.requests);
        self.replica.handle(Input::Write { request, writes }, Duration::ZERO);
    }

    /// Commits one batch, which has all that is merged by now.
    pub(crate) fn barrier(&mut self) {
        self.write(Writes::default());
        while let Some(output) = self.replica.poll_output() {
            if let Output::Persist { batch, delta, removals, .. } = output {
                self.journal.commit_with_removals([&delta], [&removals]).unwrap();
                return self.replica.handle(Input::Persisted { batch }, Duration::ZERO);
            }
        }
    }

    pub(crate) fn take_snapshot(&mut self) {
        let draft = self.journal.begin_snapshot().unwrap().run(&self.state, || true).unwrap();
        self.barrier();
        self.journal.snapshot_written(draft).unwrap();
    }

    /// The answer, as another node receives it.
    pub(crate) fn answer(&mut self, read: &Read) -> Answer {
        let draft = Draft::read(read, &self.journal.tail(), &self.state, &Slots::ALL).unwrap();
        self.barrier();
        Answer::decode(&draft.finish(&self.journal.tail(), Followed::new(1, "n")).encode()).unwrap()
    }

    /// The next page of a cluster that has only this node.
    pub(crate) fn page(&mut self, cursor: Cursor, limit: u32, random: u64) -> FeedPage {
        let request = request(cursor, limit, random);
        let answer = self.answer(&request.question(0).1);
        request.finish(vec![Some(answer)])
    }
}

pub(crate) const fn request(cursor: Cursor, limit: u32, random: u64) -> Request {
    Request { cursor, limit, patience: Duration::from_secs(60), now: 1_000, random }
}
