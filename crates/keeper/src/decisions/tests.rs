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
            "gone-back" => facts.may_have_gone_back = true,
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
            "lacks-point" => facts.lacks_last_point = true,
            "own" => facts.is_own = true,
            "refused" => facts.is_refused = true,
            "lacks-end" => facts.node_lacks_end = true,
            "below" => facts.has_backup_below = true,
            "writer" => facts.site.has_writer = true,
            "other-tokens" => facts.site.has_other_tokens = true,
            "continued" => facts.site.was_continued = true,
            "claimed" => facts.site.is_claimed = true,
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
        ("a snapshot with memory", "held own-process owned passes gone-back", false, false),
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
fn a_node_with_likes_continues_only_its_own_history_and_a_lone_empty_one_only_a_whole_one() {
    use Claim::*;
    for (facts, when_empty, empty_with_peers, with_likes) in [
        ("", Unclaimed, Begin, Begin),
        ("claimed", Begin, Begin, Begin),
        ("writer", Begin, Begin, Begin),
        ("writer other-tokens", Foreign, Foreign, Foreign),
        ("writer other-tokens claimed", Begin, Begin, Begin),
        ("lacks-end writer claimed", NoRefill, NoRefill, NoRefill),
        ("lacks-end exists complete own lacks-point", NoRefill, NoRefill, NoRefill),
        ("lacks-end exists complete own", Continue, Continue, Continue),
        ("below", TooDeep, TooDeep, Begin),
        ("below writer", TooDeep, TooDeep, Begin),
        ("below claimed", Begin, Begin, Begin),
        ("was-complete claimed", Emptied, Emptied, Begin),
        ("exists complete was-complete claimed", Continue, Continue, Foreign),
        ("was-complete", Emptied, Emptied, Begin),
        ("exists was-complete own", Emptied, Emptied, Continue),
        ("exists own", Unfinished, Continue, Continue),
        ("exists complete was-complete", Continue, Continue, Foreign),
        ("exists complete was-complete own", Continue, Continue, Continue),
        ("exists complete was-complete own lacks-point", MissingPoint, Continue, Continue),
        ("exists complete was-complete own refused", Continue, Continue, Rival),
    ] {
        assert_eq!(history(facts).claim(false, false), when_empty, "{facts}");
        assert_eq!(history(facts).claim(false, true), empty_with_peers, "{facts}");
        assert_eq!(history(facts).claim(true, false), with_likes, "{facts}");
        assert_eq!(history(facts).claim(true, true), with_likes, "{facts}");
    }
}

#[test]
fn an_empty_node_with_other_tokens_waits_unless_the_target_is_its_own_or_claimed() {
    for (facts, when_empty) in [
        ("writer", false),
        ("writer other-tokens", true),
        ("writer other-tokens continued", false),
        ("writer other-tokens claimed", false),
    ] {
        assert_eq!(history(facts).site.must_wait(false), when_empty, "{facts}");
        assert!(!history(facts).site.must_wait(true), "{facts}");
    }
}

#[test]
fn a_claim_counts_on_its_day_and_the_next() {
    let claim = Some(jiff::civil::date(2026, 12, 31));
    for (today, counts) in
        [("2026-12-30", false), ("2026-12-31", true), ("2027-01-01", true), ("2027-01-02", false)]
    {
        assert_eq!(is_claimed(claim, today.parse().unwrap()), counts, "{today}");
    }
    assert!(!is_claimed(None, Date::MAX) && !is_claimed(Some(Date::MAX), Date::MIN));
}

#[test]
fn only_an_owner_that_was_replaced_keeps_out_after_a_lack_and_only_a_lone_one_ends() {
    for (situation, facts, decision, is_replaced) in [
        ("a snapshot during an outage", "held", AfterLack::Refill, false),
        ("a separate follower", "passes", AfterLack::Refill, false),
        ("a takeover", "held owned", AfterLack::KeepOut, true),
        ("a takeover that has ended", "owned", AfterLack::KeepOut, true),
        ("a snapshot with memory", "held own-process owned gone-back", AfterLack::Refill, false),
    ] {
        assert_eq!(lock(facts).after_lack(), decision, "{situation}");
        assert_eq!(lock(facts).is_replaced(false), is_replaced, "{situation}");
        assert!(!lock(facts).is_replaced(true), "{situation}, with peers");
    }
}

#[test]
fn a_failed_write_proves_no_death_and_only_a_certain_owner_deletes() {
    use AfterFailedWrite::{DeleteExpired, Nothing, WatchAgain};
    for (situation, facts, has_own_likes, decision) in [
        ("a first start", "", false, Nothing),
        ("a lost disk", "held", false, WatchAgain),
        ("the write has arrived", "held own-process", false, Nothing),
        ("a snapshot", "held", true, Nothing),
        ("a copy of the disk", "held passes", true, Nothing),
        ("a restart", "passes", true, DeleteExpired),
        ("a stop that could not release the lock", "held own-folder passes", true, DeleteExpired),
    ] {
        assert_eq!(lock(facts).after_failed_write(has_own_likes), decision, "{situation}");
    }
}

#[test]
fn an_owner_keeps_its_lock_only_if_it_remembers_the_write_that_it_finds() {
    let written = Record { process: 1, history: 2, beat: 10, ..Record::default() };
    assert_eq!(holding(&written, None), Holding::Lost);
    for (process, history, beat, expected) in [
        (1, 2, 10, Holding::Held),
        (1, 2, 9, Holding::Held),
        (1, 2, 11, Holding::GoneBack),
        (1, 3, 10, Holding::Lost),
        (4, 2, 11, Holding::Lost),
    ] {
        let found = Record { process, history, beat, ..Record::default() };
        assert_eq!(holding(&written, Some(&found)), expected, "{process} {history} {beat}");
    }
}
