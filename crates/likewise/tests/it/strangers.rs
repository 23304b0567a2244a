//! No token, no stranger: who reaches a node without access control, and what a node with access control tells strangers.

use std::process::Output;

use likewise::Config;
use likewise::config::settings::Settings;
use likewise_harness::binary;
use likewise_harness::node::{Node, Setup};
use likewise_server::http::endpoints;

use crate::api::access::{line, token};
use crate::api::client::{Answer, Client};

mod reasons;

/// The clients of a node on loopback: a description, the header lines that arrive, and whether the client is on this machine.
const CLIENTS: [(&str, &str, bool); 22] = [
    ("curl", "host: 127.0.0.1:8080", true),
    ("curl with IPv6", "host: [::1]:8080", true),
    ("an SSH tunnel from another port", "host: localhost:9000", true),
    ("a name below localhost", "host: shop.localhost:8080", true),
    ("a container of Docker Desktop", "host: host.docker.internal:8080", true),
    ("Vite's proxy", "host: localhost:5173", true),
    (
        "Vite's proxy with changeOrigin and xfwd",
        "host: 127.0.0.1:8080\r\nx-forwarded-for: ::1\r\nx-forwarded-port: 5173\r\nx-forwarded-proto: http\r\n\
         x-forwarded-host: localhost:5173",
        true,
    ),
    (
        "two local proxies",
        "host: localhost\r\nx-forwarded-for: ::ffff:127.0.0.1, 127.0.0.1\r\nvia: 1.1 Caddy",
        true,
    ),
    (
        "a local proxy of RFC 7239",
        "host: localhost\r\nx-forwarded-for: ::1\r\nforwarded: for=\"[::1]:4711\";proto=http",
        true,
    ),
    ("a page whose name leads to 127.0.0.1", "host: other.example:8080", false),
    ("a name that only begins like ours", "host: localhost.other.example", false),
    ("a page that calls all addresses", "host: 0.0.0.0:8080", false),
    (
        "Vite's proxy for a phone",
        "host: 127.0.0.1:8080\r\nx-forwarded-for: ::ffff:192.168.1.7",
        false,
    ),
    (
        "Vite's proxy for another name",
        "host: 127.0.0.1\r\nx-forwarded-for: ::1\r\nx-forwarded-host: other.example",
        false,
    ),
    ("Caddy on a domain", "host: likes.example\r\nx-forwarded-for: 192.0.2.7", false),
    (
        "a proxy that appends to a forged list",
        "host: localhost\r\nx-forwarded-for: 127.0.0.1, 192.0.2.7",
        false,
    ),
    (
        "a proxy that adds a second list",
        "host: localhost\r\nx-forwarded-for: 127.0.0.1\r\nx-forwarded-for: 192.0.2.7",
        false,
    ),
    (
        "a proxy that passes a forged list",
        "host: localhost\r\nx-forwarded-for: 127.0.0.1\r\nx-real-ip: 192.0.2.7",
        false,
    ),
    (
        "the same with RFC 7239",
        "host: localhost\r\nx-forwarded-for: 127.0.0.1\r\nforwarded: for=192.0.2.7",
        false,
    ),
    ("a proxy that hides its client", "host: localhost\r\nx-forwarded-for: unknown", false),
    ("a proxy that names no client", "host: localhost\r\nx-forwarded-proto: https", false),
    ("a proxy that names only itself", "host: localhost\r\nvia: 1.1 proxy", false),
];

/// The header lines of a reader behind a proxy.
const STRANGER: &str = "host: likes.example\r\nx-forwarded-for: 192.0.2.7";

/// Sends a request with exactly these header lines to the port with this URL.
fn ask(url: &str, method: &str, path: &str, lines: &str) -> Answer {
    let mut client = Client::connect(url.trim_start_matches("http://").parse().unwrap());
    client.send(format!("{method} {path} HTTP/1.1\r\n{lines}\r\n\r\n").as_bytes());
    client.answer(method)
}

fn with_token(lines: &str, token: &str) -> String {
    format!("{lines}\r\nauthorization: Bearer {token}")
}

fn in_memory(flags: &[&str]) -> Node {
    Setup::single("unused".as_ref()).with(&["--in-memory"]).with(flags).start()
}

/// The line of the test token that can read.
fn reader() -> String {
    line("read", &token("read"))
}

#[test]
fn only_clients_on_this_machine_reach_a_node_without_access_control() {
    let plain = in_memory(&["--monitoring", "127.0.0.1:0"]);
    let insecure = in_memory(&["--insecure", "--trusted-proxies", "127.0.0.1"]);
    let open = in_memory(&["--open"]);
    for (client, lines, is_local) in CLIENTS {
        let expected = if is_local { 200 } else { 403 };
        for (method, path) in
            [("PUT", "/v1/posts/p/likes/ann"), ("GET", "/v1/export"), ("GET", "/metrics")]
        {
            let statuses =
                [&plain, &insecure, &open].map(|node| ask(&node.url, method, path, lines).status);
            assert_eq!(statuses, [expected, expected, 200], "{client}: {method} {path}");
        }
        for probe in ["/livez", "/readyz", "/readyz/reads"] {
            assert_eq!(ask(&plain.url, "GET", probe, lines).status, 200, "{client}: {probe}");
        }
        let monitoring = plain.monitoring.as_ref().unwrap();
        assert_eq!(ask(monitoring, "GET", "/metrics", lines).status, 200, "{client}");
    }
}

#[test]
fn a_bare_nginx_publishes_only_the_probes_whatever_headers_it_passes_on() {
    let nodes = [&[][..], &["--tokens", &reader()], &["--open"]].map(in_memory);
    for lines in ["host: 127.0.0.1:8080", "host: 127.0.0.1:8080\r\nx-forwarded-for: 127.0.0.1"] {
        for (path, expected) in
            [("/v1/total", [403, 401, 200]), ("/metrics", [403, 401, 200]), ("/readyz", [200; 3])]
        {
            let statuses = nodes.each_ref().map(|node| {
                let address = node.url.trim_start_matches("http://");
                let mut client = Client::connect(address.parse().unwrap());
                client.send(format!("GET {path} HTTP/1.0\r\n{lines}\r\n\r\n").as_bytes());
                client.answer("GET").status
            });
            assert_eq!(statuses, expected, "{path}: {lines}");
        }
    }
}

#[test]
fn a_stranger_gets_no_route_but_the_probes_and_is_told_both_remedies() {
    let node = Node::in_memory();
    for endpoint in endpoints() {
        let path = endpoint.template.replace(['{', '}'], "");
        if path == "/livez" || path.starts_with("/readyz") {
            continue;
        }
        let answer = ask(&node.url, endpoint.method.as_str(), &path, STRANGER);
        assert_eq!(answer.status, 403, "{path}");
        for part in ["likes.example", "--tokens-file", "--open"] {
            assert!(answer.text().contains(part), "{path}: {}", answer.text());
        }
    }
}

#[test]
fn open_never_turns_access_control_off_and_strangers_need_a_token_for_the_metrics() {
    let node = in_memory(&["--tokens", &reader(), "--open", "--monitoring", "127.0.0.1:0"]);
    for (client, lines, is_local) in CLIENTS {
        assert_eq!(ask(&node.url, "GET", "/v1/export", lines).status, 401, "{client}");
        let expected = if is_local { 200 } else { 401 };
        assert_eq!(ask(&node.url, "GET", "/metrics", lines).status, expected, "{client}");
        let monitoring = node.monitoring.as_ref().unwrap();
        assert_eq!(ask(monitoring, "GET", "/metrics", lines).status, 200, "{client}");
        let lines = with_token(lines, &token("read"));
        for path in ["/v1/export", "/metrics"] {
            assert_eq!(ask(&node.url, "GET", path, &lines).status, 200, "{client}: {path}");
        }
    }
}

#[test]
fn a_port_beyond_loopback_needs_access_control_or_open() {
    let tokens = format!("tokens = '{}'", reader().trim());
    for port in ["http", "redis"] {
        for (address, more, starts) in [
            ("127.0.0.1:1", "", true),
            ("localhost:1", "", true),
            ("[::1]:1", "", true),
            ("[::ffff:127.0.0.1]:1", "", true),
            ("0.0.0.0:1", "", false),
            ("[::]:1", "", false),
            ("10.0.0.1:1", "", false),
            ("0.0.0.0:1", "insecure = true", false),
            ("0.0.0.0:1", "open = false", false),
            ("0.0.0.0:1", "open = true", true),
            ("0.0.0.0:1", "tokens-file = 'tokens'", true),
            ("0.0.0.0:1", &tokens, true),
            ("0.0.0.0:1", "jwks-file = 'keys'", true),
            ("0.0.0.0:1", "public = 'counts'", true),
            ("0.0.0.0:1", "anonymous = true", true),
        ] {
            let text = format!("{port} = '{address}'\n{more}");
            let config = Config::new(Settings::parse("FILE".as_ref(), &text).unwrap());
            assert_eq!(config.is_ok(), starts, "{text}");
            if let Err(error) = config {
                let error = error.to_string();
                assert!(error.starts_with(&format!("{port} is \"{address}\"")), "{error}");
                assert!(error.contains("--tokens-file") && error.contains("--open"), "{error}");
            }
        }
    }
    let monitoring = Settings { monitoring: Some("0.0.0.0:1".to_owned()), ..Settings::default() };
    assert!(Config::new(monitoring).is_ok());
}

/// Runs `likewise serve` with only these variables, for a start that must fail.
fn refused_start(variables: &[(&str, &str)]) -> String {
    let mut serve = binary::command();
    serve.arg("serve").env("LIKEWISE_IN_MEMORY", "true").envs(variables.iter().copied());
    let Output { status, stderr, .. } = serve.output().unwrap();
    assert_eq!(status.code(), Some(2));
    String::from_utf8(stderr).unwrap()
}

#[test]
fn a_host_with_only_variables_gets_a_protected_node_or_an_error() {
    let error = refused_start(&[("LIKEWISE_HTTP", "0.0.0.0:0")]);
    assert!(error.contains("LIKEWISE_TOKENS") && error.contains("LIKEWISE_OPEN"), "{error}");

    let lines = [reader(), line("like", &token("like"))].concat();
    for (value, cause) in [
        (token("read"), "line 1 must start with read"),
        (lines.replace('\n', " "), "put each on a line of its own"),
    ] {
        let error = refused_start(&[("LIKEWISE_TOKENS", &value), ("LIKEWISE_LOG", "debug")]);
        assert!(error.contains("LIKEWISE_TOKENS") && error.contains(cause), "{error}");
        assert!(!error.contains(&token("read")), "{error}");
    }
    let error = refused_start(&[("LIKEWISE_TOKENS", &lines), ("LIKEWISE_TOKENS_FILE", "tokens")]);
    assert!(error.contains("set either"), "{error}");

    let start = |variable: &str| {
        Setup::single("unused".as_ref()).with(&["--in-memory"]).under(&["env", variable]).start()
    };
    let like =
        |node: &Node, lines: &str| ask(&node.url, "PUT", "/v1/posts/p/likes/ann", lines).status;
    let protected = start(&format!("LIKEWISE_TOKENS={}", lines.replace('\n', "\r\n")));
    assert_eq!(like(&protected, STRANGER), 401);
    assert_eq!(like(&protected, &with_token(STRANGER, &token("read"))), 403);
    assert_eq!(like(&protected, &with_token(STRANGER, &token("like"))), 200);
    assert_eq!(like(&start("LIKEWISE_OPEN=true"), STRANGER), 200);
}
