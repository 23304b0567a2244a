//! The pairs of a merge, and the checks of their ids.

use std::path::Path;

use likewise_args::merge::{MergeArgs, Side};
use likewise_import::fault::Fault;
use likewise_import::merge::pairs::{self, Pair};
use likewise_import::merge::redirects::{self, ASK_THE_SITE};
use likewise_import::merge::size::PipeSize;
use likewise_state::id::{Like, PostId, UserId};

use crate::bulk::file::{name_of, open};
use crate::client::Client;
use crate::error::ClientError;
use crate::merge::conflicts::{self, described};
use crate::merge::site;

/// Pairs of valid ids, in which each old id occurs once, and no new id is also an old id. So a second run moves no like
/// further than the first run has.
pub(super) struct Plan {
    pub(super) side: Side,
    pub(super) pairs: Vec<Pair>,
    /// The pairs that were left out because both ids are equal.
    pub(super) equal: u64,
}

impl Plan {
    pub(super) fn of(args: &MergeArgs) -> Result<Self, ClientError> {
        if args.page.is_some() && args.side == Side::User {
            let problem = "--page turns addresses into the ids of posts; remove it to merge users";
            return Err(ClientError::NotMerged(problem.to_owned()));
        }
        let pairs = match (&args.file, args.site.as_ref().zip(args.page.as_ref())) {
            (Some(file), _) => of_file(file, args)?,
            (_, Some((site, prefix))) => {
                site::moves(site, prefix, &Client::of_current_nodes(&args.node)?)?
            }
            _ => vec![of_arguments(args).map_err(ClientError::NotMerged)?],
        };
        Self::checked(args.side, pairs).map_err(|problem| {
            match args.page.as_ref().and(args.file.as_ref()) {
                Some(_) => ClientError::NotMerged(format!("{problem}\n{ASK_THE_SITE}")),
                None => ClientError::NotMerged(problem),
            }
        })
    }

    fn checked(side: Side, given: Vec<Pair>) -> Result<Self, String> {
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
        Ok(Self { side, pairs, equal: equal.len() as u64 })
    }
}

fn of_file(file: &Path, args: &MergeArgs) -> Result<Vec<Pair>, ClientError> {
    let refused = |Fault(problem)| ClientError::NotMerged(format!("{}: {problem}", name_of(file)));
    let mut size = PipeSize::new(args.reading.lines_max);
    let check_pipe = |block: &[u8]| size.add(block).map_err(refused);
    let source = open(file, &(&args.reading).into(), check_pipe)?;
    let pairs = match &args.page {
        Some(prefix) => redirects::of_file(&source, &args.reading, prefix),
        None => pairs::read(&source, &args.reading),
    };
    pairs.map_err(refused)
}

fn of_arguments(args: &MergeArgs) -> Result<Pair, String> {
    let ids = args.old.clone().zip(args.new.clone());
    let (old, new) = ids.expect("clap requires both ids unless there is a file or a site");
    match &args.page {
        Some(prefix) => redirects::of_addresses(&old, &new, prefix),
        None => Ok(Pair { old, new, line: None }),
    }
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
