//! Records the requests and acknowledgements of clients, and checks that nodes hold exactly these likes.

use std::collections::{BTreeMap, BTreeSet};

use crate::client::get;
use crate::node::Node;
use crate::stock::Stock;
use crate::wait::{TIMEOUT, check, wait_until};

/// The number of posts.
pub const POSTS: usize = 13;

/// The causal lengths of a like. If `attempted` is greater than `acknowledged`, the outcome of a request is unknown.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lengths {
    /// The highest length that a node has acknowledged.
    pub acknowledged: u32,
    /// The highest length that a client has requested.
    pub attempted: u32,
}

impl Lengths {
    /// Whether the post may list the user, or leave the user out. If a request got no answer, that request may or may not have
    /// taken effect, so both are correct.
    const fn allows(self, listed: bool) -> bool {
        self.attempted > self.acknowledged || listed == (self.acknowledged % 2 == 1)
    }
}

/// The ids that belong to the number of a like.
#[derive(Clone, Copy, Debug, Default)]
pub enum Ids {
    /// Like `n` is that of `user-n`, at one of [`POSTS`] posts.
    #[default]
    Short,
    /// Each like has a user of its own with an id of 500 bytes, which is close to the limit, at one of a hundred posts.
    Long,
    /// The ids of a stock.
    Stock(Stock),
}

impl Ids {
    /// The post and the user of a like.
    pub fn of(self, like: usize) -> (String, String) {
        let prefix = self.post_prefix();
        match self {
            Self::Short => (format!("{prefix}{}", post_of(like)), format!("user-{like}")),
            Self::Long => (format!("{prefix}{}", like % 100), format!("ballast-{like:0>492}")),
            Self::Stock(stock) => stock.ids(like as u64),
        }
    }

    /// What the ids of all posts begin with.
    pub const fn post_prefix(self) -> &'static str {
        match self {
            Self::Short | Self::Stock(_) => "post-",
            Self::Long => "ballast-",
        }
    }
}

/// The requests and acknowledgements of clients.
#[derive(Clone, Debug, Default)]
pub struct Record {
    /// The ids of the likes.
    pub ids: Ids,
    /// The likes, by their numbers.
    pub likes: BTreeMap<usize, Lengths>,
}

/// The only post that a user with a [short id](Ids::Short) likes.
pub fn post_of(user: usize) -> usize {
    user % POSTS
}

impl Record {
    /// An empty record.
    pub const fn new(ids: Ids) -> Self {
        Self { ids, likes: BTreeMap::new() }
    }

    /// The lengths of a like. They are 0 if no client has sent it.
    pub fn of(&self, like: usize) -> Lengths {
        self.likes.get(&like).copied().unwrap_or_default()
    }

    /// Records that a client is going to request `length`.
    pub fn attempted(&mut self, user: usize, length: u32) {
        let known = self.likes.entry(user).or_default();
        known.attempted = known.attempted.max(length);
    }

    /// Records that a node has acknowledged `length`.
    pub fn acknowledged(&mut self, user: usize, length: u32) {
        let known = self.likes.entry(user).or_default();
        known.attempted = known.attempted.max(length);
        known.acknowledged = known.acknowledged.max(length);
    }

    /// Adds the record of other clients.
    pub fn merge(&mut self, other: &Self) {
        for (&user, lengths) in &other.likes {
            let known = self.likes.entry(user).or_default();
            known.attempted = known.attempted.max(lengths.attempted);
            known.acknowledged = known.acknowledged.max(lengths.acknowledged);
        }
    }

    /// The number of likes with a known outcome.
    pub fn certain(&self) -> usize {
        self.likes.values().filter(|known| known.acknowledged == known.attempted).count()
    }

    /// Waits until all nodes are equal, and checks that each of them holds every acknowledged like once, and no like
    /// that was never sent.
    pub fn assert_exactly(&self, nodes: &[&Node]) {
        let uncertain = self.likes.len() - self.certain();
        eprintln!("{} likes, {uncertain} of them with an unknown outcome", self.likes.len());
        // A like with an unknown outcome passes any check, so a test with mostly such likes would prove nothing.
        assert!(self.certain() > uncertain, "too few likes have a known outcome");
        wait_until_equal(nodes);
        let held: Vec<_> = nodes.iter().map(|node| self.held_by(&node.url)).collect();
        for (node, held_there) in nodes.iter().zip(&held) {
            assert_eq!(held_there, &held[0], "{} and {}", node.setup.name, nodes[0].setup.name);
        }
    }

    /// Checks the likes of a node, and returns their users.
    pub fn held_by(&self, url: &str) -> BTreeSet<usize> {
        let mut held = BTreeSet::new();
        for post in 0..POSTS {
            let listed = users(url, post);
            let count = get(&format!("{url}/v1/posts/post-{post}")).unwrap()["likes"].clone();
            assert_eq!(
                count,
                listed.len(),
                "post-{post} at {url}: the count differs from the list"
            );
            held.extend(listed);
        }
        for user in &held {
            assert!(
                self.likes.contains_key(user),
                "{url} has a like of user-{user} that was never sent"
            );
        }
        let wrong: Vec<_> = self
            .likes
            .iter()
            .filter(|(user, known)| !known.allows(held.contains(user)))
            .map(|(user, known)| format!("user-{user} {known:?}"))
            .collect();
        let shown = &wrong[..wrong.len().min(10)];
        assert!(wrong.is_empty(), "{} likes are wrong at {url}, such as {shown:?}", wrong.len());
        held
    }
}

/// Waits until all nodes have the same digest, and each of them reports that all are equal.
pub fn wait_until_equal(nodes: &[&Node]) {
    wait_until("all nodes are equal", TIMEOUT, || {
        let views: Vec<_> = nodes.iter().map(|node| node.view()).collect::<Result<_, _>>()?;
        let same = views.iter().all(|view| view.equal && view.digest == views[0].digest);
        check(same, || format!("{views:#?}"))
    });
}

/// The users that like a post, from all pages of the list.
fn users(url: &str, post: usize) -> BTreeSet<usize> {
    let mut users = BTreeSet::new();
    let mut cursor = String::new();
    loop {
        let page = get(&format!("{url}/v1/posts/post-{post}/likes?limit=1000{cursor}")).unwrap();
        for user in page["users"].as_array().unwrap() {
            let user = user.as_str().unwrap().strip_prefix("user-").unwrap().parse().unwrap();
            assert!(users.insert(user), "user-{user} is listed twice");
            assert_eq!(post_of(user), post, "user-{user} is listed at another post");
        }
        match page["next"].as_str() {
            Some(next) => cursor = format!("&cursor={next}"),
            None => return users,
        }
    }
}
