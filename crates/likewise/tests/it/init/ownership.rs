//! `likewise init` gives the target to its site, and the empty nodes of other sites keep out.

use std::fs;

use likewise_harness::client::fetch;
use likewise_harness::node::{Node, Setup};
use likewise_harness::site::{CLAIM_FLAG, TICK_FLAG, today, wait_for_reason};
use likewise_harness::{binary, command};

use super::site::{BLOG, Site};

const OTHER_SITE: &str = "belongs to a site that has none of this node's tokens";

/// The line of a new token for the tokens file.
fn new_token() -> String {
    String::from_utf8(binary::run(&["token", "admin"]).stderr).unwrap()
}

/// A launched node without a disk, which has only variables.
fn container(site: &Site, tokens: &str, more: &[&str]) -> Node {
    let [tokens, target] =
        [format!("LIKEWISE_TOKENS={tokens}"), format!("LIKEWISE_BACKUP={}", site.backup)];
    let setup = Setup::single(site.root.path()).under(&["env", &tokens, &target]);
    let mut node =
        setup.with(&["--in-memory", "--public=counts", TICK_FLAG, "1s"]).with(more).node();
    node.choose_ports();
    node.launch();
    node
}

#[track_caller]
fn assert_has_the_like(node: &mut Node) {
    node.wait_until_ready();
    let (_, post) = fetch(&format!("{}/v1/posts/p", node.url)).unwrap();
    assert!(post.contains("\"likes\":1"), "{post}");
    assert!(node.stop().success());
}

/// A site whose node has stopped, and whose target has one like.
fn site_with_a_like() -> Site {
    let site = Site::new();
    site.set_up(BLOG);
    let mut first = container(&site, &site.read("tokens"), &[]);
    first.wait_until_ready();
    let token_file = site.folder.join("admin.token");
    command::output(
        &first.url,
        &["like", "p", "ann", "--token-file", token_file.to_str().unwrap()],
    );
    assert!(first.stop().success());
    site
}

#[test]
fn staging_with_tokens_of_its_own_waits_at_an_idle_target_unless_it_claims_the_target() {
    let site = site_with_a_like();
    let writer = || fs::read_to_string(format!("{}/writer", site.backup)).unwrap();
    let before = writer();
    let other = new_token();
    let mut staging = container(&site, &other, &[]);
    wait_for_reason(&staging, OTHER_SITE);
    assert!(staging.stop().success());
    assert_eq!(writer(), before);

    assert_has_the_like(&mut container(&site, &other, &[CLAIM_FLAG, &today()]));
    assert_has_the_like(&mut container(&site, &other, &[]));
}

#[test]
fn a_replacement_needs_only_one_of_the_tokens_that_the_site_has_had() {
    let site = site_with_a_like();
    let (saved, added) = (site.read("tokens"), new_token());
    for tokens in [format!("{saved}{added}"), added, saved] {
        assert_has_the_like(&mut container(&site, &tokens, &[]));
    }
}

#[test]
fn a_target_that_is_only_set_up_already_belongs_to_its_site() {
    let site = Site::new();
    site.set_up(BLOG);
    wait_for_reason(&container(&site, &new_token(), &[]), OTHER_SITE);
    let mut other = Site::new();
    other.backup.clone_from(&site.backup);
    other.assert_refused(&mut other.init(BLOG), 1, "give --backup a new target");
}

#[test]
fn init_takes_a_used_target_again_only_with_the_secrets_of_that_site() {
    let site = site_with_a_like();
    fs::remove_file(site.folder.join("likewise.toml")).unwrap();
    site.set_up(BLOG);
    assert_has_the_like(&mut container(&site, &site.read("tokens"), &[]));

    for name in ["likewise.toml", "anonymous.key"] {
        fs::remove_file(site.folder.join(name)).unwrap();
    }
    site.assert_refused(&mut site.init(BLOG), 1, "unpack its saved settings");
}
