//! Runs all SQL of docs/building/mirror.md.

use serde_json::json;

use crate::site::Site;

const MANUAL: &str = include_str!("../../../docs/building/mirror.md");

/// The blocks of SQL, in the order of the page.
pub(crate) fn statements() -> [&'static str; 7] {
    let blocks = MANUAL.split("```sql\n").skip(1).map(|rest| rest.split_once("```").unwrap().0);
    Vec::from_iter(blocks).try_into().unwrap()
}

#[test]
fn the_statements_of_the_manual_do_what_it_says() {
    let [table, sort, of_user, trigger, copy, lag, replay] = statements();
    let site = Site::start();
    site.postgres.query(table);
    site.postgres.query("INSERT INTO posts VALUES (1, 'one'), (2, 'two'), (3, 'three')");
    let likes = [("2", "ann"), ("2", "bob"), ("3", "ann"), ("not a number", "ann")];
    site.write(likes.map(|(post, user)| json!({ "post": post, "user": user })));
    let mirror = site.follow_until_caught_up(&["--rows"]);
    assert_eq!(site.postgres.query(sort), ["two|2", "three|1", "one|0"]);
    let mut liked = site.postgres.query(of_user);
    liked.sort();
    assert_eq!(liked, ["three", "two"]);
    assert!(site.postgres.query(lag)[0].starts_with("00:0"));

    let counters = "SELECT like_count FROM posts ORDER BY id";
    site.postgres.query(trigger);
    site.postgres.query(copy);
    assert_eq!(site.postgres.query(counters), ["0", "2", "1"]);
    site.put("posts/2/likes/ann?kind=vote:up");
    site.put("posts/text/likes/bob");
    site.put("posts/1/likes/bob");
    site.wait_for_rows(counters, &["1", "2", "1"]);
    site.delete("users/ann");
    site.wait_for_rows(counters, &["1", "1", "0"]);

    drop(mirror);
    site.postgres.query("INSERT INTO likewise_counts VALUES ('3', 'like', 7, 'edited')");
    site.postgres.query(replay);
    site.catch_up(&["--rows"]);
    assert_eq!(site.postgres.query(counters), ["1", "1", "0"]);
}
