//! Clearing, deleting and opening posts.

use serde_json::json;

use super::client::{Client, Served};

fn likes(client: &mut Client, post: &str) -> u64 {
    client.get(&format!("/v1/posts/{post}")).json()["likes"].as_u64().unwrap()
}

#[test]
fn a_deleted_post_takes_no_likes_until_it_is_opened() {
    let served = Served::start();
    let mut client = served.client();
    client.put("/v1/posts/p/likes/ann");
    client.put("/v1/posts/p/likes/bob?kind=heart");
    client.put("/v1/posts/q/likes/ann");
    let deleted = |changed| json!({"post": "p", "deleted": true, "changed": changed});
    assert_eq!(client.delete("/v1/posts/p").json(), deleted(true));
    assert_eq!(client.delete("/v1/posts/p").json(), deleted(false));
    assert_eq!(likes(&mut client, "p"), 0);
    assert_eq!(client.get("/v1/posts/p/reactions").json()["kinds"], json!({}));
    assert_eq!(client.get("/v1/users/ann/likes").json()["likes"][0]["post"], "q");
    let refused = client.put("/v1/posts/p/likes/ann?kind=wow").problem(410, "post-deleted");
    assert!(refused.contains("open it again with PUT /v1/posts/{post}"), "{refused}");
    // A retry from before the deletion.
    client.put("/v1/posts/p/likes/ann?seen=0").problem(410, "post-deleted");
    let unliked = client.delete("/v1/posts/p/likes/ann").json();
    assert_eq!((&unliked["liked"], &unliked["changed"]), (&json!(false), &json!(false)));
    let opened = client.put("/v1/posts/p").json();
    assert_eq!(opened, json!({"post": "p", "deleted": false, "changed": true}));
    assert_eq!(client.put("/v1/posts/p/likes/ann?seen=0").json()["liked"], false);
    assert_eq!(likes(&mut client, "p"), 0);
    let again = client.put("/v1/posts/p/likes/ann").json();
    assert_eq!((&again["liked"], &again["likes"]), (&json!(true), &json!(1)));
    let seen = again["version"].as_u64().unwrap();
    let unliked = client.delete(&format!("/v1/posts/p/likes/ann?seen={seen}")).json();
    assert_eq!(unliked["version"], seen + 1);
}

#[test]
fn clearing_removes_the_likes_of_one_kind_and_exports_begin_again() {
    let served = Served::start();
    let mut client = served.client();
    for user in ["ann", "bob", "carl"] {
        client.put(&format!("/v1/posts/p/likes/{user}"));
        client.put(&format!("/v1/posts/p/likes/{user}?kind=heart"));
    }
    let cleared = client.delete("/v1/posts/p/likes").json();
    assert_eq!(cleared, json!({"post": "p", "removed": 3}));
    let cleared = client.delete("/v1/posts/p/likes?kind=heart").json();
    assert_eq!(cleared, json!({"post": "p", "kind": "heart", "removed": 3}));
    client.put("/v1/posts/p/likes/bob");
    assert_eq!(client.get("/v1/posts/p/likes").json()["users"], json!(["bob"]));
    let export = client.get("/v1/export").text().to_owned();
    assert!(
        export.starts_with(r#"{"post":"p","user":"bob","liked":true,"seen":1,"at":"#),
        "{export}"
    );
    let other = Served::start();
    let imported = other.client().request("POST", "/v1/likes", &[], export.as_bytes()).json();
    assert_eq!(imported["changed"], 1);
}

/// A node that has not heard of a clear gets a version from after it.
#[test]
fn a_version_from_after_a_clear_is_refused_for_a_moment() {
    let (from, to) = (Served::start(), Served::start());
    from.client().delete("/v1/posts/p/likes");
    let seen = from.client().put("/v1/posts/p/likes/ann").json()["version"].as_u64().unwrap();
    let path = format!("/v1/posts/p/likes/ann?seen={seen}");
    let refused = to.client().delete(&path);
    assert_eq!(refused.header("retry-after"), Some("1"));
    refused.problem(503, "behind");
}

/// Clients repeat a request after a 503, but never a line that was rejected.
#[test]
fn a_bulk_write_with_a_version_from_after_a_clear_is_refused_for_a_moment() {
    let (from, to) = (Served::start(), Served::start());
    from.client().delete("/v1/posts/p/likes");
    let seen = from.client().get("/v1/posts/p/likes/ann").json()["version"].as_u64().unwrap();
    let line = json!({"post": "p", "user": "ann", "seen": seen});
    for lines in [json!([line]), json!([line, {"post": "other", "user": "ann"}])] {
        let refused = to.client().post("/v1/likes", &lines.to_string());
        assert_eq!(refused.header("retry-after"), Some("1"));
        assert!(refused.problem(503, "behind").contains("read the version again"));
    }
}
