//! Users who like and unlike without `seen`, each click at another node, and the model of what must stand.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use likewise_harness::client::{agent, send};
use likewise_harness::cluster::urls;
use likewise_harness::growing::Growing;
use likewise_harness::random::Random;
use likewise_harness::wait::{TIMEOUT, check, wait_until};

use crate::clicks::{like_path, liked_kinds};

const CLIENTS: u64 = 4;

/// The clicks on one post.
const STORIES: [&[&str]; 4] =
    [&["PUT"], &["PUT", "DELETE"], &["PUT", "DELETE", "PUT"], &["DELETE", "PUT", "DELETE"]];

/// How many stories must end in a step of a test.
const STORIES_PER_STEP: usize = 40;

/// The pause between two stories, which leaves the nodes some processor time.
const PAUSE: Duration = Duration::from_millis(10);

/// Running clients. A client repeats a failed click at another node until it is acknowledged.
pub(crate) struct Clickers {
    model: Arc<Mutex<Model>>,
    is_stopped: Arc<AtomicBool>,
    threads: Vec<JoinHandle<()>>,
}

/// What the clients are told, and what they have seen.
#[derive(Default)]
pub(crate) struct Model {
    targets: Vec<String>,
    /// Whether each post must be liked.
    wishes: BTreeMap<String, bool>,
    /// The attempts that were not acknowledged.
    pub(crate) failures: Vec<String>,
    /// The longest time of a click, with its repetitions.
    pub(crate) slowest: Duration,
}

impl Clickers {
    pub(crate) fn start(cluster: &Growing) -> Self {
        Self::start_with(cluster, "")
    }

    /// Starts clients that append these parameters to each click, such as `&consistency=quorum`.
    pub(crate) fn start_with(cluster: &Growing, parameters: &'static str) -> Self {
        let model = Model { targets: urls(&cluster.nodes), ..Model::default() };
        let (model, is_stopped) = (Arc::new(Mutex::new(model)), Arc::new(AtomicBool::new(false)));
        let start = |client| {
            let (model, is_stopped) = (model.clone(), is_stopped.clone());
            thread::spawn(move || tell_stories(client, parameters, &model, &is_stopped))
        };
        let threads = (0..CLIENTS).map(start).collect();
        Self { model, is_stopped, threads }
    }

    fn model(&self) -> MutexGuard<'_, Model> {
        self.model.lock().unwrap()
    }

    /// Lets the clients use the running nodes from now on, and waits for some more stories.
    pub(crate) fn go_on(&self, cluster: &Growing) {
        self.model().targets = urls(&cluster.nodes);
        let wanted = self.model().wishes.len() + STORIES_PER_STEP;
        wait_until("clicks are acknowledged", TIMEOUT, || {
            let model = self.model();
            check(model.wishes.len() >= wanted, || format!("{:?}", model.failures.last()))
        });
    }

    /// Stops the clients, and checks that each running node has exactly the likes of the model.
    pub(crate) fn finish(mut self, cluster: &Growing) -> Model {
        self.is_stopped.store(true, Ordering::Relaxed);
        self.threads.drain(..).for_each(|thread| thread.join().unwrap());
        cluster.wait_until_equal();
        let model = std::mem::take(&mut *self.model());
        let liked =
            Vec::from_iter(model.wishes.iter().filter(|(_, liked)| **liked).map(|(post, _)| post));
        for node in cluster.running() {
            let kinds = liked_kinds(node);
            let is_wrong = |(post, liked): &(&String, &bool)| kinds.contains_key(*post) != **liked;
            let wrong = Vec::from_iter(model.wishes.iter().filter(is_wrong));
            assert!(wrong.is_empty(), "{} has lost the last click of {wrong:?}", node.setup.name);
            assert_eq!(kinds.len(), liked.len(), "{} has likes that nobody gave", node.setup.name);
        }
        let (stories, failures) = (model.wishes.len(), model.failures.len());
        eprintln!("{stories} stories, {failures} repeated clicks, slowest {:?}", model.slowest);
        model
    }
}

impl Drop for Clickers {
    fn drop(&mut self) {
        self.is_stopped.store(true, Ordering::Relaxed);
    }
}

fn tell_stories(client: u64, parameters: &str, model: &Mutex<Model>, is_stopped: &AtomicBool) {
    let (agent, mut random) = (agent(TIMEOUT), Random::new(client));
    let model = || model.lock().unwrap();
    for number in (0..).take_while(|_| !is_stopped.load(Ordering::Relaxed)) {
        let post = format!("{client}-{number}");
        let path = like_path(&post, "like") + parameters;
        let story = STORIES[random.below(STORIES.len())];
        for method in story {
            let began = Instant::now();
            wait_until(&format!("{method} {post} is acknowledged"), TIMEOUT, || {
                let targets = model().targets.clone();
                let url = targets[random.below(targets.len())].clone() + &path;
                let answer = send(&agent, method, &url, "");
                let checked = answer.and_then(|(status, body)| check(status == 200, || body));
                checked.inspect_err(|failure| model().failures.push(failure.clone()))
            });
            let mut model = model();
            model.slowest = model.slowest.max(began.elapsed());
        }
        model().wishes.insert(post, story.ends_with(&["PUT"]));
        thread::sleep(PAUSE);
    }
}
