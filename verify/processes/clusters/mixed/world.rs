//! A run: the nodes, the model, and the random choices.

use std::path::PathBuf;

use likewise_harness::node::Node;
use likewise_harness::random::Random;

use super::client::{Client, like_path, now};
use super::consumer::Consumer;
use super::model::{Like, Model, Scope, Time};
use super::nodes::{Nodes, Shape};
use super::operations::{Click, Needs, OPERATIONS, Operation};
use super::readers::Readers;
use super::{files, reads};

pub(super) const KINDS: [&str; 2] = ["like", "up"];

pub(super) const DAY: Time = 86_400;

/// The number of posts, and of users, that are in use at a time. It is small, so that operations meet.
const IDS: usize = 5;

/// After this many steps, a new post and a new user replace the oldest. So some ids have never been cleared.
const STEPS_PER_ID: usize = 25;

pub(super) struct World {
    pub(super) readers: Readers,
    pub(super) consumer: Consumer,
    pub(super) nodes: Nodes,
    pub(super) model: Model,
    pub(super) random: Random,
    /// The requests with `seen` that nodes have accepted.
    pub(super) clicks: Vec<Click>,
    pub(super) backups: Vec<files::Backup>,
    /// If this is set, the operations and their checks ask only nodes that run this binary.
    pub(super) only_binary: Option<PathBuf>,
    pub(super) step: usize,
    step_started: Time,
    seed: u64,
}

impl World {
    pub(super) fn new(nodes: Nodes) -> Self {
        let seed = variable("LIKEWISE_MIXED_SEED");
        let mut world = Self {
            readers: Readers::start(seed),
            consumer: Consumer::default(),
            nodes,
            model: Model::default(),
            random: Random::new(seed),
            clicks: Vec::new(),
            backups: Vec::new(),
            only_binary: None,
            step: 0,
            step_started: now(),
            seed,
        };
        world.run("first backup", files::back_up);
        world
    }

    /// Runs each operation as often as its row says.
    pub(super) fn round(&mut self) {
        self.each_operation(usize::MAX);
    }

    /// Runs each operation as often as its row says, but at most `repeats_max` times.
    pub(super) fn each_operation(&mut self, repeats_max: usize) {
        for (name, _, _, operation) in self.shuffled_operations(repeats_max) {
            self.run(name, operation);
        }
    }

    /// Runs the first steps of a round.
    #[cfg(feature = "update")]
    pub(super) fn part_of_round(&mut self, steps: usize) {
        for (name, _, _, operation) in self.shuffled_operations(usize::MAX).into_iter().take(steps)
        {
            self.run(name, operation);
        }
    }

    fn shuffled_operations(&mut self, repeats_max: usize) -> Vec<&'static Operation> {
        self.reseed();
        let mut deck = Vec::new();
        for operation @ (_, count, needs, _) in OPERATIONS {
            if needs.iter().all(|need| self.offers(*need)) {
                deck.extend(std::iter::repeat_n(operation, repeats_max.min(*count)));
            }
        }
        self.random.shuffle(&mut deck);
        deck
    }

    fn offers(&self, need: Needs) -> bool {
        match need {
            Needs::Peers => self.nodes.shape != Shape::Single,
            Needs::AllRunning => self.nodes.all.iter().all(Node::is_running),
        }
    }

    /// Runs one step.
    pub(super) fn run(&mut self, name: &str, operation: impl FnOnce(&mut Self)) {
        self.step += 1;
        self.step_started = now();
        self.reseed();
        eprintln!("step {}: {name}", self.step);
        operation(self);
        self.nodes.wait_until_in_sync();
        self.note_stored_unlikes();
        reads::assert_likes(&self.client(), &self.model);
        self.readers.check(&self.model, self.posts(), &self.nodes.clients);
        let (name, read) = reads::READS[self.step % reads::READS.len()];
        let client = self.client();
        let like = self.like();
        eprintln!("  {}: read {name} of {like:?}", client.name);
        read(self, &client, &like);
    }

    /// Whether an early unlike is stored depends on the release of its node and on the request, so a node is asked.
    fn note_stored_unlikes(&mut self) {
        for like in std::mem::take(&mut self.model.early_unlikes) {
            if self.model.is_untouched(&like)
                && self.client().get(&like_path(&like))["version"] != 0
            {
                self.model.stored_unlikes.insert(like);
            }
        }
    }

    /// Each step has its own numbers, so a race within one step does not change the choices of all later ones.
    fn reseed(&mut self) {
        self.random = Random::new(self.seed.rotate_left(24) ^ self.step as u64);
    }

    pub(super) fn finish(&mut self) {
        eprintln!("the last checks");
        self.readers.stop(&self.model);
        for client in &self.nodes.clients {
            reads::assert_everything(client, &self.model);
        }
        let mut erased = Vec::new();
        for owner in &self.model.closed {
            if let Scope::User(user) = owner {
                erased.push(user.as_str());
            }
        }
        self.nodes.assert_forgotten(&erased);
    }

    fn numbers(&self) -> impl Iterator<Item = usize> {
        (self.step / STEPS_PER_ID..).take(IDS)
    }

    pub(super) fn posts(&self) -> Vec<String> {
        self.numbers().map(|number| format!("{}{number}", ["photo/", "é"][number % 2])).collect()
    }

    pub(super) fn users(&self) -> Vec<String> {
        self.numbers().map(|number| format!("u{number}@x.example")).collect()
    }

    pub(super) fn pick<T: Clone>(&mut self, choices: &[T]) -> T {
        choices[self.random.below(choices.len())].clone()
    }

    pub(super) fn one_in(&mut self, cases: usize) -> bool {
        self.random.below(cases) == 0
    }

    pub(super) fn client(&mut self) -> Client {
        let mut clients = self.nodes.clients.clone();
        if let Some(binary) = &self.only_binary {
            clients.retain(|client| client.binary == *binary);
        }
        self.pick(&clients)
    }

    /// A client that may act for a user: the back end, or sometimes the user as a visitor.
    pub(super) fn client_for(&mut self, user: &str) -> Client {
        let client = self.client();
        if self.one_in(4) { client.visitor(user) } else { client }
    }

    pub(super) fn like(&mut self) -> Like {
        Like::new(&self.pick(&self.posts()), self.pick(&KINDS), &self.pick(&self.users()))
    }

    /// A post or a user.
    pub(super) fn owner(&mut self) -> Scope {
        let like = self.like();
        self.pick(&[like.of_post(), like.of_user()])
    }

    /// A time in the last ten days. There are few such times, so that likes share them.
    pub(super) fn past(&mut self) -> Time {
        now() / DAY * DAY - (1 + self.random.below(20) as Time) * DAY / 2
    }

    /// The parameters for one of these consistency levels, or an empty string for `local`.
    pub(super) fn level(&mut self, levels: &[&str]) -> String {
        if self.nodes.shape != Shape::Voters || self.one_in(2) {
            return String::new();
        }
        format!("&consistency={}", self.pick(levels))
    }

    /// Tells the model of a like that a node has dated in this step.
    pub(super) fn give_now(&mut self, like: &Like, at: Time) {
        let possible = self.step_started - 1..=now() + self.nodes.shape.clock_ahead() + 1;
        assert!(possible.contains(&at), "{like:?} has the time {at}, not {possible:?}");
        self.model.give(like, at);
    }
}

impl Drop for World {
    fn drop(&mut self) {
        if std::thread::panicking() {
            eprintln!(
                "failed in step {}; repeat this test with LIKEWISE_MIXED_SEED={} LIKEWISE_MIXED_ROUNDS={}",
                self.step,
                self.seed,
                variable("LIKEWISE_MIXED_ROUNDS")
            );
        }
    }
}

/// The number in an environment variable, or 1.
pub(super) fn variable(name: &str) -> u64 {
    let Ok(text) = std::env::var(name) else { return 1 };
    text.parse().unwrap_or_else(|_| panic!("{name} is {text:?}; set it to a number"))
}
