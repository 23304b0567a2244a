//! Lists of redirects, and the ids of their addresses.

use serde::Deserialize;

use super::pairs::READING;
use crate::redirects::Redirects;
use crate::source::Source;

/// The pairs of a file and then its notes, or why the file is refused.
fn read(file: &str) -> Result<Vec<String>, String> {
    let source = Source::of_bytes(file.as_bytes(), None);
    let all = Redirects::of_file(&source, &READING, "blog/").map_err(|fault| fault.0)?;
    let pairs = all.pairs.iter().map(|pair| format!("{}>{}", pair.old, pair.new));
    Ok(pairs.chain(all.notes()).collect())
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
        let found = Redirects::of_addresses("/elsewhere", &address, "blog/");
        assert_eq!(found.ok().map(|all| all.pairs[0].new.clone()), id, "{address}");
    }
}

#[test]
fn the_lists_of_servers_and_plugins_have_the_same_pairs() {
    for file in [
        "# Moved in May, 2025\n/a.html   /b/   301!\n\n  /c\t/d#top  # for now\r\n",
        "map $uri $new {\n    default \"\";\n    /a.html /b/;\n    \"/c\" '/d' ; # moved\n}\n",
        "<IfModule mod_alias.c>\nRedirect 301 /a.html /b/\nredirect permanent \"/c\" \"/d\"\n</IfModule>\n",
        "Redirect /a.html https://example.com/b/\nRedirectPermanent /c https://example.com/d\n",
        "http://old.example/a.html,https://new.example/b/,308\nhttp://old.example/c, https://new.example/d\n",
        "# moved\n\"/a.html\";\"/b\";\n;;\n/c;/d;;\n",
        "/a.html,/b;\n/c,/d; # moved\n",
        "old,new\n# moved, in May\n/a.html,/b # moved\n/c,/d;\n",
        "source,target,regex,code,hits,title\n/a.html,/b/,0,301,404,\"Two\nlines\"\n/c,/d,0,301,7,\n",
        "id,destination,source,type\n1,https://example.com/b,/a.html,301\n2,https://example.com/d,/c,301\n",
        "Redirect from;Redirect to\n/a.html;/b\n/c;/d",
    ] {
        assert_eq!(read(file).unwrap(), ["blog/a.html>blog/b", "blog/c>blog/d"], "{file:?}");
    }
}

#[test]
fn an_address_can_contain_the_separators_of_other_forms() {
    for (file, pair) in [
        ("/a,b /c;d 301\n", "blog/a,b>blog/c;d"),
        ("/a b,/c d\n", "blog/a b>blog/c d"),
        ("\"/a,b\",/it's\n", "blog/a,b>blog/it's"),
        ("/a%2A /b?from=*\n", "blog/a*>blog/b"),
    ] {
        assert_eq!(read(file).unwrap(), [pair], "{file:?}");
    }
}

#[test]
fn a_redirect_that_does_not_move_one_page_for_good_is_skipped_and_named() {
    for (line, reason) in [
        ("/news/* /posts/:splat 301", "a pattern"),
        ("/news/:year/:slug /posts/:slug", "a pattern"),
        ("~^/news/(.+)$ /posts/$1;", "a pattern"),
        ("/news https://$host/posts;", "a pattern"),
        ("RedirectMatch 301 ^/news /posts", "a pattern"),
        ("RewriteRule ^news$ /posts [R=301,L]", "a pattern"),
        ("/shop /closed 302", "the status"),
        ("/app /index.html 200", "the status"),
        ("/shop,,410", "the status"),
        ("Redirect gone /shop", "the status"),
        ("RedirectTemp /shop /closed", "the status"),
        ("/ /de 301 Language=de", "a condition"),
        ("/shop id=7 /bread 301", "a condition"),
        ("/?p=7 /bread", "the old address has a ? or a #"),
        ("/#/bread /bread", "the old address has a ? or a #"),
        ("/a/index.html https://example.com/a/", "both addresses give the same id"),
    ] {
        let found = read(&format!("/a /b\n{line}\n")).unwrap();
        let note = format!("skipped 1 redirect in line 2: {reason}");
        assert!(found.len() == 2 && found[1].starts_with(&note), "{line}: {found:?}");
    }
    let table =
        "source,target,code,status\n/a,,410.0,active\n/b,/c,301,disabled\n/d,/e,301,active\n";
    let found = read(table).unwrap();
    assert_eq!(found[0], "blog/d>blog/e");
    assert!(found[1].starts_with("skipped 2 redirects in lines 2 and 3: the status"), "{found:?}");
}

#[test]
fn a_refusal_names_each_line_and_its_cause() {
    for (file, cause) in [
        ("# nothing\n", "it has no redirects"),
        (
            "/a\n/b /c\nd /e\n",
            "2 lines can't be read:\n  line 1: it has no new address\n  line 3: \"d\" begins neither",
        ),
        ("/a example.com/b\n", "\"example.com/b\" begins neither with / nor with https://"),
        ("Goes to,Page\n/b,/a\n", "line 1: \"Goes\" begins neither"),
        ("/a /b; /c /d;\n", "its field \"/c\" is no status"),
        ("map $uri $new { /a /b; }\n", "line 1: "),
        ("\"/a /b\n", "a quote that is not closed"),
        ("/a,\"/b\"\"c\"\n", "a quote within a field"),
        ("old,new,code\n/a,/b,302 Found\n", "its field \"302 Found\" is no status"),
        ("/a https://\n", "is no URL"),
        (
            "/a /b\n/code https://example.org/\n",
            "new addresses may belong to different sites:\n  no host in line 1\n  \"example.org\" in line 2\n",
        ),
        (
            "https://example.com/a /b\nhttps://shop.example.com/ /shop\n",
            "the old addresses may belong to different sites",
        ),
    ] {
        let problem = read(file).unwrap_err();
        assert!(problem.contains(cause), "{file:?}: {problem}");
    }
}
