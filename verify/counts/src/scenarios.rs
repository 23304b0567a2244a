//! The scenarios. Each prepares its data with fixed ids and keys, and passes the work to
//! [`counted`](crate::callgrind::counted). So it does the same on each run.

mod growth;
mod http;
mod journal;
mod queries;
mod redis;
mod replica;
mod state;

use likewise_state::id::Like;

/// A scenario.
pub(crate) struct Scenario {
    /// The component, a colon, and a description. It identifies the scenario in the baseline.
    pub(crate) name: &'static str,
    /// Runs it, including the preparation.
    pub(crate) run: fn(),
}

/// All scenarios.
pub(crate) fn all() -> impl Iterator<Item = &'static Scenario> {
    [
        state::SCENARIOS,
        queries::SCENARIOS,
        growth::SCENARIOS,
        replica::SCENARIOS,
        journal::SCENARIOS,
        redis::SCENARIOS,
        http::SCENARIOS,
    ]
    .into_iter()
    .flatten()
}

/// How often a scenario repeats a short operation, to include the amortised cost of rare work, such as the growth of a
/// table.
const TIMES: usize = 100;

/// The ids of a post and a user.
type Names = (String, String);

/// The ids of likes, from the numbers of their posts and users.
fn names(numbers: impl Iterator<Item = (usize, usize)>) -> Vec<Names> {
    numbers.map(|(post, user)| (format!("post-{post}"), format!("user-{user}"))).collect()
}

/// The likes with these ids.
fn likes(names: &[Names]) -> Vec<Like<'_>> {
    let likes = names.iter().map(|(post, user)| Like::new(post, "like", user));
    likes.collect::<Result<_, _>>().expect("these are ids")
}
