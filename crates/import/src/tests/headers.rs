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
        likes_above in 0..3_usize,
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

        let found = likes(&file, flags);
        let imported = of_kind(Line::Like).into_iter().map(|index| format!("p{0}<u{0}", id(index)));
        let reported = of_kind(Line::WithoutUser).into_iter().map(|index| format!("line {}", titles + index + 1));
        let beginnings = found.iter().map(|text| text.split(':').next().unwrap());
        prop_assert_eq!(beginnings.collect::<Vec<_>>(), imported.chain(reported).collect::<Vec<_>>());

        let (_, analysis) = analyze(file.as_bytes(), flags).unwrap();
        let Summary { likes, left_out, other_lines, ref rejected, .. } = analysis.pass.summary;
        prop_assert_eq!(left_out, of_kind(Line::Deleted).len() as u64);
        prop_assert_eq!(likes + left_out + rejected.count + other_lines, (titles + all.len()) as u64);
        prop_assert_eq!(analysis.warnings().contains("above the header"), likes_above > 0);
    }

    #[test]
    fn every_line_of_json_is_imported_or_counted_or_reported(
        below in vec(prop::sample::select(vec![
            r#"{"post":1,"user":7}"#,
            "\u{feff}{\"post\":1,\"user\":7}",
            r#"{"post":1,"user":7,"deleted":true}"#,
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
        ("Report,of,March\npost,user,ipv4\np,7,\n", ""),
        ("SELECT id, post, user, at FROM likes\npost\tuser\np\t7\n", ""),
        ("# post,user\npost;user;points, if any\np;7;0,5\n", ""),
        ("Report,2024,3\npost,user,2024\np,7,\n", ""),
        ("post,user,note\np,7,\npost,user,note,,\n", ""),
        ("post,user\nitem,member\np,7\n", "--post item --user member"),
    ] {
        assert_eq!(likes(file, flags), ["p<7"], "{file}");
    }
    assert_eq!(likes("post,user,note\npost,user,hello\n", ""), ["post<user"]);
    assert_eq!(likes("Summer Sale,\npost,user\nSummer Sale,7\n", ""), ["Summer Sale<7"]);
}

#[test]
fn a_query_above_a_table_changes_no_like() {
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
            assert_eq!(likes(&file, ""), expected, "{file}");
        }
    }
}

#[test]
fn a_header_with_likes_below_it_is_no_title() {
    for (file, first_like) in [
        ("post,user,my note\np,7,\npost,user,note\nq,8,\n", "p<7"),
        ("post,user,user name\npost-1,user-1,Ann\npost,user,name\n", "post-1<user-1"),
        ("SELECT * FROM a\npost;user;note\np;7;\npost;user;note\nq;8;\n", "p<7"),
        ("SELECT * FROM a\npost,user\np,7\nSELECT * FROM b;\npost,user\nq,8\n", "p<7"),
        ("post,user,note on post\npost,user,hello\n", "post<user"),
        ("Post ID,User ID\nuser,post\np,7\n", "user<post"),
    ] {
        assert_eq!(likes(file, "")[0], first_like, "{file}");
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
    assert_eq!(likes(rows, "--post {2}/{3} --user 5"), expected);
    assert_eq!(likes(with_header, "--post {2}/{3} --user 5"), expected);
    assert_eq!(
        likes("Post,a,User,ann\nPost,b,User,bob\n", "--post 2 --user 4"),
        ["a<ann", "b<bob"]
    );
}

#[test]
fn a_line_that_may_be_a_like_or_a_header_gets_a_warning() {
    for (file, flags, cause) in [
        (
            "p,7\npost,user\nq,8\n",
            "",
            "line 1 is left out, because it is above the header in line 2",
        ),
        ("post_id,user_id\np,7\npost,user\nq,8\n", "", "line 3 is imported as a like"),
        (
            "Beitrag,Benutzer\nhallo,ann\n",
            "--post 1 --user 2",
            "the first row is imported as a like",
        ),
        ("0,1,2\n5,7,8\n", "--post 1 --user 2", "1 in a flag means column 2 from the left"),
        ("post,2024\np,7\n", "--post 1 --user 2", "line 1 is imported as a like"),
        ("Exported,2024-03-01\npost,user\np,ann\np,user\n", "", "line 1 is left out"),
        ("post,user\np,user\nq,user\n", "", "line 1 is taken for the header, but may be a like"),
        ("a;ann\nb;bob\npost,user\np,7\n", "", "line 1 is left out"),
        ("Post,a,User,ann\nComment,b,User,bob\n", "", "line 1 is taken for the header, but may"),
        ("Column1,Column2\np,7\n", "--post 1 --user 2", "the first row is imported as a like"),
        (",0,1\n0,5,7\n", "--post 2 --user 3", "the first row is imported as a like"),
        ("post,user\np,7\nSumme,1\n", "", "line 3 is imported as a like, but begins like a total"),
        ("post,user\np,7\np Total,1\nq,8\n", "", "line 3 is imported as a like, but begins like"),
        (
            "post,user\n1,a\nExported,today\n2,b\n",
            "",
            "line 3 is imported as a like, but has a text",
        ),
        ("hello,ann\nworld,8\n", "--post 1 --user 2", "line 1 is taken for the header"),
    ] {
        let text = warnings(file, flags);
        assert!(text.contains(cause), "{file}\n{text}");
    }
    for (file, flags) in [
        ("Likes of March,\npost,user\np,7\n", ""),
        ("post,user,2024\np,user,\npost,7,\n", ""),
        ("post,user\np,7\n", "--post 1 --user 2"),
        ("1,2\n3,4\n", "--post 1 --user 2"),
        ("post,user\ntotal,7\n", "--ids exact"),
    ] {
        assert_eq!(warnings(file, flags), "", "{file}");
    }
}

#[test]
fn what_joined_reports_add_to_their_rows_is_no_like() {
    for (file, cause) in [
        ("post,user\np,7\npost;user\n", "line 3: "),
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
    refused("0,1\n5,7\n", "--user 1 --post 2", "use the numbers of that line in all flags");
    refused("Likes\npost,user\np,7\n", "--post 1 --user 2", "if it is a title, remove it");
}
