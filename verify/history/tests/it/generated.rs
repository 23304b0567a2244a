//! Large generated histories: linearizable ones, and the same with one reply replaced by an impossible one.

use likewise_history::{Call, Reply, Verdict};

use likewise_history::samples::atomic::{Shape, generate};
use likewise_history::samples::record::{Record, STATES_MAX, history};
use likewise_history::samples::rng::Rng;

const SEEDS: u64 = 400;

fn shape(rng: &mut Rng) -> Shape {
    Shape {
        operations: 20 + rng.below(230),
        clients: 1 + rng.below(9),
        users: 1 + rng.below(8),
        pending: rng.below(12),
        only_likes: rng.percent(50),
        counts_only: rng.percent(20),
    }
}

#[test]
fn generated_histories_are_linearizable() {
    let mut pending = 0;
    for seed in 0..SEEDS {
        let mut rng = Rng(seed);
        let shape = shape(&mut rng);
        let records = generate(&mut rng, shape);
        pending += records.iter().filter(|record| record.end.is_none()).count();
        match history(&records).check(STATES_MAX) {
            Verdict::Linearizable => {}
            Verdict::Violated(violation) => panic!("seed {seed}, {shape:?}: {violation}"),
            Verdict::Undecided => panic!("seed {seed}, {shape:?} is undecided"),
        }
    }
    assert!(pending > 1_000, "{pending} operations without a reply");
}

/// The least length that the user's like has when `read` begins: the largest one in replies strictly before.
fn known_before(records: &[Record], user: usize, read: &Record) -> u64 {
    let told = records.iter().filter_map(|record| match (record.call, &record.end) {
        (Call::Raise { user: of, to }, Some((at, _))) if of == user && *at < read.begin => Some(to),
        (
            Call::Set { user: of, .. } | Call::Version { user: of },
            Some((at, Reply::Version(told))),
        ) if of == user && *at < read.begin => Some(*told),
        _ => None,
    });
    told.max().unwrap_or_default()
}

/// The smallest length of this like in replies to calls that came strictly after `read` completed.
fn known_after(records: &[Record], user: usize, read: &Record) -> Option<u64> {
    let end = read.end.as_ref().map(|(at, _)| *at)?;
    let told = records.iter().filter(|record| record.begin > end).filter_map(|record| {
        match (record.call, &record.end) {
            (
                Call::Set { user: of, .. } | Call::Version { user: of },
                Some((_, Reply::Version(told))),
            ) if of == user => Some(*told),
            _ => None,
        }
    });
    told.min()
}

/// If there are no unlikes: the users who certainly like the post when `read` begins, and those who may like it when
/// `read` completes.
fn likers(records: &[Record], users: u64, read: &Record) -> (Vec<usize>, Vec<usize>) {
    let end = read.end.as_ref().map_or(0, |(at, _)| *at);
    let writes = |user: usize| {
        records.iter().filter(move |record| match record.call {
            Call::Raise { user: of, to } => of == user && to > 0,
            Call::Set { user: of, .. } => of == user,
            _ => false,
        })
    };
    let ended = |record: &Record| record.end.as_ref().is_some_and(|(at, _)| *at < read.begin);
    let all = 0..users as usize;
    let certain = all.clone().filter(|&user| writes(user).any(ended)).collect();
    (certain, all.filter(|&user| writes(user).any(|record| record.begin <= end)).collect())
}

/// Replies that are impossible for this read. They are close to the real one, so that only the order of operations
/// shows the violation.
fn impossible_replies(records: &[Record], shape: Shape, read: &Record) -> Vec<Reply> {
    let mut impossible = Vec::new();
    let certain_and_possible = || likers(records, shape.users, read);
    match (read.call, &read.end) {
        (Call::Version { user }, _) => {
            impossible.extend(known_before(records, user, read).checked_sub(1).map(Reply::Version));
            impossible
                .extend(known_after(records, user, read).map(|told| Reply::Version(told + 1)));
        }
        (Call::Count, _) if shape.only_likes => {
            let (certain, possible) = certain_and_possible();
            impossible.extend((certain.len() as u64).checked_sub(1).map(Reply::Count));
            impossible.push(Reply::Count(possible.len() as u64 + 1));
        }
        (Call::List, Some((_, Reply::List(told)))) if shape.only_likes => {
            let (certain, possible) = certain_and_possible();
            let without =
                certain.first().map(|gone| told.iter().copied().filter(move |user| user != gone));
            impossible.extend(without.map(|told| Reply::List(told.collect())));
            let early = (0..shape.users as usize).find(|user| !possible.contains(user));
            impossible.extend(
                early.map(|user| Reply::List(told.iter().copied().chain([user]).collect())),
            );
        }
        _ => {}
    }
    impossible
}

#[test]
fn one_impossible_reply_is_a_violation() {
    let (mut changed, mut early) = ([0; 3], 0);
    for seed in 0..SEEDS {
        let mut rng = Rng(seed);
        let shape = shape(&mut rng);
        let mut records = generate(&mut rng, shape);
        let place = rng.below(records.len() as u64) as usize;
        let reads = (place..records.len()).chain(0..place);
        let Some((read, reply)) = reads
            .map(|read| (read, impossible_replies(&records, shape, &records[read])))
            .find_map(|(read, replies)| {
                let pick = rng.below(replies.len().max(1) as u64) as usize;
                replies.get(pick).cloned().map(|reply| (read, reply))
            })
        else {
            continue;
        };
        let kind = match reply {
            Reply::Done | Reply::Version(_) => 0,
            Reply::Count(_) => 1,
            Reply::List(_) => 2,
        };
        changed[kind] += 1;
        let end = records[read].end.as_mut().expect("the read has a reply");
        end.1 = reply.clone();
        match history(&records).check(STATES_MAX) {
            Verdict::Violated(violation) => {
                early += usize::from(violation.completed() < records.len() / 2)
            }
            other => {
                panic!("seed {seed}, {shape:?}: {other:?} with {reply:?} to {read} of {records:#?}")
            }
        }
    }
    println!("changed versions, counts, lists: {changed:?}; found in the first half: {early}");
    assert!(changed.iter().all(|&changed| changed > 40) && early > 40, "{changed:?} {early}");
}

/// One list has the like of one user only, a concurrent list that of another user only.
#[test]
fn two_incomparable_lists_at_the_end_of_a_large_history_are_a_violation() {
    for seed in 0..100 {
        let mut rng = Rng(seed);
        let shape = Shape {
            operations: 100,
            clients: 6,
            users: 5,
            pending: 6,
            only_likes: true,
            counts_only: false,
        };
        let mut records = generate(&mut rng, shape);
        let all = (0..5).map(|user| Call::Raise { user, to: 1 });
        let calls = all.chain((5..7).map(|user| Call::Set { user, liked: true }));
        for (client, call) in calls.enumerate() {
            // The first five likes complete before the lists begin; the other two overlap with them.
            let (begin, end) =
                if client < 5 { (1_000_000, 1_000_001) } else { (1_000_002, 1_000_020) };
            let reply = if client < 5 { Reply::Done } else { Reply::Version(1) };
            records.push(Record { client, call, begin, end: Some((end, reply)) });
        }
        let mut list = |client, extra: usize| {
            let users = (0..5).chain([extra]).collect();
            let end = Some((1_000_010 + client as u64, Reply::List(users)));
            records.push(Record { client, call: Call::List, begin: 1_000_003, end });
        };
        list(8, 5);
        list(9, 6);
        assert_eq!(
            history(&records[..records.len() - 1]).check(STATES_MAX),
            Verdict::Linearizable,
            "seed {seed}"
        );
        assert!(matches!(history(&records).check(STATES_MAX), Verdict::Violated(_)), "seed {seed}");
    }
}
