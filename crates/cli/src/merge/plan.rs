//! The pairs of a merge, checked without asking a node.

use std::path::Path;

use likewise_api::wording::counted;
use likewise_args::merge::{MergeArgs, Side};
use likewise_import::Fault;
use likewise_import::merge::pairs::{self, Pair};
use likewise_import::merge::redirects::{ASK_THE_SITE, Redirects};
use likewise_import::merge::size::PipeSize;
use likewise_state::id::{Like, PostId, UserId};

use crate::bulk::file::{name_of, open};
use crate::error::ClientError;
use crate::merge::conflicts::{self, described};
use crate::output::note;

/// Pairs of valid ids, in which each old id occurs once, and no new id is also an old id. So a second run moves no like
/// further than the first run has.
pub(super) struct Plan {
    pub(super) side: Side,
    pub(super) pairs: Vec<Pair>,
    /// A line of text for each reason for which pairs were left out.
    pub(super) notes: Vec<String>,
}

impl Plan {
    pub(super) fn of(args: &MergeArgs) -> Result<Self, ClientError> {
        if args.page.is_some() && args.side == Side::User {
            let problem = "--page turns addresses into the ids of posts; remove it to merge users";
            return Err(ClientError::NotMerged(problem.to_owned()));
        }
        let given = match &args.file {
            Some(file) => of_file(file, args),
            None => of_arguments(args).map_err(ClientError::NotMerged),
        };
        let plan = given.and_then(|(pairs, notes)| {
            Self::checked(args.side, pairs, notes).map_err(ClientError::NotMerged)
        });
        match plan {
            Err(ClientError::NotMerged(problem)) if args.page.is_some() && args.file.is_some() => {
                Err(ClientError::NotMerged(format!(
                    "{problem}\nto get a list that this command can read, {ASK_THE_SITE}"
                )))
            }
            plan => plan,
        }
    }

    fn checked(side: Side, given: Vec<Pair>, mut notes: Vec<String>) -> Result<Self, String> {
        for pair in &given {
            for id in [&pair.old, &pair.new] {
                let invalid = match side {
                    Side::Post => PostId::new(id).err(),
                    Side::User => UserId::new(id).err(),
                };
                if let Some(error) = invalid {
                    return Err(format!("{}: {error}", described(pair)));
                }
            }
        }
        conflicts::check(&given)?;
        let (equal, mut pairs): (Vec<_>, Vec<_>) =
            given.into_iter().partition(|pair| pair.old == pair.new);
        pairs.sort_by(|first, second| first.old.cmp(&second.old));
        pairs.dedup_by(|first, second| first.old == second.old);
        if !equal.is_empty() {
            notes.push(format!("skipped {} of equal ids", counted(equal.len() as u64, "pair")));
        }
        Ok(Self { side, pairs, notes })
    }
}

/// The pairs that the user has given, and a line of text about each sort that was left out.
type Given = (Vec<Pair>, Vec<String>);

fn of_file(file: &Path, args: &MergeArgs) -> Result<Given, ClientError> {
    let refused = |Fault(problem)| ClientError::NotMerged(format!("{}: {problem}", name_of(file)));
    let mut size = PipeSize::new(args.reading.lines_max);
    let check_pipe = |block: &[u8]| size.add(block).map_err(refused);
    let source = open(file, &(&args.reading).into(), check_pipe)?;
    if let Some(prefix) = &args.page {
        return Redirects::of_file(&source, &args.reading, prefix)
            .map(of_redirects)
            .map_err(refused);
    }
    let pairs = pairs::read(&source, &args.reading).map_err(refused)?;
    if let Some(warning) = pairs::warning(&pairs, &args.reading) {
        source.bar.suspend(|| note(&warning));
    }
    Ok((pairs, Vec::new()))
}

fn of_arguments(args: &MergeArgs) -> Result<Given, String> {
    let ids = args.old.clone().zip(args.new.clone());
    let (old, new) = ids.expect("clap requires both ids unless there is a file");
    match &args.page {
        Some(prefix) => Redirects::of_addresses(&old, &new, prefix).map(of_redirects),
        None => Ok((vec![Pair { old, new, line: None }], Vec::new())),
    }
}

fn of_redirects(redirects: Redirects) -> Given {
    let notes = redirects.notes().collect();
    (redirects.pairs, notes)
}

/// The id of a like that the merge replaces, and the id that stays.
pub(super) const fn ids_of(side: Side, like: Like<'_>) -> (&str, &str) {
    match side {
        Side::Post => (like.post.as_str(), like.user.as_str()),
        Side::User => (like.user.as_str(), like.post.as_str()),
    }
}

/// The same like at another id of the plan.
pub(super) fn renamed<'a>(side: Side, like: Like<'a>, id: &'a str) -> Like<'a> {
    let like = match side {
        Side::Post => PostId::new(id).map(|post| Like { post, ..like }),
        Side::User => UserId::new(id).map(|user| Like { user, ..like }),
    };
    like.expect("the plan has only valid ids")
}
