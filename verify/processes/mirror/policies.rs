//! Row-level security on the tables of the mirror, and on the table of a trigger.

use std::process::Command;

use likewise_harness::mirror::Mirror;

use crate::guest::add_counter_column;
use crate::site::{Site, run_once};

/// Starts a site whose tables belong to the user `mirror`. That user inherits the role `writers`, and not `others`.
fn site_with_roles() -> Site {
    let site = Site::start();
    site.postgres.query(
        "CREATE ROLE writers; CREATE ROLE others; CREATE ROLE mirror LOGIN IN ROLE writers;
         GRANT CREATE ON SCHEMA public TO mirror",
    );
    assert_succeeds(&site, "no row-level security");
    site
}

fn command(site: &Site) -> Command {
    let mut command = site.command();
    command.args([&(site.postgres.url("postgres") + "?user=mirror"), "--rows"]);
    command
}

fn assert_succeeds(site: &Site, case: &str) {
    let (code, log) = run_once(&mut command(site));
    assert_eq!(code, 0, "{case}: {log}");
}

/// Checks that the mirror fails with this text and changes no count. Returns the log.
fn assert_fails(site: &Site, case: &str, text: &str) -> String {
    let counts = site.counts();
    let (code, log) = run_once(&mut command(site));
    assert!(code == 1 && log.contains(text), "{case}: {log}");
    assert_eq!(site.counts(), counts, "{case}");
    log
}

/// Turns row-level security on for a table, and replaces its policies. Semicolons separate the `policies`.
fn set_policies(site: &Site, table: &str, policies: &str) {
    let mut statements =
        format!("ALTER TABLE {table} ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY;");
    for number in 0..4 {
        statements += &format!("DROP POLICY IF EXISTS policy_{number} ON {table};");
    }
    for (number, policy) in policies.split_terminator(';').enumerate() {
        statements += &format!("CREATE POLICY policy_{number} ON {table} {policy};");
    }
    site.postgres.query(&statements);
}

#[test]
fn policies_that_give_the_mirror_every_row_are_accepted() {
    let site = site_with_roles();
    let cases = [
        "TO mirror USING (true) WITH CHECK (true)",
        "USING (true)",
        "TO writers USING (true)",
        "USING (current_user = 'mirror')",
        "USING ((SELECT pg_has_role('writers', 'USAGE')))",
        "TO mirror USING (true); USING (tableoid = 0)",
        "USING (true); AS RESTRICTIVE TO others USING (false); AS RESTRICTIVE USING (true)",
        "FOR SELECT USING (true); FOR INSERT WITH CHECK (true); FOR UPDATE USING (true); FOR DELETE USING (true)",
    ];
    for (number, policies) in cases.into_iter().enumerate() {
        for table in ["likewise_counts", "likewise_likes", "likewise_cursor"] {
            set_policies(&site, table, policies);
        }
        site.delete(&format!("posts/{number}/likes/ann"));
        site.put(&format!("posts/{}/likes/ann", number + 1));
        assert_succeeds(&site, policies);
        site.compare().unwrap();
    }
}

#[test]
fn policies_that_hide_rows_or_refuse_writes_are_errors() {
    let site = site_with_roles();
    site.put("posts/p/likes/ann");
    assert_succeeds(&site, "no row-level security");
    // PostgreSQL itself reports no error if a policy hides the row from this deletion.
    site.delete("posts/p/likes/ann");
    for (policies, command) in [
        ("", ""),
        ("TO others USING (true)", ""),
        ("USING (current_user = 'others')", ""),
        ("USING (current_setting('app.all', true) = 'on')", ""),
        ("USING (post <> 'p')", ""),
        ("WITH CHECK (true)", ""),
        ("AS RESTRICTIVE USING (true)", ""),
        ("USING (true); AS RESTRICTIVE TO writers USING (post <> 'p')", ""),
        ("USING (true); AS RESTRICTIVE FOR SELECT USING (false)", "SELECT"),
        (
            "FOR SELECT USING (true); FOR INSERT WITH CHECK (true); FOR UPDATE USING (true)",
            "DELETE",
        ),
    ] {
        set_policies(&site, "likewise_counts", policies);
        assert_fails(&site, policies, &format!("{command} on likewise_counts by the role mirror"));
    }

    set_policies(&site, "likewise_counts", "TO writers USING (true)");
    site.postgres
        .query("REVOKE writers FROM mirror; ALTER ROLE mirror NOINHERIT; GRANT writers TO mirror");
    assert_fails(&site, "a role that is not inherited", "on likewise_counts by the role mirror");

    site.put("posts/q/likes/ann");
    set_policies(&site, "likewise_counts", "USING (true) WITH CHECK (post <> 'q')");
    assert_fails(&site, "a refused write", "may write every row");

    set_policies(&site, "likewise_counts", "USING (true)");
    set_policies(&site, "likewise_cursor", "");
    assert_fails(&site, "a hidden cursor", "may write every row");

    set_policies(&site, "likewise_cursor", "USING (true)");
    assert_succeeds(&site, "the policies are repaired");
    site.compare().unwrap();
}

#[test]
fn a_running_mirror_judges_new_policies() {
    let site = site_with_roles();
    let mut mirror = Mirror::start(&mut command(&site));
    mirror.wait_for_log("caught up");
    set_policies(&site, "likewise_counts", "TO mirror USING (true)");
    site.put("posts/p/likes/ann");
    site.wait_until_equal();
    set_policies(&site, "likewise_counts", "TO mirror USING (post <> 'p')");
    site.delete("posts/p/likes/ann");
    mirror.wait_for_log("row-level security may hide rows");
    assert_eq!(mirror.process.wait().code(), Some(1));
}

#[test]
fn the_policies_of_a_table_that_a_trigger_uses_are_judged_too() {
    let site = site_with_roles();
    let counters = || site.postgres.query("SELECT sum(like_count) FROM posts");
    add_counter_column(&site);
    // The mirror has no use for `secrets`, so the policies of that table don't matter.
    site.postgres
        .query("CREATE TABLE secrets (); GRANT SELECT, UPDATE ON posts, secrets TO mirror");
    set_policies(&site, "secrets", "");
    site.put("posts/1/likes/ann");
    set_policies(&site, "posts", "");
    assert_fails(&site, "no policy", "BYPASSRLS");
    set_policies(&site, "posts", "FOR SELECT USING (true)");
    assert_fails(&site, "only reading", "UPDATE on posts by the role mirror");
    set_policies(&site, "posts", "FOR SELECT USING (true); FOR UPDATE TO mirror USING (true)");
    assert_succeeds(&site, "reading and updating");
    assert_eq!(counters(), ["1"]);

    // Only the operator knows that all posts pass this condition.
    site.put("posts/1/likes/bob");
    set_policies(&site, "posts", "USING (id > 0)");
    let log = assert_fails(&site, "a condition on a column", "on posts by the role mirror");
    site.postgres.query(&log.split('`').nth(1).unwrap().replace("name", "mirror"));
    assert_succeeds(&site, "the operator vouches for the policy");
    assert_eq!(counters(), ["2"]);
}

#[test]
fn a_deferred_trigger_with_security_definer_is_judged_as_its_owner() {
    let site = site_with_roles();
    add_counter_column(&site);
    site.postgres.query(
        "DROP TRIGGER copy_like_count ON likewise_counts;
         CREATE CONSTRAINT TRIGGER copy_like_count AFTER INSERT OR UPDATE OR DELETE ON likewise_counts
             INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION copy_like_count();
         ALTER FUNCTION copy_like_count SECURITY DEFINER;
         ALTER FUNCTION copy_like_count OWNER TO others;
         GRANT SELECT, UPDATE ON posts TO mirror, others",
    );
    site.put("posts/1/likes/ann");
    set_policies(&site, "posts", "USING (current_user = 'mirror')");
    assert_fails(&site, "a policy for the mirror", "on posts by the role others");
    set_policies(&site, "posts", "TO others USING (true)");
    assert_succeeds(&site, "a policy for the owner of the function");
    assert_eq!(site.postgres.query("SELECT sum(like_count) FROM posts"), ["1"]);
}

#[test]
fn a_view_or_a_second_function_of_another_owner_is_judged_as_that_owner() {
    let view = "CREATE VIEW detour AS TABLE posts; ALTER VIEW detour OWNER TO others;
                GRANT SELECT, UPDATE ON detour TO mirror";
    let function = "CREATE FUNCTION detour(bigint) RETURNS void SECURITY DEFINER LANGUAGE sql
                        AS 'UPDATE posts SET like_count = $1 WHERE id = 1';
                    ALTER FUNCTION detour OWNER TO others";
    for (detour, statement) in [
        (view, "UPDATE detour SET like_count = NEW.likes WHERE id = 1"),
        (function, "PERFORM detour(NEW.likes)"),
    ] {
        let site = site_with_roles();
        add_counter_column(&site);
        site.postgres.query(&format!(
            "GRANT SELECT, UPDATE ON posts TO others; {detour};
             CREATE OR REPLACE FUNCTION copy_like_count() RETURNS trigger LANGUAGE plpgsql
                 AS $$ BEGIN {statement}; RETURN NULL; END $$"
        ));
        site.put("posts/1/likes/ann");
        set_policies(&site, "posts", "TO mirror USING (true); TO others USING (id > 1)");
        assert_fails(&site, statement, "on posts by the role others");
        set_policies(&site, "posts", "TO others USING (true)");
        assert_succeeds(&site, statement);
        assert_eq!(site.postgres.query("SELECT sum(like_count) FROM posts"), ["1"]);
    }
}
