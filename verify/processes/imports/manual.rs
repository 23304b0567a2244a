//! Runs the commands of docs/building/migration.md that read PostgreSQL or SQLite.

use likewise_harness::manual::blocks;
use likewise_harness::node::Node;

use crate::site::{Site, likes};

const MANUAL: &str = include_str!("../../../docs/building/migration.md");

/// The first block of commands that has this text.
fn commands(with: &str) -> &'static str {
    blocks(MANUAL, "sh").find(|block| block.contains(with)).unwrap()
}

/// The likes in short. All are from the first of March.
fn listed(node: &Node) -> Vec<String> {
    let short = |[post, user, kind, at]: [String; 4]| {
        assert_eq!(at, "2024-03-01T08:15:00Z");
        format!("{post} {user} {kind}")
    };
    likes(node).into_iter().map(short).collect()
}

#[test]
fn the_tables_of_frameworks_keep_their_meaning() {
    let site = Site::start();
    let time = "timestamptz DEFAULT '2024-03-01 08:15Z'";
    site.postgres.query(&format!(
        "CREATE TABLE votes (id serial, votable_type text, votable_id int, voter_type text DEFAULT 'User', voter_id int, \
           vote_flag bool, vote_scope text, vote_weight int DEFAULT 1, created_at {time}, updated_at {time});
         INSERT INTO votes (votable_type, votable_id, voter_id, vote_flag) \
           VALUES ('Post', 1, 7, true), ('Comment', 1, 7, true), ('Post', 1, 8, false);
         CREATE TABLE django_content_type (id int, app_label text, model text);
         INSERT INTO django_content_type VALUES (7, 'blog', 'post'), (8, 'blog', 'comment');
         CREATE TABLE blog_like (id serial, content_type_id int, object_id int, user_id int, created {time});
         INSERT INTO blog_like (content_type_id, object_id, user_id) VALUES (7, 1, 7), (8, 1, 7);
         CREATE TABLE post_like (post_id int, person_id int, score smallint, published {time});
         INSERT INTO post_like VALUES (1, 7, 1), (1, 8, -1), (1, 9, 0)"
    ));
    site.run(
        None,
        r#"mkdir database && sqlite3 database/database.sqlite "
           CREATE TABLE likes (id integer PRIMARY KEY, user_id, likeable_type, likeable_id, deleted_at,
             created_at DEFAULT '2024-03-01 08:15:00', updated_at DEFAULT '2024-04-01 08:15:00');
           INSERT INTO likes (user_id, likeable_type, likeable_id, deleted_at) VALUES (7, 'App\Models\Post', 1, NULL),
             (7, 'App\Models\Comment', 1, NULL), (8, 'App\Models\Post', 1, '2024-04-01 08:15:00')""#,
    );
    for (table, expected) in [
        ("FROM votes", ["Comment/1 7 like", "Post/1 7 like"]),
        ("database.sqlite", [r"App\Models\Comment/1 7 like", r"App\Models\Post/1 7 like"]),
        ("blog_like", ["comment/1 7 like", "post/1 7 like"]),
        ("post_like", ["1 7 vote:up", "1 8 vote:down"]),
    ] {
        let (node, command) = (Node::in_memory(), commands(table).trim_end());
        site.run(Some(&node), command);
        assert_eq!(listed(&node), expected);
        site.run(Some(&node), &format!("{command} --verify"));
    }
}

#[test]
fn each_difference_has_a_remedy_that_works() {
    let site = Site::start();
    let node = Node::in_memory();
    let run = |script: &str| site.run(Some(&node), script);
    site.postgres.query(
        "CREATE TABLE likes (id serial, post_id int, user_id text, created_at timestamptz DEFAULT '2024-03-01 08:15Z');
         INSERT INTO likes (post_id, user_id) VALUES (1, 'ann'), (1, 'bob')",
    );
    let (import, verify) = (commands("SELECT * FROM likes"), commands("--verify\n"));
    let differences = || {
        let output = site.shell(Some(&node), verify);
        let mut lines =
            Vec::from_iter(String::from_utf8(output.stdout).unwrap().lines().map(str::to_owned));
        lines.retain(|line| line.contains(" by user "));
        lines.sort();
        assert_eq!(output.status.success(), lines.is_empty());
        lines
    };
    let diverge = |user: &str| {
        run("likewise unlike 1 ann && likewise like 2 eve");
        site.postgres.query(&format!("INSERT INTO likes (post_id, user_id) VALUES (1, '{user}')"));
    };
    run(import);
    assert_eq!(differences(), [""; 0]);

    diverge("carl");
    let all = [
        r#"only in Likewise: like of post "2" by user "eve""#,
        r#"only in the file: like of post "1" by user "carl""#,
        r#"removed in Likewise: like of post "1" by user "ann""#,
    ];
    assert_eq!(differences(), all);
    run(import);
    assert_eq!(differences(), [all[0], all[2]]);
    run(commands("--again"));
    assert_eq!(differences(), [all[0]]);

    diverge("dora");
    run(commands("first.ndjson"));
    assert_eq!(listed(&node), ["1 ann like", "1 bob like", "1 carl like", "1 dora like"]);
}
