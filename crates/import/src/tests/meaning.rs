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
        ("reaction", "LIKE LOVE", &["p<1 like", "p<2 love"]),
        ("kind", "PartyParrot", &["p<1 PartyParrot"]),
        ("liked_date", "2019-05-01 0", &["p<1 2019-05-01", "p<2"]),
        ("inserted_at", "1556668800", &["p<1 2019-05-01"]),
        ("liked,seen,at", "t,4,2019-05-01", &["p<1 seen 4 2019-05-01"]),
    ] {
        assert_eq!(likes(table(column, values), ""), expected, "{column}");
    }
}

/// A hundred values with spaces between them, and then a last one.
fn many(value: impl Fn(u32) -> String, last: &str) -> String {
    (1..=100).map(|number| value(number) + " ").collect::<String>() + last
}

#[test]
fn a_column_that_sorts_no_rows_is_ignored() {
    let (numbers, paths) =
        (many(|n| n.to_string(), "7"), many(|n| format!("blog/2024/03/{n}"), "x"));
    for (column, values) in [
        ("score", "1 1"),
        ("id", "0 1"),
        ("status", "active active"),
        ("hidden", "f f"),
        ("comment_id", " "),
        ("ip", "3221225985 1709280900 192.0.2.1"),
        ("origin", "192.0.2.1  2001:db8::1/128"),
        ("like_id", &numbers),
        ("path", &paths),
    ] {
        let all = Vec::from_iter((1..=values.split(' ').count()).map(|user| format!("p<{user}")));
        assert_eq!(likes(table(column, values), ""), all, "{column}");
    }
    let comments = String::from_iter((0..50).map(|n| format!("p,{n},Great post {n}\nq,{n},\n")));
    assert_eq!(likes(format!("post,user,comment\n{comments}"), "").len(), 100);
    let remark =
        |rest: &str| format!("{{\"post\":1,\"user\":7}}\n{{\"post\":1,\"user\":8,{rest}}}\n");
    assert_eq!(likes(remark(r#""remark":"checked""#), ""), ["1<7", "1<8"]);
    for mark in [r#""x":true"#, r#""x":"removed""#, r#""x":5"#] {
        refused(remark(mark), "", "column x has");
    }
}

#[test]
fn a_column_that_sorts_rows_needs_a_flag_whatever_its_name() {
    let (below_zero, zero) = (many(|n| n.to_string(), "-3"), many(|n| n.to_string(), "0"));
    let (with_gap, dates) =
        (many(|n| n.to_string(), ""), many(|n| format!("{}-03-01", 1990 + n / 3), ""));
    for column in ["x", "Bewertung", "種類", "updated_vote", "changed_to", "isRead", "ip"] {
        for values in ["1 -1 0", "-1 -1", "t f", "U D", "active deleted", "👍 🎉", " 6", "0 4.5"]
            .into_iter()
            .chain([&*below_zero, &zero, &with_gap, &dates])
        {
            for flags in ["", "--post post_id --user user_id"] {
                let found = as_chosen(
                    &table(column, values),
                    flags,
                    &format!("column {column} has"),
                    "--ignore",
                );
                assert_eq!(found.len(), values.split(' ').count(), "{values}");
            }
        }
    }
}

/// 300 likes of 20 posts by this many users, with one more column. `value` gets the numbers of the row, post and user.
fn likes_with(users: usize, value: impl Fn(usize, usize, usize) -> String) -> String {
    let rows = (0..300).map(|row| {
        let (post, user) = (row % 20, row % users);
        format!("p{post},u{user},{}\n", value(row, post, user))
    });
    format!("post,user,x\n{}", String::from_iter(rows))
}

/// A word in lower case that is different for each number.
fn word(number: usize) -> String {
    let letters = [number / 26 / 26, number / 26, number].map(|it| b'a' + (it % 26) as u8);
    format!("q{}", str::from_utf8(&letters).unwrap())
}

#[test]
fn many_codes_need_a_flag_as_few_do() {
    let emoji = |number: usize| char::from_u32(0x1f600 + number as u32).unwrap().to_string();
    let capitalized = |number: usize| match ["Like", "Dislike", "Love", "Sad"].get(number) {
        Some(&known) => known.to_owned(),
        None => word(number).replacen('q', "Q", 1),
    };
    for users in [31, 300] {
        for count in [10, 11, 20, 33, 70] {
            for code in [emoji, capitalized] {
                refused(likes_with(users, |row, _, _| code(row % count)), "", "column x has");
            }
        }
        for count in [10, 11, 13, 33, 47] {
            for code in
                [word, |number: usize| (number + 1).to_string(), |it| word(it).to_uppercase()]
            {
                refused(likes_with(users, |row, _, _| code(row % count)), "", "column x has");
            }
        }
    }
}

#[test]
fn names_addresses_and_titles_need_no_flag() {
    let columns: [fn(usize, usize, usize) -> String; 9] = [
        |_, _, user| word(user),
        |_, _, user| format!("{}@example.com", word(user)),
        |_, _, user| if user == 7 { "🔥".to_owned() } else { format!("Ann {}", word(user)) },
        |_, post, _| word(post),
        |_, post, _| (post + 1).to_string(),
        |_, post, _| if post == 7 { "Love".to_owned() } else { format!("On {}", word(post)) },
        |row, _, _| word(row % 13).replacen('q', "Q", 1),
        |row, _, _| {
            ["DE", "NO", "US", "FR", "IT", "ES", "PL", "SE", "FI", "DK", "NL"][row % 11].into()
        },
        |row, _, _| format!("192.0.2.{}", row % 3),
    ];
    for (number, value) in columns.into_iter().enumerate() {
        for users in [31, 300] {
            let found = lines(likes_with(users, value).as_bytes(), "");
            assert_eq!(found.map(|lines| lines.len()), Ok(300), "column {number}, {users} users");
        }
    }
}

#[test]
fn the_name_of_a_key_excuses_only_the_values_of_a_key() {
    for values in ["1 -1", "1 2 1 2 1 2", "like dislike"] {
        refused(table("vote_id", values), "", "column vote_id has");
    }
}

#[test]
fn a_flag_settles_only_the_values_that_it_names() {
    let scores = many(|n| n.to_string(), "0 -1");
    for (values, flags, complete) in [
        ("active spam removed", "--deleted x=spam", "--deleted x=spam,removed"),
        ("spam removed ", "--deleted x=spam", "--deleted x=spam,removed"),
        ("1 0 -1", "--deleted x=0", "--deleted x=0 --deleted x=-1"),
        (&scores, "--deleted x=0", "--deleted x=0,-1"),
        (" ja nein", "--deleted x", "--deleted x=ja,nein"),
        ("heart angry ", "--kind x --deleted x=angry", "--kind x --deleted x=angry,"),
    ] {
        let file = table("x", values);
        refused(&file, flags, "column x ");
        assert!(lines(file.as_bytes(), &format!("{flags} --ignore x")).is_ok(), "{flags}");
        assert_eq!(likes(&file, complete).len(), values.split(' ').count() - 2, "{flags}");
    }
    let file = "post,user,viewed_at,liked_at,x\np,1,2024-03-01,2024-03-02,\np,2,2024-03-01,,\n";
    for flags in ["--at liked_at", "--deleted x=spam", "--ignore viewed_at"] {
        assert_eq!(as_advised(file, flags, "column liked_at is empty"), ["p<1 2024-03-02"]);
    }
}

#[test]
fn each_use_of_a_column_has_its_flag() {
    for (values, flag, expected) in [
        ("yes no", "--liked", &["p<1"][..]),
        ("like haha", "--kind", &["p<1 like", "p<2 haha"]),
        ("Post Comment", "--post", &["Post/p<1", "Comment/p<2"]),
        ("User Admin", "--user", &["p<User/1", "p<Admin/2"]),
        ("2019-05-01", "--at", &["p<1 2019-05-01"]),
        ("1556668800000", "--at", &["p<1 2019-05-01"]),
        (" 2024-03-01", "--deleted", &["p<1"]),
    ] {
        assert_eq!(as_chosen(&table("x", values), "", "column x has", flag), expected);
    }
    let all = "post,user,viewed_at,liked_at\np,1,2024-03-01,2024-03-02\np,2,2024-03-01,\n";
    assert_eq!(as_advised(all, "", "column liked_at is empty"), ["p<1 2024-03-02"]);
}

#[test]
fn one_refusal_names_all_columns() {
    let table = "votable_type,votable_id,voter_type,voter_id,vote_weight,when_cast\n\
        Post,1,User,7,1,2024-03-01\nComment,1,Admin,7,-1,2024-03-02\n";
    for column in ["votable_type", "voter_type", "vote_weight", "when_cast"] {
        refused(table, "--post votable_id --user=voter_id", &format!("column {column} has"));
    }
}

#[test]
fn a_like_without_a_time_names_its_own_version_and_so_gets_no_time() {
    let sent = lines(b"post,user,at\np,7,\np,8,2024-03-01\n", "").unwrap();
    assert_eq!(sent[0], r#"{"post":"p","user":"7","liked":true,"seen":1}"#);
    assert!(sent[1].contains(r#""seen":0,"at""#), "{sent:?}");
}

#[test]
fn a_like_of_a_kind_that_the_node_does_not_list_is_rejected() {
    let source = Source::of_bytes(table("kind", "like hug vote:up").as_bytes(), None);
    let kinds = KindList::new(&["like".to_owned(), "vote:".to_owned()]).unwrap();
    let analysis = Analysis::of(&source, &Reading::default(), &kinds).unwrap();
    assert_eq!((analysis.lines(), analysis.rejected().count), (2, 1));
    assert!(analysis.rejected().text("line").starts_with("line 3: kind \"hug\" is not listed"));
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
    assert_eq!(
        likes(&ratings, "--deleted rating=2 --deleted rating= --ignore rating"),
        ["p<1", "p<2"]
    );
    let found = likes(&ratings, "--kind rating --map 5=love,2=,=like");
    assert_eq!(found, ["p<1 love", "p<4 like", "line 3: --map has no kind for \"4\""]);
    let decimals = "post;user;rating\np;1;4,50\np;2;5.00\np;3;5.000\np;4;50\n";
    assert_eq!(likes(decimals, "--deleted rating=4.5,5 --ignore rating"), ["p<3", "p<4"]);
    let found = likes(table("liked", "t NULL maybe"), "");
    assert_eq!(found[..2], ["p<1", "line 3: it does not say whether the user likes the post"]);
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

#[test]
fn an_empty_reaction_may_have_been_taken_back() {
    for (column, value) in [("kind", "vote:up"), ("reaction", "heart")] {
        let file = format!("post,user,{column}\np,a,{value}\np,b,NULL\n");
        assert_eq!(as_advised(&file, "", "is empty in some rows"), [format!("p<a {value}")]);
        assert_eq!(
            likes(&file, &format!("--kind {column} --ignore {column}")),
            [&format!("p<a {value}"), "p<b"]
        );
    }
    assert_eq!(likes("post,user,kind\np,a,heart\np,b,\n", ""), ["p<a heart", "p<b"]);
}

#[test]
fn the_header_of_a_second_table_is_no_like() {
    refused("post_id,user_id\n1,1\n\ncomment_id,user_id\n5,1\n", "", "line 4 may be a header");
}

#[test]
fn a_zone_turns_no_placeholder_into_a_time() {
    let file = "post,user,day\np,a,1970-01-01 00:00:00\np,b,0\np,c,2024-03-01 10:00:00\n";
    assert_eq!(likes(file, "--at {day}\u{a0}America/New_York"), ["p<a", "p<b", "p<c 2024-03-01"]);
}
