//! The problem types that each operation can answer with, for the extensions `x-problems` and `x-common-problems`.
//!
//! The common types follow from the table of routes and from the parameters. The others are in [`own`]. A test of the API
//! reference sends faulty requests to every route, and compares the answers with these lists.

use axum::http::Method;
use likewise_access::permission::RequiredPermission;
use serde_json::{Value, json};
use utoipa::openapi::RefOr;
use utoipa::openapi::path::{Operation, ParameterIn};

use crate::http::request::parameter::CONSISTENCY;
use crate::http::request::parameter::KIND;
use crate::http::response::problem::{self, Problem};
use crate::http::route::{Property, Route, RouteMethod, Shedding};

/// Problem types that many operations share.
struct Group {
    name: &'static str,
    about: &'static str,
    problems: &'static [&'static Problem],
}

static REQUESTS: Group = Group {
    name: "requests",
    about: "Every route can refuse a request that it does not understand. Web pages ignore unknown parameters, and reads \
        ignore preconditions. A path that belongs to no route gets `not-found` (404). A node without access control gives \
        `forbidden` (403) to the clients of other machines, except on its probes.",
    problems: &[
        &problem::UNKNOWN_PARAMETER,
        &problem::METHOD_NOT_ALLOWED,
        &problem::PRECONDITION_FAILED,
        &problem::URI_TOO_LONG,
    ],
};

static PARAMETERS: Group = Group {
    name: "parameters",
    about: "A value in the path or in the query string is invalid.",
    problems: &[&problem::INVALID_ID, &problem::INVALID_PARAMETER],
};

static BODIES: Group = Group {
    name: "bodies",
    about: "The body is invalid. A write that takes no body refuses a body with options such as `kind` or `seen`.",
    problems: &[&problem::INVALID_BODY, &problem::REQUEST_TIMEOUT, &problem::BODY_TOO_LARGE],
};

static TOKENS: Group = Group {
    name: "tokens",
    about: "These errors occur only on a node with access control, except `forbidden` for a page of another origin. \
        Only visitors have budgets.",
    problems: &[
        &problem::MISSING_TOKEN,
        &problem::INVALID_TOKEN,
        &problem::FORBIDDEN,
        &problem::OVER_BUDGET,
        &problem::KEYS_UNAVAILABLE,
    ],
};

static LOAD: Group = Group {
    name: "load",
    about: "The client or the node has reached a limit.",
    problems: &[&problem::RATE_LIMITED, &problem::OVERLOADED],
};

static AVAILABILITY: Group = Group {
    name: "availability",
    about: "The node is starting or stopping, or can't reach the nodes that hold a post.",
    problems: &[&problem::NOT_READY, &problem::SHUTTING_DOWN, &problem::SHARD_UNREACHABLE],
};

static WRITES: Group = Group {
    name: "writes",
    about: "The node can't store the write, or can't confirm that it has stored the write.",
    problems: &[&problem::READ_ONLY, &problem::MEMORY_FULL, &problem::OUTCOME_UNKNOWN],
};

static VOTERS: Group = Group {
    name: "voters",
    about: "These errors occur only with the consistency `quorum` or `linearizable`.",
    problems: &[&problem::NO_VOTERS, &problem::NO_MAJORITY, &problem::CONTENDED],
};

static GROUPS: [&Group; 8] =
    [&REQUESTS, &PARAMETERS, &BODIES, &TOKENS, &LOAD, &AVAILABILITY, &WRITES, &VOTERS];

/// The problem types of an operation that are in none of its groups.
fn own(operation_id: &str) -> Vec<&'static Problem> {
    use problem::*;
    match operation_id {
        "likePost" => vec![
            &UNLISTED_KIND,
            &SEEN_TOO_FAR,
            &FROZEN,
            &TOO_MANY_KINDS,
            &POST_DELETED,
            &USER_ERASED,
            &BEHIND,
        ],
        "unlikePost" => vec![&SEEN_TOO_FAR, &FROZEN, &BEHIND],
        "likePostClassic" => {
            vec![&UNLISTED_KIND, &FROZEN, &TOO_MANY_KINDS, &POST_DELETED, &USER_ERASED]
        }
        "writeLikes" => vec![&NOTHING_ACCEPTED, &BEHIND],
        "getPost" | "listLikesOfPost" => vec![&CONSISTENCY_NOT_OFFERED],
        "queryPosts" => vec![&TOO_MANY_POSTS, &CONSISTENCY_NOT_OFFERED, &UNSUPPORTED_MEDIA_TYPE],
        "listChanges" | "createBackup" => vec![&INVALID_CURSOR],
        "restoreBackup" => vec![&INVALID_BACKUP],
        "createVisitor" => vec![&NOT_FOUND, &OVER_BUDGET],
        "getPage" | "explainProblem" => vec![&NOT_FOUND],
        "forgetMember" => vec![&NO_MEMBER, &MEMBER_ACTIVE],
        "listShards" => vec![&SHARDS_UNCHANGED],
        "openShard" | "closeShard" => {
            vec![&SHARDS_UNCHANGED, &OVERLOADED, &READ_ONLY, &OUTCOME_UNKNOWN, &SHUTTING_DOWN]
        }
        "checkSetup" | "checkReadiness" | "checkReadinessForReads" | "checkReadinessForLikes" => {
            vec![&NOT_READY]
        }
        _ => Vec::new(),
    }
}

fn slugs(problems: &[&Problem]) -> Vec<&'static str> {
    problems.iter().map(|problem| problem.slug).collect()
}

/// The value of `x-common-problems`: the groups with their problem types.
pub(super) fn common() -> Value {
    let describe = |group: &&Group| {
        let types = slugs(group.problems);
        json!({ "name": group.name, "description": group.about, "types": types })
    };
    GROUPS.iter().map(describe).collect()
}

/// The value of `x-problems`: the names of the groups of an operation, and its other problem types.
pub(super) fn of(route: &Route, entry: &RouteMethod, operation: &Operation) -> Value {
    let parameters = || {
        operation.parameters.iter().flatten().filter_map(|parameter| match parameter {
            RefOr::T(parameter) => Some(parameter),
            RefOr::Ref(_) => None,
        })
    };
    let needs_token = entry.required != RequiredPermission::Public;
    let serves_likes = route.shedding == Shedding::Sheds;
    let reads_body = serves_likes && needs_token && entry.method != Method::GET;
    let conditions = [
        (&REQUESTS, true),
        (&PARAMETERS, parameters().any(|parameter| parameter.parameter_in != ParameterIn::Header)),
        (&BODIES, reads_body),
        (&TOKENS, needs_token),
        (&LOAD, route.shedding != Shedding::AlwaysServed),
        (&AVAILABILITY, serves_likes),
        (&WRITES, reads_body && !route.has(Property::OnlyReads)),
        (&VOTERS, parameters().any(|parameter| parameter.name == CONSISTENCY.name)),
    ];
    let groups: Vec<_> =
        conditions.iter().filter(|(_, applies)| *applies).map(|(group, _)| group.name).collect();
    let mut own = own(operation.operation_id.as_deref().unwrap_or_default());
    if route.only_reads(&entry.method) && parameters().any(|parameter| parameter.name == KIND.name)
    {
        own.push(&problem::UNLISTED_KIND);
    }
    json!({ "common": groups, "types": slugs(&own) })
}
