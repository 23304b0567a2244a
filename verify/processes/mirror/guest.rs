//! The mirror beside an application: behind its pooler, and with its locks and triggers.

use std::io::Write;
use std::process::Stdio;
use std::time::{Duration, Instant};

use likewise_harness::log::Log;
use likewise_harness::mirror::Mirror;
use likewise_harness::pgbouncer::PgBouncer;
use likewise_harness::postgres::{Postgres, open_folder};
use likewise_harness::process::Process;
use rustix::process::Signal;
use serde_json::json;

use crate::manual;
use crate::site::{Site, run_once};

/// A session of the application. It ends at its first error.
struct Application {
    psql: Process,
    log: Log,
}

impl Application {
    /// Begins a transaction, and waits until a statement in it has run.
    fn begin(site: &Site, statement: &str) -> Self {
        let mut psql = site.postgres.psql(&site.postgres.url("postgres"));
        psql.stdin(Stdio::piped()).stdout(Stdio::null()).stderr(Stdio::piped());
        let log = Log::default();
        let mut application = Self { psql: Process::start(&mut psql, &log).unwrap(), log };
        application.send(&format!("BEGIN; {statement}; SET LOCAL application_name = ready"));
        let ready = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'ready'";
        site.wait_for_rows(ready, &["1"]);
        application
    }

    fn send(&mut self, statements: &str) {
        writeln!(self.psql.stdin().unwrap(), "{statements};").unwrap();
    }

    /// Runs the rest of the transaction, which must succeed.
    fn commit(mut self, statement: &str) {
        self.send(&format!("{statement}; COMMIT;\n\\quit\n"));
        assert!(self.psql.wait().success(), "{}", self.log.from(0).join("\n"));
    }
}

/// Adds the table `posts` with 20 rows, and the counter column of the manual.
pub(crate) fn add_counter_column(site: &Site) {
    let [table, .., trigger, _, _, _] = manual::statements();
    site.postgres.query(&format!("{table} {trigger}"));
    site.postgres.query("INSERT INTO posts SELECT generate_series(1, 20), 'title', 'ann'");
}

#[test]
fn the_mirror_works_through_a_transaction_pooler_and_leaves_nothing_on_the_connection() {
    let folder = open_folder();
    let settings = ["statement_timeout=50s", "default_transaction_isolation=serializable"];
    let site = Site::with(Postgres::start(folder.path(), &settings), folder);
    let pooler = PgBouncer::start(site.folder.path(), &site.postgres);
    let url = pooler.url("postgres");
    let connection = || {
        let query = "SELECT pg_backend_pid(); SELECT name, setting FROM pg_settings;
                     SELECT objid FROM pg_locks WHERE locktype = 'advisory';
                     TABLE pg_prepared_statements";
        let output = site.postgres.psql(&url).args(["-c", query]).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let before = connection();
    let follow = || Mirror::start(site.command().args([&url, "--rows"]));
    let mut first = follow();
    first.wait_for_log("caught up");
    let mut second = follow();
    second.wait_for_log("waiting to take over");
    site.put("posts/p/likes/ann");
    site.wait_until_equal();
    assert_eq!(connection(), before);
    assert!(!second.log().contains("mirroring"));
    assert!(first.process.stop().success());
    site.delete("users/ann");
    site.wait_until_equal();
    assert!(second.process.stop().success());
    assert_eq!(site.postgres.query("SELECT files LIKE '%;%' FROM likewise_cursor"), ["f"]);

    let mut misled = Mirror::start(site.command().arg(pooler.url("other")));
    assert_eq!(misled.process.wait().code(), Some(1), "{}", misled.log());
}

#[test]
fn the_mirror_gives_way_to_a_transaction_that_locks_posts_in_another_order() {
    let site = Site::start();
    let mut mirror = site.follow_until_caught_up(&[]);
    add_counter_column(&site);
    let application = Application::begin(&site, "UPDATE posts SET title = 'new' WHERE id = 9");
    site.write((1..=20).map(|post| json!({ "post": post.to_string(), "user": "ann" })));
    mirror.wait_for_log("giving way");
    application.commit("UPDATE posts SET title = 'new'");
    site.wait_for_rows("SELECT sum(like_count) FROM posts", &["20"]);
}

#[test]
fn a_single_run_outlasts_a_lock_that_is_held_for_more_than_half_a_minute() {
    let site = Site::start();
    site.catch_up(&[]);
    add_counter_column(&site);
    let application = Application::begin(&site, "LOCK posts");
    site.put("posts/1/likes/ann");
    let mut mirror = site.follow(&["--once"]);
    mirror.wait_for_log("giving way");
    // After other failures, `--once` gives up within 30 s.
    let first_conflict = Instant::now();
    while first_conflict.elapsed() < Duration::from_secs(31) {
        mirror.wait_for_log("giving way");
    }
    application.commit("SELECT");
    assert!(mirror.process.wait().success());
    assert_eq!(site.postgres.query("SELECT sum(like_count) FROM posts"), ["1"]);
}

#[test]
fn the_mirror_waits_less_than_the_deadlock_timeout_of_any_role() {
    let site = Site::start();
    let _mirror = site.follow_until_caught_up(&[]);
    // The first attempt meets a conflict, and the second one records how long it may wait.
    site.postgres.query(
        "CREATE ROLE app; ALTER ROLE app SET deadlock_timeout = '0.4s';
         ALTER ROLE app IN DATABASE postgres SET deadlock_timeout = 900;
         CREATE SEQUENCE waiting;
         CREATE FUNCTION record() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
             IF current_setting('statement_timeout') = '0' THEN RAISE lock_not_available; END IF;
             PERFORM setval('waiting', rtrim(current_setting('statement_timeout'), 'ms')::int);
             RETURN NULL;
         END $$;
         CREATE TRIGGER record AFTER INSERT ON likewise_counts EXECUTE FUNCTION record()",
    );
    site.put("posts/p/likes/ann");
    site.wait_for_rows("SELECT is_called AND last_value <= 200 FROM waiting", &["t"]);
}

#[test]
fn a_mirror_that_freezes_in_a_transaction_soon_releases_the_posts() {
    let site = Site::start();
    let mirror = site.follow_until_caught_up(&[]);
    add_counter_column(&site);
    site.postgres.query(
        "CREATE FUNCTION pause() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
             WHILE NOT EXISTS (SELECT FROM posts WHERE id = 21) LOOP PERFORM pg_sleep(0.05); END LOOP;
             RETURN NULL;
         END $$;
         CREATE TRIGGER pause AFTER INSERT ON likewise_counts FOR EACH ROW EXECUTE FUNCTION pause()",
    );
    site.put("posts/1/likes/ann");
    site.wait_for_rows(
        "SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'",
        &["1"],
    );
    mirror.process.signal(Signal::STOP);
    site.postgres.query("INSERT INTO posts VALUES (21, 'ends the pause', 'ann')");
    site.postgres.query("SET statement_timeout = '8s'; UPDATE posts SET title = 'new'");
    mirror.process.signal(Signal::CONT);
    site.wait_for_rows("SELECT sum(like_count) FROM posts", &["1"]);
}

#[test]
fn a_dropped_table_gets_a_warning_about_its_triggers() {
    let site = Site::start();
    assert!(!site.catch_up(&[]).contains("warning"));
    site.postgres.query("DROP TABLE likewise_counts");
    assert!(site.catch_up(&[]).contains("create its triggers"));
}

#[test]
fn a_timeout_is_retried_and_a_table_that_a_trigger_lacks_ends_the_mirror() {
    let site = Site::start();
    let mut mirror = site.follow_until_caught_up(&[]);
    // 25P04 is the SQLSTATE of `transaction_timeout`, which PostgreSQL has since version 17.
    site.postgres.query(
        "CREATE SEQUENCE calls;
         CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
             IF nextval('calls') = 1 THEN RAISE SQLSTATE '25P04'; END IF;
             DELETE FROM missing;
         END $$;
         CREATE TRIGGER fail AFTER INSERT ON likewise_counts FOR EACH ROW EXECUTE FUNCTION fail()",
    );
    site.put("posts/p/likes/ann");
    mirror.wait_for_log("(SQLSTATE 25P04); retrying");
    mirror.wait_for_log("(SQLSTATE 42P01); check the triggers");
    assert_eq!(mirror.process.wait().code(), Some(1));
}

#[test]
fn tables_of_release_0_3_0_are_continued_once_its_lock_is_gone_and_need_no_owner() {
    let site = Site::start();
    site.catch_up(&[]);
    site.postgres.query(
        "UPDATE likewise_cursor SET files = (
             SELECT oid || '/' || relfilenode FROM pg_class WHERE relname = 'likewise_counts');
         CREATE ROLE mirror LOGIN;
         GRANT SELECT, INSERT, UPDATE, DELETE ON likewise_counts, likewise_cursor TO mirror",
    );
    let key = "('x' || encode(sha256('public.likewise_cursor'), 'hex'))::bit(64)::bigint";
    let old = Application::begin(&site, &format!("SELECT pg_advisory_lock({key})"));
    let mut mirror =
        Mirror::start(site.command().arg(site.postgres.url("postgres") + "?user=mirror"));
    mirror.wait_for_log("waiting to take over");
    site.put("posts/p/likes/ann");
    old.commit("SELECT");
    mirror.wait_for_log("caught up");
    site.wait_for_rows("SELECT likes FROM likewise_counts", &["1"]);
    assert!(!mirror.log().contains("replaying"));
}

#[test]
fn the_table_of_likes_gets_an_index_on_the_user_without_waiting_for_the_application() {
    let indexes = "SELECT count(*) FROM pg_indexes WHERE indexdef LIKE '%likewise_likes%(user_id%'";
    let remove = "DROP INDEX likewise_likes_user_id_idx";
    let site = Site::start();
    site.put("posts/p/likes/ann");
    site.catch_up(&["--rows"]);
    assert_eq!(site.postgres.query(indexes), ["1"]);

    // An open transaction that has read the table does not delay the index.
    site.postgres.query(remove);
    let reader = Application::begin(&site, "SELECT FROM likewise_likes");
    let log = site.catch_up(&["--rows"]);
    assert!(log.contains("creating an index") && !log.contains("replaying"), "{log}");
    assert_eq!(site.postgres.query(indexes), ["1"]);
    reader.commit("SELECT FROM likewise_likes");

    // A user who does not own the table goes on without the index, and the owner's index is accepted.
    site.postgres.query(&format!(
        "{remove}; CREATE ROLE mirror LOGIN; GRANT ALL ON ALL TABLES IN SCHEMA public TO mirror"
    ));
    let guest = site.postgres.url("postgres") + "?user=mirror";
    let (code, log) = run_once(site.command().args([&guest, "--rows"]));
    assert_eq!(code, 0, "{log}");
    site.postgres.query(log.split('`').nth(1).expect(&log));
    assert!(!site.catch_up(&["--rows"]).contains("index"));
    assert_eq!(site.postgres.query(indexes), ["1"]);

    // The lock of a vacuum delays the index, but not the likes.
    site.postgres.query(remove);
    let vacuum = Application::begin(&site, "LOCK likewise_likes IN SHARE UPDATE EXCLUSIVE MODE");
    let _mirror = site.follow(&["--rows"]);
    site.put("posts/p/likes/bob");
    site.wait_until_equal();
    assert_eq!(site.postgres.query(indexes), ["0"]);
    vacuum.commit("SELECT");
    site.wait_for_rows(indexes, &["1"]);
}
