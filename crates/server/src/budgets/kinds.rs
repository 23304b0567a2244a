//! Limits the kinds that a visitor adds to a post, because every reader of its reactions gets all of them.
//!
//! The count comes from the likes themselves, so it holds across nodes and restarts. Kinds that the post has are open to
//! all users, and a visitor can't use up the kinds of another.

use std::collections::BTreeMap;

use likewise_node::node::{Node, RequestError};
use likewise_state::id::{Kind, Like, PostId};
use likewise_state::query::posts::KindsBefore;
use tokio::sync::MutexGuard;

use crate::budgets::Exceeded;
use crate::budgets::visitor::Visitor;

/// Which likes a visitor may write. Keep it until they are written: the next check must see them.
pub(crate) struct CheckedKinds<'a> {
    /// One for each like.
    pub(crate) verdicts: Vec<Result<(), Exceeded>>,
    _lock: Option<MutexGuard<'a, ()>>,
}

impl Visitor {
    /// Checks likes of this visitor that will be written together.
    pub(crate) async fn check_kinds(
        &self,
        node: &Node,
        likes: &[Like<'_>],
    ) -> Result<CheckedKinds<'_>, RequestError> {
        let mut verdicts = vec![Ok(()); likes.len()];
        if likes.iter().all(|like| like.kind.is_like()) {
            return Ok(CheckedKinds { verdicts, _lock: None });
        }
        // Without the lock, concurrent requests of the visitor would all read the same count, and together exceed the limit.
        let lock = self.account.kinds.lock().await;
        let max = self.budgets.0.limits.kinds_max;
        // All questions to other shards leave before the first answer is awaited.
        let mut asked = Vec::new();
        for (number, &like) in likes.iter().enumerate() {
            if !like.kind.is_like() {
                asked.push((number, node.read(&KindsBefore(like))));
            }
        }
        let mut added: BTreeMap<PostId<'_>, Vec<Kind<'_>>> = BTreeMap::new();
        for (number, answer) in asked {
            // A kind that the post already has is open to all users.
            let Some(before) = answer.await? else { continue };
            let Like { post, kind, .. } = likes[number];
            let added = added.entry(post).or_default();
            if added.contains(&kind) {
                continue;
            }
            if before + added.len() < max as usize {
                added.push(kind);
            } else {
                verdicts[number] = Err(self.budgets.refuse(Exceeded::Kinds { max }));
            }
        }
        Ok(CheckedKinds { verdicts, _lock: (!added.is_empty()).then_some(lock) })
    }
}
