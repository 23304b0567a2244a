//! Users who click without `seen`, each time at another node, and the promise of docs/concepts.md: an acknowledged
//! click stands until the user's next click, a clear or a deletion.
//!
//! The clicks of one user on one post are a *story*. A story goes in [steps](step::Step), and a step begins when the last one
//! has ended. So each earlier request was answered before the next one begins, as the promise requires.
//!
//! A request with an unknown outcome ends its story, because the request may still take effect. There is one exception,
//! which is what a proxy does: it repeats a click that a node has taken and not confirmed. The story then goes on, and the
//! first attempt must not undo a later click.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use likewise_replica::input::Input;
use likewise_replica::limits::JOIN_TIMEOUT;
use likewise_replica::request::answer::Answer;
use likewise_replica::request::id::RequestId;
use likewise_state::floor::FloorChange;
use likewise_state::id::{Like, PostId};
use likewise_state::length::CausalLength;
use likewise_state::state::State;

use super::copies::names;
use super::{Event, World};
use crate::model::RETURNING_POSTS;
use crate::options::Options;
use crate::rng::Rng;

mod proxy;
mod step;

use proxy::Proxy;
use step::{Act, Click, Ending, Owner, Step, Story, Wish};

/// The most stories of one post. The last one goes on until a request has an unknown outcome.
pub(super) const STORIES_MAX: usize = 20;

/// The usual time between two looks at the story of a post. A look begins the next step, or gives up on a request.
const LOOK_INTERVAL: Duration = Duration::from_millis(40);

const PROMISE: &str = "the last click stands";

/// The stories of a run.
pub(super) struct Stories {
    rng: Rng,
    /// One for each of [`RETURNING_POSTS`].
    posts: Vec<Post>,
    /// The number of the post of each request without an answer, by the request's machine, epoch and number.
    requests: BTreeMap<(usize, u64, u64), usize>,
}

/// A post, which has one story at a time.
struct Post {
    story: Story,
    open: Option<OpenStep>,
    /// The click that a proxy must repeat before the story can go on.
    to_repeat: Option<Click>,
    /// What a node has called deleted, or has been told to delete, and was not reopened since.
    deleted: Option<Owner>,
    /// Whether the post or one of its users was ever deleted. A node that has missed the reopening ignores clears.
    was_deleted: bool,
    /// What must stand for the present story and for the earlier ones.
    wishes: BTreeMap<Story, Wish>,
}

/// A step whose requests are at a node.
struct OpenStep {
    step: Step,
    machine: usize,
    epoch: u64,
    /// The requests without an answer.
    requests: BTreeSet<u64>,
    /// How the other requests have ended.
    endings: Vec<Ending>,
    /// Whether the node has written the step itself, and has not forwarded it.
    is_local: bool,
    proxy: Proxy,
}

impl Stories {
    pub(super) fn of(options: &Options) -> Option<Self> {
        let post = |post| Post {
            story: Story { post, user: 0 },
            open: None,
            to_repeat: None,
            deleted: None,
            was_deleted: false,
            wishes: BTreeMap::new(),
        };
        options.has_stories.then(|| Self {
            rng: Rng::new(options.seed, "stories"),
            posts: (0..RETURNING_POSTS.len()).map(post).collect(),
            requests: BTreeMap::new(),
        })
    }
}

impl Post {
    const fn is_over(&self) -> bool {
        self.story.user >= STORIES_MAX
    }

    fn begin_next_story(&mut self) {
        self.story.user += 1;
        self.deleted = self.deleted.filter(|&owner| owner == Owner::Post);
    }

    /// Draws the conclusions from a step that has ended.
    fn end(&mut self, open: &OpenStep) {
        let all_are = |ending| open.endings.iter().all(|&other| other == ending);
        if all_are(Ending::NothingDone) {
            return;
        }
        self.wishes.remove(&self.story);
        let last = open.step.last_act();
        let is_about_post = matches!(last, Act::Floor(Owner::Post, _));
        if is_about_post {
            self.wishes.clear();
        }
        self.was_deleted |= matches!(last, Act::Floor(_, FloorChange::Close));
        self.to_repeat = None;
        match (open.step.only_click(), &open.endings[..]) {
            _ if all_are(Ending::Acknowledged) => self.acknowledged(open),
            (Some(_), &[Ending::Deleted(owner)]) => self.deleted = Some(owner),
            (Some(click), _) if open.is_local => self.to_repeat = Some(click),
            // The change of the floor may take effect at any later time, so nothing can be expected of this post any more.
            _ if is_about_post => self.story.user = STORIES_MAX,
            _ => self.begin_next_story(),
        }
    }

    fn acknowledged(&mut self, open: &OpenStep) {
        let wish = match open.step.last_act() {
            Act::Click(click) => Some(Wish::Of(open.step.deciding_click(click))),
            Act::Floor(_, FloorChange::Clear) => (!self.was_deleted).then_some(Wish::Cleared),
            Act::Floor(owner, change) => {
                self.deleted = (change == FloorChange::Close).then_some(owner);
                None
            }
        };
        if let Some(wish) = wish {
            self.wishes.insert(self.story, wish);
        }
    }
}

impl World {
    /// Plans the first look at each post, for the time when the cluster has formed.
    pub(super) fn begin_stories(&mut self) {
        for post in 0..self.stories.as_ref().map_or(0, |stories| stories.posts.len()) {
            self.after(JOIN_TIMEOUT, Event::Story { post });
        }
    }

    fn stories(&mut self) -> &mut Stories {
        self.stories.as_mut().expect("the run has stories")
    }

    /// Looks at the story of a post.
    pub(super) fn continue_story(&mut self, post: usize) {
        if self.stories().posts[post].open.is_some() {
            self.watch_step(post);
        } else if self.is_recovering || self.stories().posts[post].is_over() {
            return;
        } else {
            self.check_synced_wish(post);
            self.begin_step(post);
        }
        let wait = self.stories().rng.jitter(LOOK_INTERVAL, 0.02);
        self.after(wait, Event::Story { post });
    }

    /// Sends the next step to any machine that a load balancer would use.
    fn begin_step(&mut self, number: usize) {
        let machines = self.machines.len();
        let machine = self.stories().rng.below(machines);
        if !self.machines[machine].is_ready() {
            return;
        }
        let now = self.now;
        let has_deletions = self.options.has_deletions();
        let host = &self.machines[machine];
        let epoch = host.epoch;
        let node = host.node.as_ref().expect("the node is ready");
        let is_local = node.replica.directory().has(self.slot_of_story(number));
        let Stories { rng, posts, .. } = self.stories();
        let post = &mut posts[number];
        if post.to_repeat.is_none() && post.story.user + 1 < STORIES_MAX && rng.chance(0.05) {
            post.begin_next_story();
        }
        let step = match (post.to_repeat, post.deleted) {
            (Some(click), _) => Step::of(Act::Click(click)),
            (None, Some(owner)) if rng.chance(0.5) => {
                Step::of(Act::Floor(owner, FloorChange::Open))
            }
            // Two forwarded requests may go to different nodes, and then have no order.
            _ => Step::draw(rng, post.story, is_local, has_deletions),
        };
        let story = post.story;
        let proxy = Proxy::draw(rng, now);
        self.machines.iter_mut().for_each(|host| host.confirmations.begin_step(number));
        let mut requests = BTreeSet::new();
        for writes in step.writes(story, now) {
            let node = self.machines[machine].node.as_mut().expect("the node is ready");
            let request = node.next_request();
            requests.insert(request.0);
            self.stories().requests.insert((machine, epoch, request.0), number);
            self.record(machine, "click", request.0, || format!("{story:?}: {step:?}"));
            self.write(machine, request, proxy.send(writes));
        }
        let endings = Vec::new();
        let open = OpenStep { step, machine, epoch, requests, endings, is_local, proxy };
        self.stories().posts[number].open = Some(open);
    }

    /// Ends a step whose node has stopped, or whose proxy gives up.
    fn watch_step(&mut self, post: usize) {
        let stories = self.stories.as_mut().expect("the run has stories");
        let open = stories.posts[post].open.as_mut().expect("the post has a step");
        let host = &self.machines[open.machine];
        if let Some(node) = host.node.as_ref().filter(|_| host.epoch == open.epoch) {
            // The node decides before its replica whether a request that has waited still runs. That part is not simulated.
            let is_of_step = |input: &Input| matches!(input, Input::Write { request, .. } if open.requests.contains(&request.0));
            let may_give_up = open.is_local && open.step.only_click().is_some();
            if !may_give_up || node.inbox.iter().any(is_of_step) {
                return open.proxy.restart(self.now);
            }
            if !open.proxy.gives_up(self.now) {
                return;
            }
            self.stats.abandoned_clicks += 1;
        }
        open.endings.push(Ending::Unknown);
        let machine = open.machine;
        self.record(machine, "give-up", post as u64, || format!("on post {post}"));
        self.end_step(post);
    }

    /// Takes the answer if it is to a request of a story.
    pub(super) fn story_answered(
        &mut self,
        machine: usize,
        request: RequestId,
        answer: &Answer,
    ) -> bool {
        let epoch = self.machines[machine].epoch;
        let (Some(stories), Answer::Write(result)) = (&mut self.stories, answer) else {
            return false;
        };
        let Some(post) = stories.requests.remove(&(machine, epoch, request.0)) else {
            return false;
        };
        let story = stories.posts[post].story;
        let open = stories.posts[post].open.as_mut();
        let open = open.filter(|open| (open.machine, open.epoch) == (machine, epoch));
        // A proxy that has given up no longer listens.
        let Some(open) = open.filter(|open| open.requests.contains(&request.0)) else {
            return true;
        };
        open.requests.remove(&request.0);
        open.endings.push(Ending::of(result));
        let is_last = open.requests.is_empty();
        let click = open.step.only_click();
        self.record(machine, "clicked", request.0, || format!("{result:?}"));
        if let (Some(click), Ok(durable)) = (click, result)
            && let [Ok(written)] = &durable.outcomes[..]
        {
            if written.value.liked() != click.likes() {
                let detail = format!("n{machine}: {story:?}: {click:?} got {written:?}");
                self.fail("the answer to a plain click shows its wish", detail);
            }
            if !click.is_of_group() {
                let version = written.value.length();
                story.with_like(click.kind, |like| self.check_confirmed(post, like, version));
                self.click_acknowledged(machine, story.with_like(click.kind, names), version);
            }
        }
        if is_last {
            self.end_step(post);
        }
        true
    }

    fn end_step(&mut self, number: usize) {
        let post = &mut self.stories().posts[number];
        let open = post.open.take().expect("the post has a step");
        post.end(&open);
        if open.endings.iter().all(|&ending| ending == Ending::Acknowledged) {
            self.stats.plain_clicks += 1;
        }
        self.check_synced_wish(number);
    }

    fn slot_of_story(&self, post: usize) -> usize {
        let state = self.machines[0].synced.as_ref().expect("all machines of these runs sync");
        state.slot(PostId::new(RETURNING_POSTS[post]).expect("it is an id"))
    }

    /// Checks the present story of a post against all that any disk has synced. The nodes would agree on that state if no
    /// further request came.
    fn check_synced_wish(&mut self, post: usize) {
        let post = &self.stories.as_ref().expect("the run has stories").posts[post];
        let Some(wish) = post.wishes.get(&post.story) else { return };
        let disks = || self.machines.iter().filter_map(|host| host.synced.as_deref());
        let version = |like: Like<'_>| -> CausalLength {
            disks().map(|disk| disk.length(like)).max().unwrap_or_default()
        };
        if let Err(detail) = wish.check(post.story, version) {
            self.fail(PROMISE, detail);
        }
    }

    /// Checks, when all nodes agree, that the last click of each story stands at a machine.
    pub(super) fn check_stories(&mut self, machine: usize, state: &State) {
        let Some(stories) = &self.stories else { return };
        let wishes = stories.posts.iter().flat_map(|post| &post.wishes);
        let mut held =
            wishes.filter(|(story, _)| self.owns(machine, self.slot_of_story(story.post)));
        let checked =
            held.try_for_each(|(&story, wish)| wish.check(story, |like| state.length(like)));
        self.check(PROMISE, machine, checked);
    }
}
