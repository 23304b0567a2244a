//! What the pages of a replay have while likes change.

use likewise_changes::cursor::Cursor;
use likewise_changes::page::{FeedPage, Item};
use likewise_changes::question::WantedItems;
use likewise_journal::disk::memory::MemoryDisk;
use likewise_replica::request::write::Writes;
use likewise_state::floor::{Floor, FloorChange};
use likewise_state::id::Like;
use likewise_state::length::Action;
use likewise_state::slot::SLOTS;
use likewise_state::state::{Keys, State};

use crate::node::Node;

/// Many more likes than an erasure removes at once.
const HISTORY: usize = 4_000;

fn like<'a>(post: &'a str, user: &'a str) -> Like<'a> {
    Like::new(post, "like", user).unwrap()
}

fn write_floor(node: &mut Node, floor: Floor<'_>) {
    let mut writes = Writes::default();
    writes.push_floor(floor, FloorChange::Close, 1_000);
    node.write(writes);
}

/// The cursor after the first page of a replay, which has no items.
fn begin(node: &mut Node, wanted: WantedItems) -> Cursor {
    node.barrier();
    node.page(Cursor::start(wanted, &["0"]), 1_000, 1).cursor
}

/// All pages until the consumer has caught up.
fn pages(node: &mut Node, cursor: Cursor) -> Vec<FeedPage> {
    let mut pages = vec![node.page(cursor, 1_000, 1)];
    while let Some(last) = pages.last().filter(|page| page.more) {
        pages.push(node.page(last.cursor.clone(), 1_000, 1));
    }
    pages
}

fn restore(pages: &[FeedPage]) -> State {
    let state = State::new(Keys::for_tests());
    for (entry, value) in pages.iter().flat_map(FeedPage::entries) {
        state.merge_entry(entry, value, |_, _, _| {});
    }
    state
}

#[test]
fn a_backup_gets_no_like_of_a_user_whose_erasure_is_under_way() {
    let mut node = Node::start(MemoryDisk::default(), 1);
    let mut writes = Writes::one(like("p", "bob"), Action::Like, None);
    for post in 0..HISTORY {
        writes.push(like(&post.to_string(), "ann"), Action::Like, None, None);
    }
    node.write(writes);
    let cursor = begin(&mut node, WantedItems::Entries);
    write_floor(&mut node, Floor::User(like("p", "ann").user));

    let pages = pages(&mut node, cursor);
    let entries = (0..SLOTS).flat_map(|slot| node.state.entries(slot));
    let left = entries.filter(|(_, kind, user, _)| kind == "like" && user == "ann").count();
    assert!(left > 1_000, "the erasure has left only {left} likes");
    let likes = pages.iter().flat_map(FeedPage::entries).filter_map(|(entry, _)| entry.like());
    assert_eq!(Vec::from_iter(likes), [like("p", "bob")]);
    // One page has the floors of users, and one page would be enough for bob's like.
    assert!(pages.len() > 2, "the likes that are left out count towards the limit");
}

#[test]
fn a_backup_has_the_changes_before_and_behind_its_scan() {
    let users = Vec::from_iter((0..20).map(|user| format!("user-{user}")));
    // The changes happen after each number of pages in turn.
    for pages_before in 0..14 {
        let mut node = Node::start(MemoryDisk::default(), 1);
        let mut writes = Writes::default();
        for user in &users {
            for post in ["deleted", "unliked", "kept"] {
                writes.push(like(post, user), Action::Like, None, None);
            }
        }
        node.write(writes);
        let mut cursor = begin(&mut node, WantedItems::Entries);
        let mut backup = Vec::new();
        for _ in 0..pages_before {
            let page = node.page(cursor, 5, 1);
            cursor = page.cursor.clone();
            backup.push(page);
        }
        write_floor(&mut node, Floor::Post(like("deleted", "ann").post));
        let mut writes = Writes::one(like("kept", "ann"), Action::Like, None);
        for user in &users {
            writes.push(like("unliked", user), Action::Unlike, None, None);
        }
        node.write(writes);
        // The next page finds these changes only in the state. Its barrier puts them into the journal.
        let page = node.page(cursor, 5, 1);
        cursor = page.cursor.clone();
        backup.push(page);
        backup.extend(pages(&mut node, cursor));

        let restored = restore(&backup);
        let counts = ["deleted", "unliked", "kept"].map(|post| {
            let Like { post, kind, .. } = like(post, "ann");
            restored.count(post, kind)
        });
        assert_eq!(counts, [0, 0, 21], "after {pages_before} pages");
    }
}

#[test]
fn a_page_of_likes_has_the_changed_ones_first_and_each_only_once() {
    let mut node = Node::start(MemoryDisk::default(), 1);
    for user in ["dan", "bob", "cat", "ann"] {
        node.write(Writes::one(like("p", user), Action::Like, None));
        node.barrier();
    }
    let cursor = begin(&mut node, WantedItems::Likes);
    node.write(Writes::one(like("p", "eve"), Action::Like, None));
    node.barrier();

    let page = node.page(cursor, 1_000, 1);
    let items = page.items().map(|item| match item {
        Item::Like { like, is_replay: false, .. } => format!("changed {}", like.user.as_str()),
        Item::Like { like, .. } => like.user.as_str().to_owned(),
        Item::Count { likes, .. } => format!("count {likes}"),
        Item::Removed(_) => "removed".to_owned(),
        Item::Sweep(_) => "sweep".to_owned(),
    });
    let expected = ["changed eve", "ann", "bob", "cat", "dan", "count 5", "sweep"];
    assert_eq!(Vec::from_iter(items), expected);
}
