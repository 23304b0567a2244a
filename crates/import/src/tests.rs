//! Files in all forms, and what an import makes of them.

use clap::Parser;
use likewise_access::kinds::KindList;
use serde_json::Value;

use crate::analysis::Analysis;
use crate::analysis::batch::for_each_batch;
use crate::fault::Fault;
use crate::reading::Reading;
use crate::source::Source;

mod batches;
mod forms;
mod headers;
mod ids;
mod meaning;
mod order;
mod pages;
mod pairs;
mod redirects;
mod values;

#[derive(Parser)]
struct Flags {
    #[command(flatten)]
    reading: Reading,
}

/// The first pass over a file, or why it refuses the file. Flags have no spaces.
fn analyze(file: &[u8], flags: &str) -> Result<(Source, Analysis), String> {
    let Flags { reading } =
        Flags::parse_from(["import"].into_iter().chain(flags.split_ascii_whitespace()));
    let source = Source::of_bytes(file, reading.encoding);
    let analysis =
        Analysis::of(&source, &reading, &KindList::default()).map_err(|Fault(problem)| problem)?;
    Ok((source, analysis))
}

/// The lines that an import would send and then the rejected rows, or why it refuses the file.
fn lines(file: &[u8], flags: &str) -> Result<Vec<String>, String> {
    let (source, analysis) = analyze(file, flags)?;
    let mut found = Vec::new();
    let written = for_each_batch(&source, &analysis, false, 1, &mut |batch| {
        found.extend(String::from_utf8_lossy(&batch.lines).lines().map(str::to_owned));
        true
    });
    written.unwrap();
    found.extend(analysis.pass.summary.rejected.text("line").lines().map(str::to_owned));
    Ok(found)
}

/// The same in short: `POST<USER`, then the kind, `unliked`, the version and the day unless they are the usual ones.
fn likes(file: impl AsRef<[u8]>, flags: &str) -> Vec<String> {
    let short = |line: String| {
        let Ok(like) = serde_json::from_str::<Value>(&line) else { return line };
        let text = |field: &str| like[field].as_str().map(str::to_owned);
        // A like without a time names its own version, which is one more.
        let is_undated = like["liked"] == true && like["at"].is_null();
        let seen = like["seen"].as_u64().unwrap() - u64::from(is_undated);
        let parts = [
            Some(format!("{}<{}", text("post").unwrap(), text("user").unwrap())),
            text("kind"),
            (like["liked"] == false).then(|| "unliked".to_owned()),
            (seen != 0).then(|| format!("seen {seen}")),
            text("at").map(|at| at[..10].to_owned()),
        ];
        parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
    };
    let file = file.as_ref();
    let found = lines(file, flags)
        .unwrap_or_else(|why| panic!("{:.500}\n{why}", String::from_utf8_lossy(file)));
    found.into_iter().map(short).collect()
}

/// Checks that a file is refused with this cause, and returns the message.
#[track_caller]
fn refused(file: impl AsRef<[u8]>, flags: &str, cause: &str) -> String {
    let file = file.as_ref();
    let found = lines(file, flags);
    let message = found.clone().err().filter(|message| message.contains(cause));
    message.unwrap_or_else(|| panic!("{:.500}\n{found:?}", String::from_utf8_lossy(file)))
}

/// Checks that a file is refused with this cause, and returns the likes that the first choice gives.
#[track_caller]
fn as_advised(file: &str, flags: &str, cause: &str) -> Vec<String> {
    as_chosen(file, flags, cause, "--")
}

/// The same for the first choice that begins with this flag.
#[track_caller]
fn as_chosen(file: &str, flags: &str, cause: &str, flag: &str) -> Vec<String> {
    let message = refused(file, flags, cause);
    let mut choices = message.lines().filter_map(|line| line.strip_prefix("  ")?.split_once(": "));
    let choice = choices.find(|(_, choice)| choice.starts_with(flag));
    let (_, choice) = choice.unwrap_or_else(|| panic!("{message}"));
    likes(file, &format!("{flags} {}", shlex::split(choice).unwrap().join(" ")))
}
