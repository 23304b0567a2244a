//! Tables of facts, and the decisions that follow from them.

use super::*;

/// The facts that these words name.
fn lock(words: &str) -> LockFacts {
    let mut facts = LockFacts::default();
    for word in words.split_whitespace() {
        match word {
            "held" => facts.is_held = true,
            "own-process" => facts.is_own_process = true,
            "own-folder" => facts.is_own_folder = true,
            "owned" => facts.has_owned_history = true,
            "passes" => facts.passes_proof = true,
            _ => panic!("unknown fact {word}"),
        }
    }
    facts
}

fn history(words: &str) -> HistoryFacts {
    let mut facts = HistoryFacts::default();
    for word in words.split_whitespace() {
        match word {
            "exists" => facts.exists = true,
            "complete" => facts.is_complete = true,
            "was-complete" => facts.was_complete = true,
            "own" => facts.is_own = true,
            "refused" => facts.is_refused = true,
            _ => panic!("unknown fact {word}"),
        }
    }
    facts
}

#[test]
fn a_lock_shows_whether_the_node_has_all_likes_and_whether_another_process_may_run() {
    for (situation, facts, is_proven, may_be_running) in [
        ("a new target", "", false, false),
        ("a restart", "own-folder passes", true, false),
        ("a crash", "held own-folder passes", true, false),
        ("a power failure, or a copy of the disk", "held passes", true, true),
        ("a lost disk, or a snapshot", "held", false, true),
        ("a new folder with the identity of the old one", "held own-folder", false, true),
        ("a write that only seemed to fail", "held own-process", false, false),
        ("an owner without a journal", "held own-process owned", true, false),
        ("a takeover", "held owned", false, true),
    ] {
        assert_eq!(lock(facts).is_proven(), is_proven, "{situation}");
        assert_eq!(lock(facts).may_be_running(), may_be_running, "{situation}");
    }
}

#[test]
fn only_silence_ends_the_wait_and_only_an_empty_node_waits_for_a_running_one() {
    // A dot is a read that finds the lock unchanged, and an x one that finds a change.
    for (polls, when_empty, with_likes) in [
        ("", Waiting::Checking, Waiting::Checking),
        ("...................", Waiting::Checking, Waiting::Checking),
        ("....................", Waiting::Over, Waiting::Over),
        ("...x...................", Waiting::Checking, Waiting::Checking),
        ("...x....................", Waiting::Over, Waiting::Over),
        ("...x.....x", Waiting::UntilItStops, Waiting::KeepOut),
        ("xx....................", Waiting::Over, Waiting::Over),
    ] {
        let mut watch = Watch::default();
        polls.chars().for_each(|poll| watch.count_poll(poll == 'x'));
        assert_eq!(watch.decide(lock("held"), false), when_empty, "{polls}");
        assert_eq!(watch.decide(lock("held"), true), with_likes, "{polls}");
        assert_eq!(watch.decide(lock(""), true), Waiting::Over, "{polls}, and a release");
    }
}

#[test]
fn a_node_with_likes_continues_only_its_own_history() {
    for (facts, when_empty, with_likes) in [
        ("", Claim::Begin, Claim::Begin),
        ("was-complete", Claim::Emptied, Claim::Begin),
        ("exists was-complete own", Claim::Emptied, Claim::Continue),
        ("exists own", Claim::Continue, Claim::Continue),
        ("exists complete was-complete", Claim::Continue, Claim::Foreign),
        ("exists complete was-complete own", Claim::Continue, Claim::Continue),
        ("exists complete was-complete own refused", Claim::Continue, Claim::Rival),
    ] {
        assert_eq!(history(facts).claim(false), when_empty, "{facts}");
        assert_eq!(history(facts).claim(true), with_likes, "{facts}");
    }
}
