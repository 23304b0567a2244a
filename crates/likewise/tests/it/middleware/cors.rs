//! CORS headers and preflight requests.

use likewise::config::settings::Settings;
use likewise_server::http::openapi_json;
use serde_json::Value;

use super::{served, texts};
use crate::api::client::{Answer, Client};

const SHOP: &str = "https://shop.example";

fn with_origins(origins: &[&str]) -> Settings {
    Settings { cors_origins: texts(origins), ..Settings::default() }
}

fn from(client: &mut Client, origin: &str, method: &str, path: &str) -> Answer {
    client.request(method, path, &[("origin", origin)], b"")
}

fn preflight(client: &mut Client, origin: &str, path: &str) -> Answer {
    let headers = [("origin", origin), ("access-control-request-method", "PUT")];
    client.request("OPTIONS", path, &headers, b"")
}

/// The documented routes, with ids instead of parameters, and their methods.
fn routes() -> Vec<(String, Vec<String>)> {
    let document: Value = serde_json::from_str(openapi_json()).unwrap();
    let paths = document["paths"].as_object().unwrap().iter();
    paths
        .map(|(template, item)| {
            let path = template.replace(['{', '}'], "");
            let mut methods: Vec<String> =
                item.as_object().unwrap().keys().map(|method| method.to_uppercase()).collect();
            methods.sort();
            (path, methods)
        })
        .collect()
}

fn sorted(list: &str) -> Vec<String> {
    let mut list: Vec<String> = list.split(',').map(|item| item.trim().to_owned()).collect();
    list.sort();
    list
}

#[test]
fn a_preflight_lists_the_methods_of_its_route() {
    let served = served(with_origins(&[SHOP, "http://localhost:3000"]));
    let mut client = served.client();
    let routes = routes();
    assert!(routes.len() >= 20, "{routes:?}");
    for (path, methods) in routes {
        let answer = preflight(&mut client, SHOP, &path);
        assert_eq!(answer.status, 204, "{path}");
        assert_eq!(answer.header("access-control-allow-origin"), Some(SHOP));
        assert_eq!(sorted(answer.header("access-control-allow-methods").unwrap()), methods);
        let sent = sorted(answer.header("access-control-allow-headers").unwrap());
        for header in ["authorization", "content-type"] {
            assert!(sent.contains(&header.to_owned()), "{sent:?}");
        }
        assert_eq!(answer.header("access-control-max-age"), Some("600"));
        assert_eq!(answer.header("vary"), Some("origin"));
        assert_eq!(answer.header("likewise-node"), Some("test-node"));
        // The router must allow the same methods.
        let refused = from(&mut client, SHOP, "PATCH", &path);
        let mut allow = sorted(refused.header("allow").unwrap());
        allow.retain(|method| method != "HEAD");
        assert_eq!(allow, methods, "{path}");
    }
    let answer = preflight(&mut client, "https://other.example", "/v1/posts/p/likes/u");
    assert_eq!(answer.status, 204);
    for header in ["origin", "methods", "headers"] {
        assert_eq!(answer.header(&format!("access-control-allow-{header}")), None);
    }
}

/// For example, a proxy has decoded the `%2F` in an id. The 404 says so, and the page must get to see it.
#[test]
fn a_preflight_lets_a_request_for_an_unknown_path_through() {
    let served = served(with_origins(&[SHOP]));
    let answer = preflight(&mut served.client(), SHOP, "/v1/posts/blog/p/likes/u");
    assert_eq!(answer.status, 204);
    assert!(answer.header("access-control-allow-methods").unwrap().contains("PUT"));
}

#[test]
fn only_pages_of_listed_origins_can_read_responses() {
    let served = served(with_origins(&[SHOP, "http://localhost:3000"]));
    let mut client = served.client();
    let long = format!("/v1/posts/p?kind={}", "k".repeat(9_000));
    for (method, path, status) in [
        ("PUT", "/v1/posts/p/likes/u", 200),
        ("GET", "/livez", 200),
        ("GET", "/v1/posts/p?kind=%09", 400),
        ("GET", "/nowhere", 404),
        ("OPTIONS", "/v1/posts/p", 405),
        // The outermost middleware rejects this request.
        ("GET", &long, 414),
    ] {
        let answer = from(&mut client, SHOP, method, path);
        assert_eq!(answer.status, status, "{path}");
        assert_eq!(answer.header("access-control-allow-origin"), Some(SHOP), "{path}");
        let read = sorted(answer.header("access-control-expose-headers").unwrap());
        for header in [
            "etag",
            "likewise-alone",
            "likewise-stale",
            "likewise-node",
            "ratelimit",
            "ratelimit-policy",
            "retry-after",
        ] {
            assert!(read.contains(&header.to_owned()), "{read:?}");
        }
        for (headers, name) in [
            (&[("origin", "https://other.example")][..], "other"),
            (&[("origin", "https://shop.example.evil")], "longer"),
            (&[("origin", "http://shop.example")], "less safe"),
            (&[("origin", "null")], "null"),
            (&[], "none"),
        ] {
            let answer = client.request(method, path, headers, b"");
            assert_eq!(answer.status, status, "{name}");
            assert_eq!(answer.header("access-control-allow-origin"), None, "{name}");
            assert_eq!(answer.header("vary"), Some("origin"), "{name}");
        }
    }
}

#[test]
fn a_star_allows_every_origin() {
    let served = served(with_origins(&["*"]));
    let mut client = served.client();
    let answer = from(&mut client, "https://other.example", "GET", "/nowhere");
    assert_eq!(answer.header("access-control-allow-origin"), Some("*"));
    assert_eq!(answer.header("vary"), None);
    let answer = preflight(&mut client, "https://other.example", "/v1/posts/p/likes/u");
    assert_eq!(answer.header("access-control-allow-origin"), Some("*"));
    assert!(answer.header("access-control-allow-methods").is_some());
}

#[test]
fn there_are_no_cors_headers_by_default() {
    let served = served(Settings::default());
    let mut client = served.client();
    let answers = [
        from(&mut client, SHOP, "GET", "/livez"),
        from(&mut client, SHOP, "GET", "/nowhere"),
        preflight(&mut client, SHOP, "/v1/posts/p/likes/u"),
    ];
    assert_eq!(answers.each_ref().map(|answer| answer.status), [200, 404, 405]);
    for answer in answers {
        for header in ["vary", "ratelimit", "ratelimit-policy", "x-request-id"] {
            assert_eq!(answer.header(header), None);
        }
        assert_eq!(answer.header("access-control-allow-origin"), None);
    }
}

#[test]
fn an_open_node_refuses_every_change_that_a_page_can_send_without_a_preflight() {
    let served = served(with_origins(&[SHOP]));
    let media_types = [
        None,
        Some(""),
        Some("text/plain"),
        Some("text/plain; a=application/json"),
        Some("text/plain, application/json"),
        Some("text/ping"),
        Some("application/x-www-form-urlencoded"),
        Some("multipart/form-data; boundary=application/json"),
        Some("application/csp-report"),
        Some("application/reports+json"),
    ];
    for (path, methods) in routes() {
        if path == "/v1/query" || !methods.iter().any(|method| method == "POST") {
            continue;
        }
        for origin in ["https://other.example", "null"] {
            for media_type in media_types {
                let mut headers = vec![("origin", origin)];
                headers.extend(media_type.map(|name| ("content-type", name)));
                let answer = served.client().request("POST", &path, &headers, b"");
                assert!(answer.problem(403, "forbidden").contains("--cors-origins"));
            }
        }
    }
    let mut client = served.client();
    let other = ("origin", "https://other.example");
    let query = client.request("POST", "/v1/query", &[other], br#"{"posts":["post"]}"#);
    assert_eq!(query.json()["posts"][0]["likes"], 0);
    assert_eq!(client.get("/readyz").status, 200);
}

#[test]
fn no_preflight_lets_a_page_of_another_origin_through() {
    for settings in [Settings::default(), with_origins(&[SHOP])] {
        let served = served(settings);
        for (path, _) in routes() {
            for origin in ["https://other.example", "null"] {
                let answer = preflight(&mut served.client(), origin, &path);
                for name in ["origin", "methods", "headers"] {
                    let header = answer.header(&format!("access-control-allow-{name}"));
                    assert_eq!(header, None, "{path}");
                }
            }
        }
    }
}

#[test]
fn an_open_node_takes_the_changes_that_need_a_preflight_from_any_origin() {
    let served = served(Settings::default());
    let mut client = served.client();
    for method in ["PUT", "DELETE"] {
        assert_eq!(from(&mut client, SHOP, method, "/v1/posts/p/likes/ann").status, 200);
    }
    let mut post = |path, media_type, body: &[u8]| {
        client.request("POST", path, &[("origin", SHOP), ("content-type", media_type)], body)
    };
    for media_type in [
        "application/json",
        "Application/JSON ; charset=utf-8",
        "application/x-ndjson",
        "application/ndjson",
        "application/jsonl",
    ] {
        let answer = post("/v1/likes", media_type, br#"{"post":"p","user":"bob"}"#);
        assert_eq!(answer.json()["accepted"], 1, "{media_type}");
    }
    let backup = served.client().get("/v1/backup").body;
    assert_eq!(post("/v1/restore", "application/vnd.likewise.backup", &backup).status, 200);
}

#[test]
fn an_open_node_takes_changes_from_its_own_pages_and_through_a_proxy() {
    let served = served(Settings { open: Some(true), ..with_origins(&[SHOP]) });
    let own = format!("http://{}", served.address);
    let other = ("origin", "https://other.example");
    for headers in [
        &[("origin", SHOP)][..],
        &[("origin", &own)],
        &[other, ("sec-fetch-site", "same-origin")],
        &[other, ("x-forwarded-for", "203.0.113.7")],
        &[other, ("forwarded", "for=203.0.113.7")],
    ] {
        let mut request = ureq::post(format!("{own}/v1/likes")).content_type("text/plain");
        for &(name, value) in headers {
            request = request.header(name, value);
        }
        assert!(request.send(r#"{"post":"p","user":"ann"}"#).is_ok(), "{headers:?}");
    }
    let mut bare_nginx = served.client();
    bare_nginx.send(
        b"POST /v1/likes HTTP/1.0\r\nHost: localhost\r\nContent-Length: 0\r\nOrigin: http://intranet\r\n\r\n",
    );
    assert_eq!(bare_nginx.answer("POST").status, 200);
}
