//! How a node serves the web pages. Their behaviour is tested in a browser, in `verify/browser`.

use likewise::Config;
use likewise::config::settings::Settings;

use crate::api::client::{Answer, Served};

/// The `Accept` header that Chromium sends for a page.
const BROWSER: &str = "text/html,application/xhtml+xml,application/xml;q=0.9,image/avif,*/*;q=0.8";

fn ask(served: &Served, path: &str, headers: &[(&str, &str)]) -> Answer {
    served.client().request("GET", path, headers, b"")
}

#[test]
fn only_browsers_are_redirected_from_the_root_to_the_dashboard() {
    let served = Served::start();
    for accept in [BROWSER, "text/html", "application/json;q=0.5, Text/HTML"] {
        let answer = ask(&served, "/", &[("accept", accept)]);
        assert_eq!((answer.status, answer.header("location")), (303, Some("ui/")), "{accept}");
        assert_eq!(answer.header("vary"), Some("accept"));
        assert!(answer.body.is_empty());
    }
    for headers in [&[][..], &[("accept", "*/*")], &[("accept", "application/json")]] {
        let answer = ask(&served, "/", headers);
        assert_eq!((answer.status, answer.text()), (200, "{\"node_name\":\"test-node\"}"));
        assert_eq!(
            answer.header("vary"),
            Some("accept"),
            "a cache must distinguish the two responses"
        );
    }
}

#[test]
fn a_missing_slash_is_redirected() {
    let answer = ask(&Served::start(), "/ui", &[]);
    // A relative URL also works behind a prefix: from /nodes/a/ui to /nodes/a/ui/.
    assert_eq!((answer.status, answer.header("location")), (308, Some("ui/")));
}

#[test]
fn files_are_complete_and_have_a_content_security_policy() {
    let served = Served::start();
    for (path, media, within) in [
        ("/ui/", "text/html; charset=utf-8", "<!doctype html>"),
        ("/ui/index.html", "text/html; charset=utf-8", "<!doctype html>"),
        ("/ui/index.html?any=query", "text/html; charset=utf-8", "<!doctype html>"),
        ("/ui/shared/base.css", "text/css; charset=utf-8", ":root"),
        ("/ui/shared/api.js", "text/javascript; charset=utf-8", "export const base"),
        ("/ui/shared/client.js", "text/javascript; charset=utf-8", "\nclass Connection {"),
        ("/ui/icon.svg", "image/svg+xml", "<svg"),
    ] {
        let answer = ask(&served, path, &[]);
        assert_eq!((answer.status, answer.header("content-type")), (200, Some(media)), "{path}");
        assert!(answer.text().contains(within), "{path}");
        let policy = answer.header("content-security-policy").unwrap();
        assert!(
            policy.starts_with("default-src 'self'; ") && !policy.contains("unsafe"),
            "{policy}"
        );
        for (name, value) in [
            ("cache-control", "no-cache"),
            ("x-content-type-options", "nosniff"),
            ("referrer-policy", "no-referrer"),
        ] {
            assert_eq!(answer.header(name), Some(value), "{path}");
        }
    }
}

#[test]
fn a_cached_file_is_not_sent_again() {
    let served = Served::start();
    let tag_of = |path: &str| {
        let tag = ask(&served, path, &[]).header("etag").unwrap().to_owned();
        assert!(
            tag.starts_with('"') && tag.ends_with('"') && tag.len() == 34,
            "not a strong tag: {tag}"
        );
        tag
    };
    let (page, style) = (tag_of("/ui/"), tag_of("/ui/shared/base.css"));
    assert_eq!(page, tag_of("/ui/index.html"), "the same content has different tags");
    assert_ne!(page, style);
    let cached = ask(&served, "/ui/shared/base.css", &[("if-none-match", &style)]);
    assert_eq!((cached.status, cached.header("etag")), (304, Some(style.as_str())));
    assert!(cached.body.is_empty());
    assert!(cached.header("content-security-policy").is_some());
    let other = ask(&served, "/ui/shared/base.css", &[("if-none-match", &page)]);
    assert_eq!(other.status, 200);
}

#[test]
fn files_are_compressed_for_clients_that_accept_it() {
    let served = Served::start();
    let gzip = ("accept-encoding", "br, gzip");
    for path in ["/like-button.js", "/ui/shared/base.css"] {
        let plain = ask(&served, path, &[("accept-encoding", "gzip;q=0")]);
        let compressed = ask(&served, path, &[gzip]);
        assert_eq!(plain.header("content-encoding"), None);
        assert_eq!(compressed.header("content-encoding"), Some("gzip"));
        assert!(compressed.body.len() < plain.body.len() / 2, "{path}");
        let after_header = &compressed.body[10..];
        assert_eq!(miniz_oxide::inflate::decompress_to_vec(after_header).unwrap(), plain.body);
        for (cached, status) in [(&compressed, 304), (&plain, 200)] {
            assert_eq!(cached.header("vary"), Some("accept-encoding"));
            let condition = ("if-none-match", cached.header("etag").unwrap());
            assert_eq!(ask(&served, path, &[gzip, condition]).status, status, "{path}");
        }
    }
}

#[test]
fn head_returns_the_headers_of_get() {
    let served = Served::start();
    let whole = ask(&served, "/ui/shared/base.css", &[]);
    let head = served.client().request("HEAD", "/ui/shared/base.css", &[], b"");
    assert_eq!(head.status, 200);
    assert!(head.body.is_empty());
    for name in ["content-type", "content-length", "etag", "content-security-policy"] {
        assert_eq!(head.header(name), whole.header(name), "{name}");
    }
}

#[test]
fn a_missing_page_is_a_problem_that_names_the_dashboard() {
    let served = Served::start();
    let in_folders = ["/ui/deep/api.js", "/ui/shared/", "/ui/shared/../index.html"];
    let at_top = ["/ui/nowhere.html", "/ui/INDEX.HTML", "/ui/..%2Fapi.js", "/ui/%2e%2e"];
    for path in at_top.into_iter().chain(in_folders) {
        let detail = served.client().get(path).problem(404, "not-found");
        assert_eq!(detail, format!("there is no page at {path:?}; start at /ui/"));
    }
    let detail = ask(&served, "/ui/%ff", &[]).problem(400, "invalid-id");
    assert!(detail.starts_with("file \"%ff\" is not valid UTF-8"), "{detail}");
    served.client().post("/ui/", "{}").problem(405, "method-not-allowed");
}

#[test]
fn other_origins_may_load_only_the_button() {
    let cors = Settings {
        http: Some("127.0.0.1:0".to_owned()),
        in_memory: Some(true),
        cors_origins: Some(vec!["https://shop.example".to_owned()]),
        ..Settings::default()
    };
    for served in [Served::start(), Served::start_with(Config::new(cors).unwrap())] {
        let from = |path| ask(&served, path, &[("origin", "https://other.example")]);
        let answer = from("/like-button.js");
        assert_eq!(answer.status, 200);
        for (name, value) in [
            ("access-control-allow-origin", "*"),
            ("cross-origin-resource-policy", "cross-origin"),
            ("content-type", "text/javascript; charset=utf-8"),
            ("x-content-type-options", "nosniff"),
            ("cache-control", "public, max-age=300"),
        ] {
            assert_eq!(answer.header(name), Some(value), "{name}");
        }
        assert!(answer.text().contains("customElements"));
        let tag = answer.header("etag").unwrap();
        let headers = [("origin", "https://other.example"), ("if-none-match", tag)];
        let cached = ask(&served, "/like-button.js", &headers);
        assert_eq!((cached.status, cached.header("access-control-allow-origin")), (304, Some("*")));
        for path in ["/ui/", "/ui/shared/api.js", "/ui/button.html", "/v1/posts/p", "/"] {
            assert_eq!(from(path).header("access-control-allow-origin"), None, "{path}");
        }
    }
}

/// The page itself asks for the token.
#[test]
fn pages_need_no_token() {
    let folder = tempfile::tempdir().unwrap();
    let tokens = folder.path().join("tokens");
    std::fs::write(&tokens, crate::api::access::line("admin", &crate::api::access::token("admin")))
        .unwrap();
    let settings = Settings {
        http: Some("127.0.0.1:0".to_owned()),
        in_memory: Some(true),
        tokens_file: Some(tokens),
        ..Settings::default()
    };
    let served = Served::start_with(Config::new(settings).unwrap());
    assert_eq!(ask(&served, "/v1/cluster", &[]).status, 401);
    for path in ["/ui/", "/ui/index.html", "/ui/shared/api.js", "/like-button.js"] {
        assert_eq!(ask(&served, path, &[]).status, 200, "{path}");
    }
}
