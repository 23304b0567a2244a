//! Shows the plan of an import, and what it makes of the file.

use likewise_api::time::At;
use likewise_api::wording::{counted, sanitized};
use serde_json::{Map, Value, json};

use crate::analysis::Analysis;
use crate::analysis::summary::Summary;
use crate::cells::names::{LISTED_MAX, listed};
use crate::cells::template::Template;
use crate::doubt::shortened;
use crate::fault::Fault;
use crate::plan::Test;
use crate::plan::survey::Profile;
use crate::rows::layout::Layout;
use crate::source::Source;

/// The kinds that the text lists.
const KINDS_SHOWN_MAX: usize = 20;

/// The plan as lines of text.
///
/// # Errors
/// If the file can't be read.
pub fn text(analysis: &Analysis, source: &Source) -> Result<String, Fault> {
    let summary = &analysis.pass.summary;
    let mut lines = vec![(source.name.as_str(), form(analysis, source)?)];
    lines.extend(columns(analysis));
    let values = with_few_values(analysis)
        .map(|(name, column)| shortened(name) + " has " + &column.shown(|_| true));
    lines.extend(values.map(|text| ("ignored", text)));
    lines.extend(summary.examples.iter().map(|like| ("for example", example(like))));
    lines.push(("kinds", kinds(summary)));
    let span = |(first, last)| format!("{} to {}", At(first), At(last));
    lines.extend(summary.times.map(|times| ("times", span(times))));
    lines.push(("rows", rows(summary)));
    if summary.other_lines > 0 {
        lines.push(("headers, titles and blank lines", summary.other_lines.to_string()));
    }
    lines.extend(effect_of_unlikes(analysis).map(|effect| ("unlikes", effect)));
    let bound = if summary.has_more_repeats { "at least " } else { "" };
    lines.push(("rows that repeat an earlier row", format!("{bound}{}", summary.repeated)));
    lines.push(("rows that displace an earlier row", format!("{bound}{}", summary.displaced)));
    let line = |(index, (label, text)): (usize, &(&str, String))| {
        format!("{}{}\n", if index > 0 { "  " } else { "" }, sanitized(&format!("{label}: {text}")))
    };
    Ok(lines.iter().enumerate().map(line).collect())
}

/// The plan as JSON.
///
/// # Errors
/// If the file can't be read.
pub fn json(analysis: &Analysis, source: &Source) -> Result<Value, Fault> {
    let summary = &analysis.pass.summary;
    let columns = columns(analysis)
        .into_iter()
        .map(|(label, text)| (label.replace(" columns", ""), text.into()));
    let values =
        with_few_values(analysis).map(|(name, column)| (name.clone(), json!(column.values)));
    Ok(json!({
        "form": form(analysis, source)?,
        "columns": Map::from_iter(columns),
        "ignored_values": Map::from_iter(values),
        "examples": summary.examples,
        "kinds": summary.kinds,
        "earliest": summary.times.map(|(first, _)| At(first)),
        "latest": summary.times.map(|(_, last)| At(last)),
        "likes": summary.likes,
        "undated": summary.undated,
        "unlikes": summary.unlikes,
        "unlikes_remove_likes": analysis.plan.removes_likes,
        "left_out": summary.left_out,
        "other_lines": summary.other_lines,
        "repeated": summary.repeated,
        "displaced": summary.displaced,
        "rejected": summary.rejected.count,
        "errors": summary.rejected.json(),
    }))
}

fn form(analysis: &Analysis, source: &Source) -> Result<String, Fault> {
    let layout = match &analysis.layout {
        Layout::Table(table) if table.header_lines == 0 => {
            format!("a table without a header, with {}", table.dialect)
        }
        Layout::Table(table) => format!("a table with {}", table.dialect),
        _ if analysis.plan.is_export => "an export of Likewise".to_owned(),
        Layout::Lines => "lines of JSON".to_owned(),
        Layout::Values => "objects of JSON".to_owned(),
    };
    let text = source.text()?;
    let compression = if text.is_compressed { ", gzip" } else { "" };
    Ok(format!("{layout}, in {}{compression}", text.encoding.name()))
}

/// The use of each column.
fn columns(analysis: &Analysis) -> Vec<(&'static str, String)> {
    let Analysis { plan, pass, .. } = analysis;
    let names = |columns: &[usize]| listed(columns.iter().map(|&column| &pass.names[column]));
    let typed = |template: &Template| template.typed(|column| names(&column.0));
    let id = |template: &Template| {
        let note = |column: usize| pass.survey.columns[column].ids.note(plan.styles[column]);
        let notes = template.indexes().filter_map(note);
        notes.fold(typed(template), |text, note| format!("{text}, where {note}"))
    };
    let kind = |template: &Template| match &plan.map[..] {
        [] if plan.lowers => format!("{}, in lower case", typed(template)),
        [] => typed(template),
        map => map
            .iter()
            .fold(typed(template), |text, (value, kind)| format!("{text}, {value}={kind}")),
    };
    let test = |Test { column, values }: &Test| match values {
        Some(values) => format!("{}={}", pass.names[*column], values.join(",")),
        None => pass.names[*column].clone(),
    };
    let uses = [
        ("post", Some(id(&plan.post))),
        ("user", Some(id(&plan.user))),
        ("kind", plan.kind.as_ref().map(kind)),
        ("at", plan.at.as_ref().map(typed)),
        ("liked", plan.liked.as_ref().map(test)),
        ("seen", plan.seen.map(|column| names(&[column]))),
        ("deleted", Some(Vec::from_iter(plan.deleted.iter().map(test)).join("; "))),
        ("ignored columns", Some(names(&plan.ignored))),
    ];
    uses.into_iter()
        .filter_map(|(label, text)| Some((label, text.filter(|text| !text.is_empty())?)))
        .collect()
}

/// The ignored columns whose values can be listed, so that the user notices one that matters.
fn with_few_values(analysis: &Analysis) -> impl Iterator<Item = (&String, &Profile)> {
    let Analysis { plan, pass, .. } = analysis;
    let ignored = plan.ignored.iter().map(|&at| (&pass.names[at], &pass.survey.columns[at]));
    ignored.filter(|(_, column)| column.has_few_values()).take(LISTED_MAX)
}

/// What the rows that say "not liked" do to the likes that the cluster has already. That depends on how the column was found.
fn effect_of_unlikes(analysis: &Analysis) -> Option<String> {
    let column = analysis.plan.liked.as_ref().filter(|_| analysis.pass.summary.unlikes > 0)?.column;
    let name = &analysis.pass.names[column];
    match analysis.plan.removes_likes {
        // The versions of an export decide which likes it removes.
        _ if analysis.plan.seen.is_some() => None,
        true => Some(format!(
            "they can REMOVE likes and votes that the cluster has already; to keep those, add --liked {name}"
        )),
        false => Some("they cancel earlier rows of this file, and remove no other like".to_owned()),
    }
}

fn example(like: &Value) -> String {
    let at = like["at"]
        .as_str()
        .map_or_else(|| "at an unknown time".to_owned(), |at| format!("at {at}"));
    let kind = like["kind"].as_str().unwrap_or_default();
    format!("{kind} of post {} by user {} {at}", like["post"], like["user"])
}

fn kinds(summary: &Summary) -> String {
    let mut kinds = Vec::from_iter(&summary.kinds);
    kinds.sort_by_key(|&(_, &likes)| std::cmp::Reverse(likes));
    let shown = kinds.iter().take(KINDS_SHOWN_MAX).map(|(kind, likes)| format!("{kind} ({likes})"));
    let more = if kinds.len() > KINDS_SHOWN_MAX { " and more" } else { "" };
    format!("{}{more}", Vec::from_iter(shown).join(", "))
}

fn rows(summary: &Summary) -> String {
    let Summary { likes, undated, unlikes, left_out, .. } = *summary;
    let unlikes =
        if unlikes > 0 { format!(", {}", counted(unlikes, "unlike")) } else { String::new() };
    format!(
        "{} ({undated} without a time){unlikes}, {left_out} left out, {} rejected",
        counted(likes, "like"),
        summary.rejected.count
    )
}
