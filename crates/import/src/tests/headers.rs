//! Which row is the header, and that no line of a file disappears.

use proptest::collection::vec;
use proptest::prelude::*;

use super::*;
use crate::analysis::summary::Summary;

/// A line of a table with the columns `id`, `post_id`, `user_id` and `deleted`.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Line {
    Like,
    Deleted,
    WithoutUser,
    Header { has_mark: bool, has_quotes: bool, has_capitals: bool },
    Blank,
    Rule,
}

impl Line {
    fn any() -> impl Strategy<Value = Self> {
        prop_oneof![
            8 => Just(Self::Like),
            1 => Just(Self::Deleted),
            1 => Just(Self::WithoutUser),
            2 => Self::header(),
            1 => Just(Self::Blank),
            1 => Just(Self::Rule),
        ]
    }

    fn header() -> impl Strategy<Value = Self> {
        any::<[bool; 3]>().prop_map(|[has_mark, has_quotes, has_capitals]| Self::Header {
            has_mark,
            has_quotes,
            has_capitals,
        })
    }

    fn text(self, id: &str, separator: &str) -> String {
        let post = format!("p{id}");
        let user = format!("u{id}");
        match self {
            Self::Like => [id, &post, &user, "f"].join(separator),
            Self::Deleted => [id, &post, &user, "t"].join(separator),
            Self::WithoutUser => [id, &post, "", "f"].join(separator),
            Self::Header { has_mark, has_quotes, has_capitals } => {
                let quote = if has_quotes { "\"" } else { "" };
                let names = ["id", "post_id", "user_id", "deleted"];
                let names = names.map(|name| format!("{quote}{name}{quote}")).join(separator);
                let mark = if has_mark { "\u{feff}" } else { "" };
                format!("{mark}{}", if has_capitals { names.to_uppercase() } else { names })
            }
            Self::Blank => String::new(),
            Self::Rule => ["---"; 4].join(separator),
        }
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(100))]

    #[test]
    fn every_line_is_imported_or_counted_or_reported(
        titles in 0..3_usize,
        likes_above in prop::sample::select(vec![0, 0, 0, 0, 1, 2]),
        header in Line::header(),
        below in vec(Line::any(), 0..40),
        separator in prop::sample::select(vec![",", ";"]),
        line_end in prop::sample::select(vec!["\n", "\r\n"]),
        id_prefix in prop::sample::select(vec!["", "x"]),
        flags in prop::sample::select(vec!["", "--post post_id --user user_id"]),
    ) {
        let all = [&vec![Line::Like; likes_above][..], &[header, Line::Like], &below].concat();
        let id = |index: usize| format!("{id_prefix}{index}");
        let texts = all.iter().enumerate().map(|(index, line)| line.text(&id(index), separator));
        let texts = std::iter::repeat_n("Likes of March".to_owned(), titles).chain(texts);
        let file: String = texts.map(|text| text + line_end).collect();
        let of_kind = |kind: Line| {
            (likes_above..all.len()).filter(|&index| all[index] == kind).collect::<Vec<_>>()
        };

        if likes_above > 0 {
            refused(&file, flags, &format!("line {} may be a like, but is above the header", titles + 1));
            return Ok(());
        }
        let found = likes(&file, flags);
        let imported = of_kind(Line::Like).into_iter().map(|index| format!("p{0}<u{0}", id(index)));
        let reported = of_kind(Line::WithoutUser).into_iter().map(|index| format!("line {}", titles + index + 1));
        let beginnings = found.iter().map(|text| text.split(':').next().unwrap());
        prop_assert_eq!(beginnings.collect::<Vec<_>>(), imported.chain(reported).collect::<Vec<_>>());

        let (_, analysis) = analyze(file.as_bytes(), flags).unwrap();
        let Summary { likes, left_out, other_lines, ref rejected, .. } = analysis.pass.summary;
        prop_assert_eq!(left_out, of_kind(Line::Deleted).len() as u64);
        prop_assert_eq!(likes + left_out + rejected.count + other_lines, (titles + all.len()) as u64);
    }

    #[test]
    fn every_line_of_json_is_imported_or_counted_or_reported(
        below in vec(prop::sample::select(vec![
            r#"{"post":1,"user":7}"#,
            "\u{feff}{\"post\":1,\"user\":7}",
            r#"{"post":1,"user":8,"deleted":true}"#,
            r#"{"post":1,"user":7}{"post":2,"user":7}"#,
            r#"{"post":1"#,
            "]",
            " ",
        ]), 0..20),
    ) {
        let file = format!("{{\"post\":1,\"user\":7}}\n{}", below.iter().map(|line| format!("{line}\n")).collect::<String>());
        let (_, analysis) = analyze(file.as_bytes(), "").unwrap();
        let Summary { likes, left_out, other_lines, ref rejected, .. } = analysis.pass.summary;
        prop_assert_eq!(other_lines, below.iter().filter(|&&line| line == " ").count() as u64);
        prop_assert_eq!(likes + left_out + rejected.count + other_lines, 1 + below.len() as u64);
    }
}

#[test]
fn the_header_is_the_first_row_with_a_post_and_a_user() {
    for (file, flags) in [
        ("Report of March,,\npost,user,ipv4\np,7,\n", ""),
        ("Exported by:,Ann\npost,user\np,7\n", ""),
        ("Exported,2024-03-01,\npost,user,ip\np,7,a\n", ""),
        ("sqlite> SELECT * FROM likes;\npost\tuser\np\t7\n", ""),
        ("# post,user\npost;user;points, if any\np;7;0,5\n", ""),
        ("post,user,note\np,7,\npost,user,note,,\n", ""),
        ("post,user\np,7\n", "--post 1 --user 2"),
    ] {
        assert_eq!(likes(file, flags), ["p<7"], "{file}");
    }
    assert_eq!(likes("post,user,note\npost,user,hello\n", "--ids exact"), ["post<user"]);
    assert_eq!(likes("Summer Sale,\npost,user\nSummer Sale,7\n", ""), ["Summer Sale<7"]);
}

#[test]
fn a_query_above_a_table_changes_no_like_or_is_named() {
    let table =
        "id,post_id,user_id,created_at\n1,p,7,2024-01-01T00:00:00Z\n2,q,8,2024-01-02T00:00:00Z\n";
    let expected = likes(table, "");
    for title in [
        "SELECT id,post_id,user_id,created_at FROM likes;",
        "sqlite> select ID, POST_ID, USER_ID, CREATED_AT from likes order by 1, 2;",
        "SELECT l.id,post_id,user_id,made AS created_at\nFROM likes l",
        "SELECT * FROM likes ORDER BY 1,user_id,post_id;",
        "SELECT\n  id,post_id,user_id,created_at\nFROM likes\nORDER BY 1,2,3;",
        "SELECT id,post_id,user_id,\n  created_at\nFROM likes\nWHERE post_id NOT IN (1,2,3)\nORDER BY post_id,user_id,id;",
        "# id,post_id,user_id,created_at",
    ] {
        for separator in [",", ";", "\t"] {
            let file = format!("{title}\n{}", table.replace(',', separator));
            match lines(file.as_bytes(), "") {
                Ok(_) => assert_eq!(likes(&file, ""), expected, "{file}"),
                Err(cause) => assert!(cause.starts_with("line "), "{file}\n{cause}"),
            }
        }
    }
}

#[test]
fn a_row_with_the_types_of_post_and_user_is_no_header() {
    let rows = "1,Post,2,User,11\n2,Comment,3,User,12\n";
    let with_header = format!("id,likeable_type,likeable_id,liker_type,liker_id\n{rows}");
    refused(&with_header, "", "line 2 is taken for the header, but may be a like");
    refused(rows, "", "line 1 is taken for the header, but may be a like");
    for (file, flags) in [
        ("Post,a1f,User,u1\nComment,b2e,User,u2\nPost,c3d,User,u3\n", ""),
        (rows, "--post 3"),
        (&with_header, "--post {2}/{3}"),
        (&with_header.replace("3,User", "3,Admin"), ""),
    ] {
        refused(file, flags, "is taken for the header, but may be a like");
    }
    let expected = ["Post/2<11", "Comment/3<12"];
    assert_eq!(likes(rows, "--post {2}/{3} --user 5 --ids exact --ignore 1"), expected);
    assert_eq!(
        likes(with_header, "--post {likeable_type}/{likeable_id} --user liker_id"),
        expected
    );
    assert_eq!(
        likes("Post,a,User,ann\nPost,b,User,bob\n", "--post 2 --user 4 --ids exact"),
        ["a<ann", "b<bob"]
    );
}

#[test]
fn a_line_that_may_be_a_like_or_a_header_stops_the_import() {
    for file in ["p,7\npost,user\nq,8\n", "a;ann\nb;bob\npost,user\np,7\n"] {
        refused(file, "", "line 1 may be a like, but is above the header");
    }
    let by_number = "--post 1 --user 2";
    for (file, flags, cause, rows) in [
        ("post_id,user_id\np,7\npost,user\nq,8\n", "", "line 3 may be a header", 3),
        ("Beitrag,Benutzer\nhallo,ann\n", by_number, "line 1 may be a header", 2),
        ("0,1\n5,7\n", by_number, "line 1 may be a header", 2),
        ("post,2024\np,7\n", by_number, "line 1 may be a header", 2),
        ("Column1,Column2\np,7\n", by_number, "line 1 may be a header", 2),
        (",0,1\n,5,7\n", "--post 2 --user 3", "line 1 may be a header", 2),
        ("post,user\np,user\nq,user\n", "", "line 1 is taken for the header, but may be a like", 2),
        ("post,user\n1,a\nExported,today\n2,b\n", "", "line 3 begins with a text", 3),
    ] {
        assert_eq!(as_chosen(file, flags, cause, "--ids exact").len(), rows, "{file}");
    }
    assert_eq!(likes("1,2\n3,4\n", by_number), ["1<2", "3<4"]);
}

#[test]
fn what_joined_reports_add_to_their_rows_is_no_like() {
    for (file, cause) in [
        ("post,user\np,7\npost;user\n", "line 3: "),
        ("post,user\np,7\nSumme,1\n", "line 3: it is a total"),
        ("post,user\np,7\np Total,1\n", "line 3: it is a total"),
        (
            "Exported by:,Ann\npost,user\np,7\nExported by:,Bob\npost,user\n",
            "line 4: it begins like a title",
        ),
    ] {
        let found = likes(file, "");
        assert!(found.len() == 2 && found[0] == "p<7" && found[1].starts_with(cause), "{found:?}");
    }
    for end in ["\u{1a}", "\r\n\u{1a}\u{1a}", "\r\n\u{1a}post,user\r\n"] {
        assert_eq!(likes(format!("post,user\r\np,7{end}"), ""), ["p<7"]);
    }
    assert_eq!(likes("post,user\ntotal,7\n", "--ids exact"), ["total<7"]);
    refused("Likes\npost,user\np,7\n", "--post 1 --user 2", "if it is a title, remove it");
}
