//! `--private-kinds`: visitors see counts and their own likes, and never those of another user.

use likewise_harness::node::Node;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};

use super::{ANY_WORK, COUNTS, Caller, LIKERS, credentials, events, expect_of_kind, start};
use crate::sharded;

const FLAGS: [&str; 4] =
    ["--public=likers", "--anonymous", "--private-kinds=vote:down,❤️", ANY_WORK];

fn visitors(node: &Node) -> [Caller; 3] {
    [Caller::with_jwt("ann"), Caller::anonymous(node), Caller::without_token()]
}

fn like(node: &Node, post: &str, user: &str, kind: &str) {
    Caller::admin().expect(node, 200, &[&format!("PUT /v1/posts/{post}/likes/{user}?kind={kind}")]);
}

#[test]
fn no_route_shows_a_visitor_the_private_like_of_another_user() {
    let (node, _folder) = start(&FLAGS);
    for visitor in visitors(&node) {
        for kind in ["vote:down", "vote:up", "vote:", "❤️", "❤"] {
            expect_of_kind(&visitor, &node, 200, kind, &COUNTS);
            expect_of_kind(&visitor, &node, 403, kind, &LIKERS);
            expect_of_kind(&visitor, &node, 403, kind, &["GET /v1/posts/p/likes/bob?kind=KIND"]);
        }
        visitor.expect(&node, 403, &["GET /likes?post=p&detail=true&kind=vote:up"]);
        visitor.expect(&node, 200, &["GET /likes?post=p&kind=vote:up"]);
        expect_of_kind(&visitor, &node, 403, "*", &LIKERS[..5]);
        expect_of_kind(&visitor, &node, 200, "*", &LIKERS[5..]);
        expect_of_kind(&visitor, &node, 200, "like", &LIKERS);
    }
    expect_of_kind(&Caller::admin(), &node, 200, "vote:", &LIKERS);
}

#[test]
fn visitors_see_their_own_choice() {
    let (node, _folder) = start(&FLAGS);
    for visitor in &visitors(&node)[..2] {
        visitor.expect(&node, 200, &["PUT /v1/posts/p/likes/<ME>?kind=vote:down"]);
        let read = |request| visitor.send(&node, request).json();
        assert_eq!(read("GET /v1/posts/p/likes/<ME>?kind=vote:")["choice"], "vote:down");
        assert_eq!(read("GET /v1/users/<ME>/likes?kind=*")["likes"][0]["kind"], "vote:down");
        let feed = read(r#"POST /v1/query {"posts":["p"],"kind":"*","user":"<ME>"}"#);
        assert_eq!(feed["posts"][0]["kinds"]["vote:down"]["liked"], true);
        let (_, stream) =
            visitor.begin(&node, "GET /v1/events?post=p&kind=vote:&user=<ME>&changes=false");
        assert_eq!(events(stream).next().unwrap()["liked"], true);
    }
}

#[test]
fn a_feed_of_all_kinds_has_the_users_of_public_kinds_only() {
    let (node, _folder) = start(&FLAGS);
    like(&node, "p", "bob", "vote:up");
    like(&node, "p", "eve", "like");
    let request = r#"POST /v1/query {"posts":["p"],"kind":"*","newest":3,"among":["bob","eve"]}"#;
    for visitor in visitors(&node) {
        let answer = visitor.send(&node, request);
        let kinds = &answer.json()["posts"][0]["kinds"];
        assert_eq!(kinds["vote:up"], json!({"likes": 1}));
        assert_eq!(kinds["like"]["among"]["users"], json!(["eve"]));
        assert_eq!(kinds["like"]["newest"][0]["user"], "eve");
        assert!(!answer.text().contains("bob"), "{}", answer.text());
    }
    assert!(Caller::admin().send(&node, request).text().contains("bob"));
}

#[test]
fn the_size_limit_of_a_feed_does_not_tell_who_has_voted() {
    let (node, _folder) = start(&FLAGS);
    let name = |number: usize| format!("{number:x>500}");
    (0..10).for_each(|number| like(&node, "p", &name(number), "vote:up"));
    let status = |caller: &Caller, first: usize| {
        let among: Vec<_> = (first..first + 10).map(name).collect();
        let query = json!({"posts": vec!["p"; 1_000], "kind": "*", "among": among});
        caller.send(&node, &format!("POST /v1/query {query}")).status
    };
    assert_eq!([0, 10].map(|first| status(&Caller::admin(), first)), [400, 200]);
    assert_eq!([0, 10].map(|first| status(&Caller::with_jwt("ann"), first)), [400, 400]);
}

#[test]
fn a_stream_of_all_kinds_has_no_private_changes_of_other_users_from_any_shard() {
    let folder = tempfile::tempdir().unwrap();
    let flags = credentials(&folder);
    let private = ["--private-kinds=vote:", ANY_WORK];
    let flags: Vec<&str> = flags.iter().map(String::as_str).chain(private).collect();
    let (nodes, _folder) = sharded::start(sharded::PAIRS, &flags);
    nodes.iter().for_each(Node::wait_until_ready);
    let (single, _folder) = start(&private);
    for node in [&single, &nodes[0], &nodes[1]] {
        wait_until("all shards answer", TIMEOUT, || {
            check(Caller::admin().send(node, "GET /v1/top").status == 200, String::new)
        });
    }
    // One node of the shards holds the post, and the other one passes its events on.
    for (node, user) in [(&single, "ann"), (&nodes[0], "amy"), (&nodes[1], "ada")] {
        let (_, stream) = Caller::with_jwt(user).begin(node, "GET /v1/posts/p/events?kind=*");
        let mut events = events(stream);
        events.next().unwrap();
        let voter = format!("bob-{user}");
        let last = format!("eve-{user}");
        for (user, kind) in
            [(&*voter, "vote:up"), (&voter, "vote:down"), (user, "vote:up"), (&last, "like")]
        {
            like(node, "p", user, kind);
        }
        let changes = events.filter(|event| event["user"].is_string());
        let users: Vec<Value> = changes.take(2).map(|event| event["user"].clone()).collect();
        assert_eq!(users, [user, &last]);
    }
}

#[test]
fn the_etag_of_a_count_does_not_depend_on_hidden_users() {
    for flags in [&FLAGS[..], &["--public=counts"]] {
        let (node, _folder) = start(flags);
        let tags = |caller: Caller| {
            ["like", "vote:up", "vote:", "*"].map(|kind| {
                let answer = caller.send(&node, &format!("GET /v1/posts/p?kind={kind}"));
                answer.header("etag").unwrap().to_owned()
            })
        };
        like(&node, "p", "bob", "vote:up");
        let public = tags(Caller::without_token());
        let trusted = tags(Caller::admin());
        Caller::admin().expect(&node, 200, &["DELETE /v1/posts/p/likes/bob?kind=vote:up"]);
        assert_ne!(tags(Caller::without_token())[1], public[1]);
        like(&node, "p", "eve", "vote:up");
        assert_eq!(tags(Caller::without_token()), public);
        assert_ne!(tags(Caller::admin())[1], trusted[1]);
    }
}

#[test]
fn the_redis_port_shows_a_visitor_only_counts_and_their_own_like() {
    let (node, _folder) = start(&["--private-kinds=*", ANY_WORK]);
    let ann = Caller::with_jwt("ann");
    assert_eq!(Caller::admin().redis(&node, "SADD p ann bob"), ":2");
    for (command, reply) in [
        ("SCARD p", ":2"),
        ("ZCARD p", ":2"),
        ("ZCOUNT p -inf +inf", ":2"),
        ("EXISTS p", ":1"),
        ("SISMEMBER p ann", ":1"),
        ("ZMSCORE p ann ann", "*2"),
    ] {
        assert_eq!(ann.redis(&node, command), reply, "{command}");
    }
    let commands = "SISMEMBER p bob,SMISMEMBER p ann bob,ZSCORE p bob,ZMSCORE p bob ann,SMEMBERS p,SSCAN p 0,\
        SRANDMEMBER p,SINTER p ann,SINTERCARD 2 p q,SUNION p,SDIFF p,ZRANK p bob,ZREVRANK p bob,ZRANGE p 0 -1,\
        ZREVRANGE p 0 -1,ZRANGEBYSCORE p -inf +inf,ZREVRANGEBYSCORE p +inf -inf,ZSCAN p 0";
    for command in commands.split(',') {
        assert!(ann.redis(&node, command).starts_with("-NOPERM "), "{command}");
        assert!(!Caller::admin().redis(&node, command).starts_with('-'), "{command}");
    }
    expect_of_kind(&ann, &node, 403, "*", &LIKERS);
}

#[test]
fn nodes_with_different_lists_link_and_warn() {
    use likewise_harness::command::output;
    use likewise_harness::node::Setup;

    let folder = tempfile::tempdir().unwrap();
    let setup = |name| Setup::new(name, folder.path()).voters("a,b");
    let mut hiding = setup("a").with(&["--public=likers", "--private-kinds=vote:"]).start();
    let open = setup("b").join(&hiding.address).start();
    open.wait_until_ready();
    hiding.wait_for_log("differ in private-kinds: compare b with a");
    assert!(
        output(&open.url, &["members"])
            .contains("warning: The nodes differ in private-kinds: compare b with a")
    );
}
