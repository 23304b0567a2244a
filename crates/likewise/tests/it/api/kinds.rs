//! Names of kinds, exclusive kinds, and reads of several kinds and of scopes.

use likewise_harness::command::{output, run_with_input};
use serde_json::{Value, json};

use super::client::{Client, Served};
use super::quorum::sole_voter;

/// Post, user, kind, and the day of March 2024.
const LIKES: [(&str, &str, &str, u8); 7] = [
    ("ann/1", "bob", "👍", 1),
    ("ann/1", "cid", "👍", 2),
    ("ann/1", "bob", "vote:up", 2),
    ("ann/1", "cid", "vote:down", 3),
    ("ann/2", "bob", "vote:up", 4),
    ("anna/1", "bob", "like", 5),
    ("7", "8", "like", 6),
];

fn day(day: u8) -> String {
    format!("2024-03-0{day}T12:00:00Z")
}

fn filled() -> (Served, Client) {
    let served = Served::start();
    let mut client = served.client();
    let lines = LIKES.map(
        |(post, user, kind, at)| json!({"post": post, "user": user, "kind": kind, "at": day(at)}),
    );
    assert_eq!(client.post("/v1/likes", &json!(lines).to_string()).json()["changed"], LIKES.len());
    (served, client)
}

fn query(client: &mut Client, parameters: &str, body: &Value) -> super::client::Answer {
    let json = [("content-type", "application/json")];
    client.request("POST", &format!("/v1/query{parameters}"), &json, body.to_string().as_bytes())
}

/// Some fields of each item of a list, which is read one item at a time.
fn listed(client: &mut Client, path: &str, fields: &[&str]) -> Vec<String> {
    let (mut items, mut cursor) = (Vec::new(), String::new());
    loop {
        let page = client.get(&format!("{path}&limit=1{cursor}")).json();
        for item in page.get("likes").unwrap_or_else(|| &page["posts"]).as_array().unwrap() {
            let text = |field: &&str| item[field].to_string().replace('"', "");
            items.push(Vec::from_iter(fields.iter().map(text)).join(" "));
        }
        let Some(next) = page["next"].as_str() else { return items };
        cursor = format!("&cursor={next}");
    }
}

#[test]
fn a_kind_is_any_text_except_names_with_a_meaning() {
    let served = Served::start();
    let mut client = served.client();
    for (encoded, kind) in
        [("%F0%9F%91%8D", "👍"), ("%2B1", "+1"), ("Party", "Party"), (":b@h:", ":b@h:")]
    {
        assert_eq!(client.put(&format!("/v1/posts/p/likes/u?kind={encoded}")).json()["kind"], kind);
    }
    assert_eq!(client.get("/v1/posts/p?kind=*").json()["likes"], 4);
    for (kind, why) in
        [("*", "all kinds"), ("LIKE", "\"like\""), ("vote:", "group"), ("a%0A", "control")]
    {
        let detail =
            client.put(&format!("/v1/posts/p/likes/u?kind={kind}")).problem(400, "invalid-id");
        assert!(detail.contains(why), "{detail}");
    }
    assert!(
        client.put("/v1/posts/p/likes/u?kind=+1").problem(400, "invalid-parameter").contains("%2B")
    );
}

#[test]
fn one_write_switches_a_vote_at_every_consistency() {
    let served = sole_voter("local");
    let mut client = served.client();
    for level in ["local", "quorum", "linearizable"] {
        let path =
            |kind: &str| format!("/v1/posts/{level}/likes/ann?consistency={level}&kind={kind}");
        let choice = |client: &mut Client| {
            let read = client.get(&path("vote:")).json();
            json!([read["choice"], read["liked"], read["version"]])
        };
        assert_eq!(choice(&mut client), json!([null, false, 0]));
        assert_eq!(client.put(&path("vote:up&seen=0")).json()["version"], 1);
        assert_eq!(choice(&mut client), json!(["vote:up", true, 2]));
        assert_eq!(client.put(&path("vote:down&seen=2")).json()["version"], 3);
        // Neither a late duplicate nor the unlike of another choice changes the vote.
        assert_eq!(client.put(&path("vote:up&seen=0")).json()["liked"], false);
        client.delete(&path("vote:up")).json();
        assert_eq!(choice(&mut client), json!(["vote:down", true, 4]));
        assert_eq!(client.get(&path("vote:up")).json()["version"], 2);
        let level_of_posts = if level == "local" { level } else { "linearizable" };
        let counts = format!("/v1/posts/{level}?kind=vote:&consistency={level_of_posts}");
        assert_eq!(client.get(&counts).json()["kinds"], json!({"vote:down": 1}));
        let body = json!({"posts": [level], "user": "ann", "kind": "vote:"});
        let feed = query(&mut client, &format!("?consistency={level_of_posts}"), &body).json();
        assert_eq!(
            feed["posts"][0]["kinds"],
            json!({"vote:down": {"likes": 1, "liked": true, "version": 3}})
        );
        assert_eq!(client.delete(&path("vote:down&seen=4")).json()["liked"], false);
        assert_eq!(choice(&mut client), json!([null, false, 4]));
    }
    for path in ["/v1/posts/p?kind=*", "/v1/posts/p/likes?kind=vote:", "/v1/posts/p/likes?since=1h"]
    {
        let refused = client.get(&format!("{path}&consistency=linearizable"));
        assert!(refused.problem(400, "invalid-parameter").contains("consistency=local"));
    }
}

#[test]
fn an_unlike_of_a_group_removes_any_choice_at_every_consistency() {
    let served = sole_voter("local");
    let mut client = served.client();
    for level in ["local", "quorum", "linearizable"] {
        let path =
            |kind: &str| format!("/v1/posts/{level}/likes/ann?consistency={level}&kind={kind}");
        let remove = |client: &mut Client, seen: &str| {
            let answer = client.delete(&path(&format!("vote:{seen}"))).json();
            assert_eq!(answer["kind"], "vote:");
            json!([answer["version"], client.get(&path("vote:")).json()["choice"]])
        };
        assert_eq!(remove(&mut client, ""), json!([0, null]));
        client.put(&path("vote:down&seen=0")).json();
        assert_eq!(remove(&mut client, ""), json!([2, null]));
        assert_eq!(remove(&mut client, ""), json!([2, null]));
        client.put(&path("vote:up&seen=2")).json();
        assert_eq!(remove(&mut client, "&seen=2"), json!([4, "vote:up"]), "a late retry");
        assert_eq!(remove(&mut client, "&seen=3"), json!([4, null]));
    }
    // The node can't remove a choice that it has not received.
    client.delete("/v1/posts/local/likes/ann?kind=vote:&seen=5").problem(503, "behind");
}

#[test]
fn a_group_is_cleared_as_a_whole() {
    let (_served, mut client) = filled();
    let refused = client.delete("/v1/posts/ann%2F1/likes?kind=vote:up");
    assert!(refused.problem(400, "invalid-parameter").contains("\"vote:\""));
    assert_eq!(client.delete("/v1/posts/ann%2F1/likes?kind=vote:").json()["removed"], 2);
    assert_eq!(
        client.put("/v1/posts/ann%2F1/likes/bob?kind=vote:new&seen=2").json()["liked"],
        false
    );
    assert_eq!(client.get("/v1/posts/ann%2F1?kind=*").json()["kinds"], json!({"👍": 2}));
    assert_eq!(client.put("/v1/posts/ann%2F1/likes/bob?kind=vote:down").json()["likes"], 1);
}

#[test]
fn no_version_in_a_feed_of_all_kinds_makes_a_click_void() {
    let (_served, mut client) = filled();
    for kind in ["like", "heart", "vote:"] {
        client.delete(&format!("/v1/posts/ann%2F1/likes?kind={kind}")).json();
    }
    // The node has never heard of the first user. The second one finds the likes of the first.
    for user in ["new", "bob"] {
        let body =
            json!({"posts": ["ann/1"], "user": user, "kind": "*", "newest": 1, "among": ["cid"]});
        let feed = query(&mut client, "", &body).json();
        let post = &feed["posts"][0];
        for (kind, group) in [("like", ""), ("heart", ""), ("vote:new", "vote:"), ("star", "")] {
            let kinds = &post["kinds"];
            let seen = &kinds.get(kind).or_else(|| kinds.get(group)).unwrap_or(post)["version"];
            let path = format!("/v1/posts/ann%2F1/likes/{user}?kind={kind}&seen={seen}");
            assert_eq!(client.put(&path).json()["liked"], true, "{kind} in {post}");
        }
    }
    let counts = query(&mut client, "", &json!({"posts": ["ann/1"], "kind": "*"})).json();
    assert_eq!(counts["posts"][0]["kinds"].get("vote:"), None, "only a user needs the version");
}

#[test]
fn one_query_has_all_kinds_of_a_feed() {
    let (_served, mut client) = filled();
    let body = json!({"posts": ["ann/1", 7, "none"], "user": "bob", "kind": "*", "newest": 1});
    let kind = |likes, version: u8, user, at| json!({"likes": likes, "liked": version % 2 == 1, "version": version, "newest": [{"user": user, "at": day(at)}]});
    let kinds = json!({"👍": kind(2, 1, "cid", 2), "vote:up": kind(1, 1, "bob", 2), "vote:down": kind(1, 2, "cid", 3)});
    let expected = json!([
        {"post": "ann/1", "likes": 4, "liked": true, "version": 0, "kinds": kinds},
        {"post": "7", "likes": 1, "liked": false, "version": 0, "kinds": {"like": kind(1, 0, "8", 6)}},
        {"post": "none", "likes": 0, "liked": false, "version": 0, "kinds": {}},
    ]);
    assert_eq!(query(&mut client, "", &body).json(), json!({"kind": "*", "posts": expected}));
    let one = query(&mut client, "", &json!({"posts": [7], "among": [8], "newest": 3})).json();
    let (among, newest) =
        (json!({"likes": 1, "users": ["8"]}), json!([{"user": "8", "at": day(6)}]));
    assert_eq!(one["posts"], json!([{"post": "7", "likes": 1, "among": among, "newest": newest}]));
    let too_many = query(&mut client, "", &json!({"posts": [7], "newest": 101}));
    assert!(too_many.problem(400, "invalid-body").contains("at most 100"));
}

#[test]
fn a_feed_shows_the_most_used_kinds_and_those_of_the_user_and_has_a_limit() {
    let served = Served::start();
    let mut client = served.client();
    let like = |kind: String, user| json!({"post": "p", "user": user, "kind": kind});
    let mut lines = Vec::from_iter((0..300).map(|kind| like(format!("{kind:0200}"), "spam")));
    lines.extend([
        like("zz-popular".into(), "a"),
        like("zz-popular".into(), "b"),
        like("zz-own".into(), "me"),
    ]);
    client.post("/v1/likes", &json!(lines).to_string()).json();
    let feed = query(&mut client, "", &json!({"posts": ["p"], "user": "me", "kind": "*"})).json();
    let (post, kinds) = (&feed["posts"][0], feed["posts"][0]["kinds"].as_object().unwrap());
    assert_eq!((&post["likes"], kinds.len()), (&json!(303), 201));
    assert!(kinds.contains_key("zz-popular") && kinds.contains_key("zz-own"));
    let total = client.get("/v1/total?kind=*").json();
    assert_eq!((&total["likes"], total["kinds"].as_object().unwrap().len()), (&json!(303), 200));
    assert_eq!(total["kinds"]["zz-popular"], 2);
    let huge = query(&mut client, "", &json!({"posts": vec!["p"; 100], "kind": "*"}));
    assert!(huge.problem(400, "invalid-body").contains("fewer posts"));
}

#[test]
fn lists_take_several_kinds_times_and_both_orders() {
    let (_served, mut client) = filled();
    let mut of_post = |parameters: &str| {
        listed(&mut client, &format!("/v1/posts/ann%2F1/likes?{parameters}"), &["user", "kind"])
    };
    assert_eq!(of_post("kind=*"), ["bob vote:up", "bob 👍", "cid vote:down", "cid 👍"]);
    assert_eq!(
        of_post("kind=*&order=oldest"),
        ["bob 👍", "bob vote:up", "cid 👍", "cid vote:down"]
    );
    assert_eq!(of_post("kind=vote:&order=newest"), ["cid vote:down", "bob vote:up"]);
    assert_eq!(
        of_post(&format!("kind=*&since={}&until={}", day(2), day(3))),
        ["bob vote:up", "cid 👍"]
    );
    assert_eq!(of_post("kind=%F0%9F%91%8D&order=oldest"), ["bob null", "cid null"]);
    let mut of_user = |parameters: &str| {
        listed(&mut client, &format!("/v1/users/bob/likes?{parameters}"), &["post", "kind"])
    };
    assert_eq!(of_user("kind=*"), ["anna/1 like", "ann/2 vote:up", "ann/1 vote:up", "ann/1 👍"]);
    assert_eq!(
        of_user(&format!("kind=*&prefix=ann/&order=oldest&since={}", day(2))),
        ["ann/1 vote:up", "ann/2 vote:up"]
    );
    assert_eq!(client.get("/v1/users/bob?kind=*&prefix=ann/").json()["likes"], 3);
    let swapped = client.get(&format!("/v1/users/bob/likes?since={}&until={}", day(2), day(1)));
    assert!(swapped.problem(400, "invalid-parameter").contains("before `since`"));
}

#[test]
fn a_prefix_has_a_total_a_list_and_a_top() {
    let (_served, mut client) = filled();
    let kinds = json!({"vote:up": 2, "vote:down": 1});
    let expected =
        json!({"prefix": "ann/", "kind": "vote:", "likes": 3, "posts": 2, "kinds": kinds});
    assert_eq!(client.get("/v1/total?prefix=ann/&kind=vote:").json(), expected);
    assert_eq!(client.get("/v1/total").json(), json!({"prefix": "", "likes": 2, "posts": 2}));
    assert!(
        client.get("/v1/total?prefix=ann").problem(400, "invalid-parameter").contains("ends in")
    );
    assert_eq!(
        listed(&mut client, "/v1/likes?prefix=ann/&kind=vote:", &["post", "user", "kind"]),
        ["ann/2 bob vote:up", "ann/1 cid vote:down", "ann/1 bob vote:up"]
    );
    assert_eq!(
        listed(&mut client, "/v1/top?kind=*", &["post", "likes"]),
        ["ann/1 4", "7 1", "ann/2 1", "anna/1 1"]
    );
}

#[test]
fn the_commands_know_kinds_and_prefixes() {
    let (served, _) = filled();
    let run = |line: &str| {
        output(&format!("http://{}", served.address), &Vec::from_iter(line.split(' ')))
    };
    assert_eq!(run("count ann/1 --kind vote:"), "         2  ann/1  (vote:down 1, vote:up 1)\n");
    assert_eq!(run("total ann/ --kind *"), "5 likes of 2 posts  (vote:down 1, vote:up 2, 👍 2)\n");
    assert_eq!(
        run(&format!("received ann/ --kind * --since {}", day(4))),
        format!("{}  bob likes ann/2  (vote:up)\n", day(4))
    );
    assert_eq!(
        run(&format!("users ann/1 --kind * --oldest --until {}", day(2))),
        format!("{}  bob  (👍)\n", day(1))
    );
    assert_eq!(run("likes bob --prefix anna/"), format!("{}  anna/1\n", day(5)));
    assert_eq!(
        run("top --kind * --prefix ann/ --limit 1001"),
        "         4  ann/1\n         1  ann/2\n"
    );
    let weeks =
        run(&format!("history ann/1 --kind * --step 1w --tz Asia/Tokyo --since {}", day(1)));
    assert!(
        weeks.starts_with(
            "2024-02-26T00:00:00+09:00           4\n2024-03-04T00:00:00+09:00           0\n"
        ),
        "{weeks}"
    );
}

#[test]
fn an_address_takes_no_new_like_but_a_stored_one_is_imported_read_and_removed() {
    let served = Served::start();
    let (mut client, url) = (served.client(), format!("http://{}", served.address));
    let path = "/v1/posts/p/likes/ann?kind=https://e.example/cat";
    let detail = client.put(path).problem(400, "invalid-id");
    assert!(detail.contains(r#"as in ":https://e.example/cat""#), "{detail}");

    let import = |line: Value, flags: &[&str]| {
        run_with_input(&url, &[&["import", "-"], flags].concat(), &line.to_string())
    };
    let row = |user| json!({"post": "p", "user": user, "kind": "https://e.example/cat"});
    let refused = import(row("ann"), &[]);
    let is_offered = refused.stderr.contains("--kind ':{kind}'");
    assert!(refused.code == Some(1) && is_offered, "{refused:?}");
    let mixed = import(json!([row("ann"), {"post": "p", "user": "ann", "kind": "👍"}]), &[]);
    assert!(mixed.code == Some(1) && !mixed.stderr.contains("--kind"), "{mixed:?}");
    assert_eq!(import(row("bob"), &["--kind", ":{kind}"]).code, Some(0));
    assert_eq!(client.get("/v1/posts/p?kind=:https://e.example/cat").json()["likes"], 1);

    let mut exported = row("ann");
    exported["liked"] = true.into();
    exported["seen"] = 1.into();
    assert_eq!(import(exported, &[]).code, Some(0));
    let mut suspended = row("cid");
    suspended["at"] = day(1).into();
    assert_eq!(import(suspended, &["--anew"]).code, Some(0));
    assert_eq!(client.get("/v1/posts/p?kind=https://e.example/cat").json()["likes"], 2);
    assert_eq!(client.delete(path).json()["changed"], true);
}
