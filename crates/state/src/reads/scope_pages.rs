//! The likes of a [scope](super::scope) as one list.
//!
//! An index names the posts that can have a like on a page, and the page is merged from the likes of those posts. The
//! [tally](crate::indexes::tallies) is enough for the newest likes, and for a scope of a few posts. All other pages need the
//! [timeline](crate::indexes::timelines), which takes more memory.

use std::cell::OnceCell;
use std::cmp::Ordering;
use std::collections::{BTreeSet, BinaryHeap};

use crate::algebra::id::PostId;
use crate::algebra::value::Time;
use crate::indexes::bounds::FAN_OUT;
use crate::indexes::tallies::Run;
use crate::indexes::timelines::{Part, groups};
use crate::reads::by_time::Times;
use crate::reads::like_list::{ID_BYTES_PER_LIKE, LikeList};
use crate::reads::page::{Merger, Order, PageRequest, overlap};
use crate::reads::scope::{FEW_POSTS, Scope};
use crate::state::State;
use crate::storage::slot::PostRef;

/// The most likes of a post that are sorted while the tally is locked.
const LOCKED_SORT_MAX: u64 = 2_000;

/// Where a like is in a list, as far as a timeline knows: by time, and then by the id of its post.
struct Place<'a> {
    /// The [rank](Order::rank) of the time.
    rank: u32,
    at: Option<Time>,
    post: PostRef,
    /// Most comparisons need only the ranks, so the id is looked up in `state` at its first use.
    id: OnceCell<String>,
    state: &'a State,
}

impl Place<'_> {
    fn id(&self) -> &str {
        self.id.get_or_init(|| self.state.id_of_post(self.post))
    }
}

impl Ord for Place<'_> {
    fn cmp(&self, other: &Self) -> Ordering {
        self.rank.cmp(&other.rank).then_with(|| self.id().cmp(other.id()))
    }
}

impl PartialOrd for Place<'_> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Place<'_> {
    fn eq(&self, other: &Self) -> bool {
        self.cmp(other).is_eq()
    }
}

impl Eq for Place<'_> {}

/// Selects the first likes of a page from the parts of a timeline. It skips the cursor's post at the cursor's time.
struct Candidates<'a> {
    state: &'a State,
    page: &'a PageRequest,
    wanted: usize,
    /// The last one is on top.
    places: BinaryHeap<Place<'a>>,
}

impl<'a> Candidates<'a> {
    /// The last like so far, if there are as many as wanted.
    fn last(&self) -> Option<&Place<'a>> {
        self.places.peek().filter(|_| self.places.len() >= self.wanted)
    }

    /// The times from the cursor to the last like so far.
    fn times(&self) -> Times {
        self.page.times_until(self.last().map(|last| last.at))
    }

    fn offer(&mut self, slot: usize, part: &Part) {
        let (state, PageRequest { order, after, .. }) = (self.state, self.page);
        for (at, group) in groups(part.within(&self.times()), *order == Order::Newest) {
            let passed = after.as_ref().filter(|after| after.at == at).map_or(0, |after| {
                let id = |number| state.id_of_post(PostRef::new(slot, number));
                group.partition_point(|&(_, number)| id(number) <= after.post)
            });
            for &(_, number) in &group[passed..] {
                let post = PostRef::new(slot, number);
                let place = Place { rank: order.rank(at), at, post, id: OnceCell::new(), state };
                if self.places.len() < self.wanted {
                    self.places.push(place);
                    continue;
                }
                match self.places.peek_mut().filter(|last| place < **last) {
                    Some(mut last) => *last = place,
                    None => return,
                }
            }
        }
    }
}

impl State {
    /// A page of the likes of a scope. It reads little more than the posts of these likes, and the scope's popular posts.
    #[must_use]
    pub fn likes_of_scope(&self, scope: Scope<'_>, page: &PageRequest) -> LikeList {
        if !self.needs_timeline(scope, page) {
            return self.page_by_tally(scope, page);
        }
        // The number doubles until it includes the whole timeline, and then the page is complete.
        let mut wanted = page.limit.max(1);
        loop {
            match self.page_by_timeline(scope, page, wanted) {
                Some(likes) => return likes,
                None => wanted = wanted.saturating_mul(2),
            }
        }
    }

    /// The work before a page of a scope can be read.
    #[must_use]
    pub fn work_of_scope_page(&self, scope: Scope<'_>, page: &PageRequest) -> u64 {
        if self.needs_timeline(scope, page) {
            self.work_of_timeline(scope, *page.times.start())
        } else {
            self.work_of_scope(scope)
        }
    }

    fn needs_timeline(&self, scope: Scope<'_>, page: &PageRequest) -> bool {
        let has_newest_likes = page.order == Order::Newest
            && page.after.is_none()
            && page.times.end() == PageRequest::ALL_TIMES.end();
        !has_newest_likes && self.posts_in(scope.prefix, FEW_POSTS).is_none()
    }

    /// Reads the posts of the next `wanted` likes in the timeline. Returns `None` if so many of these likes were removed
    /// meanwhile that the page needs further posts.
    fn page_by_timeline(
        &self,
        scope: Scope<'_>,
        page: &PageRequest,
        wanted: usize,
    ) -> Option<LikeList> {
        // A post that loses its last like keeps its id until the page is complete.
        let _posts = self.store.ids.idle_posts.hold();
        let mut candidates = Candidates { state: self, page, wanted, places: BinaryHeap::new() };
        let mut popular = Vec::new();
        self.visit_timeline(scope, *page.times.start(), |slot, part| {
            candidates.offer(slot, part);
            let posts = part.popular.iter().map(|&number| PostRef::new(slot, number));
            popular.extend(posts.map(|post| self.id_of_post(post)));
        });
        self.store.prefetch_posts(candidates.places.iter().map(|place| place.post));
        let mut posts: BTreeSet<&str> = candidates.places.iter().map(Place::id).collect();
        posts.extend(popular.iter().map(String::as_str));
        posts.extend(page.after.as_ref().map(|after| after.post.as_str()));
        let bounded = PageRequest { times: candidates.times(), ..page.clone() };
        let mut merger = Merger::new(&bounded);
        // A client can put any text into a cursor.
        for post in posts.into_iter().filter_map(|post| PostId::new(post).ok()) {
            if post.as_str().starts_with(scope.prefix) && scope.reaches(self.slot(post)) {
                self.merge_likes(&mut merger, &bounded, (post, post.as_str()), scope.kinds);
            }
        }
        let likes = merger.finish();
        let Some(end) = candidates.last() else { return Some(likes) };
        let is_before_end =
            likes.likes().all(|like| (page.order.rank(like.at), like.post) <= (end.rank, end.id()));
        (likes.len() == page.limit && is_before_end).then_some(likes)
    }

    /// The id of a post, or an empty text if the post was removed.
    fn id_of_post(&self, post: PostRef) -> String {
        let mut id = Vec::with_capacity(ID_BYTES_PER_LIKE);
        let posts = &self.store.slots[post.slot()].read().posts;
        posts.append_id(&self.store.ids, post.number, &mut id);
        String::from_utf8(id).unwrap_or_default()
    }

    /// Reads the runs of posts that have likes at the times of the page.
    fn page_by_tally(&self, scope: Scope<'_>, page: &PageRequest) -> LikeList {
        let mut merger = Merger::new(page);
        let mut buffer = Vec::new();
        // Posts that take long to sort are read last, when other readers no longer wait for the tally.
        let mut unsorted = Vec::new();
        let mut read = |(first, run): (PostRef, &Run)| {
            if page.order == Order::Newest && run.times.end() < merger.times().start() {
                return None;
            }
            let numbers = (0..FAN_OUT as u32).filter(|bit| run.posts >> bit & 1 == 1);
            for number in numbers.map(|bit| first.number + bit) {
                if !overlap(&run.times, &merger.times()) {
                    break;
                }
                let slot = self.store.slots[first.slot()].read();
                let post = slot.posts.ids(&self.store.ids, number, &mut buffer).map(|(id, _)| id);
                drop(slot);
                let Some(post) = post.filter(|post| merger.wants(post.as_str(), &run.times)) else {
                    continue;
                };
                if run.count() > LOCKED_SORT_MAX
                    && self.work_of_kinds(post, scope.kinds, page.order, 1) > LOCKED_SORT_MAX
                {
                    unsorted.push(post.as_str().to_owned());
                } else {
                    self.merge_likes(&mut merger, page, (post, post.as_str()), scope.kinds);
                }
            }
            Some(())
        };
        self.tally(scope, |tally| match page.order {
            Order::Newest => tally.runs().rev().try_for_each(&mut read),
            Order::Oldest | Order::ById => tally.runs().try_for_each(&mut read),
        });
        for name in &unsorted {
            let post = PostId::new(name).expect("only valid ids are stored");
            self.merge_likes(&mut merger, page, (post, name), scope.kinds);
        }
        merger.finish()
    }
}
