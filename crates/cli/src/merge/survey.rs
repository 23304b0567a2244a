//! What the node knows about whole ids: how many likes they have, and whether they are deleted.

use likewise_api::scopes::TotalAnswer;
use likewise_api::users::UserAnswer;
use likewise_args::merge::Side;
use likewise_import::merge::pairs::Pair;
use likewise_state::floor::Floors;

use crate::bulk::floors::{self, Queried};
use crate::client::{Client, NO_USER, encoded};
use crate::error::ClientError;
use crate::merge::conflicts::described;
use crate::merge::plan::Plan;

struct Status {
    likes: u64,
    is_deleted: bool,
}

/// The number of likes of each old id, in the order of the plan.
pub(super) fn count_old_ids(client: &Client, plan: &Plan) -> Result<Vec<u64>, ClientError> {
    let statuses = statuses(client, plan, |pair| &pair.old)?;
    Ok(statuses.iter().map(|status| status.likes).collect())
}

/// The number of likes in the cluster.
pub(super) fn count_all(client: &Client) -> Result<u64, ClientError> {
    Ok(client.get("/v1/total?kind=*")?.read::<TotalAnswer<'_>>()?.likes)
}

/// Fails if a new id is deleted.
pub(super) fn check_new_ids(client: &Client, plan: &Plan) -> Result<(), ClientError> {
    let statuses = statuses(client, plan, |pair| &pair.new)?;
    let Some((pair, _)) = plan.pairs.iter().zip(statuses).find(|(_, status)| status.is_deleted)
    else {
        return Ok(());
    };
    let problem = match plan.side {
        Side::Post => {
            "the new post is deleted; choose another id, or run `likewise delete POST --reopen`"
        }
        Side::User => {
            "the new user is erased; choose another id, or run `likewise erase USER --reopen`"
        }
    };
    Err(ClientError::NotMerged(format!("{}: {problem}", described(pair))))
}

fn statuses(
    client: &Client,
    plan: &Plan,
    id_of: fn(&Pair) -> &str,
) -> Result<Vec<Status>, ClientError> {
    let ids: Vec<&str> = plan.pairs.iter().map(id_of).collect();
    match plan.side {
        Side::Post => of_posts(client, &ids),
        Side::User => ids.iter().map(|user| of_user(client, user)).collect(),
    }
}

/// No read says whether a post is deleted, so this function gets the floor of each post by asking for [`NO_USER`].
fn of_posts(client: &Client, posts: &[&str]) -> Result<Vec<Status>, ClientError> {
    let status = |post: Queried| {
        let floors = Floors { post: post.version, ..Floors::default() };
        Status { likes: post.likes, is_deleted: floors.deleted().is_some() }
    };
    Ok(floors::query(client, posts, "*", NO_USER)?.into_iter().map(status).collect())
}

fn of_user(client: &Client, user: &str) -> Result<Status, ClientError> {
    let answer = client.get(&format!("/v1/users/{}?kind=*", encoded(user)))?;
    let UserAnswer { likes, erased, .. } = answer.read()?;
    Ok(Status { likes, is_deleted: erased })
}
