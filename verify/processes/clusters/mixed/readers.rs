//! Clients that read while the operations run.
//!
//! A read may show a concurrent write or not. All other likes must be as they were before the read.

use std::collections::BTreeSet;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, RwLock};
use std::thread::JoinHandle;
use std::time::Duration;

use likewise_harness::random::Random;

use super::client::{Client, likes_path, list, text};
use super::model::{Like, Model, Scope};

const READERS: u64 = 2;

/// The pause of a reader after each read.
const PAUSE: Duration = Duration::from_millis(10);

pub(super) struct Readers {
    shared: Arc<Shared>,
    threads: Vec<JoinHandle<()>>,
    /// The model at the start of the step.
    before: Model,
    checked: usize,
}

#[derive(Default)]
struct Shared {
    /// A reader holds this lock during a read.
    targets: RwLock<Targets>,
    observations: Mutex<Vec<Observation>>,
    is_stopped: AtomicBool,
}

#[derive(Default)]
struct Targets {
    clients: Vec<Client>,
    posts: Vec<String>,
}

#[derive(Debug)]
struct Observation {
    request: String,
    scope: Scope,
    likes: BTreeSet<Like>,
}

impl Readers {
    pub(super) fn start(seed: u64) -> Self {
        let shared = Arc::new(Shared::default());
        let spawn = |number| {
            let shared = Arc::clone(&shared);
            std::thread::spawn(move || shared.read_until_stopped(Random::new(seed ^ number)))
        };
        let threads = (0..READERS).map(spawn).collect();
        Self { shared, threads, before: Model::default(), checked: 0 }
    }

    /// Keeps the readers away from a node for the rest of the step, as a load balancer would.
    pub(super) fn avoid(&self, name: &str) {
        self.shared.targets.write().unwrap().clients.retain(|client| client.name != name);
    }

    /// Checks the reads of a step that has led to `model`, and sets the targets for the next step.
    pub(super) fn check(&mut self, model: &Model, posts: Vec<String>, clients: &[Client]) {
        assert!(!self.threads.iter().any(JoinHandle::is_finished), "a reader has failed");
        let observations = {
            let mut targets = self.shared.targets.write().unwrap();
            *targets = Targets { clients: clients.to_vec(), posts };
            std::mem::take(&mut *self.shared.observations.lock().unwrap())
        };
        let since = self.before.now();
        for Observation { request, scope, likes } in observations {
            let before = self.before.within(&scope).into_keys().collect();
            for like in likes.difference(&before) {
                assert!(model.was_given(like, since), "{request} has shown {like:?}");
            }
            for like in before.difference(&likes) {
                assert!(model.was_removed(like, since), "{request} has left out {like:?}");
            }
            self.checked += 1;
        }
        self.before = model.clone();
    }

    pub(super) fn stop(&mut self, model: &Model) {
        self.check(model, Vec::new(), &[]);
        assert!(self.checked > 0, "no concurrent read has succeeded");
        eprintln!("{} concurrent reads", self.checked);
    }
}

impl Drop for Readers {
    fn drop(&mut self) {
        self.shared.is_stopped.store(true, Ordering::Relaxed);
    }
}

impl Shared {
    fn read_until_stopped(&self, mut random: Random) {
        while !self.is_stopped.load(Ordering::Relaxed) {
            std::thread::sleep(PAUSE);
            let targets = self.targets.read().unwrap();
            if targets.clients.is_empty() {
                continue;
            }
            let client = &targets.clients[random.below(targets.clients.len())];
            let post = &targets.posts[random.below(targets.posts.len())];
            // A read may fail while a node or a link is down.
            if let Ok(observation) = read(client, post, &mut random) {
                self.observations.lock().unwrap().push(observation);
            }
        }
    }
}

fn read(client: &Client, post: &str, random: &mut Random) -> Result<Observation, String> {
    let scope = Scope::Kind { post: post.to_owned(), kind: "like".to_owned() };
    let http = |order: &str| {
        let reply = client.try_send("GET", &(likes_path(&scope) + order), "");
        reply.map(|reply| reply.ok()["users"].take())
    };
    let (name, users) = match random.below(6) {
        0 => ("a list", http("")?),
        1 => ("a list by time", http("&order=newest")?),
        2 => ("SMEMBERS", client.try_redis(&["SMEMBERS", post])?.body),
        3 => ("ZRANGE", client.try_redis(&["ZRANGE", post, "0", "-1"])?.body),
        4 => ("SRANDMEMBER", client.try_redis(&["SRANDMEMBER", post, "1000"])?.body),
        _ => {
            let request = format!("an export at {}", client.name);
            let likes = client.try_export()?.into_keys().collect();
            return Ok(Observation { request, scope: Scope::All, likes });
        }
    };
    let request = format!("{name} at {}", client.name);
    let likes: BTreeSet<_> =
        list(&users).iter().map(|user| Like::new(post, "like", text(user))).collect();
    assert_eq!(likes.len(), list(&users).len(), "{request} has repeated a user: {users}");
    Ok(Observation { request, scope, likes })
}
