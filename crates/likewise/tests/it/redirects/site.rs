//! `likewise merge --site` against sites on loopback that move, retire and refuse pages.

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use likewise_harness::command::{Ended, output, run, run_with_input};
use likewise_harness::node::Node;
use serde_json::Value;

/// A status with any headers, and a body.
type Answer = (String, String);

fn status(code: u16) -> Answer {
    (format!("{code} Status"), String::new())
}

fn redirect(target: &str) -> Answer {
    (format!("301 Moved\r\nlocation: {target}"), String::new())
}

fn html(text: &str) -> Answer {
    ("200 OK".to_owned(), text.to_owned())
}

/// A page with a canonical link, and a title of its own.
fn page(link: &str) -> Answer {
    html(&format!(r#"<title>{}</title><link rel="canonical" href="{link}">"#, link.to_uppercase()))
}

/// What site generators leave at the old address of a page.
fn alias(seconds: u32, target: &str) -> Answer {
    html(&format!(
        r#"<link rel="canonical" href="{target}"><meta http-equiv="refresh" content="{seconds}; url={target}">"#
    ))
}

/// Starts a site that answers each path, and returns its address.
fn serve(mut answer: impl FnMut(&str) -> Answer + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let lines = BufReader::new(&stream).lines().map_while(Result::ok);
            let head = Vec::from_iter(lines.take_while(|line| !line.is_empty()));
            let (status, body) = answer(head[0].split(' ').nth(1).unwrap());
            let headers = format!("content-length: {}\r\nconnection: close", body.len());
            write!(stream, "HTTP/1.1 {status}\r\n{headers}\r\n\r\n{body}").unwrap();
        }
    });
    url
}

/// Gives each path a like on a day of March, by a user who is named after the path and the day.
fn like(node: &Node, paths: &[&str], day: u32) {
    let rows = paths.iter().map(|path| format!("blog/{path},{path}@{day},2024-03-{day:02}\n"));
    let table = format!("post,user,at\n{}", String::from_iter(rows));
    assert_eq!(run_with_input(&node.url, &["import", "-"], &table).code, Some(0));
}

/// Runs the command. Also returns `OLD>NEW` for each like that is no longer at its first path.
fn merge(node: &Node, site: &str) -> (Ended, Vec<String>) {
    let ended = run(&node.url, &["merge", "post", "--page", "blog/", "--site", site]);
    let mut moves = Vec::new();
    for line in output(&node.url, &["export", "-"]).lines() {
        let like: Value = serde_json::from_str(line).unwrap();
        let (old, _) = like["user"].as_str().unwrap().split_once('@').unwrap();
        let new = like["post"].as_str().unwrap().strip_prefix("blog/").unwrap();
        if like["liked"] == true && old != new {
            moves.push(format!("{old}>{new}"));
        }
    }
    moves.sort();
    (ended, moves)
}

/// Checks which of these paths move, and which the command names as skipped.
#[track_caller]
fn check(site: &str, paths: &[&str], expected: &[&str], skipped: &[&str]) {
    let node = Node::in_memory();
    like(&node, &[paths, skipped].concat(), 1);
    let (ended, moves) = merge(&node, site);
    assert!(ended.code == Some(0) && moves == expected, "{moves:?} {ended:?}");
    let named = ended.stderr.lines().filter_map(|line| line.strip_prefix("skipped /"));
    let mut named = Vec::from_iter(named.map(|line| line.split_once(':').unwrap().0));
    named.sort_unstable();
    assert_eq!(named, skipped, "{ended:?}");
}

#[test]
fn likes_go_to_the_id_that_the_button_of_the_final_page_uses() {
    let site = serve(|path| match path {
        "/bread.html" => redirect("/bread"),
        "/bread" => page("/bread.html"),
        "/old/soup" => redirect("/soup?from=old"),
        "/soup?from=old" => page("https://example.com/posts/soup/"),
        "/tea" => redirect("/post.php?id=3"),
        "/post.php?id=3" => html(
            r#"<link rel="canonical" href="/post.php?id=3"><like-button page="blog/"></like-button>"#,
        ),
        "/gone" => redirect("/404.html"),
        "/404.html" => html("<title>Not found</title>"),
        "/pie.html" => page("/pie"),
        "/pinned" => redirect("/new/pinned"),
        "/new/pinned" => html(r#"<like-button page="blog/" href="/pinned"></like-button>"#),
        "/other" => redirect("/new/other"),
        "/new/other" => html(r#"<like-button page="news/"></like-button>"#),
        _ => status(404),
    });
    let paths = ["bread.html", "old/soup", "tea", "pie.html", "pinned"];
    let moves = ["old/soup>posts/soup", "pie.html>pie", "tea>post.php?id=3"];
    check(&site, &paths, &moves, &["gone", "other"]);
}

#[test]
fn an_instant_refresh_moves_a_page_and_a_delayed_one_does_not() {
    let site = serve(|path| match path {
        "/hugo" => redirect("/hugo/"),
        "/hugo/" | "/hugo/index.html" => alias(0, "/between/"),
        "/between/" => alias(0, "/posts/one/"),
        "/header" => ("200 OK\r\nrefresh: 0;url=/posts/two/".to_owned(), String::new()),
        "/sale" => alias(2, "/posts/sale/"),
        "/circle" => alias(0, "/round"),
        "/round" => alias(0, "/circle"),
        "/broken" => alias(0, "/none"),
        "/home" => alias(0, "/"),
        _ if path.starts_with("/posts/") && path.ends_with('/') => page(path),
        _ => status(404),
    });
    let moves = ["header>posts/two", "hugo>posts/one"];
    check(&site, &["hugo", "header"], &moves, &["broken", "circle", "home", "sale"]);
}

#[test]
fn a_missing_page_with_the_status_200_neither_gets_likes_nor_hides_a_move() {
    let missing_pages: [fn(&str) -> Answer; 5] = [
        |_| html("<title>Not found</title>"),
        |_| page("/404.html"),
        |_| page("/"),
        |_| alias(0, "/sorry"),
        |path| html(&format!("<title>No {path} here</title><link rel=canonical href={path}>")),
    ];
    for missing in missing_pages {
        let site = serve(move |path| match path {
            "/old/bread" => redirect("/new/bread"),
            "/old/typo" => redirect("/new/typo"),
            "/" | "/new/bread" | "/sorry" => page(path),
            _ => missing(path.trim_end_matches("/index.html").trim_end_matches('/')),
        });
        check(&site, &["old/bread"], &["old/bread>new/bread"], &["gone", "old/typo"]);
    }
}

#[test]
fn a_page_that_was_retired_into_another_keeps_its_likes() {
    let site = serve(|path| match path {
        "/posts/a" => redirect("/posts/"),
        "/b" | "/c" => redirect("/archive"),
        "/d" | "/2024/bread" | "/bread.html" => redirect("/bread"),
        "/e" => redirect("/soup"),
        "/f" => page("/"),
        "/" | "/posts/" | "/archive" | "/bread" | "/soup" => page(path),
        _ => status(404),
    });
    let paths = ["2024/bread", "bread.html", "bread", "soup"];
    let moves = ["2024/bread>bread", "bread.html>bread"];
    check(&site, &paths, &moves, &["b", "c", "d", "e", "f", "posts/a"]);
}

#[test]
fn a_renamed_page_takes_its_likes_along_and_later_its_late_likes() {
    let site = serve(|path| match path {
        "/1" => redirect("/bread"),
        "/bread" => page(path),
        _ => status(404),
    });
    let node = Node::in_memory();
    like(&node, &["1"], 1);
    like(&node, &["bread"], 2);
    assert_eq!(merge(&node, &site).1, ["1>bread"]);
    like(&node, &["1"], 3);
    assert_eq!(merge(&node, &site).1, ["1>bread", "1>bread"]);
}

#[test]
fn a_site_that_refuses_the_command_fails_it_before_any_like_moves() {
    let open = |path: &str| match path {
        "/a/bread" => redirect("/bread"),
        "/" | "/bread" => page(path),
        "/private" => status(403),
        _ => status(404),
    };
    check(&serve(open), &["a/bread"], &["a/bread>bread"], &["private"]);

    let mut sites = vec![
        serve(|_| status(403)),
        serve(|_| html("<title>Checking your browser</title>")),
        serve(|_| ("302 Found\r\nlocation: /login".to_owned(), String::new())),
        serve(move |path| if path == "/" { open(path) } else { status(403) }),
    ];
    for code in [403, 429, 503] {
        let mut is_closed = false;
        sites.push(serve(move |path| {
            is_closed |= path == "/soup";
            if is_closed { status(code) } else { open(path) }
        }));
    }
    let node = Node::in_memory();
    like(&node, &["a/bread", "soup"], 1);
    for site in sites {
        let (ended, moves) = merge(&node, &site);
        let is_refused = ended.code == Some(1) && ended.stderr.contains("does not show its pages");
        assert!(is_refused && moves.is_empty(), "{ended:?}");
    }
}
