//! A node that fetches the keys of JWTs from an identity provider.

use likewise_harness::jwt::{JWKS, WEAK_RSA, golden, now, signed};
use likewise_harness::node::{Node, Setup};
use serde_json::json;
use tempfile::{TempDir, tempdir};

use super::mock_provider::MockProvider;
use super::{redis, request, wait_until, written};

const LIKE: &str = "/v1/posts/p/likes/ann";

/// A node that ignores the proxies of this machine.
fn setup(folder: &TempDir, url: &str) -> Setup {
    Setup::single(&folder.path().join("data"))
        .with(&["--in-memory", "--jwks-url", url, "--jwt-audience", "likewise"])
        .under(&["env", "-i"])
}

fn like(node: &Node) -> u16 {
    request(node, "PUT", LIKE, &golden("ES256")).status
}

/// Retries as a client does, and returns the first status other than 503.
fn like_with_retries(node: &Node) -> u16 {
    let status = std::cell::Cell::new(0);
    wait_until("the keys are available", || {
        status.set(like(node));
        status.get() != 503
    });
    status.get()
}

#[test]
fn clients_are_told_to_retry_until_the_provider_answers() {
    let (folder, provider) = (tempdir().unwrap(), MockProvider::http());
    let mut node = setup(&folder, &provider.url).with(&["--redis", "127.0.0.1:0"]).start();
    let jwt = golden("ES256");
    let answer = request(&node, "PUT", LIKE, &jwt);
    assert_eq!(answer.status, 503);
    assert!(answer.text().contains("/problems/keys-unavailable"), "{}", answer.text());
    assert!(answer.header("retry-after").is_some());
    assert_eq!(answer.header("www-authenticate"), None);
    let [reply] = redis(&node, [&format!("AUTH {jwt}")]);
    assert!(reply.starts_with("-TRYAGAIN "), "{reply}");
    assert_eq!(request(&node, "PUT", LIKE, "not.a.jwt").status, 401);
    let metrics = request(&node, "GET", "/metrics", "");
    assert!(metrics.text().contains("denied_total{reason=\"keys-unavailable\"} 2\n"));

    provider.publish(JWKS);
    assert_eq!(like_with_retries(&node), 200);
    provider.fail();
    node.reload();
    node.wait_for_log("keeping the previous version");
    assert_eq!(like(&node), 200);
}

#[test]
fn a_withdrawn_key_stops_working_even_if_no_usable_key_is_left() {
    for keys in [r#"{"keys":[]}"#, WEAK_RSA] {
        let (folder, provider) = (tempdir().unwrap(), MockProvider::http());
        provider.publish(JWKS);
        let mut node = setup(&folder, &provider.url).start();
        assert_eq!(like_with_retries(&node), 200);
        provider.publish(keys);
        node.reload();
        node.wait_for_log("has no key for");
        assert_eq!(like_with_retries(&node), 401);
    }
}

#[test]
fn a_private_authority_is_trusted_only_if_it_is_configured() {
    let folder = tempdir().unwrap();
    let (provider, authority) = MockProvider::https();
    provider.publish(JWKS);
    let mut node = setup(&folder, &provider.url).start();
    assert!(node.wait_for_log("invalid peer certificate").contains("--jwks-ca-file"));

    let (file, argument) = written(folder.path(), "ca.crt", "no certificate");
    let mut node = setup(&folder, &provider.url).with(&["--jwks-ca-file", &argument]).node();
    let error = node.try_start().unwrap_err();
    assert!(error.contains("has no valid certificate"), "{error}");

    std::fs::write(&file, MockProvider::https().1).unwrap();
    node.try_start().unwrap();
    assert_eq!(like(&node), 503);
    std::fs::write(&file, authority).unwrap();
    assert_eq!(like_with_retries(&node), 200);
}

#[test]
fn a_redirect_is_followed_to_https_but_not_to_http() {
    let folder = tempdir().unwrap();
    let (provider, authority) = MockProvider::https();
    let (secure, other_authority) = MockProvider::https();
    let plain = MockProvider::http();
    secure.publish(JWKS);
    plain.publish(JWKS);
    provider.redirect(&format!("{}/?key=hunter2", plain.url));
    let (_, file) = written(folder.path(), "ca.crt", &(authority + &other_authority));
    let mut node = setup(&folder, &provider.url).with(&["--jwks-ca-file", &file]).start();
    assert!(!node.wait_for_log("refused a redirect from https to http").contains("hunter2"));
    assert_eq!(plain.received(), "");
    provider.redirect(&secure.url);
    assert_eq!(like_with_retries(&node), 200);
}

#[test]
fn secrets_in_the_url_reach_the_provider_but_not_the_log() {
    let (folder, provider) = (tempdir().unwrap(), MockProvider::http());
    let url = provider.url.replace("://", "://ann:hunter2@") + "/hunter2?key=hunter2";
    let mut node = setup(&folder, &url).with(&["--log", "trace"]).start();
    assert!(node.wait_for_log("can't read the JWKS").contains(&provider.url));
    assert_eq!(node.find_log(|line| line.contains("hunter2")), None);
    let received = provider.received();
    assert!(received.starts_with("GET /hunter2?key=hunter2 "), "{received}");
    assert!(received.contains("Basic YW5uOmh1bnRlcjI="), "{received}");

    let refused = setup(&folder, &url).with(&["--jwks-file", "keys"]).node().try_start();
    let error = refused.unwrap_err();
    assert!(error.contains("set either") && !error.contains("hunter2"), "{error}");
}

#[test]
fn the_proxy_of_the_environment_is_used_unless_the_host_is_exempt() {
    for (exempt, is_proxied) in [("NO_PROXY=a.example", true), ("NO_PROXY=127.0.0.1", false)] {
        let folder = tempdir().unwrap();
        let (provider, proxy) = (MockProvider::http(), MockProvider::http());
        provider.publish(JWKS);
        proxy.publish(JWKS);
        let variable = format!("HTTPS_PROXY={}", proxy.url);
        let node = setup(&folder, &provider.url).under(&["env", "-i", &variable, exempt]).start();
        assert_eq!(like_with_retries(&node), 200);
        assert_eq!(proxy.received().starts_with(&format!("GET {}", provider.url)), is_proxied);
        assert_eq!(provider.received().is_empty(), is_proxied);
    }
}

#[test]
fn user_and_audience_can_come_from_other_claims() {
    let (folder, provider) = (tempdir().unwrap(), MockProvider::http());
    provider.publish(JWKS);
    let node = setup(&folder, &provider.url)
        .with(&["--jwt-audience", "web,app", "--jwt-audience-claim", "client_id"])
        .with(&["--jwt-user-claim", "user_id"])
        .start();
    for (client, user, status) in
        [("likewise", "42", 200), ("app", "42", 200), ("app", "ann", 403), ("other", "42", 401)]
    {
        let claims =
            json!({ "sub": "ann", "user_id": 42, "client_id": client, "exp": now() + 600 });
        let answer = request(&node, "PUT", &format!("/v1/posts/p/likes/{user}"), &signed(&claims));
        assert_eq!(answer.status, status, "{client} {user}");
    }
}
