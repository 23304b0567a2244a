//! What the HTML of a page says about its id and its moves.

use url::Url;

use crate::merge::page::Page;

fn read(html: &str) -> Page {
    Page::read(html.as_bytes(), &Url::parse("https://example.com/posts/here/?from=feed").unwrap())
}

#[test]
fn the_first_canonical_link_of_the_document_gives_the_path() {
    for (html, path) in [
        ("", "posts/here"),
        ("<LINK HREF=/a/ REL='alternate Canonical'><link rel=canonical href=/b>", "a"),
        ("<link rel=canonical href='https://other.example/caf%C3%A9/index.html?x=1'>", "café"),
        ("<link rel=canonical href=../b>", "posts/b"),
        ("<link rel=canonical href=b><base href=/base/>", "base/b"),
        ("<link rel=canonical href='/?p=1&amp;q=%C3%A9#top'>", "?p=1&q=é"),
        ("<link rel=canonical href=/post.php?id=3>", "post.php?id=3"),
        ("<base href=/?p=1><link rel=canonical href=#a?b>", ""),
        ("<link rel=canonical href=''><link rel=canonical href=/b>", "posts/here"),
        ("<link rel=canonical href=https://>", "posts/here"),
        ("<!-- <link rel=canonical href=/b> -->", "posts/here"),
        ("<script>'<link rel=canonical href=/b>'</script>", "posts/here"),
        ("<template><link rel=canonical href=/b></template><link rel=canonical href=/c>", "c"),
    ] {
        assert_eq!(read(html).path, path, "{html}");
    }
}

#[test]
fn each_element_has_the_id_that_its_attributes_give() {
    let page = read(
        "<like-button page=blog/></like-button><like-reactions page=a/ href=../b></like-reactions>\
         <like-button page=blog/ post=7></like-button><like-button page=blog/ href=''></like-button>",
    );
    assert_eq!(page.ids, ["blog/posts/here", "a/posts/b", "7"]);
}

#[test]
fn a_refresh_is_read_in_all_its_spellings() {
    let meta = |content: &str| format!("<meta http-equiv=Refresh content=\"{content}\">");
    for (content, expected) in [
        ("0; url=/new", Some(true)),
        ("0;URL = '/new' ", Some(true)),
        (" 0.0, ../../new", Some(true)),
        ("2;url=https://example.com/new", Some(false)),
        ("300", None),
        ("0;", None),
    ] {
        let refresh = read(&meta(content)).refresh;
        assert!(refresh.iter().all(|refresh| refresh.url.path() == "/new"), "{content}");
        assert_eq!(refresh.map(|refresh| refresh.is_instant), expected, "{content}");
    }
    assert_eq!(read(&format!("<noscript>{}</noscript>", meta("0; url=/plain"))).refresh, None);
}
