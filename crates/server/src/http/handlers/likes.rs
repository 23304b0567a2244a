//! `/v1/posts/{post}/likes/{user}`: adds, removes and reads one like.

use axum::http::HeaderMap;
use axum::response::Response;
use likewise_access::visitors::Disclosure;
use likewise_api::problem::ProblemDocument;
use likewise_api::time::At;
use likewise_api::writes::WrittenAnswer;
use likewise_replica::request::majority::{Agreed, Operation};
use likewise_replica::request::write::{Writes, Written};
use likewise_state::id::Like;
use likewise_state::kinds::PostKinds;
use likewise_state::length::{Action, CausalLength};
use likewise_state::query::kinds::PostBatchKinds;
use likewise_state::query::post_batch::PostBatch;
use likewise_state::query::posts::{IsLiked, ValueOf};
use likewise_state::value::{Time, Value};
use serde::Serialize;
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::kinds::CheckedKinds;
use crate::budgets::visitor::Visitor;
use crate::http::quorum::QuorumOptions;
use crate::http::request::call::Call;
use crate::http::request::cursor;
use crate::http::request::parameter::{
    CONSISTENCY, IF_NONE_MATCH, KIND, LIKER, POST, Parameter, SEEN, TIMEOUT, parameters,
};
use crate::http::request::requester::Requester;
use crate::http::response::consistency::Retry;
use crate::http::response::error::ApiError;
use crate::http::response::{json, non_default, tagged_json};
use crate::permit::Click;
use crate::presence::Presence;
use crate::timestamp;

const WRITE_LEVEL: Parameter = CONSISTENCY.about(
    "`local` decides by this node's copy. `quorum` is linearizable per like, and `linearizable` per post. With these two, \
     the response arrives once the write is durable on a majority of the voters. It has `liked` and `version` as of this \
     write, but no count. A late retry with `seen` gets the same response, even if the user has clicked again since. \
     Defaults to the node's setting",
);
const READ_LEVEL: Parameter = CONSISTENCY.about(
    "`local` reads only this node's copy. `quorum` and `linearizable` ask a majority of the voters, and ignore `seen`: \
     `quorum` is linearizable per like, `linearizable` per post. Defaults to the node's setting",
);

parameters!(ToWrite: POST, LIKER, SEEN, KIND, WRITE_LEVEL, TIMEOUT);
parameters!(ToRead: POST, LIKER, SEEN, KIND.about("The kind of like, `like` by default, or a group such as `vote:`"), READ_LEVEL, TIMEOUT, IF_NONE_MATCH);

/// Likes a post.
///
/// Retrying the request never counts the like twice. A back end usually needs no `seen`. With
/// [the right `seen`](#versions-and-safe-clicks), a request that arrives late can't undo a newer click.
///
/// If `kind` is a choice such as `vote:down`, the like replaces the user's other choice in that group.
#[utoipa::path(
    put, path = "/v1/posts/{post}/likes/{user}", operation_id = "likePost", tag = "likes",
    params(ToWrite),
    responses(
        (status = 200, description = "The write is durable on a majority of the voters. At the level `local`, `--min-copies` can require less", body = WrittenAnswer<'static>),
        (status = 410, description = "The post was deleted (`post-deleted`), or the user was erased (`user-erased`)", body = ProblemDocument, content_type = "application/problem+json"),
        (status = 503, description = "The voters did not agree in time (`no-majority`, `contended`), or the node is unavailable", body = ProblemDocument, content_type = "application/problem+json", headers(("Retry-After" = u32, description = "Seconds"))),
    ),
)]
pub(crate) async fn like(call: Call<'_>) -> Result<Response, ApiError> {
    write(call, Action::Like).await
}

/// Unlikes a post.
///
/// Retrying is as safe as for a like. Unliking a post that the user does not like is not an error, and reports no change.
/// On a single node or with voters, such an unlike is stored all the same, so that the import of a table can't undo it.
/// That does not hold for a choice such as `vote:up`, for a group, or with `seen=0`.
///
/// With a group such as `vote:` as `kind`, it removes whichever choice the user has. The response then has the `version`
/// and the `likes` of the whole group, and names the removed choice as `replaced`.
#[utoipa::path(
    delete, path = "/v1/posts/{post}/likes/{user}", operation_id = "unlikePost", tag = "likes",
    params(ToWrite),
    responses(
        (status = 200, description = "The write is durable on a majority of the voters. At the level `local`, `--min-copies` can require less", body = WrittenAnswer<'static>),
        (status = 503, description = "The voters did not agree in time (`no-majority`, `contended`), or the node is unavailable", body = ProblemDocument, content_type = "application/problem+json", headers(("Retry-After" = u32, description = "Seconds"))),
    ),
)]
pub(crate) async fn unlike(call: Call<'_>) -> Result<Response, ApiError> {
    write(call, Action::Unlike).await
}

async fn write(mut call: Call<'_>, action: Action) -> Result<Response, ApiError> {
    call.check_no_body().await?;
    let Call { api, requester, visitor, uri, .. } = call;
    let parameters = ToWrite::parse(uri)?;
    let like = match action {
        Action::Like => parameters.like()?,
        Action::Unlike => parameters.like_or_group()?,
    };
    let seen = parameters.seen()?;
    let voters = parameters.quorum_options(api.consistency)?;
    if like.kind.is_group() {
        // The box keeps the future of all other writes small.
        return Box::pin(remove_choice(api, requester, visitor, like, seen, voters)).await;
    }
    let permitted = permit(api, requester, visitor, like, action, seen).await?;
    let (like, seen) = (permitted.like, permitted.click.seen);
    let mut written = commit(api, permitted, voters).await?;
    if written.liked && written.replaced.is_some() && written.at.is_none() {
        written.at = Box::pin(date_switch(api, like, seen)).await;
    }
    if action == Action::Like && !written.liked && like.kind.is_choice() {
        written.choice = Box::pin(standing_choice(api, like, voters)).await;
    }
    written.detail = explanation(&written);
    written.likes = written.likes.filter(|_| requester.sees_post(like.post, Disclosure::Counts));
    Ok(json(&written))
}

/// Says why a write with the status 200 has not done what a user who has just clicked expects.
fn explanation(written: &WrittenAnswer<'_>) -> Option<String> {
    let reason = match &written.choice {
        _ if written.void => "seen is from before a clear or a deletion".to_owned(),
        Some(choice) => {
            format!("the user's choice is {choice}, and seen does not show that this like is newer")
        }
        None => return None,
    };
    let version = written.version;
    Some(format!(
        "nothing was changed, because {reason}; if the user has just clicked, repeat the request with seen={version}"
    ))
}

/// Gives the present time to a switch whose `seen` was the version of the previous choice.
///
/// A like with an odd `seen` counts as the repeat of an earlier like, and so gets no time. Only the choice that it has
/// replaced shows that the like is new. The switch is done, so a failure of this write must not fail the request.
async fn date_switch(api: &Api, like: Like<'_>, seen: Option<CausalLength>) -> Option<At> {
    let mut writes = Writes::default();
    writes.push(like, Action::Like, seen, Time::new(timestamp::now()));
    api.write(writes, &Presence::Assumed).await.ok()?.pop()?.ok()?.value.at().map(At)
}

/// The choice against which a like has lost, if the user has one.
///
/// The node must not switch by itself, because a late copy of an earlier request looks exactly like a switch. The write is
/// done, so a failure of this read must not fail the request.
async fn standing_choice(
    api: &Api,
    lost: Like<'_>,
    voters: Option<QuorumOptions>,
) -> Option<String> {
    let group = read_group(api, Like { kind: lost.kind.group()?, ..lost }, voters).await.ok()?;
    let chosen = group.kinds.iter().find(|choice| choice.value.liked())?.kind.as_str();
    (chosen != lost.kind.as_str()).then(|| chosen.to_owned())
}

/// Removes the choice of a user in the group that `like` has as its kind.
///
/// Such an unlike never adds an entry, so the lists of allowed posts and kinds don't concern it.
async fn remove_choice(
    api: &Api,
    requester: &Requester,
    visitor: Option<&Visitor>,
    group: Like<'_>,
    seen: Option<CausalLength>,
    voters: Option<QuorumOptions>,
) -> Result<Response, ApiError> {
    requester.may_like_as(group.user)?;
    visitor.map(|visitor| visitor.take_changes(1)).transpose()?;
    let click = Click { seen, ..Click::REMOVAL };
    let permitted = Permitted { like: group, click, client: &requester.presence, _kinds: None };
    let written = commit(api, permitted, voters).await?;
    // The version of a group is always even: the `seen` that switches or removes the choice. So the odd version of a
    // choice that has stayed is rounded up.
    let version = written.version.next_multiple_of(2);
    let likes = written.likes.filter(|_| requester.sees_post(group.post, Disclosure::Counts));
    Ok(json(&WrittenAnswer { version, likes, ..written }))
}

/// A write that has passed all checks. Keep it until the like is written.
struct Permitted<'a> {
    like: Like<'a>,
    click: Click,
    client: &'a Presence,
    _kinds: Option<CheckedKinds<'a>>,
}

/// Checks the permission for one write, and the budgets of a visitor.
async fn permit<'a>(
    api: &Api,
    requester: &'a Requester,
    visitor: Option<&'a Visitor>,
    asked: Like<'a>,
    action: Action,
    seen: Option<CausalLength>,
) -> Result<Permitted<'a>, ApiError> {
    let (mut like, mut click) = requester.permit(asked, action, seen)?;
    // The like to remove may be from before the operator listed another spelling of its emoji. Then the unlike must use
    // the spelling of the request, or the user could never remove that like.
    if action == Action::Unlike && like.kind != asked.kind && api.node.read(&IsLiked(asked)).await?
    {
        like = asked;
        click = Click::REMOVAL;
    }
    let client = &requester.presence;
    let Some(visitor) = visitor else { return Ok(Permitted { like, click, client, _kinds: None }) };
    let for_new_posts = visitor.changes_for_new_posts(&api.node, &[(like.post, like.kind)]).await?;
    visitor.take_changes(1 + for_new_posts)?;
    let checked = visitor.check_kinds(&api.node, &[like]).await?;
    let click = click.within(checked.verdicts[0])?;
    Ok(Permitted { like, click, client, _kinds: Some(checked) })
}

/// Performs one write on this node, if its requester may.
pub(crate) async fn write_one<'a>(
    api: &Api,
    requester: &'a Requester,
    visitor: Option<&'a Visitor>,
    like: Like<'a>,
    action: Action,
    seen: Option<CausalLength>,
) -> Result<WrittenAnswer<'a>, ApiError> {
    let permitted = permit(api, requester, visitor, like, action, seen).await?;
    commit(api, permitted, None).await
}

/// Performs one write, on this node or on a majority of the voters. All routes that write a single like use it.
async fn commit<'a>(
    api: &Api,
    permitted: Permitted<'a>,
    voters: Option<QuorumOptions>,
) -> Result<WrittenAnswer<'a>, ApiError> {
    let Permitted { like, click, client, _kinds } = permitted;
    let Click { action, seen, .. } = click;
    let is_local = voters.is_none();
    let retry = if is_local || seen.is_some() { Retry::Unchanged } else { Retry::ReadFirst };
    let mut writes = Writes::default();
    click.push(&mut writes, like, None);
    let written = api.write_with(writes, client, voters, retry).await?.swap_remove(0)?;
    let has_failed = written.value.liked() != (action == Action::Like);
    let void = has_failed && seen.is_some_and(|seen| written.is_cleared_since(seen));
    let Written { value, changed, likes, replaced, .. } = written;
    let changed = is_local.then_some(changed);
    api.metrics.count_operation(action, changed);
    Ok(WrittenAnswer {
        post: like.post.as_str(),
        user: like.user.as_str(),
        kind: non_default(like.kind),
        liked: value.liked(),
        version: value.length().value(),
        at: value.at().map(At),
        changed,
        likes: is_local.then_some(likes),
        replaced: replaced.map(String::from),
        choice: None,
        void,
        detail: None,
    })
}

/// The value of a like on which the voters have agreed. The voters agree only on the causal length. The time comes
/// from this node, and only if this node has the same length: otherwise its time belongs to another version of the like.
fn value_of(api: &Api, like: Like<'_>, agreed: &Agreed) -> Value {
    let held = api.node.state().value(like);
    if held.length() == agreed.length { held } else { agreed.length.into() }
}

/// Returns whether a user likes a post.
///
/// With `seen`, the response is at least as new as that version: clients see their own writes even on nodes that have
/// not received them yet.
///
/// For a group, the response has the user's `choice`, and an even `version` that is the `seen` to switch or to unlike it.
/// It ignores `seen`, which does not tell the choice.
///
/// To a visitor, the like of another user always looks like a first like or like none, so an unlike stays private.
#[utoipa::path(
    get, path = "/v1/posts/{post}/likes/{user}", operation_id = "getLike", tag = "likes",
    params(ToRead),
    responses(
        (status = 200, description = "Whether the user likes it", body = LikeAnswer<'static>,
            headers(("ETag" = String, description = "Changes with the version and the time of the like"))),
        (status = 304, description = "Not modified"),
        (status = 503, description = "The voters did not agree in time (`no-majority`, `contended`), or the node is unavailable", body = ProblemDocument, content_type = "application/problem+json", headers(("Retry-After" = u32, description = "Seconds"))),
    ),
)]
pub(crate) async fn read(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, requester, uri, headers, .. } = call;
    let parameters = ToRead::parse(uri)?;
    let (post, user) = (parameters.post()?, parameters.user()?);
    let kind = parameters.kind_or_group(requester, Disclosure::User(user.as_str()))?;
    let like = Like { post, kind, user };
    let seen = parameters.seen()?.unwrap_or_default();
    let voters = parameters.quorum_options(api.consistency)?;
    let has_versions = requester.sees_versions_of(user.as_str());
    if like.kind.is_group() {
        // The boxes keep the future of a plain read small.
        return Box::pin(read_choice(api, like, voters, has_versions, headers)).await;
    }
    // The answer to a `seen` would tell whether the version is higher.
    let seen = if has_versions { seen } else { CausalLength::default() };
    let value = match voters {
        // A causal length only grows. So if `seen` is higher, this node is behind, and `seen` is the better answer.
        None => api.node.read(&ValueOf(like)).await?.max(seen.into()),
        // Ignore `seen`: it may come from a write that never took effect.
        Some(QuorumOptions { level, timeout }) => {
            let operation = Operation::length(level, like);
            value_of(api, like, &Box::pin(api.agree(operation, timeout)).await?)
        }
    };
    let value = if has_versions { value } else { value.without_history() };
    // The tag includes the time, because an earlier time can replace a later time without a new version.
    let tag = match value.at() {
        Some(at) => format!("\"{}-{}\"", value.length(), at.seconds()),
        None => format!("\"{}\"", value.length()),
    };
    Ok(tagged_json(headers, tag, &LikeAnswer::new(like, value)))
}

/// Reads the choices of the group that `like` has as its kind, with the likes of its user.
async fn read_group(
    api: &Api,
    like: Like<'_>,
    voters: Option<QuorumOptions>,
) -> Result<PostKinds, ApiError> {
    let (post, kinds, user) = (like.post, like.kind.into(), Some(like.user));
    Ok(match voters {
        Some(voters) => {
            let agreed = api.agree(Operation::list(post, like.kind, user), voters.timeout).await?;
            agreed.kinds.expect("the read of a group returns its choices")
        }
        None => {
            let kind = PostBatchKinds { kinds, newest: 0 };
            let batch = PostBatch { posts: vec![post], kind, user, among: None, names_max: 0 };
            api.node
                .read_post_batch(&batch)
                .await?
                .pop()
                .flatten()
                .expect("one post without names fits")
        }
    })
}

/// Returns the choice of a user in the group that `like` has as its kind.
async fn read_choice(
    api: &Api,
    like: Like<'_>,
    voters: Option<QuorumOptions>,
    has_versions: bool,
    headers: &HeaderMap,
) -> Result<Response, ApiError> {
    let group = read_group(api, like, voters).await?;
    let chosen = group.kinds.iter().find(|choice| choice.value.liked());
    let first_round = 2 * u64::from(chosen.is_some());
    let answer = LikeAnswer {
        choice: chosen.map(|choice| choice.kind.as_str()),
        version: if has_versions { group.length.value() } else { first_round },
        ..LikeAnswer::new(like, chosen.map(|choice| choice.value).unwrap_or_default())
    };
    // Two choices can have the same version, so the tag also contains the choice and its time.
    let seconds = answer.at.map_or(0, |At(time)| time.seconds());
    let choice = cursor::write(Some(seconds.into()), &[answer.choice.unwrap_or_default()]);
    Ok(tagged_json(headers, format!("\"{}-{choice}\"", answer.version), &answer))
}

/// Whether a user likes a post.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Like)]
pub(crate) struct LikeAnswer<'a> {
    /// The post.
    post: &'a str,
    /// The user.
    user: &'a str,
    /// The kind of the like. Absent if it is `like`.
    #[serde(skip_serializing_if = "Option::is_none")]
    kind: Option<&'a str>,
    /// The kind that the user has chosen, if `kind` is a group. Absent without a choice.
    #[serde(skip_serializing_if = "Option::is_none")]
    choice: Option<&'a str>,
    /// Whether the user likes the post.
    liked: bool,
    /// How often the like has changed: odd means liked, even means not liked. For a whole group, such as `vote:`, the
    /// version is always even. Send it as `seen` with the next write.
    #[schema(maximum = 9_007_199_254_740_991i64)]
    version: u64,
    /// When the user liked the post. Absent if the user doesn't like it, or if the time is unknown.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<String>, format = DateTime)]
    at: Option<At>,
}

impl<'a> LikeAnswer<'a> {
    /// The response for a like that has this value.
    pub(crate) fn new(like: Like<'a>, value: Value) -> Self {
        Self {
            post: like.post.as_str(),
            user: like.user.as_str(),
            kind: non_default(like.kind),
            choice: None,
            liked: value.liked(),
            version: value.length().value(),
            at: value.at().map(At),
        }
    }
}
