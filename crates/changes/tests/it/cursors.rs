//! Cursors: their text, and what a request makes of shards that don't answer.

use likewise_changes::cursor::{Cursor, CursorError};
use likewise_changes::page::{FeedPage, Item};
use likewise_changes::question::WantedItems;
use likewise_changes::request::Request;
use likewise_journal::disk::memory::MemoryDisk;
use likewise_replica::limits::SHARDS_MAX;
use likewise_state::id::Like;
use likewise_state::state::{Keys, State};

use crate::node::{Node, request};

const SHARDS: [&str; 2] = ["a", "b"];

fn start(run: u64) -> Node {
    Node::start(MemoryDisk::default(), run)
}

/// The next page, from one node for each shard.
fn page(cursor: Cursor, nodes: &mut [Node], random: u64) -> FeedPage {
    let request = request(cursor, 100, random);
    let answer = |(shard, node): (_, &mut Node)| Some(node.answer(&request.question(shard).1));
    let answers = nodes.iter_mut().enumerate().map(answer).collect();
    request.finish(answers)
}

/// Consumers keep cursors and ids across updates.
#[test]
fn the_text_of_a_cursor_and_the_id_of_a_like_never_change() {
    let state = State::new(Keys::for_tests());
    let cursor =
        page(Cursor::start(WantedItems::Likes, &SHARDS), &mut [start(7), start(8)], 9).cursor;
    let text = "AURqiwc-cjZwu3Sloo6jOBl7C2jxN_C96N1LnAjsNOHu2I71sxxKShIrTqHEatHEZh-CRav90vQRd8heGy8e30NGDHlBxitAjEIgAymkfUsZ_VL1Y7YPeWdle_yscDhsZQ53at6twthYK2aMVPPy_3-BvjlRQg";
    assert_eq!(cursor.seal(&state), text);
    assert_eq!(Cursor::open(text, &SHARDS, &state), Ok(cursor));
    assert_eq!(
        state.like_id(Like::new("p", "like", "ann").unwrap()).to_string(),
        "52c0ab7ef47845d75396e873db9652d5"
    );
}

#[test]
fn every_changed_character_is_noticed() {
    let state = State::new(Keys::for_tests());
    let text = page(Cursor::start(WantedItems::Likes, &SHARDS), &mut [start(7), start(8)], 9)
        .cursor
        .seal(&state);
    for at in 0..text.len() {
        let other = if &text[at..=at] == "A" { "w" } else { "A" };
        for changed in [format!("{}{other}{}", &text[..at], &text[at + 1..]), text[..at].to_owned()]
        {
            let opened = Cursor::open(&changed, &SHARDS, &state);
            assert!(
                matches!(opened, Err(CursorError::Malformed | CursorError::Foreign)),
                "{changed}"
            );
        }
    }
}

#[test]
fn other_shards_replay_everything() {
    let state = State::new(Keys::for_tests());
    let text = page(Cursor::now(WantedItems::Counts, &SHARDS), &mut [start(7), start(8)], 9)
        .cursor
        .seal(&state);
    for shards in [&["a", "c"][..], &["a", "b", "c"]] {
        assert_eq!(
            Cursor::open(&text, shards, &state),
            Ok(Cursor::start(WantedItems::Counts, shards))
        );
    }
}

#[test]
fn a_cursor_of_the_most_shards_leaves_room_in_a_uri() {
    let (shards, mut node) = (vec!["shard"; SHARDS_MAX], start(u64::MAX));
    let request = request(Cursor::start(WantedItems::Likes, &shards), 100, u64::MAX);
    let answers = vec![Some(node.answer(&request.question(0).1)); SHARDS_MAX];
    let text = request.finish(answers).cursor.seal(&node.state);
    // Positions and the time of a failure grow by less than 30 bytes a shard. URIs have up to 8 KiB.
    assert!(text.len() + SHARDS_MAX * 40 < 8_000, "{}", text.len());
}

#[test]
fn patience_is_counted_from_the_first_failure() {
    let cursor = page(Cursor::now(WantedItems::Likes, &["0"]), &mut [start(7)], 9).cursor;
    let at = |cursor: &Cursor, now| Request { now, ..request(cursor.clone(), 100, 1) };
    assert!(at(&cursor, 5_000).second_question(0, false).is_none());
    assert!(at(&cursor, 5_000).second_question(0, true).is_some());
    let failed = at(&cursor, 5_000).finish(vec![None]);
    assert_eq!((failed.more, &failed.unavailable), (false, &vec![0]));
    let cursor = at(&failed.cursor, 5_030).finish(vec![None]).cursor;
    assert!(at(&cursor, 5_059).second_question(0, false).is_none());
    assert!(at(&cursor, 5_060).second_question(0, false).is_some());
}

/// Its sweep would take the rows of the other shard that the consumer had before it began.
#[test]
fn the_first_replay_of_a_consumer_that_began_without_one_covers_all_shards() {
    let mut nodes = [start(7), start(8)];
    let like = Like::new("p", "like", "ann").unwrap();
    nodes[1].state.raise(like, |_| Some(likewise_state::length::CausalLength::LIKED_ONCE));
    let mut page = page(Cursor::now(WantedItems::Likes, &SHARDS), &mut nodes, 10);
    assert!(page.is_idle() && !page.is_replaying());
    nodes[0] = start(9);
    let mut items = Vec::new();
    for random in (20..).step_by(10).take(5) {
        page = self::page(page.cursor, &mut nodes, random);
        items.extend(page.items().map(|item| match item {
            Item::Like { .. } => "like",
            Item::Count { .. } => "count",
            Item::Removed(_) => "removed",
            Item::Sweep(_) => "sweep",
        }));
    }
    assert_eq!(items, ["like", "count", "sweep"]);
}
