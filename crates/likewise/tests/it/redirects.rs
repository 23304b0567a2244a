//! `likewise merge` with the old and the new addresses of pages.

use likewise_harness::command::{output, run, run_with_input};
use likewise_harness::node::Node;
use likewise_harness::process::free_address;

use crate::remarks::remark;

mod site;

const LIST: &str =
    "/bread.html,/posts/bread/\n/bread.html/,/posts/bread\n/coffee,/caf%C3%A9#top\n/tea,/tea/\n";

fn node_with_likes(posts: &[&str]) -> Node {
    let node = Node::in_memory();
    for post in posts {
        output(&node.url, &["like", post, "ann"]);
    }
    node
}

#[test]
fn a_list_of_redirects_moves_the_likes_to_the_ids_of_the_new_pages() {
    let node = node_with_likes(&["blog/bread.html", "blog/coffee", "blog/"]);
    let ended =
        run_with_input(&node.url, &["merge", "post", "--page", "blog/", "--file", "-"], LIST);
    let summary = "moved 2 likes of 2 posts\nskipped 1 pair of equal ids";
    assert!(ended.code == Some(0) && ended.stdout.starts_with(summary), "{ended:?}");
    output(
        &node.url,
        &["merge", "post", "--page", "blog/", "https://example.com", "/main/index.html"],
    );
    let liked = output(&node.url, &["likes", "ann"]);
    let mut posts =
        Vec::from_iter(liked.split_whitespace().filter(|word| word.starts_with("blog/")));
    posts.sort_unstable();
    assert_eq!(posts, ["blog/café", "blog/main", "blog/posts/bread"]);
}

#[test]
fn a_run_that_moves_no_post_succeeds_and_names_the_flag_for_addresses_only_at_a_terminal() {
    let node = node_with_likes(&["blog/bread.html"]);
    for (arguments, hint) in [
        ("post /bread.html /bread", Some("add --page")),
        ("post /bread.html /bread --dry-run", Some("add --page")),
        ("post /bread.html /bread --page blog", Some("compare --page")),
        ("user /bob /ben", None),
        ("post blog/bread.html blog/bread", None),
    ] {
        let command = format!("merge {arguments}");
        let shown = remark(&node, &command);
        let is_right = hint.map_or_else(|| !shown.contains("--page"), |hint| shown.contains(hint));
        assert!(is_right, "{command}: {shown}");
        let ended = run(&node.url, &Vec::from_iter(command.split(' ')));
        assert!(ended.code == Some(0) && !ended.stdout.contains("--page"), "{ended:?}");
        assert_eq!(ended.stderr, "", "{command}");
    }
    let ended = run(&node.url, &["merge", "user", "/ann", "/bob", "--page", "blog/"]);
    assert!(ended.code == Some(1) && ended.stderr.contains("ids of posts"), "{ended:?}");
}

#[test]
fn one_run_names_all_chains_with_their_ends_and_all_other_conflicts() {
    let node = node_with_likes(&["a"]);
    let pairs = "a,b\nb,c\nc,d\nx,y\ny,x\nw,x\np,q\np,r\nm,n\nn,n\n";
    let ended = run_with_input(&node.url, &["merge", "post", "--file", "-"], pairs);
    let conflicts = Vec::from_iter(ended.stderr.lines().filter_map(|line| line.strip_prefix("  ")));
    let expected = [
        r#""a" -> "b" in line 1 and "b" -> "c" in line 2 are a chain that ends at "d" in line 3"#,
        r#""b" -> "c" in line 2 and "c" -> "d" in line 3 are a chain that ends at "d" in line 3"#,
        r#""x" -> "y" in line 4 and "y" -> "x" in line 5 are a swap"#,
        r#""w" -> "x" in line 6 and "x" -> "y" in line 4 are a chain that runs in a circle"#,
        r#""p" -> "q" in line 7 and "p" -> "r" in line 8 have the same old id"#,
    ];
    assert_eq!((ended.code, conflicts), (Some(1), expected.to_vec()));
    assert!(output(&node.url, &["count", "a"]).contains("1  a"));
}

#[test]
fn any_other_list_is_refused_with_the_flag_that_asks_the_site() {
    let node = node_with_likes(&["blog/a"]);
    for list in
        ["/a /b 301\n", "Redirect 301 /a /b\n", "/a,/b\n/b,/c\n", "/a,/b\n/:slug,/b/:slug\n"]
    {
        let ended =
            run_with_input(&node.url, &["merge", "post", "--page", "blog/", "--file", "-"], list);
        assert!(ended.code == Some(1) && ended.stderr.contains("--site"), "{ended:?}");
    }
    assert!(output(&node.url, &["count", "blog/a"]).contains("1  blog/a"));
}

#[test]
fn a_site_needs_an_address_without_a_path_at_which_it_answers() {
    let node = node_with_likes(&["blog/a"]);
    let closed = format!("http://{}", free_address());
    for (site, code, cause) in [
        ("127.0.0.1", 2, "without a path"),
        (&format!("{closed}/blog"), 2, "without a path"),
        (&closed, 1, "can't reach"),
    ] {
        let ended = run(&node.url, &["merge", "post", "--page", "blog/", "--site", site]);
        assert!(ended.code == Some(code) && ended.stderr.contains(cause), "{ended:?}");
    }
}
