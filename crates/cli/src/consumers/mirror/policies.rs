//! Checks that the policies of row-level security hide no row from the mirror or from its triggers.
//!
//! PostgreSQL reports an error if a policy refuses a new row. But `SELECT`, `UPDATE` and `DELETE` silently skip the rows
//! that a policy hides, and that would leave counts wrong. So the mirror examines the `USING` conditions of the policies.
//!
//! The check runs at the end of the transaction of a page. The locks of the transaction then show which tables the
//! triggers have used, and the same locks keep the policies of those tables from changing until the commit.

use tokio_postgres::types::Type;

use crate::consumers::mirror::failure::{Failure, Nature, POLICY_REMEDY};
use crate::consumers::mirror::lease::Lease;
use crate::consumers::mirror::transaction::Transaction;

/// Finds each access that policies apply to. An access is a table, a role and a command. The result has two arrays: a
/// description of each access, and a condition in SQL that is true only if the access reaches every row.
///
/// `$1` names the mirrored tables, and `$2` names the table of the cursor. The table of the cursor needs no check,
/// because the mirror gets an error if its only row is hidden.
const ACCESSES: &str = "
    WITH mirrored AS (
        SELECT to_regclass(name)::oid AS relation FROM unnest($1) AS name
    ), mirror AS (
        SELECT oid AS role FROM pg_roles WHERE rolname = current_user
    ), trigger_roles AS (
        -- A function with SECURITY DEFINER runs as its owner.
        SELECT DISTINCT CASE WHEN prosecdef THEN proowner ELSE mirror.role END AS role
        FROM mirror, pg_trigger JOIN pg_proc ON pg_proc.oid = tgfoid
        WHERE (tgrelid IN (TABLE mirrored) OR tgrelid = to_regclass($2))
            AND NOT tgisinternal AND tgenabled <> 'D'
        UNION
        -- PostgreSQL does not tell which functions a trigger has called. So every such owner counts.
        SELECT proowner FROM pg_proc WHERE prosecdef
        UNION
        -- A view or a rule uses its tables as its owner.
        SELECT relowner FROM pg_class
        WHERE relhasrules AND oid IN (SELECT relation FROM pg_locks WHERE pid = pg_backend_pid())
            AND NOT EXISTS (
                SELECT FROM pg_options_to_table(reloptions)
                WHERE CASE option_name WHEN 'security_invoker' THEN option_value::boolean END
            )
    ), trigger_tables AS (
        SELECT relation, bool_or(mode = 'RowExclusiveLock') AS is_written
        FROM pg_locks
        WHERE pid = pg_backend_pid() AND locktype = 'relation'
            AND relation NOT IN (TABLE mirrored) AND relation <> to_regclass($2)
        GROUP BY relation
    ), used AS (
        SELECT relation, true AS is_written, role FROM mirrored, mirror
        UNION ALL
        SELECT relation, is_written, role FROM trigger_tables, trigger_roles
    ), accesses AS (
        -- A lock does not tell which command has written. So each command counts that the role may run.
        SELECT relation, role, rolname, command, letter
        FROM used
        JOIN pg_class ON pg_class.oid = relation
        JOIN pg_roles ON pg_roles.oid = role
        JOIN (VALUES ('SELECT', 'r'), ('UPDATE', 'w'), ('DELETE', 'd')) AS commands (command, letter)
            ON command = 'SELECT' OR is_written
        WHERE relrowsecurity AND NOT rolsuper AND NOT rolbypassrls
            AND (relforcerowsecurity OR NOT pg_has_role(role, relowner, 'USAGE'))
            AND CASE command
                WHEN 'DELETE' THEN has_table_privilege(role, relation, command)
                ELSE has_any_column_privilege(role, relation, command)
            END
    ), conditions AS (
        -- A row must pass one permissive policy, and all restrictive ones.
        SELECT format('%s on %s by the role %I', command, relation::regclass, rolname) AS description, (
            SELECT format(
                '(%s) AND (%s)',
                coalesce(string_agg(condition, ' OR ') FILTER (WHERE polpermissive), 'false'),
                coalesce(string_agg(condition, ' AND ') FILTER (WHERE NOT polpermissive), 'true')
            )
            FROM pg_policy, pg_get_expr(polqual, polrelid) AS expression, LATERAL (
                SELECT CASE
                    WHEN expression = 'true' THEN 'true'
                    -- A condition that reads a column may hide some rows, and the mirror can't see those rows.
                    WHEN polqual::text LIKE '%{VAR %' THEN 'false'
                    -- The mirror can't evaluate a condition as another role.
                    WHEN rolname <> current_user THEN 'false'
                    ELSE '(' || expression || ')'
                END AS condition
            ) AS evaluable
            WHERE polrelid = relation AND polcmd::text IN ('*', letter) AND polqual IS NOT NULL
                AND EXISTS (
                    -- The role 0 is PUBLIC.
                    SELECT FROM unnest(polroles) AS listed
                    WHERE CASE listed WHEN 0 THEN true ELSE pg_has_role(role, listed, 'USAGE') END
                )
        ) AS condition
        FROM accesses
    )
    SELECT coalesce(array_agg(description), '{}'), coalesce(array_agg(condition), '{}') FROM conditions";

/// Fails unless the policies have given every row to the statements of this transaction.
pub(super) async fn check(transaction: &Transaction<'_>, lease: &Lease) -> Result<(), Failure> {
    // Deferred triggers must take their locks before the check.
    transaction.execute("SET CONSTRAINTS ALL IMMEDIATE", &[]).await?;
    let parameters = [(&lease.mirrored as _, Type::TEXT_ARRAY), (&lease.table as _, Type::TEXT)];
    let accesses = transaction.row(ACCESSES, &parameters).await?;
    let descriptions: Vec<String> = accesses.try_get(0)?;
    let conditions: Vec<String> = accesses.try_get(1)?;
    // The server has written the conditions, and has just evaluated such conditions for the same role.
    let query = format!("SELECT ARRAY[{}]::boolean[]", conditions.join(", "));
    let results: Vec<Option<bool>> = transaction.row(&query, &[]).await?.try_get(0)?;
    for (description, result) in descriptions.iter().zip(results) {
        if result != Some(true) {
            let problem = format!("row-level security may hide rows from {description}");
            return Err(Failure { problem, remedy: POLICY_REMEDY, nature: Nature::Permanent });
        }
    }
    Ok(())
}
