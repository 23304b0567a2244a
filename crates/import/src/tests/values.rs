//! Doubts that the values raise, whatever the columns are called.

use super::*;
use crate::analysis::preview;

/// The flags of an import that names its columns.
const NAMED: &str = "--post post --user user";

#[track_caller]
fn likes_without_warning(file: &str, flags: &str) -> Vec<String> {
    assert_eq!(warnings(file, flags), "");
    likes(file, flags)
}

fn plan(file: &str) -> (String, Value) {
    let source = Source::of_bytes(file.as_bytes(), None);
    let analysis = Analysis::of(&source, &Reading::default(), &[]).unwrap();
    (preview::text(&analysis, &source).unwrap(), preview::json(&analysis, &source).unwrap())
}

#[test]
fn rows_of_one_like_that_differ_in_an_ignored_column_get_a_warning() {
    for column in ["site_id", "antwort_id", "Bereich", "種類"] {
        let table = format!("{column},post,user\n5,p,7\n5,q,7\n6,p,7\n");
        let cause = format!(
            "line 4: it would repeat the like of post \"p\" by user \"7\", although it differs in {column}"
        );
        assert_eq!(as_warned(&table, "", &cause), ["p<7", "q<7", "p<7"]);
        let apart = format!("{{{column}}}/{{post}}");
        assert!(warnings(&table, "").contains(&format!("different posts: --post '{apart}'")));
        assert_eq!(likes(&table, &format!("--post {apart}")), ["5/p<7", "5/q<7", "6/p<7"]);
        assert_eq!(likes(&table, NAMED), ["p<7", "q<7", "p<7"]);
        assert_eq!(warnings(&table, &format!("--ignore {column}")), "");
    }
    let guests = "id,post,user\n1,p,7\n2,p,0\n3,p,0\n";
    assert_eq!(as_chosen(guests, "by user \"0\", although it differs in id"), ["p<7"]);
}

#[test]
fn many_repeats_give_one_warning_are_all_counted_and_hide_no_error() {
    let rows = String::from_iter((0..100).map(|row| format!("p,7,{}\n", ["web", "ios"][row % 2])));
    let table = format!("post,user,device\n{rows}");
    assert_eq!(warnings(&table, "").matches("warning: ").count(), 1);
    assert_eq!(plan(&table).1["repeated"], 99);
    refused(table + "p,0,web\np,0,ios\n", "", "to leave out guests");
}

#[test]
fn an_import_that_names_its_columns_gets_a_warning_where_another_one_stops() {
    for (column, rows, cause, remedy) in [
        ("ip", "p,0,a\np,0,b", "differs in ip", "--deleted user=0"),
        ("dislike_count", "p,7,0\nq,7,1", "column dislike_count", "--ignore dislike_count"),
        ("downvotes", "p,7,0\nq,7,1", "column downvotes", "--ignore downvotes"),
        ("checksum", "p,7,1556668800\nq,7,1256668811", "column checksum", "--ignore checksum"),
        ("room", "p,7,Hall 3 2024\nq,7,Hall 4 2024", "column room", "--ignore room"),
        ("css_class", "p,7,comment-box\nq,7,box", "column css_class", "--ignore css_class"),
        ("star_class", "p,7,gold\nq,7,silver", "column star_class", "--ignore star_class"),
        ("kind", "p,7,a:111111111111111111\np,7,a:111111111111111112", "displace", "--kind"),
        ("x", "p,<User: 7>,1\np,<User: 8>,1", "column user", "--ids exact"),
    ] {
        let table = format!("post,user,{column}\n{rows}\n");
        refused(&table, "", cause);
        let text = warnings(&table, NAMED);
        assert!(text.contains(cause) && text.contains(remedy), "{text}");
        assert_eq!(likes(&table, NAMED).len(), 2, "{column}");
    }
}

#[test]
fn strong_evidence_also_stops_an_import_that_names_its_columns() {
    for (columns, rows, cause) in [
        ("score", "p,7,1\nq,7,-1", "column score"),
        ("is_dislike", "p,7,0\nq,7,1", "column is_dislike"),
        ("post_deleted_at", "p,7,\nq,7,2024-03-01", "column post_deleted_at"),
        ("target_class", "p,7,Post\nq,7,Comment", "column target_class"),
        ("dateline", "p,7,1556668800", "column dateline"),
        // The warning about the first column does not hide the error about the second one.
        ("checksum,seit", "p,7,1556668800,2024-03-01", "column seit"),
    ] {
        refused(format!("post,user,{columns}\n{rows}\n"), NAMED, cause);
    }
}

#[test]
fn a_second_column_of_unique_ids_is_no_key_and_lists_are_compared() {
    let rows = String::from_iter((0..50).map(|row| format!("{row},p,7,{}\n", 900 + row)));
    let table = format!("id,post,user,comentario_id\n{rows}");
    assert!(warnings(&table, "").contains("differs in comentario_id"));
    let json = |list: &str| format!("{{\"post\":1,\"user\":7,\"tags\":{list}}}\n");
    let lists = json("[1, 2, 3, 4]") + &json("[1, 2, 3, 5]");
    assert!(warnings(&lists, "").contains("differs in tags"));
    assert_eq!(likes_without_warning(&json("[1]").repeat(2), "").len(), 2);
}

#[test]
fn a_double_click_may_differ_in_a_part_of_its_time() {
    let split = "post,user,date,time\np,7,2024-03-01,08:15:00\np,7,2024-03-01,8:16 AM\n";
    assert_eq!(likes_without_warning(split, "--at date").len(), 2);
    let json = |part| {
        format!(r#"{{"post":1,"user":7,"at":{{"_seconds":1709280900,"_nanoseconds":{part}}}}}"#)
    };
    assert_eq!(likes_without_warning(&format!("{}\n{}\n", json(1), json(2)), "").len(), 2);
}

#[test]
fn versions_titles_and_long_numbers_are_no_dates() {
    for (name, value) in [
        ("x", "2.10.19"),
        ("x", "2024.1.1"),
        ("x", "Release notes March 1 2024"),
        ("x", "1763456789012345671"),
        ("phone", "1380013800"),
    ] {
        assert_eq!(likes(format!("post,user,{name}\np,7,{value}\n"), ""), ["p<7"]);
    }
    let nested = r#"{"post":1,"user":{"id":7,"until":"2024-03-02"},"at":"2024-03-01"}
        {"post":1,"user":{"id":8},"at":"2024-03-01"}"#;
    assert_eq!(likes_without_warning(nested, "").len(), 2);
}

#[test]
fn double_clicks_and_logs_raise_no_doubt() {
    let clicks =
        "post,user,id,at,changed\np,7,1,2024-03-01,2024-03-01\np,7,2,2024-03-02,2024-03-02\n";
    assert_eq!(likes_without_warning(clicks, "").len(), 2);
    let numbered = String::from_iter((0..50).map(|row| format!("{row},p,{}\n", 1 + row / 2)));
    assert_eq!(likes_without_warning(&format!("Nummer,post,user\n{numbered}"), "").len(), 50);
    let log = "post,user,action,device\np,7,like,web\np,7,unlike,ios\np,7,like,tv\n";
    assert_eq!(likes_without_warning(log, "").len(), 3);
}

#[test]
fn a_custom_emoji_does_not_displace_another() {
    for group in ["mxc://chat.example/", "party:11111111111111111"] {
        let table = format!("post,user,emoji\np,7,{group}1\np,7,{group}2\n");
        let expected = [1, 2].map(|last| format!("p<7 emoji/{group}{last}"));
        assert_eq!(as_chosen(&table, "line 3: it would displace a reaction"), expected);
    }
}

#[test]
fn the_plan_counts_repeats_and_shows_few_values() {
    let (text, json) =
        plan("post,user,kind,via\np,7,v:a,web\np,7,v:a,web\np,7,v:b,web\np,7,v:a,web\np,8,,ios\n");
    assert!(text.contains("\n  ignored: via has \"web\", \"ios\"\n"), "{text}");
    assert!(text.ends_with("repeat an earlier row: 1\n  rows that displace an earlier row: 2\n"));
    assert_eq!((&json["repeated"], &json["displaced"]), (&1.into(), &2.into()));
    assert_eq!(json["ignored_values"], serde_json::json!({ "via": ["web", "ios"] }));
    let many = String::from_iter((0..9).map(|row| format!("p,{row},{row}\n")));
    assert!(!plan(&format!("post,user,via\n{many}")).0.contains("ignored: "));
}

#[test]
fn dates_are_noticed_in_any_language() {
    for date in [
        "1 mars 2024 à 08:15",
        "1 de marzo de 2024",
        "2024年3月1日",
        "1 марта 2024 г.",
        "01-MÄR-24 08.15.00",
        "1.3.2024",
        "1403/01/13",
        "٢٠٢٤/٠٣/١٣",
        "/Date(1709280900000)/",
        "45352.34",
    ] {
        let table = format!("post,user,x\np,7,{date}\n");
        refused(&table, "", "all likes would be from today");
        assert_eq!(likes(&table, "--ignore x"), ["p<7"]);
    }
}

#[test]
fn a_second_time_that_is_mostly_empty_may_mark_removal() {
    let table = |name: &str, none: &str, time: &str| {
        format!("post,user,at,{name}\np,1,2024-03-01,{none}\np,2,2024-03-01,{time}\n")
    };
    for (none, time) in [("", "2024-03-02"), ("0", "1709371800"), ("NULL", "2 mars 2024")] {
        let found = as_advised(&table("retiré", none, time), "", "column retiré has");
        assert_eq!(found, ["p<1 2024-03-01"]);
        for harmless in ["updated_at", "read_at", "notified_at"] {
            assert_eq!(likes_without_warning(&table(harmless, none, time), "").len(), 2);
        }
    }
    for flags in ["", "--post post --user user --at at"] {
        let emailed = table("emailed_at", "", "2024-03-02");
        assert_eq!(likes(&emailed, flags).len(), 2);
        assert_eq!(as_warned(&emailed, flags, "column emailed_at has"), ["p<1 2024-03-01"]);
        for name in ["Gelöscht am", "supprimé_le", "Удалено", "削除日時", "withdrawn_at"]
        {
            refused(table(name, "", "2024-03-02"), flags, &format!("column {name} has"));
        }
    }
    for never in ["1970-01-01 00:00:00", "1970-01-01 01:00:00", "1900-01-01", "01.01.1753"] {
        let found = as_warned(&table("weg", never, "2024-03-02"), "", "column weg has");
        assert_eq!(found, ["p<1 2024-03-01"]);
    }
    assert_eq!(likes_without_warning(&table("geändert", "2024-03-02", "2024-03-03"), "").len(), 2);
    let unnamed = "post,user,weg,seit\np,1,,2024-03-01\np,2,2024-03-02,2024-03-01\n";
    assert_eq!(as_advised(unnamed, "", "column weg has"), ["p<1 2024-03-01"]);
}

#[test]
fn a_column_that_is_called_deleted_stops_the_import_however_many_rows_it_marks() {
    for name in ["Gelöscht am", "geloescht"] {
        for (none, mark) in [("", "2024-03-02"), ("0", "1")] {
            let table = format!(
                "post,user,at,{name}\np,1,2024-03-01,{none}\np,2,2024-03-01,{mark}\np,3,2024-03-01,{mark}\n"
            );
            refused(table, "--post post --user user --at at", &format!("column {name} has"));
        }
    }
}

#[test]
fn an_object_is_no_id() {
    let json = |user: &str| format!("{{\"post\":1,\"user\":{user}}}");
    assert_eq!(likes(json(r#"{"$id":{"$oid":"a7"},"$ref":"users","$db":"app"}"#), ""), ["1<a7"]);
    refused(json(r#"{"$binary":"AAE=","$type":"03"}"#), "", "user.$binary, user.$type");
    for cell in [r#""{""id"": 7}""#, "{'id': 7}", "[object Object]", "ObjectId(a7)"] {
        refused(format!("post,user\n1,{cell}\n"), "", "its user is an object");
    }
    for cell in ["Array", "User object (7)", "<User: 7>", "#<User:0x55d7>"] {
        refused(format!("post,user\n1,{cell}\n"), "", "look like objects");
        assert_eq!(likes(format!("post,user\n1,{cell}\n1,ann\n"), "").len(), 2);
    }
    assert_eq!(likes("post,user\n1,{0A-7}\n", ""), ["1<{0A-7}"]);
    refused(r#"{"it's":[{"post":1}]}"#, "", "jq -c '.KEY[]'");
}
