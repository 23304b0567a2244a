//! Which streams a like wakes, and when. The clock is virtual.

use std::pin::pin;
use std::task::{Context, Waker};

use likewise_state::delta::Delta;
use likewise_state::id::Like;
use likewise_state::length::CausalLength;
use likewise_state::state::Keys;

use super::*;

fn list() -> Arc<Watchlist> {
    Watchlist::new(Arc::new(State::new(Keys::for_tests())), StreamLog::new(1))
}

fn watch(list: &Arc<Watchlist>, post: &str) -> Watch {
    let post = PostId::new(post).unwrap();
    list.watch([(post, list.state.slot(post))].into_iter())
}

fn like(list: &Watchlist, post: &str, user: &str) {
    let mut delta = Delta::default();
    delta.push(Like::new(post, "like", user).unwrap(), CausalLength::LIKED_ONCE);
    list.state.merge_delta(&delta);
    list.stream_log.wake();
}

/// The positions of the streams that have got a turn since the last call.
fn woken(watches: &[Watch]) -> Vec<usize> {
    let mut context = Context::from_waker(Waker::noop());
    (0..watches.len())
        .filter(|&at| pin!(watches[at].turn()).poll(&mut context).is_ready())
        .collect()
}

#[tokio::test(start_paused = true)]
async fn a_like_wakes_only_the_streams_of_its_post() {
    let list = list();
    let slot = |post: &str| list.state.slot(PostId::new(post).unwrap());
    let mut names = (0..).map(|number| format!("p{number}"));
    let in_same_slot = names.find(|post| slot(post) == slot("hot")).unwrap();
    let watches = ["hot", "other", &in_same_slot, "hot"].map(|post| watch(&list, post));
    like(&list, "hot", "ann");
    sleep(ROUND).await;
    assert_eq!(woken(&watches), [0, 3]);
    like(&list, "unwatched", "ann");
    sleep(2 * ROUND).await;
    assert!(woken(&watches).is_empty());
}

#[tokio::test(start_paused = true)]
async fn a_crowd_is_woken_in_turns_and_further_likes_push_no_stream_back() {
    let list = list();
    let watches = Vec::from_iter((0..40 * TURN_STREAMS).map(|_| watch(&list, "hot")));
    for turn in 0..40 {
        like(&list, "hot", &format!("u{turn}"));
        sleep(if turn == 0 { TURN_PAUSE / 2 } else { TURN_PAUSE }).await;
        assert_eq!(woken(&watches), Vec::from_iter(turn * TURN_STREAMS..(turn + 1) * TURN_STREAMS));
    }
}

#[tokio::test(start_paused = true)]
async fn the_task_ends_with_the_last_stream_and_starts_with_the_next() {
    let list = list();
    for user in ["ann", "bob"] {
        let watches = [watch(&list, "hot")];
        like(&list, "hot", user);
        sleep(ROUND).await;
        assert_eq!(woken(&watches), [0]);
        drop(watches);
        sleep(ROUND).await;
        assert_eq!(Arc::strong_count(&list), 1);
    }
}
