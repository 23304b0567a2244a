//! Files of old and new addresses, and the ids of their addresses.

use serde::Deserialize;

use super::pairs::READING;
use crate::merge::address::Address;
use crate::merge::redirects;
use crate::source::Source;

/// The pairs of a file, or why the file is refused.
fn read(file: &str) -> Result<Vec<String>, String> {
    let source = Source::of_bytes(file.as_bytes(), None);
    let pairs = redirects::of_file(&source, &READING, "blog/").map_err(|fault| fault.0)?;
    Ok(pairs.iter().map(|pair| format!("{}>{}", pair.old, pair.new)).collect())
}

#[test]
fn an_address_gets_the_id_that_the_elements_give_it() {
    #[derive(Deserialize)]
    struct Case {
        address: String,
        id: Option<String>,
    }
    let cases: Vec<Case> =
        serde_json::from_str(include_str!("../../../../clients/page-ids.json")).unwrap();
    assert!(!cases.is_empty());
    for Case { address, id } in cases {
        let found = Address::parse(&address).map(|found| found.id("blog/"));
        assert_eq!(found.ok(), id, "{address}");
    }
}

#[test]
fn tables_of_two_addresses_have_the_same_pairs() {
    for file in [
        "/a.html,/b/\n/c,/d#top\n",
        "http://example.com/a.html,https://www.example.com/b/\nhttp://example.com/c,/d\n",
        "new,old\n/b,/a.html\n/d,/c\n",
        "sep=;\nold;new;\n/a.html;/b;\n/c;/d;\n",
        "Redirect from;Redirect to\n/a.html;/b\n/c;/d",
        "/a.html\t/b\r\n\r\n/c\t/d\r\n",
    ] {
        assert_eq!(read(file).unwrap(), ["blog/a.html>blog/b", "blog/c>blog/d"], "{file:?}");
    }
}

#[test]
fn a_row_of_addresses_is_never_a_header() {
    assert_eq!(read("/new/,/old/\n/a,/b\n").unwrap(), ["blog/new>blog/old", "blog/a>blog/b"]);
    assert_eq!(read("/a,/b\n/from,/to\n").unwrap(), ["blog/a>blog/b", "blog/from>blog/to"]);
}

#[test]
fn any_other_list_is_refused_with_the_flag_that_asks_the_site() {
    for file in [
        "/a /b 301\n",
        "/a\t/b\t301\n",
        "/a,/b,302\n",
        "source,target,enabled\n/a,/b,0\n",
        "/a /b;\n/c /d;\n",
        "/a\t/b;\n",
        "map $uri $new {\n /a /b;\n}\n",
        "Redirect 301 /a /b\n",
        "# moved\n/a,/b\n",
        "/a,/b # moved\n",
        "/news/*,/posts/:splat\n",
        "^/a$,/b\n",
        "/?p=7,/b\n",
        "/a,/app#/b\n",
        "/#/a,/#/b\n",
        "/app,/app#/b\n",
        "/a,/b\u{200b}\n",
    ] {
        let problem = read(file).expect_err(file);
        assert!(problem.contains("--site https://example.com"), "{file:?}: {problem}");
    }
}

#[test]
fn addresses_that_may_be_of_another_site_are_refused() {
    for file in [
        "/a,https://other.example/b\n",
        "https://one.example/a,https://other.example/b\n",
        "https://one.example/a,/b\nhttps://other.example/c,/d\n",
        "/a,/b\nhttps://other.example/c,/d\n",
    ] {
        assert!(read(file).expect_err(file).contains("\"other.example\""), "{file:?}");
    }
    let typed = redirects::of_addresses("/a", "https://other.example/b", "blog/").unwrap();
    assert_eq!(typed.new, "blog/b");
}
