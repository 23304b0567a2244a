//! One run: the capacity of the servers, and then a peak of each load, with half the capacity before and after it.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Range;
use std::rc::Rc;
use std::time::Duration;

use tokio::task::{JoinSet, spawn_local};
use tokio::time::{Instant, sleep, sleep_until, timeout};

use super::clients::{Clients, Kind, Request};
use super::connection::{Connection, is_ready};
use super::scene::Scene;
use super::{LOADS, Scale};

/// The clients of each server that measure the capacity.
const CAPACITY_CLIENTS: usize = 128;

/// How long a client waits for its answer.
const DEADLINE: Duration = Duration::from_secs(3);

/// How long a probe waits, and the time between two probes of a server.
const PROBE_TIME: Duration = Duration::from_secs(1);

/// Requests that may have a connection of their own at a time. Further clients are not sent, and not counted as offered.
const OPEN_MAX: usize = 18_000;

/// The seconds in which servers must be well again after a peak.
const RECOVERY_SECONDS_MAX: u32 = 20;

/// Servers are well if they answer nine of ten requests in time, for this many seconds in a row.
const WELL_SECONDS: u32 = 3;

pub(super) struct Outcome {
    /// Answers in a second, if a fixed number of clients each ask again at once.
    pub(super) capacity: f64,
    pub(super) peaks: Vec<Peak>,
    pub(super) probes: usize,
    pub(super) probes_passed: usize,
    pub(super) alarms: usize,
    /// Acknowledged likes that a node lacks in the end.
    pub(super) lost: usize,
}

/// The second half of a peak. The rates are parts of the capacity.
pub(super) struct Peak {
    pub(super) offered: f64,
    pub(super) answered: f64,
    pub(super) recovery_seconds: Option<u32>,
}

/// All clients of a run, and what they have seen.
struct Load {
    clients: Vec<Clients>,
    began: Instant,
    requests: Cell<u64>,
    open: Cell<usize>,
    seconds: RefCell<BTreeMap<u32, Second>>,
    acknowledged: RefCell<Vec<u64>>,
}

#[derive(Clone, Copy, Default)]
struct Second {
    sent: u32,
    /// How many of the requests that were sent in this second got their answer in time.
    met: u32,
    /// The answers in time that arrived in this second.
    answered: u32,
}

pub(super) async fn measure(mut scene: Scene, kind: Kind, scale: Scale) -> Outcome {
    let alarms_before = scene.alarms();
    let load = Rc::new(Load::new(&scene, kind));
    let capacity = load.capacity(scale).await;
    let (mut peaks, mut probes) = (Vec::new(), Vec::new());
    load.until_well(capacity).await;
    for times in LOADS {
        let mut probing = JoinSet::new();
        for &address in &scene.probed {
            probing.spawn_local(probe(address, scale.peak_seconds));
        }
        let peak = load.offer(capacity * times, scale.peak_seconds).await;
        let recovery_seconds = load.until_well(capacity).await;
        let second_half = peak.start.midpoint(peak.end)..peak.end;
        let offered = load.rate(second_half.clone(), |second| second.sent) / capacity;
        let answered = load.rate(second_half, |second| second.answered) / capacity;
        peaks.push(Peak { offered, answered, recovery_seconds });
        probes.extend(probing.join_all().await.concat());
    }
    let alarms = scene.alarms() - alarms_before;
    scene.lift_limits();
    sleep(DEADLINE).await;
    let mut lost = 0;
    let acknowledged = load.acknowledged.take();
    for &node in &scene.of_nodes {
        lost = lost.max(count_missing(node, &acknowledged).await);
    }
    let probes_passed = probes.iter().filter(|&&has_passed| has_passed).count();
    Outcome { capacity, peaks, probes: probes.len(), probes_passed, alarms, lost }
}

/// Probes a server once a second, each time with a new connection. Returns which probes have passed.
async fn probe(address: SocketAddr, seconds: u32) -> Vec<bool> {
    let mut passed = Vec::new();
    for _ in 0..seconds {
        let next = Instant::now() + PROBE_TIME;
        passed.push(timeout(PROBE_TIME, is_ready(address)).await == Ok(true));
        sleep_until(next).await;
    }
    passed
}

async fn count_missing(node: SocketAddr, users: &[u64]) -> usize {
    let mut connection = Connection::open(node).await.expect("the node is running");
    let mut missing = 0;
    for &user in users {
        let response = connection.http("GET", &Request::Like(user).method_and_path().1).await;
        missing += usize::from(!response.expect("the node answers").contains("\"liked\":true"));
    }
    missing
}

impl Load {
    fn new(scene: &Scene, kind: Kind) -> Self {
        Self {
            clients: scene.front.iter().map(|&address| Clients::new(kind, address)).collect(),
            began: Instant::now(),
            requests: Cell::new(0),
            open: Cell::new(0),
            seconds: RefCell::default(),
            acknowledged: RefCell::default(),
        }
    }

    fn second(&self) -> u32 {
        self.began.elapsed().as_secs() as u32
    }

    fn start_of(&self, second: u32) -> Instant {
        self.began + Duration::from_secs(second.into())
    }

    fn at(&self, second: u32) -> Second {
        self.seconds.borrow().get(&second).copied().unwrap_or_default()
    }

    fn rate(&self, seconds: Range<u32>, value: fn(Second) -> u32) -> f64 {
        let sum: u32 = seconds.clone().map(|second| value(self.at(second))).sum();
        f64::from(sum) / seconds.len() as f64
    }

    /// Sends the next request to one server.
    async fn send(&self, server: usize) {
        let number = self.requests.replace(self.requests.get() + 1);
        let request = if number.is_multiple_of(2) { Request::Like(number) } else { Request::Count };
        let sent = self.second();
        self.seconds.borrow_mut().entry(sent).or_default().sent += 1;
        let result = timeout(DEADLINE, self.clients[server].send(request)).await;
        if matches!(result, Ok(Ok(true))) {
            let mut seconds = self.seconds.borrow_mut();
            seconds.entry(sent).or_default().met += 1;
            seconds.entry(self.second()).or_default().answered += 1;
            if let Request::Like(user) = request {
                self.acknowledged.borrow_mut().push(user);
            }
        }
    }

    async fn capacity(self: &Rc<Self>, scale: Scale) -> f64 {
        // Clients need the first seconds to open their connections.
        let (measured, end) = (scale.peak_seconds * 2 / 3, scale.peak_seconds);
        let mut asking = JoinSet::new();
        for number in 0..CAPACITY_CLIENTS * self.clients.len() {
            let load = self.clone();
            asking.spawn_local(async move {
                while load.second() < end {
                    load.send(number % load.clients.len()).await;
                }
            });
        }
        asking.join_all().await;
        self.rate(end - measured..end, |second| second.answered)
    }

    /// Lets clients arrive at a fixed rate for some seconds, of which the present one is the first. Returns these seconds.
    async fn offer(self: &Rc<Self>, rate: f64, seconds: u32) -> Range<u32> {
        let (first, began, mut arrived) = (self.second(), Instant::now(), 0);
        let end = self.start_of(first + seconds);
        while Instant::now() < end {
            let due = (began.elapsed().as_secs_f64() * rate) as usize;
            for number in (arrived..due).take(OPEN_MAX - self.open.get()) {
                let load = self.clone();
                load.open.set(load.open.get() + 1);
                spawn_local(async move {
                    load.send(number % load.clients.len()).await;
                    load.open.set(load.open.get() - 1);
                });
            }
            arrived = due;
            sleep_until(end.min(Instant::now() + Duration::from_millis(3))).await;
        }
        first..first + seconds
    }

    /// Offers half the capacity until the servers are well. Returns after how many seconds that began.
    async fn until_well(self: &Rc<Self>, capacity: f64) -> Option<u32> {
        let first = self.second();
        let is_served = |second| {
            let Second { sent, met, .. } = self.at(second);
            sent > 0 && met * 10 >= sent * 9
        };
        loop {
            let now = self.offer(capacity / 2.0, 1).await.end;
            let mut starts = first..(now + 1).saturating_sub(WELL_SECONDS);
            let well = starts.find(|&start| (start..start + WELL_SECONDS).all(is_served));
            if well.is_some() || now >= first + RECOVERY_SECONDS_MAX {
                return well.map(|start| start - first);
            }
        }
    }
}
