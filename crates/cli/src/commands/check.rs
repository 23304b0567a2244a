//! `likewise check`: shows what a node has found out about the setup of its cluster.

use std::collections::BTreeSet;
use std::io::{self, IsTerminal};

use likewise_api::check::{CheckAnswer, FindingAnswer};
use likewise_api::wording::sanitized;
use likewise_args::CheckArgs;
use serde_json::json;
use textwrap::{Options, WordSplitter};
use ureq::http::StatusCode;

use crate::client::Client;
use crate::error::ClientError;
use crate::output::{print_and_go_on, table};

/// The width of the output in characters, unless the terminal is narrower.
const COLUMNS_MAX: usize = 80;

const NO_BREAK_SPACE: &str = "\u{a0}";

pub(super) fn run(args: &CheckArgs) -> Result<(), ClientError> {
    let client = Client::of(&args.node)?;
    let mut report: CheckAnswer = match client.get("/v1/cluster/check") {
        Err(ClientError::Refused { status: StatusCode::NOT_FOUND, .. }) => {
            return Err(ClientError::NoCheck { url: client.url().to_owned() });
        }
        answer => answer?.read()?,
    };
    accept(&mut report, &args.accept);
    print_and_go_on(if args.json { format!("{}\n", json!(report)) } else { text(&report) })?;
    match report.findings.iter().filter(|finding| !finding.accepted).count() {
        0 => Ok(()),
        findings => Err(ClientError::Findings(findings as u64)),
    }
}

/// Marks the findings with these names, and the questions that have no other findings.
fn accept(report: &mut CheckAnswer, names: &[String]) {
    for finding in &mut report.findings {
        finding.accepted = names.contains(&finding.name);
    }
    let open = report.findings.iter().filter(|finding| !finding.accepted);
    let open_questions: BTreeSet<&String> = open.map(|finding| &finding.question).collect();
    for question in &mut report.questions {
        if question.state == "finding" && !open_questions.contains(&question.name) {
            question.state = "accepted".to_owned();
        }
    }
}

/// A line for each question, a paragraph for each finding, and a list of what is unknown.
fn text(report: &CheckAnswer) -> String {
    let rows = report.questions.iter().map(|question| {
        let state = match question.state.as_str() {
            "finding" => "FINDING",
            "ok" if question.note => "note",
            state => state,
        };
        [state, &question.text, &question.answer].map(sanitized).to_vec()
    });
    let rows: Vec<_> = rows.collect();
    let mut parts = vec![if columns() < COLUMNS_MAX { stacked(&rows) } else { table(&rows) }];
    parts.extend(report.findings.iter().map(describe));
    if !report.unknown.is_empty() {
        let items: String =
            report.unknown.iter().map(|unknown| paragraph("  - ", &unknown.text)).collect();
        parts.push(format!("Unknown to the nodes:\n{items}"));
    }
    parts.join("\n")
}

/// Each answer below its question, for a narrow terminal.
fn stacked(rows: &[Vec<String>]) -> String {
    rows.iter()
        .map(|row| paragraph("", &row[1]) + &paragraph(&format!("  {}: ", row[0]), &row[2]))
        .collect()
}

fn describe(finding: &FindingAnswer) -> String {
    let name = sanitized(&finding.name);
    let problem = paragraph("  ", &finding.problem);
    if finding.accepted {
        return format!("{name} (accepted)\n{problem}");
    }
    let harm = paragraph("  Harm:   ", &finding.harm);
    let remedy = paragraph("  Remedy: ", &finding.remedy);
    format!("{name}\n{problem}{harm}{remedy}")
}

/// Wraps a text beside its label. Flags, paths and the commands between backticks stay in one piece.
fn paragraph(label: &str, text: &str) -> String {
    let indent = " ".repeat(label.len());
    let options = Options::new(columns())
        .initial_indent(label)
        .subsequent_indent(&indent)
        .word_splitter(WordSplitter::NoHyphenation)
        .break_words(false);
    let text = sanitized(text);
    let parts = text.split('`').enumerate().map(|(place, part)| match place % 2 {
        0 => part.to_owned(),
        _ => part.replace(' ', NO_BREAK_SPACE),
    });
    textwrap::fill(&parts.collect::<Vec<_>>().join("`"), options).replace(NO_BREAK_SPACE, " ")
        + "\n"
}

fn columns() -> usize {
    if !io::stdout().is_terminal() {
        return COLUMNS_MAX;
    }
    match crossterm::terminal::size() {
        Ok((columns @ 1.., _)) => usize::from(columns).min(COLUMNS_MAX),
        _ => COLUMNS_MAX,
    }
}
