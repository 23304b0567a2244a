//! The commands that show the members of a cluster and remove some.

use likewise_api::cluster::{ClusterAnswer, CopiesAnswer, LeaveAnswer, MemberAnswer, VoterAnswer};
use likewise_api::wording::sanitized;
use likewise_args::{ForgetArgs, ListArgs, NodeArgs};

use crate::client::{Client, check_one_node, encoded};
use crate::error::ClientError;
use crate::output::{print, table};

/// The columns, which fit into 80 characters with the usual names. `--json` has all that is known.
const HEADINGS: [&str; 5] = ["NAME", "STATE", "SYNC", "SINCE (UTC)", "ADDRESS"];

/// `likewise members`
pub(super) fn show(args: &ListArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let answer = client.get("/v1/cluster")?;
    if args.json {
        return print(format!("{answer}\n"));
    }
    let cluster: ClusterAnswer<'_> = answer.read()?;
    print(
        sanitized(&cluster.verdict)
            + "\n\n"
            + &listing(&cluster.members)
            + &voters(&cluster)
            + &copies(&cluster.copies)
            + &warnings(&cluster.warnings),
    )
}

/// The copies of writes in one line if the node waits for any, and a line for each warning.
fn copies(copies: &CopiesAnswer) -> String {
    let CopiesAnswer { min, zones, spare_zones, .. } = copies;
    let mut lines = String::new();
    if *min > 1 {
        lines +=
            &format!("min-copies: {min}; reachable zones: {zones}; spare zones: {spare_zones}\n");
    }
    lines += &warnings(&copies.warnings);
    if lines.is_empty() { lines } else { format!("\n{lines}") }
}

fn warnings(sentences: &[String]) -> String {
    sentences.iter().map(|warning| format!("warning: {}\n", sanitized(warning))).collect()
}

/// The voters in one line, if there are any.
fn voters(cluster: &ClusterAnswer<'_>) -> String {
    let Some(majority) = cluster.majority else { return String::new() };
    let state = |voter: &VoterAnswer<'_>| format!("{} {}", voter.name, voter.state);
    let states: Vec<String> = cluster.voters.iter().map(state).collect();
    let own = cluster.standing.map(|standing| format!("; this node is {standing}"));
    format!("\nvoters: {}; majority: {majority}{}\n", states.join(", "), own.unwrap_or_default())
}

/// The members of an answer, one per line, with their shards and zones if there are any.
pub(crate) fn listing(members: &[MemberAnswer<'_>]) -> String {
    let rows = members.iter().map(row);
    let mut rows: Vec<_> = [HEADINGS.map(str::to_owned).to_vec()].into_iter().chain(rows).collect();
    insert_column(&mut rows, "ZONE", "-", members.iter().map(|member| member.zone.as_deref()));
    insert_column(&mut rows, "SHARD", "?", members.iter().map(|member| member.shard.as_deref()));
    table(&rows)
}

/// Inserts a column after the names, unless all its cells are missing.
fn insert_column<'a>(
    rows: &mut [Vec<String>],
    heading: &'a str,
    missing: &'a str,
    cells: impl Iterator<Item = Option<&'a str>>,
) {
    let cells: Vec<Option<&str>> = cells.collect();
    if cells.iter().any(Option::is_some) {
        for (row, cell) in rows.iter_mut().zip([Some(heading)].into_iter().chain(cells)) {
            row.insert(1, cell.unwrap_or(missing).to_owned());
        }
    }
}

fn row(member: &MemberAnswer<'_>) -> Vec<String> {
    let address = member.address.as_deref().unwrap_or("?").to_owned();
    let mark = if member.is_self { " *" } else { "" };
    // Without seconds, and with a space between day and time.
    let since = member.since.chars().take(16).collect::<String>().replace('T', " ");
    let problem = member.health.filter(|&health| matches!(health, "behind" | "unsure"));
    let sync = match (problem.or(member.sync), member.missing) {
        (Some("catching-up" | "unreachable"), Some(changes)) if changes > 0 => {
            format!("{changes} behind")
        }
        (sync, _) => sync.unwrap_or("-").to_owned(),
    };
    let sync = member.progress.clone().unwrap_or(sync);
    vec![format!("{}{mark}", member.label()), member.state.to_owned(), sync, since, address]
}

/// `likewise leave`
pub(super) fn leave(node: &NodeArgs) -> Result<(), ClientError> {
    check_one_node(node)?;
    let client = Client::of(node)?;
    let answer = client.post("/v1/cluster/leave", "application/json", b"")?;
    let LeaveAnswer { leaving: name, warning } = answer.read()?;
    if let Some(warning) = warning {
        return Err(ClientError::OnlyCopy(sanitized(&warning)));
    }
    print(format!("{name} is leaving: it replicates its last changes and then stops\n"))
}

/// `likewise forget`
pub(super) fn forget(args: &ForgetArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    client.delete(&format!("/v1/cluster/members/{}", encoded(&args.name)))?;
    print(format!("removed {} from the cluster\n", args.name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn member(name: &str) -> MemberAnswer<'static> {
        MemberAnswer {
            name: Some(name.to_owned()),
            state: "alive",
            since: "2026-03-01T08:15:00.123Z".to_owned(),
            address: Some("192.168.100.101:9293".to_owned()),
            ..MemberAnswer::default()
        }
    }

    #[test]
    fn voters_are_shown_in_one_line_if_there_are_any() {
        let voter = |name: &str, state| VoterAnswer { name: name.to_owned(), state };
        let mut answer = ClusterAnswer::default();
        assert_eq!(voters(&answer), "");
        answer.voters = vec![voter("a", "active"), voter("b", "fresh")];
        answer.majority = Some(2);
        answer.standing = Some("active");
        let line = "\nvoters: a active, b fresh; majority: 2; this node is active\n";
        assert_eq!(voters(&answer), line);
    }

    #[test]
    fn a_member_takes_one_line_of_80_characters() {
        let members = [
            MemberAnswer { is_self: true, sync: Some("in-sync"), ..member("likewise-10") },
            MemberAnswer { sync: Some("unreachable"), missing: Some(1_234), ..member("b") },
            MemberAnswer { state: "left", ..member("c") },
            MemberAnswer {
                sync: Some("catching-up"),
                progress: Some("comparing 40%".to_owned()),
                ..member("d")
            },
        ];
        let table = listing(&members);
        assert!(table.lines().all(|line| line.len() <= 80), "{table}");
        let cells = |line: usize| {
            let cells = table.lines().nth(line).unwrap().split("  ").map(str::trim);
            cells.filter(|cell| !cell.is_empty()).collect::<Vec<_>>()
        };
        assert_eq!(
            cells(1),
            ["likewise-10 *", "alive", "in-sync", "2026-03-01 08:15", "192.168.100.101:9293"]
        );
        assert_eq!(cells(2)[2], "1234 behind");
        assert_eq!(cells(3)[1..3], ["left", "-"]);
        assert_eq!(cells(4)[2], "comparing 40%");
    }

    #[test]
    fn shards_have_a_column_if_there_are_any() {
        let table =
            listing(&[MemberAnswer { shard: Some("a".into()), ..member("a1") }, member("b1")]);
        let cells = table.lines().map(|line| line.split_whitespace().take(2).collect::<Vec<_>>());
        assert_eq!(cells.collect::<Vec<_>>(), [["NAME", "SHARD"], ["a1", "a"], ["b1", "?"]]);
        assert!(!listing(&[member("a1")]).contains("SHARD"));
    }

    #[test]
    fn zones_have_a_column_if_there_are_any() {
        let table = listing(&[MemberAnswer { zone: Some("x".into()), ..member("a") }, member("b")]);
        let cells = table.lines().map(|line| line.split_whitespace().take(2).collect::<Vec<_>>());
        assert_eq!(cells.collect::<Vec<_>>(), [["NAME", "ZONE"], ["a", "x"], ["b", "-"]]);
        assert!(!listing(&[member("a")]).contains("ZONE"));
    }

    #[test]
    fn copies_are_shown_only_if_they_matter() {
        let mut answer = CopiesAnswer { min: 1, zones: 3, ..CopiesAnswer::default() };
        assert_eq!(copies(&answer), "");
        answer.warnings = vec!["They differ.".to_owned()];
        assert_eq!(copies(&answer), "\nwarning: They differ.\n");
        let answer = CopiesAnswer { min: 2, zones: 3, spare_zones: 1, ..CopiesAnswer::default() };
        assert_eq!(copies(&answer), "\nmin-copies: 2; reachable zones: 3; spare zones: 1\n");
    }

    #[test]
    fn one_long_name_does_not_widen_other_rows() {
        let long = "n".repeat(70_000);
        let table = listing(&[member(&long), member("a")]);
        let lines: Vec<&str> = table.lines().collect();
        assert!(lines[1].starts_with(&long) && lines[2].len() < 200, "{}", lines[2].len());
        assert!(lines[2].starts_with("a ") && lines[2].contains("  alive"));
    }
}
