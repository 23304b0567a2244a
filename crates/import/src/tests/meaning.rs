//! Columns that change the meaning of a row, and columns that only look like that.

use super::*;

/// A table with one more column, and a row for each of its values. The users count from 1.
fn table(column: &str, values: &str) -> String {
    let rows = (1..).zip(values.split(' ')).map(|(user, value)| format!("p,{user},{value}\n"));
    format!("post_id,user_id,{column}\n{}", String::from_iter(rows))
}

#[test]
fn a_column_that_leaves_no_doubt_is_used() {
    for (column, values, expected) in [
        (
            "deleted_at",
            "NULL 0 1709549100 0000-00-00 9999-12-31 2024-03-01",
            &["p<1", "p<2", "p<4", "p<5"][..],
        ),
        ("DeleteAt", "0 1709549100000", &["p<1"]),
        ("is_deleted", "f t", &["p<1"]),
        ("discarded_at", " 2024-03-01", &["p<1"]),
        ("removed", "0.0 1.0", &["p<1"]),
        ("is_like", "True False", &["p<1"]),
        ("action", "like unlike", &["p<1"]),
        ("liked", "t f", &["p<1", "p<2 unliked seen 1"]),
        ("emoji_name", "smile +1", &["p<1 smile", "p<2 +1"]),
        ("reaction", "LIKE LOVE NULL", &["p<1 like", "p<2 love", "p<3"]),
        ("kind", "PartyParrot", &["p<1 PartyParrot"]),
        ("liked_date", "2019-05-01 0", &["p<1 2019-05-01", "p<2"]),
        ("inserted_at", "1556668800", &["p<1 2019-05-01"]),
        ("liked,seen", "t,4", &["p<1 seen 4"]),
    ] {
        assert_eq!(likes(table(column, values), ""), expected, "{column}");
    }
}

#[test]
fn a_column_that_changes_nothing_is_ignored() {
    for (column, values) in [
        ("rating", "1 5"),
        ("rating", "0 4.5"),
        ("score", "1 1"),
        ("vote", "1 1"),
        ("id", "1709280900 1709280901"),
        ("reaction_id", "1 2"),
        ("parent_id", "-1 17"),
        ("seen", "t f"),
        ("notified", "t f"),
        ("status", "active active"),
        ("post_type", "photo video"),
        ("user_type", "admin member"),
        ("source", "web ios"),
        ("hidden", "f f"),
        ("like_id", "1 2"),
        ("vote", "1 2 3 4 5"),
        ("notification_hidden", "1 0"),
        ("comment_id", " "),
        ("like_count", "0 1 2"),
        ("dislike_count", "0 1 2"),
        ("ip", "3221225985 1709280900 192.0.2.1"),
        ("path", "blog/2024/03/hello blog/2024/04/world"),
    ] {
        let all = Vec::from_iter((1..=values.split(' ').count()).map(|user| format!("p<{user}")));
        assert_eq!(likes(table(column, values), ""), all, "{column}");
    }
    assert_eq!(likes("post,user,reaction\np,1,Great post!\np,2,So so\n", ""), ["p<1", "p<2"]);
    let both = "post,user,created_at,updated_at,deleted_at,deleted_by\np,1,2024-03-01,2024-04-01,,\np,2,,,2024-04-01,9\n";
    assert_eq!(likes(both, ""), ["p<1 2024-03-01"]);
}

#[test]
fn a_doubt_prints_the_command_that_settles_it() {
    let votes = ["p<1 vote:up", "p<2 vote:down"];
    for (column, values, expected) in [
        ("score", "1 -1 0", &votes[..]),
        ("x", "1 -1", &votes),
        ("vote_flag", "t f", &votes),
        ("vote", "U D", &votes),
        ("vote", "for against NULL", &votes),
        ("likes", "True False", &votes),
        ("status", "like dislike unlike undislike", &votes),
        ("VoteTypeId", "2 3", &["p<1 2", "p<2 3"]),
        ("post_action_type_id", "2 4", &["p<1 2", "p<2 4"]),
        ("starred", "1 0", &["p<1"]),
        ("state", "on off", &["p<1"]),
        ("valid_to", "2099-01-01 2024-03-01", &["p<1"]),
        ("is_comment", "0 1", &["p<1"]),
        ("table_name", "posts comments", &["posts/p<1", "comments/p<2"]),
        ("dislike_count", "0 1", &votes),
        ("zeit", "1556668800000", &["p<1 2019-05-01"]),
        ("dateline", "1556668800", &["p<1 2019-05-01"]),
        ("type", "up down", &votes),
        ("is_dislike", "0 1", &votes),
        ("liked", "1 -1", &votes),
        ("status", "active deleted", &["p<1"]),
        ("is_active", "1 0", &["p<1"]),
        ("event", "like view unlike", &["p<1"]),
        ("hidden", "f t", &["p<1"]),
        ("post_deleted_at", " 2024-03-01", &["p<1"]),
        ("type", "like haha", &["p<1 like", "p<2 haha"]),
        ("content", "👍 🎉", &["p<1 👍", "p<2 🎉"]),
        ("reaction_type", "1 2", &["p<1 1", "p<2 2"]),
        ("target_type", "Post Comment", &["Post/p<1", "Comment/p<2"]),
        ("comment_id", "5 6", &["comment/5<1", "comment/6<2"]),
        ("comment_id", " 6", &["p<1"]),
        ("updated_at", "2019-05-01", &["p<1 2019-05-01"]),
    ] {
        let (table, cause) = (table(column, values), format!("column {column} has"));
        // Harmless tables have such columns too, so the user has to choose.
        let is_open =
            matches!((column, values), ("dislike_count" | "zeit", _) | ("comment_id", "5 6"));
        let found =
            if is_open { as_chosen(&table, &cause) } else { as_advised(&table, "", &cause) };
        assert_eq!(found, expected, "{column}");
        assert_eq!(likes(&table, &format!("--ignore {column}")).len(), values.split(' ').count());
    }
}

#[test]
fn several_doubts_have_one_command() {
    let table = "votable_type,votable_id,voter_type,voter_id,vote_weight,when_cast\n\
        Post,1,User,7,1,2024-03-01\nComment,1,Admin,7,-1,2024-03-02\n";
    let found = as_advised(table, "--post votable_id --user=voter_id", "column voter_type has");
    assert_eq!(
        found,
        ["Post/1<User/7 vote:up 2024-03-01", "Comment/1<Admin/7 vote:down 2024-03-02"]
    );
    let all = "post,user,viewed_at,liked_at\np,1,2024-03-01,2024-03-02\np,2,2024-03-01,\n";
    assert_eq!(as_chosen(all, "column liked_at is empty"), ["p<1 2024-03-02"]);
    let django = "content_type_id,object_id,user_id\n7,1,1\n8,1,1\n";
    assert_eq!(as_advised(django, "--post object_id", "content_type_id"), ["7/1<1", "8/1<1"]);
}

#[test]
fn the_last_row_counts_like_the_first() {
    let ones = "1 ".repeat(20_000);
    refused(table("score", &format!("{ones}-1")), "", "column score has \"1\", \"-1\"");
    let found = likes(table("is_like", &format!("{ones}0")), "");
    assert_eq!(found.len(), 20_000);
    let late = format!(
        "{}{{\"post\":1,\"user\":7,\"emoji\":\"x\"}}",
        "{\"post\":1,\"user\":7}\n".repeat(20_000)
    );
    assert_eq!(likes(late, "")[20_000], "1<7 x");
}

#[test]
fn flags_choose_rows_by_their_values() {
    let ratings = table("rating", "5 4.0 2 NULL");
    assert_eq!(likes(&ratings, "--liked rating=4,5"), ["p<1", "p<2"]);
    assert_eq!(likes(&ratings, "--deleted rating=2 --deleted rating="), ["p<1", "p<2"]);
    let found = likes(&ratings, "--kind rating --map 5=love,2=,=like");
    assert_eq!(found, ["p<1 love", "p<4 like", "line 3: --map has no kind for \"4\""]);
    let found = likes(table("liked", "t NULL maybe"), "");
    assert_eq!(found[..2], ["p<1", "line 3: it does not say whether the user likes the post"]);
}

#[test]
fn a_column_of_points_with_a_zero_gets_a_warning() {
    for column in ["Points Assigned", "stars_given", "userRating", "claps"] {
        let found = as_warned(&table(&column.replace(' ', "-"), "1 0 3 5"), "", "rows with 0");
        assert_eq!(found, ["p<1", "p<3", "p<4"], "{column}");
    }
    assert_eq!(as_warned(&table("points", "1.50 0.00 0"), "", "rows with 0"), ["p<1"]);
    assert_eq!(as_warned("post;user;points\np;1;1,5\np;2;0,0\n", "", "rows with 0"), ["p<1"]);
    let ratings = "post;user;rating\np;1;4,50\np;2;5.00\np;3;5.000\np;4;50\n";
    assert_eq!(likes(ratings, "--deleted rating=4.5,5"), ["p<3", "p<4"]);
    let many = String::from_iter((1..100).map(|points| format!("{points} ")));
    assert!(warnings(&table("points", &(many + "0")), "").contains("rows with 0"));
    assert_eq!(as_chosen(&table("points", "1 0"), "--liked points=1").len(), 2);
    for (column, values) in
        [("points", "1 2 5"), ("star_count", "0 2 7"), ("endpoint", "0 1"), ("start", "0 5")]
    {
        assert_eq!(warnings(&table(column, values), ""), "", "{column}");
    }
}

#[test]
fn a_column_that_is_no_time_is_named_with_the_flag_that_ignores_it() {
    let durations = table("time", "long short");
    refused(&durations, "", "if column time is not the time of the like, use --ignore time");
    refused(&durations, "--at time", "use --ignore time in place of --at");
    assert_eq!(likes(&durations, "--ignore time"), ["p<1", "p<2"]);
    let one_wrong = likes(table("time", "2024-03-01 2024-03-02 long"), "");
    assert!(one_wrong[2].contains("not a time") && !one_wrong[2].contains("--ignore"));
}
