//! Several rows for one like.

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::like::Line;

#[test]
fn rows_without_versions_count_from_zero() {
    let rows = ["t", "t", "f", "f", "t", "t", "f"].map(|liked| format!("p,ann,{liked}\n"));
    let found = likes(format!("post,user,liked\n{}p,bob,t\n", rows.concat()), "");
    let ann =
        ["", "", " unliked seen 1", " unliked seen 1", " seen 2", " seen 2", " unliked seen 3"];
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
        ["", " unliked seen 1", " unliked seen 1"].map(|end| format!("p<ann vote:down{end}"))
    );
}

#[test]
fn the_newest_row_wins_in_a_file_that_has_it_first() {
    let log = "post,user,action,at\np,ann,unlike,2024-03-02\np,ann,like,2024-03-01\n\
        p,bob,like,2024-03-03\np,bob,unlike,2024-03-02\n";
    assert_eq!(likes(log, ""), ["p<ann unliked seen 1 2024-03-02", "p<bob 2024-03-03"]);
}

/// What a node makes of the lines of a file with one like: its version, and its kind and time if it is liked.
fn stored(file: &str, flags: &str) -> (u64, Option<(String, String)>) {
    let sent = lines(file.as_bytes(), flags).unwrap();
    let lines = sent.iter().map(|json| serde_json::from_str::<Line<'_>>(json).unwrap());
    let lines = lines.filter(|line| line.user == "ann");
    let Some(last) =
        lines.min_by_key(|line| (std::cmp::Reverse(line.version()), line.at.map(|at| at.0)))
    else {
        return (0, None);
    };
    (last.version(), last.liked.then(|| (last.kind().to_owned(), last.at.unwrap().to_string())))
}

proptest! {
    #[test]
    fn the_order_of_rows_does_not_matter(
        (clicks, order) in vec(-1..=1, 1..8).prop_flat_map(|clicks| {
            let order = Just(Vec::from_iter(0..clicks.len())).prop_shuffle();
            (Just(clicks), order)
        }),
        has_votes: bool,
    ) {
        let flags = if has_votes { "--kind x --map 1=vote:up,-1=vote:down,0=" } else { "--liked x=1" };
        let time = |index: usize| format!("2024-03-0{}T00:00:00Z", index + 1);
        let file = |order: &[usize]| {
            let rows = order.iter().map(|&index| format!("p,ann,{},{}\n", clicks[index], time(index)));
            format!("post,user,x,at\np,bob,1,2024-03-01\n{}", String::from_iter(rows))
        };
        // The last click decides, and the like has the time of the first click that has said the same since.
        let last = clicks[clicks.len() - 1];
        let since = clicks.iter().rposition(|&click| click != last).map_or(0, |index| index + 1);
        let kind = match (has_votes, last) {
            (true, 1) => Some("vote:up"),
            (true, -1) => Some("vote:down"),
            (false, 1) => Some("like"),
            _ => None,
        };
        let found = stored(&file(&order), flags);
        prop_assert_eq!(&found.1, &kind.map(|kind| (kind.to_owned(), time(since))));
        prop_assert_eq!(found, stored(&file(&Vec::from_iter(0..clicks.len())), flags));
    }
}

#[test]
fn a_value_that_is_not_listed_needs_a_flag_if_it_removes_a_like() {
    let mut rows = ["ann,like,2024-03-01", "bob,like,2024-03-01", "ann,comment,2024-03-02"];
    for _ in 0..2 {
        let table = format!("post,user,action,at\np,{}\n", rows.join("\np,"));
        let with = |flag| as_chosen(&table, "--liked action=like", "it would remove a like", flag);
        assert!(
            with("--deleted").contains(&"p<ann 2024-03-01".to_owned())
                && with("--deleted").len() == 2
        );
        assert!(with("--ignore").contains(&"p<ann unliked seen 1 2024-03-02".to_owned()));
        rows.reverse();
    }
    for harmless in ["comment like", "like comment like", "like unlike comment"] {
        let table = format!("post,user,action\np,ann,{}\n", harmless.replace(' ', "\np,ann,"));
        assert!(lines(table.as_bytes(), "--liked action=like").is_ok(), "{harmless}");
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
    for (yes, no) in [("true", "false"), ("1", "-1"), ("Y", "N")] {
        assert_eq!(as_advised(&log_of("antwort", yes, no), "", "column antwort has"), APPLIED_LOG);
    }
}

#[test]
fn a_skipped_row_that_would_remove_a_like_needs_a_flag() {
    for (column, yes, no, flags) in [
        ("direction", "true", "false", "--deleted direction=false"),
        ("direction", "true", "false", "--deleted direction=false --liked direction"),
        ("score", "1", "-1", "--deleted score=-1"),
        ("is_deleted", "false", "true", ""),
        ("deleted_at", "", "2024-03-02", ""),
        ("answer", "yes", "no", "--kind answer --map yes=like,no="),
    ] {
        let (log, cause) = (log_of(column, yes, no), "line 5: it is skipped");
        let remedy = format!("--liked {column}={yes}");
        assert!(refused(&log, flags, cause).replace('\'', "").contains(&format!(": {remedy}\n")));
        assert_eq!(likes(&log, &remedy), APPLIED_LOG);
        let flag = if flags.is_empty() { "--deleted" } else { "--ignore" };
        assert_eq!(as_chosen(&log, flags, cause, flag).len(), 3, "{flags}");
    }
}

#[test]
fn only_a_skipped_row_after_the_last_like_and_about_its_kind_is_a_doubt() {
    let is_refused = |header: &str, rows: &[&str], flags: &str| {
        let log = format!("post,user,{header}\np,ann,{}\n", rows.join("\np,ann,"));
        lines(log.as_bytes(), flags)
            .map_err(|cause| assert!(cause.contains("is skipped"), "{cause}"))
            .is_err()
    };
    let skip = "--deleted action=undo";
    for (rows, flags, expected) in [
        (&["2024-03-02,undo", "2024-03-01,like"][..], skip, true),
        (&["2024-03-01,like", "2024-03-01,undo"], skip, true),
        (&["2024-03-02,like", "2024-03-01,undo"], skip, false),
        (&[",like", ",undo", ",like"], skip, false),
        (&[",like", ",view"], "--liked action=like --deleted action=view", false),
        (&[",like", ",unlike", ",undo"], "--liked action=like --deleted action=undo", false),
    ] {
        assert_eq!(is_refused("at,action", rows, flags), expected, "{rows:?}");
    }
    for (rows, expected) in [
        (["vote:up,0,2024-01-02", "vote:down,0,2024-01-01", "vote:down,1,2024-01-03"], false),
        (["vote:up,0,2024-01-01", "vote:up,1,2024-01-02", "vote:down,1,2024-01-03"], true),
        (["star,0,", "heart,1,", "heart,1,"], false),
    ] {
        assert_eq!(is_refused("kind,deleted,at", &rows, ""), expected, "{rows:?}");
    }
}

#[test]
fn a_fraction_of_a_second_decides_between_two_votes() {
    for time in ["2024-01-01T00:00:00.#00Z", "1704067200#00", "1704067200.#"] {
        let up = format!("v,a,vote:up,{}", time.replace('#', "9"));
        let down = format!("v,a,vote:down,{}", time.replace('#', "1"));
        for rows in [[&*up, &down], [&down, &up]] {
            let found = likes(format!("post,user,kind,at\n{}\n", rows.join("\n")), "");
            assert_eq!(found.last().unwrap(), "v<a vote:up seen 2 2024-01-01", "{rows:?}");
        }
    }
}

#[test]
fn a_row_without_a_time_has_no_place_among_rows_with_one() {
    let (undated, dated) = ("p,a,vote:up,", "p,a,vote:down,2024-01-01");
    for (rows, last) in [([undated, dated], "vote:down"), ([dated, undated], "vote:up")] {
        let file = format!("post,user,kind,at\n{}\n", rows.join("\n"));
        let found = as_advised(&file, "", "it has no time, and disagrees");
        assert!(found.last().unwrap().contains(last), "{found:?}");
    }
    assert_eq!(likes("post,user,kind,at\np,a,vote:up,\np,a,vote:up,2024-01-01\n", "").len(), 2);
}
