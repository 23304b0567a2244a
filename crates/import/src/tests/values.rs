//! Doubts that the values raise, whatever the columns are called.

use super::*;
use crate::analysis::preview;

fn plan(file: &str, flags: &str) -> (String, Value) {
    let (source, analysis) = analyze(file.as_bytes(), flags).unwrap();
    (preview::text(&analysis, &source).unwrap(), preview::json(&analysis, &source).unwrap())
}

/// A table with so many values in its first column that the column sorts no rows, and then these rows.
fn with_many(column: &str, rows: &str) -> String {
    let others = String::from_iter((0..20).map(|number| format!("v{number},other,u{number}\n")));
    format!("{column},post,user\n{others}{rows}")
}

#[test]
fn rows_of_one_like_that_differ_in_an_unused_column_need_a_flag() {
    for column in ["site_id", "Bereich", "種類"] {
        let table = with_many(column, "5,p,7\n5,q,7\n6,p,7\n");
        let cause = format!(
            "line 24: it would repeat the like of post \"p\" by user \"7\", although it differs in {column}"
        );
        assert_eq!(as_advised(&table, "", &cause)[20..], ["p<7", "q<7", "p<7"]);
        assert_eq!(as_chosen(&table, "", &cause, "--post")[20..], ["5/p<7", "5/q<7", "6/p<7"]);
    }
    let guests = "id,post,user\n1,p,7\n2,p,0\n3,p,0\n";
    assert_eq!(as_advised(guests, "", "by user \"0\", although it differs in id"), ["p<7"]);
}

#[test]
fn a_second_column_of_unique_ids_is_no_key_and_lists_are_compared() {
    let rows = String::from_iter((0..50).map(|row| format!("{row},p,7,{}\n", 900 + row)));
    refused(format!("id,post,user,comentario_id\n{rows}"), "", "differs in comentario_id");
    let json = |list: &str| format!("{{\"post\":1,\"user\":7,\"tags\":{list}}}\n");
    refused(json("[1, 2, 3, 4]") + &json("[1, 2, 3, 5]"), "", "differs in tags");
    assert_eq!(likes(json("[1]").repeat(2), "").len(), 2);
}

#[test]
fn a_double_click_may_differ_in_a_part_of_its_time() {
    let split = "post,user,date,time\np,7,2024-03-01,08:15:00\np,7,2024-03-01,8:16 AM\n";
    assert_eq!(likes(split, "--at date").len(), 2);
    let json = |part| {
        format!(r#"{{"post":1,"user":7,"at":{{"_seconds":1709280900,"_nanoseconds":{part}}}}}"#)
    };
    assert_eq!(likes(format!("{}\n{}\n", json(1), json(2)), "").len(), 2);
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
}

#[test]
fn double_clicks_raise_no_doubt() {
    let clicks =
        "post,user,id,at,changed\np,7,1,2024-03-01,2024-03-01\np,7,2,2024-03-02,2024-03-02\n";
    assert_eq!(likes(clicks, "").len(), 2);
    let numbered = String::from_iter((0..50).map(|row| format!("{row},p,{}\n", 1 + row / 2)));
    assert_eq!(likes(format!("Nummer,post,user\n{numbered}"), "").len(), 50);
}

#[test]
fn a_custom_emoji_does_not_displace_another() {
    for group in ["mxc://chat.example/", "party:11111111111111111"] {
        let table = format!("post,user,emoji\np,7,{group}1\np,7,{group}2\n");
        let expected = [1, 2].map(|last| format!("p<7 emoji/{group}{last}"));
        let cause = "line 3: it would displace a reaction";
        assert_eq!(as_advised(&table, "--post post --user user", cause), expected);
        assert!(as_chosen(&table, "", cause, "--ids")[1].ends_with("seen 2"));
    }
}

#[test]
fn the_plan_counts_repeats_and_shows_few_values() {
    let (text, json) = plan(
        "post,user,kind,ip\np,7,v:a,::1\np,7,v:a,::1\np,7,v:b,::1\np,7,v:a,::1\np,8,like,::2\n",
        "",
    );
    assert!(text.contains("\n  ignored: ip has \"::1\", \"::2\"\n"), "{text}");
    assert!(text.ends_with("repeat an earlier row: 1\n  rows that displace an earlier row: 2\n"));
    assert_eq!((&json["repeated"], &json["displaced"]), (&1.into(), &2.into()));
    assert_eq!(json["ignored_values"], serde_json::json!({ "ip": ["::1", "::2"] }));
    let many = String::from_iter((1..12).map(|row| format!("p,{row},{row}\n")));
    assert!(!plan(&format!("post,user,ip\n{many}"), "").0.contains("ignored: "));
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
        refused(&table, "", "if it is the time of the like");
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
        for name in ["updated_at", "read_at", "notified_at"] {
            assert_eq!(as_chosen(&table(name, none, time), "", name, "--ignore").len(), 2);
        }
    }
    for never in ["1970-01-01 00:00:00", "1970-01-01 01:00:00", "1900-01-01", "01.01.1753"] {
        let found = as_advised(&table("weg", never, "2024-03-02"), "", "column weg has");
        assert_eq!(found, ["p<1 2024-03-01"]);
    }
    assert_eq!(likes(table("geändert", "2024-03-02", "2024-03-03"), "").len(), 2);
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
