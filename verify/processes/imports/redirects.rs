//! Runs the recipe "Ask the site for its redirects" of docs/building/recipes.md, as it is printed, against a real nginx.

use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::net::{SocketAddr, TcpListener};
use std::path::Path;
use std::process::Command;

use likewise_harness::command::output;
use likewise_harness::manual::blocks_after;
use likewise_harness::node::Node;
use likewise_harness::process::free_address;
use likewise_harness::{binary, nginx};
use serde_json::Value;

const MANUAL: &str = include_str!("../../../docs/building/recipes.md");

/// The redirects of the site. `OTHER` stands for the address of another host.
const RULES: &str = r#"
    rewrite ^/bread$ /recipes/bread/ permanent;
    location = /slash/ { return 301 /recipes/slash/; }
    location = /index/index.html { return 308 /recipes/index/; }
    location = /old/bread { return 301 /bread; }
    location = /coffee { return 301 /recipes/crème; }
    location = /thé { return 301 /recipes/tea/; }
    location = /why? { return 301 /recipes/why%3F/; }
    location = /anchor { return 301 "/recipes/spices/#salt,pepper"; }
    rewrite ^/2019/(.*)$ /recipes/$1 permanent;

    location = /retired { return 301 /recipes/soup/; }
    location = /sale { return 302 /recipes/soup/; }
    location = /home { return 301 /; }
    location = /circle { return 301 /circle; }
    location = /broken { return 301 /recipes/none; }
    location = /fork { return 301 /recipes/soup/; }
    location = /fork/ { return 301 /recipes/bread/; }
    location = /live/index.html { return 301 /recipes/soup/; }
    location = /busy { return 503; }
    location = /busy/ { return 301 /recipes/soup/; }
    location = /split { return 301 /recipes/soup/; }
    location = /split/ { return 307 /recipes/bread/; }
    location = /private { return 403; }
    location = /private/index.html { return 301 /recipes/soup/; }
    location /tags/ { return 301 /recipes/soup/; }
    location /limited/ { return 301 /recipes/soup/; }
    location = /limited/no-such-page { return 503; }
    location = /away { return 301 http://OTHER/recipes/soup/; }
    location = /relative { absolute_redirect off; return 301 //OTHER/recipes/soup/; }
    location = /login { return 301 http://$http_host@OTHER/recipes/soup/; }
"#;

/// The old and the new path of each page that a rule of its own moves.
const MOVES: [(&str, &str); 8] = [
    ("bread", "recipes/bread"),
    ("slash", "recipes/slash"),
    ("index", "recipes/index"),
    ("old/bread", "recipes/bread"),
    ("coffee", "recipes/crème"),
    ("thé", "recipes/tea"),
    ("why?", "recipes/why?"),
    ("anchor", "recipes/spices"),
];

/// The pages that the pattern moves from 2019/ to recipes/. Most names mean something to a shell or in a URL.
const NAMES: [&str; 14] = [
    "bread",
    "soup",
    "café",
    "$(x)",
    "$(touch ran)",
    "`touch ran`",
    "[1-9]",
    "{a,b}",
    "*",
    ":slug",
    "a b",
    "a,b;c",
    "\"it's\"",
    "@ann",
];

/// The pages whose likes must stay, and which the command must name.
const SKIPPED: [&str; 23] = [
    "retired",
    "gone",
    "sale",
    "home",
    "circle",
    "broken",
    "fork",
    "live",
    "busy",
    "split",
    "private",
    "tags/typo",
    "limited/typo",
    "away",
    "relative",
    "login",
    "@OTHER",
    "/OTHER/bread",
    "x/../bread",
    "./bread",
    "bread/",
    "slash/",
    "index/index.html",
];

/// Further posts whose likes must stay.
const STAYING: [&str; 8] = [
    "blog/",
    "blog/recipes/bread",
    "blog/recipes/café",
    "blog/bread?",
    "blog/bread#",
    "blog/2019/a\r\nLocation: /recipes/soup/",
    "blog/-o ran",
    "shop/bread",
];

/// The dry run, and the command that moves the likes.
fn blocks() -> [&'static str; 2] {
    let mut blocks = blocks_after(MANUAL, "### Ask the site for its redirects", "sh");
    [(); 2].map(|()| blocks.next().unwrap())
}

/// Runs commands that must succeed. Returns their standard output and their standard error.
fn run(folder: &Path, node: &Node, commands: &str) -> (String, String) {
    let path = format!("{}:{}", folder.display(), std::env::var("PATH").unwrap());
    let mut bash = binary::without_settings(Command::new("bash"));
    bash.args(["-ec", commands]).current_dir(folder);
    bash.env("PATH", path).env("LIKEWISE_URL", &node.url).env("no_proxy", "*");
    let ended = bash.output().unwrap();
    assert!(ended.status.success(), "{ended:?}");
    (String::from_utf8(ended.stdout).unwrap(), String::from_utf8(ended.stderr).unwrap())
}

/// The post, the user and the kind of each like.
fn likes(node: &Node) -> BTreeSet<[String; 3]> {
    let export = output(&node.url, &["export", "-"]);
    let rows = export.lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
    let like = |row: Value| {
        ["post", "user", "kind"].map(|field| row[field].as_str().unwrap_or("like").to_owned())
    };
    rows.filter(|row| row["liked"] == true).map(like).collect()
}

fn write_pages(root: &Path) {
    for name in NAMES.iter().chain(&["why?", "slash", "index", "crème", "tea", "spices"]) {
        let folder = root.join("recipes").join(name);
        fs::create_dir_all(&folder).unwrap();
        fs::write(folder.join("index.html"), "").unwrap();
    }
    for file in ["index.html", "live", "sorry.html"] {
        fs::write(root.join(file), "").unwrap();
    }
}

/// Gives each post a like of a user of its own. Returns the likes as they must be after the recipe.
fn fill(node: &Node, other: &str) -> BTreeSet<[String; 3]> {
    let moving = MOVES.map(|(old, new)| (format!("blog/{old}"), format!("blog/{new}")));
    let by_pattern =
        NAMES.map(|name| (format!("blog/2019/{name}"), format!("blog/recipes/{name}")));
    let skipped = SKIPPED.map(|path| format!("blog/{}", path.replace("OTHER", other)));
    let staying = skipped.into_iter().chain(STAYING.map(str::to_owned)).map(|id| (id.clone(), id));
    let mut expected = BTreeSet::new();
    for (number, (old, new)) in moving.into_iter().chain(by_pattern).chain(staying).enumerate() {
        let user = format!("user-{number}");
        let kind = ["like", "vote:down", "🎉"][number % 3];
        output(&node.url, &["like", &old, &user, "--kind", kind]);
        expected.insert([new, user, kind.to_owned()]);
    }
    for command in
        ["like blog/unliked ann", "unlike blog/unliked ann", "delete blog/deleted", "erase eve"]
    {
        output(&node.url, &Vec::from_iter(command.split(' ')));
    }
    expected
}

/// Checks the recipe with a site that has this directive for its missing pages.
fn check(missing: &str) {
    let temporary = tempfile::tempdir().unwrap();
    let folder = temporary.path();
    let other_host = TcpListener::bind("127.0.0.1:0").unwrap();
    other_host.set_nonblocking(true).unwrap();
    let other = other_host.local_addr().unwrap().to_string();
    // The nodes of other tests can take a free port of 127.0.0.1 before nginx does.
    let address = SocketAddr::from(([127, 0, 0, 2], free_address().port()));
    write_pages(&folder.join("site"));
    let settings = format!(
        "events {{}} http {{ {} server {{ listen {address}; root site; {}
            location / {{ if (!-e $request_filename) {{ {missing}; }} }} }} }}",
        nginx::HTTP_FILES,
        RULES.replace("OTHER", &other)
    );
    let _nginx = nginx::run(folder, &settings, &[address]);
    let node = Node::in_memory();
    let expected = fill(&node, &other);
    let before = likes(&node);

    let [dry_run, merge] =
        blocks().map(|block| block.replace("https://example.com", &format!("http://{address}")));
    std::os::unix::fs::symlink(binary::path(), folder.join("likewise")).unwrap();
    let (plan, named) = run(folder, &node, &dry_run);
    let moved = MOVES.len() + NAMES.len();
    assert!(
        plan.ends_with(&format!("would move {moved} likes of {moved} posts\n")),
        "{plan}{named}"
    );
    assert_eq!(likes(&node), before);
    for path in SKIPPED {
        assert!(named.contains(&format!("skipped /{}:", path.replace("OTHER", &other))), "{named}");
    }
    for path in ["recipes", "unliked", "deleted"] {
        assert!(!named.contains(&format!("skipped /{path}")), "{named}");
    }

    run(folder, &node, &merge);
    assert_eq!(likes(&node), expected);
    assert!(!folder.join("ran").exists(), "an id has run as a command");
    assert_eq!(other_host.accept().unwrap_err().kind(), ErrorKind::WouldBlock);
}

#[test]
fn the_recipe_moves_the_likes_of_the_pages_that_have_moved_for_good() {
    check("return 404");
}

#[test]
fn the_recipe_moves_no_likes_to_a_home_page_that_stands_for_missing_pages() {
    check("return 301 /");
}

#[test]
fn the_recipe_moves_no_likes_to_another_page_that_stands_for_missing_pages() {
    check("return 301 /sorry.html");
}

#[test]
fn the_recipe_moves_likes_on_a_site_that_answers_302_for_missing_pages() {
    check("return 302 /");
}
