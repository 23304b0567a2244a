//! Several rows for one like.

use super::*;

#[test]
fn rows_without_versions_count_from_zero() {
    let rows = ["t", "t", "f", "f", "t", "t", "f"].map(|liked| format!("p,ann,{liked}\n"));
    let found = likes(format!("post,user,liked\n{}p,bob,t\n", rows.concat()), "");
    let ann =
        ["", "", " unliked seen 1", " unliked seen 2", " seen 2", " seen 2", " unliked seen 3"];
    assert_eq!(found[..7], ann.map(|rest| format!("p<ann{rest}")));
    assert_eq!(found[7..], ["p<bob"]);
}

#[test]
fn only_the_column_liked_removes_a_like_that_the_file_has_not_given() {
    let found = likes("post,user,is_like\np,ann,f\np,bob,t\np,bob,f\n", "");
    assert_eq!(found, ["p<bob", "p<bob unliked seen 1"]);
}

#[test]
fn a_later_choice_replaces_an_earlier_one() {
    let table = "post,user,score\np,ann,1\np,bob,-1\np,ann,-1\np,ann,-1\n";
    let found = likes(table, "--kind score --map 1=vote:up,-1=vote:down");
    assert_eq!(
        found,
        ["p<ann vote:up", "p<bob vote:down", "p<ann vote:down seen 2", "p<ann vote:down seen 2"]
    );
}

#[test]
fn a_value_without_a_kind_takes_back_an_earlier_vote() {
    let table = "post,user,score\np,ann,-1\np,ann,0\np,bob,0\np,ann,0\n";
    let found = likes(table, "--kind score --map 1=vote:up,-1=vote:down,0=");
    assert_eq!(
        found,
        ["", " unliked seen 1", " unliked seen 2"].map(|end| format!("p<ann vote:down{end}"))
    );
}

#[test]
fn the_newest_row_wins_in_a_file_that_has_it_first() {
    let log = "post,user,action,at\np,ann,unlike,2024-03-02\np,ann,like,2024-03-01\n\
        p,bob,like,2024-03-03\np,bob,unlike,2024-03-02\n";
    assert_eq!(likes(log, ""), ["p<bob 2024-03-03"]);
}

#[test]
fn a_value_that_is_not_listed_gets_a_warning_if_it_removes_a_like() {
    let mut rows = ["ann,like,2024-03-01", "bob,view,2024-03-01", "ann,comment,2024-03-02"];
    for _ in 0..2 {
        let table = format!("post,user,action,at\np,{}\n", rows.join("\np,"));
        let cause = "remove 1 like, because a value of action that --liked does not list counts as an unlike: \"comment\"\n";
        assert_eq!(as_warned(&table, "--liked action=like", cause), ["p<ann 2024-03-01"]);
        rows.reverse();
    }
    for harmless in ["comment like", "like comment like", "like unlike comment"] {
        let table = format!("post,user,action\np,ann,{}\n", harmless.replace(' ', "\np,ann,"));
        assert_eq!(warnings(&table, "--liked action=like"), "", "{harmless}");
    }
}

#[test]
fn the_warning_names_no_word_for_false_and_no_value_before_the_last_like() {
    assert_eq!(warnings("post,user,active\np,ann,1\np,ann,0\n", "--liked active=1"), "");
    let mut rows = ["01,like", "02,remove", "03,like", "04,comment"];
    for _ in 0..2 {
        let lines = rows.map(|row| format!("p,ann,2024-03-{row}\n"));
        let table = format!("post,user,at,action\n{}", lines.concat());
        let text = warnings(&table, "--liked action=like");
        assert!(text.contains("as an unlike: \"comment\"\n"), "{text}");
        rows.reverse();
    }
}

/// Ann and Ben take their likes back, Cid keeps his, and Dan only says no.
fn log_of(column: &str, yes: &str, no: &str) -> String {
    let rows = [("ann", yes), ("ben", yes), ("cid", yes), ("ann", no), ("ben", no), ("dan", no)];
    let rows = rows.map(|(user, value)| format!("p,{user},{value}\n"));
    format!("post,user,{column}\n{}", rows.concat())
}

const APPLIED_LOG: [&str; 5] =
    ["p<ann", "p<ben", "p<cid", "p<ann unliked seen 1", "p<ben unliked seen 1"];

#[test]
fn the_offer_to_import_only_the_likes_applies_a_later_no() {
    for (column, yes, no) in [
        ("direction", "true", "false"),
        ("score", "1", "-1"),
        ("vote", "up", "down"),
        ("dislike", "0", "1"),
    ] {
        let log = log_of(column, yes, no);
        let offer = format!("--liked {column}={yes}");
        let message = refused(&log, "", &format!("only the votes for posts: {offer}\n"));
        assert!(!message.contains("--deleted"), "{message}");
        assert_eq!(likes(&log, &offer), APPLIED_LOG);
        assert_eq!(warnings(&log, &offer), "");
    }
}

#[test]
fn a_skipped_row_that_would_remove_a_like_gets_a_warning() {
    for (column, yes, no, flags) in [
        ("direction", "true", "false", "--deleted direction=false"),
        ("direction", "true", "false", "--deleted direction=false --liked direction"),
        ("score", "1", "-1", "--deleted score=-1"),
        ("stars", "5", "1", "--deleted stars=1"),
        ("is_deleted", "false", "true", ""),
        ("deleted_at", "", "2024-03-02", ""),
        ("answer", "yes", "no", "--kind answer --map yes=like,no="),
    ] {
        let log = log_of(column, yes, no);
        let text = warnings(&log, flags);
        let remedy = format!("--liked {column}={yes}");
        assert!(text.starts_with("warning: line 5: ") && text.contains("keeps 2 likes"), "{text}");
        assert!(text.ends_with(&format!(": {remedy}\n")), "{text}");
        assert_eq!(likes(&log, flags).len(), 3, "{flags}");
        assert_eq!(likes(&log, &remedy), APPLIED_LOG);
        assert!(!warnings(&log, &remedy).contains("is skipped"), "{remedy}");
    }
}

#[test]
fn a_skipped_row_gets_the_warning_only_if_it_is_about_the_vote_that_stays() {
    let is_warned = |rows: &[&str]| {
        let log = format!("post,user,kind,answer,at\np,ann,vote:{}\n", rows.join("\np,ann,vote:"));
        warnings(&log, "--deleted answer=no").contains("keeps 1 like")
    };
    assert!(!is_warned(&["up,yes,2024-01-02", "down,yes,2024-01-01", "down,no,2024-01-03"]));
    assert!(is_warned(&["up,yes,2024-01-01", "up,no,2024-01-02", "down,no,2024-01-03"]));
}

#[test]
fn an_unused_column_of_yes_and_no_gets_the_offer_of_liked() {
    for (column, yes, no) in [
        ("answer", "yes", "no"),
        ("response", "Y", "N"),
        ("flag", "true", "false"),
        ("is_fav", "1", "0"),
    ] {
        let single = format!("post,user,{column}\np,ann,{yes}\np,bob,{no}\n");
        assert_eq!(likes(&single, ""), ["p<ann", "p<bob"]);
        assert_eq!(as_warned(&single, "", "rows that say no"), ["p<ann"]);
        assert_eq!(as_warned(&log_of(column, yes, no), "", "rows that say no"), APPLIED_LOG);
    }
    // Under any other name, only a like with both values raises a doubt.
    assert_eq!(warnings("post,user,notified\np,ann,yes\np,bob,no\n", ""), "");
    let text = warnings(&log_of("antwort", "yes", "no"), "");
    let offer = "only if \"no\" in column antwort means that the user does not like the post: --liked antwort=yes\n";
    assert!(text.contains(offer), "{text}");
    assert_eq!(warnings("post,user,liked,flag\np,ann,1,yes\np,bob,1,no\n", ""), "");
}

#[test]
fn only_a_skipped_row_after_the_last_like_gets_the_warning() {
    let is_warned = |rows: &[&str], flags: &str| {
        let log = format!("post,user,at,action\np,bob,,like\np,ann,{}\n", rows.join("\np,ann,"));
        warnings(&log, flags).contains("is skipped")
    };
    let skip = "--deleted action=undo";
    assert!(is_warned(&["2024-03-02,undo", "2024-03-01,like"], skip));
    assert!(is_warned(&["2024-03-01,like", "2024-03-01,undo"], skip));
    assert!(!is_warned(&["2024-03-02,like", "2024-03-01,undo"], skip));
    assert!(!is_warned(&[",like", ",undo", ",like"], skip));
    assert!(!is_warned(&[",like", ",view"], "--liked action=like --deleted action=view"));
    assert!(!is_warned(
        &[",like", ",unlike", ",undo"],
        "--liked action=like --deleted action=undo"
    ));
    let other_kind = "post,user,kind,deleted\np,ann,star,0\np,ann,heart,1\n";
    assert_eq!(warnings(other_kind, ""), "");
}
