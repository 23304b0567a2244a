//! What a node says when many readers share the limits of one address.

use super::*;

const ONE_ID_A_DAY: [&str; 2] = ["--anonymous", "--anonymous-per-day=1"];

/// Asks for anonymous ids with these values of `X-Forwarded-For`, and returns the last response.
fn last_answer(node: &Node, chains: [&str; 2]) -> Answer {
    let [_, last] =
        chains.map(|chain| Caller::without_token().at(chain).send(node, "POST /v1/visitors"));
    last
}

#[test]
fn a_cdn_before_a_trusted_proxy_is_named() {
    let readers = ["192.0.2.1, 198.51.100.9", "192.0.2.2, 198.51.100.9"];
    let (mut node, _folder) =
        start(&[&ONE_ID_A_DAY[..], &["--trusted-proxies=127.0.0.1"]].concat());
    let refusal = last_answer(&node, readers);
    assert!(refusal.status == 429 && refusal.text().contains("--trusted-proxies"), "{refusal:?}");
    node.wait_for_log("add --trusted-proxies 198.51.100.9");

    let trusted = "--trusted-proxies=127.0.0.1,198.51.100.0/24";
    let (mut node, _folder) = start(&[&ONE_ID_A_DAY[..], &[trusted]].concat());
    assert_eq!(last_answer(&node, readers).status, 200);
    // The proxy has replaced the header of the CDN.
    assert_eq!(last_answer(&node, ["198.51.100.9"; 2]).status, 429);
    let warning = node.wait_for_log("the address 198.51.100.9 has reached a limit");
    assert!(warning.contains("add to X-Forwarded-For"), "{warning}");
}

#[test]
fn a_server_without_a_token_is_told_to_use_one() {
    let (node, _folder) = start(&["--public=counts", "--visitor-work-per-minute=1ms"]);
    let posts = Vec::from_iter((0..1_000).map(|number| format!("post-{number}")));
    let query = format!("POST /v1/query?kind=* {}", json!({ "posts": posts }));
    let answers = (0..10).map(|_| Caller::without_token().send(&node, &query));
    let refusal = answers.into_iter().find(|answer| answer.status != 200).unwrap();
    assert_eq!(refusal.status, 429);
    let detail = refusal.text();
    assert!(detail.contains("needs a token") && detail.contains("--tokens-file"), "{detail}");
    assert!(refusal.header("retry-after").is_some());
    assert_eq!(Caller::admin().send(&node, &query).status, 200);
}
