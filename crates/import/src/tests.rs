//! Files in all forms, and what an import makes of them.

use clap::Parser;
use serde_json::Value;

use crate::Fault;
use crate::analysis::Analysis;
use crate::analysis::batch::for_each_batch;
use crate::reading::Reading;
use crate::source::Source;

mod batches;
mod forms;
mod headers;
mod ids;
mod meaning;
mod order;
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
    let command: Vec<_> =
        ["import"].into_iter().chain(flags.split_whitespace()).map(str::to_owned).collect();
    let Flags { reading } = Flags::parse_from(&command);
    let source = Source::of_bytes(file, reading.encoding);
    let analysis = Analysis::of(&source, &reading, &command).map_err(|Fault(problem)| problem)?;
    Ok((source, analysis))
}

/// The warnings about a file that is not refused, apart from the last one about a file without times.
#[track_caller]
fn warnings(file: &str, flags: &str) -> String {
    let (_, analysis) =
        analyze(file.as_bytes(), flags).unwrap_or_else(|why| panic!("{file}\n{why}"));
    analysis.warnings().split("warning: no row has a time").next().unwrap().to_owned()
}

/// Checks that a file gets a warning with this cause, and returns the likes that the first remedy gives.
#[track_caller]
fn as_warned(file: &str, flags: &str, cause: &str) -> Vec<String> {
    let text = warnings(file, flags);
    assert!(text.starts_with("warning: ") && text.contains(cause), "{file}\n{text}");
    let (_, remedy) = text.lines().nth(1).unwrap().split_once(": ").unwrap();
    likes(file, &format!("{flags} {}", remedy.replace('\'', "")))
}

/// The lines that an import would send and then the rejected rows, or why it refuses the file.
fn lines(file: &[u8], flags: &str) -> Result<Vec<String>, String> {
    let (source, mut analysis) = analyze(file, flags)?;
    let mut found = Vec::new();
    let written = for_each_batch(&source, &mut analysis, false, 1, &mut |batch| {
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
        let parts = [
            Some(format!("{}<{}", text("post").unwrap(), text("user").unwrap())),
            text("kind"),
            (like["liked"] == false).then(|| "unliked".to_owned()),
            (like["seen"] != 0).then(|| format!("seen {}", like["seen"])),
            text("at").map(|at| at[..10].to_owned()),
        ];
        parts.into_iter().flatten().collect::<Vec<_>>().join(" ")
    };
    let file = file.as_ref();
    let found =
        lines(file, flags).unwrap_or_else(|why| panic!("{}\n{why}", String::from_utf8_lossy(file)));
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

/// Checks that a file is refused with this cause, and returns the likes that the printed command gives.
#[track_caller]
fn as_advised(file: &str, flags: &str, cause: &str) -> Vec<String> {
    let message = refused(file, flags, cause);
    let (_, flags) = message.rsplit_once("\n  import").unwrap_or_else(|| panic!("{message}"));
    likes(file, &flags.replace('\'', ""))
}

/// Checks that a file is refused with this cause and without a command, and returns the likes that the first choice gives.
#[track_caller]
fn as_chosen(file: &str, cause: &str) -> Vec<String> {
    let message = refused(file, "", cause);
    assert!(!message.contains("\n  import"), "{message}");
    let (_, flags) = message.lines().nth(1).unwrap().split_once(": ").unwrap();
    likes(file, &flags.replace('\'', ""))
}
