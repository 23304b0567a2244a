//! The pairs of a merge, checked without asking a node.

use std::collections::HashMap;

use likewise_args::merge::{MergeArgs, Side};
use likewise_import::Fault;
use likewise_import::pairs::{self, Pair};
use likewise_import::size::PipeSize;
use likewise_state::id::{Like, PostId, UserId};

use crate::bulk::file::{name_of, open};
use crate::error::ClientError;

/// Pairs of valid ids, in which each old id occurs once, and no new id is also an old id. So a second run moves no like
/// further than the first run has.
pub(super) struct Plan {
    pub(super) side: Side,
    pub(super) pairs: Vec<Pair>,
    /// How many pairs were left out because both ids are the same.
    pub(super) equal_pairs: u64,
}

impl Plan {
    pub(super) fn of(args: &MergeArgs) -> Result<Self, ClientError> {
        let pairs = if let Some(file) = &args.file {
            let refused =
                |Fault(problem)| ClientError::NotMerged(format!("{}: {problem}", name_of(file)));
            let mut size = PipeSize::new(args.reading.lines_max);
            let check_pipe = |block: &[u8]| size.add(block).map_err(refused);
            let source = open(file, &(&args.reading).into(), check_pipe)?;
            pairs::read(&source, &args.reading).map_err(refused)?
        } else {
            let ids = args.old.clone().zip(args.new.clone());
            let (old, new) = ids.expect("clap requires both ids unless there is a file");
            vec![Pair { old, new, line: None }]
        };
        Self::checked(args.side, pairs).map_err(ClientError::NotMerged)
    }

    fn checked(side: Side, given: Vec<Pair>) -> Result<Self, String> {
        let mut by_old_id: HashMap<&str, &Pair> = HashMap::new();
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
            let first = *by_old_id.entry(&pair.old).or_insert(pair);
            if first.new != pair.new {
                return Err(conflict(first, pair, "have the same old id; remove one of them"));
            }
        }
        for pair in &given {
            match by_old_id.get(pair.new.as_str()).filter(|next| next.old != next.new) {
                Some(next) if next.new == pair.old => {
                    return Err(conflict(
                        pair,
                        next,
                        "are a swap; use a third id, and merge in three runs",
                    ));
                }
                Some(next) => {
                    return Err(conflict(
                        pair,
                        next,
                        "are a chain; name the final id in both pairs, or merge the second pair in an earlier run",
                    ));
                }
                None => {}
            }
        }
        let (equal, mut pairs): (Vec<_>, Vec<_>) =
            given.into_iter().partition(|pair| pair.old == pair.new);
        pairs.sort_by(|first, second| first.old.cmp(&second.old));
        pairs.dedup_by(|first, second| first.old == second.old);
        Ok(Self { side, pairs, equal_pairs: equal.len() as u64 })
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

/// A pair for a message.
pub(super) fn described(pair: &Pair) -> String {
    let place = pair.line.map_or_else(String::new, |line| format!(" in line {line}"));
    format!("{:?} -> {:?}{place}", pair.old, pair.new)
}

fn conflict(first: &Pair, second: &Pair, problem: &str) -> String {
    format!("{} and {} {problem}", described(first), described(second))
}
