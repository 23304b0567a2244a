//! Lists of redirects, and the ids of their addresses.

use serde::Deserialize;

use super::pairs::READING;
use crate::merge::address::Address;
use crate::merge::redirects::Redirects;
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
        let found = Address::parse(&address).map(|found| format!("blog/{}", found.path));
        assert_eq!(found.ok(), id, "{address}");
    }
}

#[test]
fn the_note_about_a_regular_expression_says_that_it_may_overrule_later_lines() {
    for file in [
        "RedirectMatch 301 ^/news/(.*) /posts/$1\nRedirect 301 /news/a /b\n",
        "source,target,regex\n^/news/.*,/posts,1\n/news/a,/b,0\n",
        "source,target,regex\n/news/.+,/posts,1\n/news/a,/b,0\n",
    ] {
        let found = read(file).unwrap();
        assert_eq!(found[0], "blog/news/a>blog/b", "{file:?}");
        assert!(found[1].contains("overrule") && found[1].contains("later lines"), "{found:?}");
    }
}

#[test]
fn the_lists_of_servers_and_plugins_have_the_same_pairs() {
    for file in [
        "# Moved in May, 2025\n/a.html   /b/   301!\n\n  /c\t/d#top  # for now\r\n",
        "map $uri $new {\n    default \"\";\n    /a.html /b/;\n    \"/c\" '/d' ; # moved\n}\n",
        "map_hash_bucket_size 128;\nmap \"${request_uri}\" $new {\n/a.html /b;\n/c /d;\n} # end\n",
        "http://example.com/a.html,https://example.com/b/,308\nhttp://example.com/c, /d\n",
        "/a.html /b;#moved\n/c /d;# moved\n",
        "/a.html,/b;;\n/c,/d,301;;\n",
        "# new,old\n/a.html,/b\n/c,/d\n",
        "# source, destination\n/a.html /b 301\n# from, to\n/c /d\n",
        "# old\tnew\n/a.html /b\n/c /d # x,old,new\n",
        "# old,new\n# see /about\nnew,old\n/b,/a.html\n/d,/c\n",
        "sep=;\nold;new;\n/a.html;/b;\n/c;/d;\n",
        "# moved\n\"/a.html\";\"/b\";\n;;\n/c;/d;;\n",
        "/a.html,/b;\n/c,/d; # moved\n",
        "old,new\n# moved, in May\n/a.html,/b # moved\n/c,/d;\n",
        "source,target,regex,http code,enabled\n/a.html,/b/,0,301.0,true\n/c,/d,,,1\n",
        "destination,source,type,matching,status\n/b,/a.html,301,exact,active\n/d,/c,308,,\n",
        "Redirect from;Redirect to\n/a.html;/b\n/c;/d",
    ] {
        assert_eq!(read(file).unwrap(), ["blog/a.html>blog/b", "blog/c>blog/d"], "{file:?}");
    }
}

#[test]
fn a_row_of_addresses_is_never_a_header() {
    assert_eq!(read("/old,/new,301\n").unwrap(), ["blog/old>blog/new"]);
    assert_eq!(read("/new/,/old/\n/a,/b\n").unwrap(), ["blog/new>blog/old", "blog/a>blog/b"]);
    assert_eq!(read("/a,/b\n/from,/to\n").unwrap(), ["blog/a>blog/b", "blog/from>blog/to"]);
}

#[test]
fn the_notes_name_subpages_and_the_columns_that_were_not_read() {
    let apache = "<IfModule mod_alias.c>\nRedirect 301 /a /b/\nredirect permanent \"/c\" \"/d\"\n\
        RedirectPermanent /e /f\n</IfModule>\n";
    let found = read(apache).unwrap();
    assert_eq!(found[..3], ["blog/a>blog/b", "blog/c>blog/d", "blog/e>blog/f"]);
    assert!(found[3].starts_with("Apache also redirects the pages below"), "{found:?}");
    let found = read("source,target,hits,title,note\n/a,/b,404,\"Two\nlines\",\n").unwrap();
    assert_eq!(found, ["blog/a>blog/b", "did not read 2 columns: \"hits\", \"title\""]);
}

#[test]
fn a_row_moves_likes_only_if_its_settings_are_known_to_be_harmless() {
    for (column, harmless, other) in [
        ("http code", "301", "302"),
        ("action_code", "308", "302 Found"),
        ("status", "active", "disabled"),
        ("status", "301 Moved Permanently", "301 later"),
        ("status", "Moved Permanently", "Found"),
        ("Typ", "301", "302"),
        ("Art", "301", "302 Moved Temporarily"),
        ("301/302", "301 - Permanent", "410"),
        ("permanent", "true", "false"),
        ("enabled", "1", ""),
        ("is_inactive", "no", "yes"),
        ("isactive", "1", "0"),
        ("Redirect enabled (yes/no)", "yes", "no"),
        ("unpublished", "0", "1"),
        ("isUnpublished", "", "true"),
        ("deactivated", "no", "yes"),
        ("deactivated_at", "0000-00-00 00:00:00", "2026-03-01 08:15:00"),
        ("sourceregex", "0", "1"),
        ("SEOEnabled", "1", "0"),
        ("regex", "0", "1"),
        ("Format", "plain", "regex"),
        ("matching", "exact", "start"),
        ("source_host", "*", "shop.example"),
        ("Domain", "", "shop.example"),
        ("language", "und", "de"),
        ("lang", "all", "de"),
    ] {
        let found = read(&format!("old,new,{column}\n/a,/b,{harmless}\n/c,/d,{other}\n")).unwrap();
        let note =
            format!("skipped 1 redirect in line 3: the value {other:?} in column {column:?}");
        assert!(found[0] == "blog/a>blog/b" && found[1].starts_with(&note), "{found:?}");
    }
}

#[test]
fn no_row_moves_likes_if_the_name_of_a_flag_may_be_reversed() {
    for column in
        ["not_active", "isNotEnabled", "nonpermanent", "undeleted", "no regex", "plugin_active"]
    {
        let found = read(&format!("old,new,{column}\n/a,/b,0\n/c,/d,1\n")).unwrap();
        let is_named = |note: &String| note.starts_with("skipped") && note.contains(column);
        assert!(found.len() == 2 && found.iter().all(is_named), "{found:?}");
    }
}

#[test]
fn a_placeholder_overrules_later_lines_and_leads_on_from_new_addresses() {
    let line = "/2019/bread.html /recipes/bread 301\n";
    for (first, note) in [
        ("/2019/:slug /news/:slug 301", "also covers"),
        ("/:year/:slug/ /news/:slug", "also covers"),
        ("/:year/* /news/:splat", "also covers"),
        ("/2019/:path* /news/:path*", "also covers"),
        ("/2019/br* /news", "also covers"),
        ("/*.html /:splat", "also covers"),
        ("/2019/:slug.html /recipes/:slug 302", "also covers"),
        ("/recipes/:slug /food/:slug", "redirects the new address"),
    ] {
        let found = read(&format!("{first}\n{line}")).unwrap();
        let note = format!("in line 2: line 1 {note}");
        assert!(found.len() == 2 && found[1].contains(&note), "{first}: {found:?}");
    }
    for file in [
        format!("{line}/2019/:slug /news/:slug\n"),
        format!("/2018/:slug /news/:slug\n{line}"),
        format!("/:slug /news/:slug\n{line}"),
        format!("/2019/:month/:slug /news/:slug\n{line}"),
        format!("/2019/:slug.php /news/:slug\n{line}"),
        format!("/:s/:slug.html /recipes/:slug\n/2019/* /news/:splat\n{line}"),
        format!("/2019/:slug /de/:slug 302 Language=de\n{line}"),
        format!("https://old.example/:year/:slug https://example.com/:slug\n{line}"),
        format!("{line}/recipes/:slug /recipes/:slug/\n"),
        format!("{line}/recipes/:slug /recipes/all\n"),
        format!("{line}/recipes/:slug /recipes\n"),
        format!("{line}/:year/:slug /posts/2020/:slug\n"),
        format!("/*/ /:splat\n{line}"),
        format!("https://old.example/recipes/:slug https://example.com/food/:slug\n{line}"),
        format!("{line}/recipes/:slug /recipe.html 200\n"),
    ] {
        assert_eq!(read(&file).unwrap()[0], "blog/2019/bread.html>blog/recipes/bread", "{file:?}");
    }
}

#[test]
fn the_first_redirect_of_a_page_counts() {
    for first in ["/a /z 302", "Redirect /a/ /z", "/a https://example.org/"] {
        let found = read(&format!("{first}\n/a /y 301\n")).unwrap();
        assert!(found[1].starts_with("skipped 1 redirect in line 2: an earlier"), "{found:?}");
    }
    for file in [
        "/a /y\n/a /z 302\n",
        "/a /a/\n/a/ /y\n",
        "/a?p=1 /z\n/a /y\n",
        "/a /de/z 302 Language=de\n/a /y 301\n",
        "/a,/z,disabled\n/a,/y\n",
        "old,new,status\n/a,/z,disabled\n/a,/y,active\n",
        "old,new,enabled,code\n/a,/z,0,302\n/a,/y,1,301\n",
    ] {
        assert_eq!(read(file).unwrap()[0], "blog/a>blog/y", "{file:?}");
    }
}

#[test]
fn a_row_that_begins_with_a_hash_is_named() {
    let found = read("Title,Old URL,New URL\n#1 tip,/b,/y\n\"#2 tip\",/a,/z\n# the end\n").unwrap();
    assert_eq!(found[0], "blog/a>blog/z");
    assert!(
        found[1].starts_with("skipped 1 redirect in line 2: the row begins with #"),
        "{found:?}"
    );
    assert_eq!(read("#,Old URL,New URL\n1,/a,/z\n").unwrap()[0], "blog/a>blog/z");
}

#[test]
fn a_prefix_overrules_later_lines_and_leads_on_from_new_addresses() {
    for (file, note) in [
        ("Redirect 301 /docs /manual\nRedirect 301 /docs/x /z\n", "in line 2: line 1 also covers"),
        (
            "Redirect /docs/ /manual/\nRedirect 301 /docs/x /manual/x\n",
            "in line 2: line 1 also covers",
        ),
        ("/docs/* /manual/:splat\n/docs/x/y /z\n", "in line 2: line 1 also covers"),
        ("/* /index.html 200\n/a /z\n", "in line 2: line 1 also covers"),
        ("/docs/* /manual/:splat\n/a /docs/x\n", "in line 2: line 1 redirects the new address"),
        ("/a /docs/\n/docs/* /manual/:splat 302\n", "in line 1: line 2 redirects the new address"),
        (
            "Redirect 301 /a /docs/x\nRedirect 301 /docs /manual\n",
            "in line 1: line 2 redirects the new address",
        ),
    ] {
        let found = read(file).unwrap();
        assert!(found.iter().any(|line| line.contains(note)), "{file:?}: {found:?}");
    }
    for file in [
        "/docs/x /manual/x\n/docs/* /other/:splat\n",
        "/docs/* /manual/:splat\n/docs/x /manual/x\n",
        "/doc/* /other/:splat\n/docs/x /manual/x\n",
        "/docs/* /de/:splat 302 Language=de\n/docs/x /manual/x\n",
        "https://old.example/* https://example.com/:splat 301!\n/docs/x /manual/x\n",
        "/docs/x /manual/x\n/* /index.html 200\n",
        "/docs/x /manual/x\n/manual/* /404.html 404\n",
        "/docs/x /manual/x\n/* / 301\n",
    ] {
        assert_eq!(read(file).unwrap()[0], "blog/docs/x>blog/manual/x", "{file:?}");
    }
}

#[test]
fn the_hosts_of_old_addresses_and_of_arguments_are_the_owners() {
    for file in [
        "http://example.com/a,https://www.example.com/b\nhttps://www.example.com/c,/d\n",
        "/a,https://example.com/b\nhttps://www.example.com/c,/d\n",
    ] {
        assert_eq!(read(file).unwrap(), ["blog/a>blog/b", "blog/c>blog/d"], "{file:?}");
    }
    for old in ["/a", "https://old.example/a"] {
        let typed = Redirects::of_addresses(old, "https://example.com/z", "blog/").unwrap();
        assert_eq!(typed.pairs[0].new, "blog/z");
    }
    let found = read("Redirect 301 /a https://www.example.com/z\n").unwrap();
    let remedy = "if \"example.com\" is your site, remove \"https://www.example.com\" from the new addresses";
    assert!(found[0].ends_with(remedy), "{found:?}");
    let problem = read("https://shop.example.com/ /shop\n/a /b\n").unwrap_err();
    assert!(problem.contains("different sites"), "{problem}");
}

#[test]
fn an_address_can_contain_separators_in_quotes_or_as_escapes() {
    for (file, pair) in [
        ("'/a,b' /c%3Bd 301\n", "blog/a,b>blog/c;d"),
        ("\"/a b\"\t\"/c d\"\n", "blog/a b>blog/c d"),
        ("old,new\n\"/a b\",\"/c;\"\n", "blog/a b>blog/c;"),
        ("\"/a,b\",/it's\n", "blog/a,b>blog/it's"),
        ("/a%2A /b#*\n", "blog/a*>blog/b"),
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
        ("Redirect /shop /closed", "without a status"),
        ("/cv https://example.org/about 301", "the new address may be on another site"),
        ("https://example.com/cv //example.org/", "the new address may be on another site"),
        ("/bread /?p=12", "the new address has a ?"),
        ("/bread /#bread", "the new address has a ?"),
        ("/bread /app#/bread", "the new address has a ?"),
        ("/bread /app#!bread", "the new address has a ?"),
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
        ("map $http_referer $new {\n/a /b;\n}\n", "line 1: this map looks at \"$http_referer\""),
        ("map $arg_redirect_uri $new {\n/a /b;\n}\n", "line 1: this map looks at"),
        ("map $host$uri $new {\nexample.com/a /b;\n}\n", "write them as paths"),
        ("map $uri $new {\n/a /b;\n} map $http_referer $x {\n/c /d;\n}\n", "line 3: "),
        ("map $uri $old {\n/a /b;\n}\nmap $uri $new {\n/c /d;\n}\n", "line 4: it begins a further"),
        ("\"/a /b\n", "a quote that is not closed"),
        ("/a,\"/b\"\"c\"\n", "a quote within a field"),
        ("/a,/z 301\n", "\"/z 301\" has a space, a comma or a semicolon"),
        ("/a /z,301\n", "\"/z,301\" has a space, a comma or a semicolon"),
        ("old,new\n/a,/z 302\n", "\"/z 302\" has a space, a comma or a semicolon"),
        ("/a,/z\u{a0}\n", "ends with the invisible character U+00A0"),
        ("old,new\n\"/a\u{200b}\",/z\n", "ends with the invisible character U+200B"),
        ("/my page\t/new page\n", "\"page\" is no address; if it belongs to the address before it"),
        ("/a,/b\nnew,old\n/d,/c\n", "line 2: \"new\" begins neither"),
        ("/a https://\n", "is no URL"),
        (
            "https://example.com/a /b\nhttps://shop.example.com/ /shop\n",
            "the old addresses may belong to different sites",
        ),
    ] {
        let problem = read(file).unwrap_err();
        assert!(problem.contains(cause), "{file:?}: {problem}");
    }
}
