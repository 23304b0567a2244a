//! Anonymous visitors: their ids, and where their tokens are valid.

use std::os::unix::fs::PermissionsExt;

use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use likewise_node::cluster::keys::key_file;

use super::{Caller, start};
use crate::access::{replace, written};

const OWN_LIKE: &str = "GET /v1/posts/p/likes/<ME>";

#[test]
fn tokens_outlive_a_crash_and_depend_on_the_secret_in_the_data_folder() {
    let flags = ["--public", "counts", "--anonymous"];
    let folder = tempfile::tempdir().unwrap();
    let data = folder.path().join("data");
    let mut node = Node::start(&data, &flags);
    let (ann, bob) = (Caller::anonymous(&node), Caller::anonymous(&node));
    assert!(ann.user.starts_with("anon:") && ann.user != bob.user);
    ann.expect(&node, 200, &["PUT /v1/posts/blog%2Fp/likes/<ME>"]);
    bob.expect(&node, 403, &[&format!("DELETE /v1/posts/blog%2Fp/likes/{}", ann.user)]);
    let mode = std::fs::metadata(data.join("anonymous.key")).unwrap().permissions().mode();
    assert_eq!(mode & 0o777, 0o600);

    node.kill();
    node.restart();
    assert_eq!(Caller::without_token().send(&node, "GET /v1/posts/blog%2Fp").json()["likes"], 1);
    assert_eq!(ann.send(&node, "DELETE /v1/posts/blog%2Fp/likes/<ME>").json()["changed"], true);

    // The same names and settings give another node another secret.
    let other = Node::start(&folder.path().join("other"), &flags);
    let answer = ann.send(&other, OWN_LIKE);
    assert!(answer.status == 401 && answer.text().contains("POST /v1/visitors"), "{answer:?}");
    // With the file, it takes the place of the first.
    let file = format!("--anonymous-secret-file={}", data.join("anonymous.key").display());
    let heir = Node::start(&folder.path().join("heir"), &["--anonymous", &file]);
    ann.expect(&heir, 200, &[OWN_LIKE]);
}

#[test]
fn a_token_is_valid_on_all_nodes_and_after_the_cluster_key_was_replaced() {
    let folder = tempfile::tempdir().unwrap();
    let keys = key_file::generate().unwrap();
    let (file, argument) = written(folder.path(), "cluster.key", &keys);
    let setup = |name| {
        Setup::new(name, folder.path()).voters("a,b").with(&[
            "--anonymous",
            "--cluster-key-file",
            &argument,
        ])
    };
    let a = setup("a").start();
    let mut b = setup("b").join(&a.address).start();
    [&a, &b].into_iter().for_each(Node::wait_until_ready);
    let visitor = Caller::anonymous(&a);
    visitor.expect(&b, 200, &["PUT /v1/posts/p/likes/<ME>"]);
    wait_until("the like is replicated", TIMEOUT, || {
        check(visitor.send(&a, OWN_LIKE).json()["liked"] == true, String::new)
    });
    drop(a);

    let old = keys.lines().find(|line| line.starts_with("key ")).unwrap();
    let rotated = keys.replace(old, &format!("key {}", "5a".repeat(32)));
    for (keys, status) in [(rotated, 200), (key_file::generate().unwrap(), 401)] {
        b.kill();
        replace(&file, &keys);
        b.restart();
        visitor.expect(&b, status, &[OWN_LIKE]);
    }
}

#[test]
fn tokens_outlive_the_growth_into_a_cluster_and_a_node_without_their_secret_is_named() {
    let folder = tempfile::tempdir().unwrap();
    let (_, key) = written(folder.path(), "cluster.key", &key_file::generate().unwrap());
    // The first node stays the only voter, as in the first step of the growth.
    let flags = ["--anonymous", "--cluster-key-file", &key];
    let setup = |name| Setup::new(name, folder.path()).voters("a").with(&flags);
    let alone = Setup { cluster: None, ..Setup::new("a", folder.path()) };
    let alone = alone.with(&["--anonymous"]).start();
    let early = Caller::anonymous(&alone);
    early.expect(&alone, 200, &["PUT /v1/posts/earlier/likes/<ME>"]);
    drop(alone);
    let own = folder.path().join("a/anonymous.key").display().to_string();
    let refusal = setup("a").node().try_start().unwrap_err();
    assert!(refusal.contains(&own) && refusal.contains("--anonymous-secret-file"), "{refusal}");
    let shared = folder.path().join("shared.key").display().to_string();
    std::fs::copy(own, &shared).unwrap();
    let shared = ["--anonymous-secret-file", &shared];
    let a = setup("a").with(&shared).start();
    early.expect(&a, 200, &[OWN_LIKE]);
    let mut b = setup("b").join(&a.address).start();
    b.wait_for_log("differ in their secrets for anonymous visitors: compare b with a");
    b.kill();
    b.setup = b.setup.clone().with(&shared);
    b.restart();
    b.wait_until_ready();
    early.expect(&b, 200, &[OWN_LIKE]);
    Caller::anonymous(&a).expect(&b, 200, &[OWN_LIKE]);
    // After a leak, another secret file replaces the secret in the data folder too.
    drop((a, b));
    let (_, secret) = written(folder.path(), "secret", &key_file::generate().unwrap());
    let a = setup("a").with(&["--anonymous-secret-file", &secret]).start();
    a.wait_until_ready();
    early.expect(&a, 401, &[OWN_LIKE]);
}

#[test]
fn a_replaced_secret_file_revokes_the_tokens() {
    let folder = tempfile::tempdir().unwrap();
    let (file, argument) = written(folder.path(), "secret", &key_file::generate().unwrap());
    let (node, _folder) = start(&["--anonymous", "--anonymous-secret-file", &argument]);
    let visitor = Caller::anonymous(&node);
    visitor.expect(&node, 200, &[OWN_LIKE]);
    replace(&file, &key_file::generate().unwrap());
    node.reload();
    wait_until("the token is refused", TIMEOUT, || {
        check(visitor.send(&node, OWN_LIKE).status == 401, String::new)
    });
    Caller::anonymous(&node).expect(&node, 200, &[OWN_LIKE]);
}

#[test]
fn a_node_does_not_replace_a_damaged_secret() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = Node::start(folder.path(), &["--anonymous"]);
    node.kill();
    std::fs::write(folder.path().join("anonymous.key"), "hunter2").unwrap();
    let log = node.try_start().unwrap_err();
    assert!(log.contains("anonymous.key: line 1 is shorter") && !log.contains("hunter2"), "{log}");
}

#[test]
fn an_address_gets_a_limited_number_of_ids() {
    let flags = ["--anonymous", "--anonymous-per-day=2", "--in-memory"];
    let create =
        |node: &Node, address| Caller::without_token().at(address).send(node, "POST /v1/visitors");
    let (node, _folder) = start(&[&flags[..], &["--trusted-proxies=127.0.0.1"]].concat());
    let addresses = ["2001:db8::1", "2001:db8::2", "2001:db8::3", "2001:db8:0:1::1", "192.0.2.1"];
    let answers = addresses.map(|address| create(&node, address));
    assert_eq!(answers.each_ref().map(|answer| answer.status), [200, 200, 429, 200, 200]);
    assert_eq!(answers[0].header("cache-control"), Some("no-store"));
    assert!(answers[2].text().contains("--anonymous-per-day"));
    assert!(answers[2].header("retry-after").unwrap().parse::<u32>().unwrap() > 40_000);
    // Only a trusted proxy can report an address.
    let (mut node, _folder) = start(&flags);
    assert_eq!(addresses.map(|address| create(&node, address).status), [200, 200, 429, 429, 429]);
    assert!(create(&node, "192.0.2.1").text().contains("--trusted-proxies"));
    let direct = Caller::without_token().send(&node, "POST /v1/visitors");
    assert!(![direct.text(), answers[2].text()].concat().contains("--trusted-proxies"));
    node.wait_for_log("add --trusted-proxies 127.0.0.1");
    assert_eq!(node.count_log(|line| line.contains("add --trusted-proxies")), 1);
}

#[test]
fn an_identity_provider_can_not_issue_the_id_of_an_anonymous_visitor() {
    let (node, _folder) = start(&["--anonymous"]);
    let impostor = Caller::with_jwt(&Caller::anonymous(&node).user);
    let answer = impostor.send(&node, "PUT /v1/posts/p/likes/<ME>");
    assert!(answer.status == 401 && answer.text().contains("reserved"), "{answer:?}");
    let auth = format!("AUTH {}", impostor.token.as_ref().unwrap());
    assert!(Caller::without_token().redis(&node, &auth).starts_with("-WRONGPASS "));
    let (without_anonymous, _folder) = start(&[]);
    impostor.expect(&without_anonymous, 200, &["PUT /v1/posts/p/likes/<ME>"]);
}

#[test]
fn the_last_node_of_a_cluster_warns_without_the_key_and_keeps_its_visitors_with_it() {
    let folder = tempfile::tempdir().unwrap();
    let (_, key) = written(folder.path(), "cluster.key", &key_file::generate().unwrap());
    let flags = ["--anonymous", "--cluster-key-file", &key];
    let setup = |name| Setup::new(name, folder.path()).voters("a,b").with(&flags);
    let mut a = setup("a").start();
    let mut b = setup("b").join(&a.address).start();
    b.wait_until_ready();
    let visitor = Caller::anonymous(&b);
    wait_until("a has saved its members", TIMEOUT, || {
        check(a.setup.data.join("members").exists(), String::new)
    });
    b.stop();
    a.stop();

    let alone = Setup { cluster: None, ..Setup::new("a", folder.path()) };
    let warning = alone.with(&["--anonymous"]).start().expect_log("this node was in a cluster");
    assert!(warning.contains("--cluster-key-file"), "{warning}");
    visitor.expect(&setup("a").start(), 200, &[OWN_LIKE]);
}
