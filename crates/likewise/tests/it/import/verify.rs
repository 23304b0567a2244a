//! `likewise import --verify` and `--again`.

use likewise_harness::binary;
use likewise_harness::client::metric;
use likewise_harness::command::{Ended, output, run_with_input};
use likewise_harness::node::Node;

#[test]
fn a_comparison_finds_switched_votes_and_leaves_other_kinds_and_prefixes_alone() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    let table =
        "id,user,vote,at\n1,ann,up,2024-03-01\n1,bob,up,2024-03-01\n1,bob,down,2024-03-02\n";
    let flags = ["import", "-", "--post", "comment/{id}", "--kind", "vote:{vote}"];
    let import = |more: &[&str]| run_with_input(&node.url, &[&flags, more].concat(), table);
    let ended = import(&["--verify"]);
    assert!(
        ended.code == Some(1) && ended.stdout.contains("0 likes in both, 2 only in the file"),
        "{ended:?}"
    );
    assert_eq!(output(&node.url, &["export", "-"]), "");

    import(&[]);
    output(&node.url, &["like", "comment/1", "eve"]);
    output(&node.url, &["like", "post/1", "eve", "--kind", "vote:up"]);
    let equal = "compared: 2 likes in both, 0 only in the file, 0 only in Likewise\n\
        2 likes in Likewise not compared, because the file has no such kinds or prefixes\n";
    let ended = import(&["--verify"]);
    assert_eq!((ended.code, ended.stdout.as_str()), (Some(0), equal));

    for is_piped in [false, true] {
        output(&node.url, &["like", "comment/1", "ann", "--kind", "vote:down"]);
        output(&node.url, &["like", "comment/1", "bob", "--kind", "vote:up"]);
        assert!(import(&[]).stdout.contains(": 0 changes"));
        let ended = import(&["--verify", "--json"]);
        assert_eq!((ended.code, ended.stdout.lines().count()), (Some(1), 4), "{ended:?}");
        match is_piped {
            true => run_with_input(&node.url, &["import", "-"], &ended.stdout),
            false => import(&["--again"]),
        };
        assert_eq!(import(&["--verify"]).stdout, equal);
    }
}

#[test]
fn a_like_that_may_be_in_the_file_is_never_offered_for_removal() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    for (post, user) in [("1", "ann"), ("1", "bob"), ("10", "eve")] {
        output(&node.url, &["like", post, user]);
    }
    let flags = ["import", "-", "--post", "=1", "--verify", "--json"];
    for (table, code) in [("user,at\nann,\nbob,\n", 0), ("user,at\nann,\nbob,garbage\n", 1)] {
        let ended = run_with_input(&node.url, &flags, table);
        assert_eq!((ended.code, ended.stdout.as_str()), (Some(code), ""), "{ended:?}");
    }
}

#[test]
fn a_vote_that_is_written_as_the_manual_says_outlasts_an_older_file() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    for user in ["ann", "bob"] {
        output(&node.url, &["like", "p", user, "--kind", "vote:down", "--seen", "2"]);
        output(&node.url, &["like", "p", user, "--kind", "vote:down"]);
    }
    for user in ["bob", "carl"] {
        output(&node.url, &["unlike", "p", user, "--kind", "vote:down", "--seen", "3"]);
        output(&node.url, &["unlike", "p", user, "--kind", "vote:down"]);
    }
    let table = "post,user,kind\np,ann,vote:up\np,bob,vote:up\np,carl,vote:up\n";
    let ended = run_with_input(&node.url, &["import", "-"], table);
    assert_eq!(ended.stdout, "imported 3 lines: 0 changes, 0 rejected\n");
    assert_eq!(output(&node.url, &["users", "p", "--kind", "vote:down"]), "ann\n");
}

#[test]
fn a_like_that_the_file_lacks_may_belong_to_a_deleted_post_or_user() {
    let folder = tempfile::tempdir().unwrap();
    let node = Node::start(folder.path(), &["--in-memory"]);
    for post in ["kept", "deleted"] {
        output(&node.url, &["like", post, "ann"]);
    }
    let verify =
        || run_with_input(&node.url, &["import", "-", "--verify"], "post,user\nkept,ann\n");
    let ended = verify();
    assert!(ended.stdout.contains("`likewise delete POST` or `likewise erase USER`"), "{ended:?}");
    output(&node.url, &["delete", "deleted"]);
    let ended = verify();
    assert!(ended.code == Some(0) && !ended.stdout.contains("likewise delete"), "{ended:?}");
}

/// A node with an `admin` token, which can read the clears from a backup, and a `read` token, which can't.
struct Site {
    node: Node,
    folder: tempfile::TempDir,
}

const PERMISSIONS: [&str; 2] = ["admin", "read"];

impl Site {
    fn start() -> Self {
        let folder = tempfile::tempdir().unwrap();
        let tokens = folder.path().join("tokens").display().to_string();
        for permission in PERMISSIONS {
            let made =
                binary::run(&["token", permission, "--name", permission, "--add-to", &tokens]);
            std::fs::write(folder.path().join(permission), made.stdout).unwrap();
        }
        let flags = ["--in-memory", "--tokens-file", &tokens];
        Self { node: Node::start(&folder.path().join("data"), &flags), folder }
    }

    fn run(&self, permission: &str, command: &str, input: &str) -> Ended {
        let token = self.folder.path().join(permission).display().to_string();
        let arguments: Vec<&str> = command.split(' ').chain(["--token-file", &token]).collect();
        run_with_input(&self.node.url, &arguments, input)
    }

    /// Runs commands that are separated by commas.
    fn prepare(&self, commands: &str) {
        for command in commands.split(", ") {
            let ended = self.run("admin", command, "");
            assert_eq!(ended.code, Some(0), "{command}: {ended:?}");
        }
    }

    /// Checks a table, and imports the fixes, each of which must be valid and above the floors. Returns the check.
    fn fix(&self, permission: &str, flags: &str, table: &str) -> Ended {
        let checked = self.run(permission, &format!("import - {flags} --json"), table);
        if !checked.stdout.is_empty() {
            let fixed = self.run("admin", "import -", &checked.stdout);
            assert!(fixed.code == Some(0) && !fixed.stderr.contains("had no effect"), "{fixed:?}");
        }
        checked
    }

    /// The post, the user and the kind of each like.
    fn likes(&self) -> Vec<String> {
        let mut likes = Vec::new();
        for line in self.run("admin", "export -", "").stdout.lines() {
            let line: serde_json::Value = serde_json::from_str(line).unwrap();
            if line["liked"] == true {
                let text = |name: &str| line[name].as_str().unwrap_or("like");
                likes.push(["post", "user", "kind"].map(text).join(","));
            }
        }
        likes.sort();
        likes
    }
}

#[test]
fn only_the_fixes_with_anew_bring_back_cleared_likes() {
    let rows = ["p,ann,like", "p,ann,vote:down", "p,bob,like", "p,bob,vote:up", "q,bob,like"];
    let table = format!("post,user,kind\n{}\n", rows.join("\n"));
    let clicks = "like p eve, like p bob, unlike p bob, like p ann --kind vote:up";
    for (removals, allowed) in [
        ("delete p --likes, delete p --likes --kind vote:", &rows[4..]),
        ("delete p, delete p --reopen", &rows[4..]),
        ("delete p --likes --kind vote:", &[rows[0], rows[2], rows[4]]),
        ("erase ann --likes, erase eve, erase eve --reopen", &rows[2..]),
        ("delete p, delete p --reopen, erase ann --likes, erase bob, erase bob --reopen", &[]),
    ] {
        for permission in PERMISSIONS {
            let site = Site::start();
            site.prepare(removals);
            site.prepare(clicks);
            let checked = site.fix(permission, "--verify", &table);
            // Ann's vote can't be switched to the cleared one, so she keeps the vote that she has.
            let mut kept = [allowed, &["p,ann,vote:up"]].concat();
            kept.sort_unstable();
            assert_eq!(site.likes(), kept, "{removals}, {permission}");
            let count = format!("\n{} likes of the file got no fix", rows.len() - allowed.len());
            assert!(checked.stderr.contains(&count), "{removals}: {checked:?}");
            assert!(checked.code == Some(1) && checked.stderr.contains("--verify --anew"));

            let checked = site.fix(permission, "--verify --anew", &table);
            assert!(!checked.stderr.contains("no fix"), "{removals}: {checked:?}");
            assert_eq!(site.likes(), rows, "{removals}, {permission}");
        }
    }
}

#[test]
fn a_deleted_post_and_an_erased_user_get_no_fix() {
    let site = Site::start();
    site.prepare("delete p, erase ann");
    for permission in PERMISSIONS {
        for flags in ["--verify", "--verify --anew"] {
            let checked = site.fix(permission, flags, "post,user\np,bob\nq,ann\n");
            let count = "2 likes of the file got no fix, because the post is deleted";
            assert!(checked.stdout.is_empty() && checked.stderr.contains(count), "{checked:?}");
        }
    }
}

#[test]
fn many_fixes_take_few_requests() {
    let rows = |posts: [&str; 2], users: &str| -> String {
        (0..1_000).map(|user| format!("{},{users}{user}\n", posts[user % 2])).collect()
    };
    let table = format!("post,user\n{}", rows(["cleared", "plain"], "u"));
    for permission in PERMISSIONS {
        let site = Site::start();
        site.prepare("delete cleared --likes");
        let extra = format!("post,user\n{}", rows(["cleared", "plain"], "extra"));
        site.run("admin", "import - --anew", &extra);
        assert_eq!(site.likes().len(), 1_000);
        let requests = || metric(&site.node.url, "likewise_http_requests_total").unwrap();
        for (flags, likes) in [("--verify", 500), ("--verify --anew", 1_000)] {
            let before = requests();
            let checked = site.fix(permission, flags, &table);
            assert!(requests() - before < 10.0, "{permission} {flags}");
            assert_eq!(checked.stderr.contains("must read a backup"), permission == "read");
            assert_eq!(site.likes().len(), likes, "{permission} {flags}");
        }
    }
}

#[test]
fn among_many_users_a_read_token_keeps_the_clear_of_a_user_and_removes_a_later_like() {
    let site = Site::start();
    site.prepare("erase u7 --likes, like other u7");
    let rows: String = (0..200).map(|user| format!("p,u{user}\n")).collect();
    let checked = site.run("read", "import - --verify --json", &format!("post,user\n{rows}"));
    site.run("admin", "import -", &checked.stdout);
    let likes = site.likes();
    assert!(likes.len() == 199 && likes.iter().all(|like| !like.contains(",u7,")), "{likes:?}");
}
