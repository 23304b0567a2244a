//! `likewise remove`: turns the likes that match a condition into unlikes.
//!
//! The likes are selected from a fresh backup, which has the version of each like together with its time. Each unlike names
//! that version, so it changes nothing if the user has clicked since. The file of saved likes is complete before the first
//! unlike, and the [`unlikes`] are made from that file.

use std::path::{Path, PathBuf};

use jiff::Timestamp;
use likewise_access::kinds::KindList;
use likewise_api::wording::{counted, sanitized};
use likewise_archive::file::PendingFile;
use likewise_archive::reading::BLOCK_BYTES;
use likewise_args::NodeArgs;
use likewise_args::remove::RemoveArgs;
use likewise_import::like::Line;
use likewise_state::id::{Kind, Kinds, Like};
use likewise_state::value::Time;

use crate::bulk::download;
use crate::bulk::kinds::listed_kinds;
use crate::client::Client;
use crate::error::ClientError;
use crate::output::{joined_lines, note, print, print_and_go_on};

mod unlikes;

/// The likes that the command shows as examples.
const EXAMPLES_MAX: usize = 10;

/// What a like has to match.
struct Condition<'a> {
    post_prefix: &'a str,
    user_prefix: &'a str,
    kinds: Kinds<'a>,
    /// The period, without its end.
    since: Option<Timestamp>,
    until: Option<Timestamp>,
}

impl<'a> Condition<'a> {
    /// Fails if the condition would match every like, or if a prefix is empty, as from a variable that is not set.
    fn of(args: &'a RemoveArgs) -> Result<Self, String> {
        let prefix = |flag, text: &'a Option<String>| match text.as_deref() {
            Some("") => Err(format!("{flag} is empty; give the text with which the ids begin")),
            text => Ok(text.unwrap_or_default()),
        };
        let post_prefix = prefix("--prefix", &args.prefix)?;
        let user_prefix = prefix("--user-prefix", &args.user_prefix)?;
        let kinds = args.kind.as_deref().map_or(Ok(Kinds::ALL), Kinds::new);
        let kinds = kinds.map_err(|error| error.to_string())?;
        let [since, until] = args.period.instants(Timestamp::now())?;
        let has_prefix = !post_prefix.is_empty() || !user_prefix.is_empty();
        if !has_prefix && kinds == Kinds::ALL && since.or(until).is_none() {
            let flags = "--prefix, --user-prefix, --kind, --since or --until";
            return Err(format!("without a condition, all likes would be removed; add {flags}"));
        }
        Ok(Self { post_prefix, user_prefix, kinds, since, until })
    }

    fn matches_ids(&self, like: Like<'_>) -> bool {
        like.post.as_str().starts_with(self.post_prefix)
            && like.user.as_str().starts_with(self.user_prefix)
            && self.kinds.contains(like.kind)
    }

    /// As in the lists, a period has each second of which it has a part, and no like whose time is unknown.
    fn matches_time(&self, at: Option<Time>) -> bool {
        let Some(at) = at else { return self.since.or(self.until).is_none() };
        let second = Timestamp::from_second(at.seconds().into()).expect("32 bits of seconds fit");
        self.since.is_none_or(|since| second.as_second() >= since.as_second())
            && self.until.is_none_or(|until| second < until)
    }
}

/// Runs `likewise remove`.
///
/// # Errors
/// If there is no condition, the likes can't be saved, or the node can't be reached or rejects an unlike.
pub(crate) fn run(args: &RemoveArgs) -> Result<(), ClientError> {
    let condition = Condition::of(args).map_err(ClientError::Usage)?;
    note(&args.period.sentence(condition.since, condition.until));
    let client = Client::of_current_nodes(&args.node)?;
    // With the id of the process, two commands in one second get different files.
    let now = Timestamp::now().strftime("%Y-%m-%d-%H%M%S");
    let name = format!("removed-{now}-{}.jsonl", std::process::id());
    let mut file = args.yes.then(|| PendingFile::begin(Path::new(&name), false)).transpose()?;
    let selected = select(&client, args, &condition, file.as_mut())?;
    let likes = counted(selected, "like");
    let Some(file) = file.filter(|_| selected > 0) else {
        let advice = if selected > 0 { "; add --yes to do so" } else { "" };
        return print(format!("would remove {likes}{advice}\n"));
    };
    let saved = file.written()?;
    file.publish()?;
    let import = format!("likewise import {name}{}", flags_of(&args.node));
    print_and_go_on(format!("saved {likes}; this command brings them back:\n  {import}\n"))?;
    print(unlikes::run(&client, &name, saved)? + "\n")
}

/// Counts the likes that match, and prints some of them. The file gets the lines that bring the likes back after their unlikes.
fn select(
    client: &Client,
    args: &RemoveArgs,
    condition: &Condition<'_>,
    mut file: Option<&mut PendingFile>,
) -> Result<u64, ClientError> {
    let listed = listed_kinds(client).ok_or_else(|| {
        ClientError::Refusal(format!("{} has not named its kinds; try again", client.url()))
    })?;
    let mut unlisted = None;
    let (mut selected, mut undated) = (0, 0);
    let mut examples = Vec::new();
    let mut lines = Vec::new();
    let mut save = |lines: &mut Vec<u8>| {
        let lines = std::mem::take(lines);
        file.as_mut().map_or(Ok(()), |file| file.write(&lines))
    };
    download::for_each_entry(client, |entry, value| {
        let like = entry.like().filter(|&like| value.liked() && condition.matches_ids(like));
        let Some(like) = like else { return Ok(()) };
        if !condition.matches_time(value.at()) {
            undated += u64::from(value.at().is_none());
            return Ok(());
        }
        check_spelling(&listed, like.kind)?;
        if unlisted.is_none() && listed.check(like.kind).is_err() {
            unlisted = Some(sanitized(like.kind.as_str()));
        }
        selected += 1;
        let line = Line::of(like, value);
        if examples.len() < EXAMPLES_MAX {
            let at = line.at.map_or_else(|| "-".to_owned(), |at| args.period.shown(at));
            examples.push(format!("{at:<20}  {}", line.describe()));
        }
        line.raising_to(value.length().value() + 2).yielding().write(&mut lines);
        if lines.len() >= BLOCK_BYTES {
            save(&mut lines)?;
        }
        Ok(())
    })?;
    save(&mut lines)?;
    print_and_go_on(joined_lines(examples))?;
    if undated > 0 {
        note(&format!("the period leaves out {} without a time", counted(undated, "like")));
    }
    if let Some(kind) = unlisted {
        note(&format!("to bring likes of the kind {kind} back, you must add it to --kinds"));
    }
    Ok(selected)
}

/// Fails for a kind whose unlike the node would apply to another spelling, and so to another like.
fn check_spelling(listed: &KindList, kind: Kind<'_>) -> Result<(), ClientError> {
    if listed.spelling(kind) == kind {
        return Ok(());
    }
    let [stored, other] = [kind, listed.spelling(kind)].map(|kind| kind.as_str().escape_unicode());
    Err(ClientError::Refusal(format!(
        "nothing was removed, because the node would take the kind {stored} of a selected like for {other}; \
         restart the node without --kinds for this command, or select another --kind"
    )))
}

/// The flags that lead another command to the same node.
fn flags_of(node: &NodeArgs) -> String {
    let path = |path: &Option<PathBuf>| Some(path.as_ref()?.display().to_string());
    let flags = [
        ("--url", Some(node.url.clone())),
        ("--ca-file", path(&node.ca_file)),
        ("--token-file", path(&node.token_file)),
    ];
    let typed = |(flag, value): (&str, Option<String>)| {
        Some(format!(" {flag} {}", shlex::try_quote(&value?).ok()?))
    };
    flags.into_iter().filter_map(typed).collect()
}
