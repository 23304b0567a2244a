//! The problem types: each has a stable name, a status code and an explanation.
//!
//! Source: RFC 9457. Clients may match on `type`, so a released slug never changes.

use axum::http::StatusCode;

/// A problem type.
#[derive(Debug, PartialEq, Eq)]
pub struct Problem {
    /// The last segment of its `type`, `/problems/SLUG`.
    pub slug: &'static str,
    /// The status code of the response.
    pub status: StatusCode,
    /// A short summary.
    pub title: &'static str,
    /// The `Retry-After` header in seconds, if a retry can help.
    pub retry_after: Option<u32>,
    /// An explanation, and what to do.
    pub about: &'static str,
}

impl Problem {
    /// The `type` of the problem, which is also the path of its explanation.
    pub(crate) fn path(&self) -> String {
        format!("/problems/{}", self.slug)
    }
}

macro_rules! problems {
    ($($name:ident = $slug:literal, $status:ident, $title:literal, $retry:expr, $about:literal;)*) => {
        $(pub(crate) static $name: Problem = Problem {
            slug: $slug,
            status: StatusCode::$status,
            title: $title,
            retry_after: $retry,
            about: $about,
        };)*

        /// All problem types.
        pub static ALL: &[&Problem] = &[$(&$name),*];
    };
}

problems! {
    INVALID_ID = "invalid-id", BAD_REQUEST, "Invalid id or kind", None,
        "Post and user ids are 1 to 512 bytes of UTF-8. In a path they are percent-encoded. A kind is 1 to 255 bytes of UTF-8 without control characters. These kinds are invalid: `*`, `@`, group names such as `vote:`, and `like` with any capital letter. A new like of a kind such as `https://…` needs a colon in front.";
    UNLISTED_KIND = "unlisted-kind", BAD_REQUEST, "The kind is not listed", None,
        "The node runs with --kinds, and takes new likes only of the kinds and groups in that list. The detail shows them. Stored likes of other kinds can still be read and removed. A read of a kind that is neither listed nor stored gets this error too.";
    INVALID_PARAMETER = "invalid-parameter", BAD_REQUEST, "Invalid query parameter", None,
        "A query parameter is missing, repeated or has an invalid value. The detail names it.";
    UNKNOWN_PARAMETER = "unknown-parameter", BAD_REQUEST, "Unknown query parameter", None,
        "The route does not accept this parameter. It is rejected rather than ignored, so that typos are noticed.";
    INVALID_CURSOR = "invalid-cursor", BAD_REQUEST, "Invalid cursor of the change feed", None,
        "`after` must be a cursor that the same route has returned. This cursor was truncated or changed, or it comes from a cluster with another name or key. A cursor never expires. To start over, omit `after`. The change feed then sends all likes again. If you keep a copy of the likes, the final `sweep` item tells you which of them are outdated.";
    INVALID_BODY = "invalid-body", BAD_REQUEST, "Invalid body", None,
        "The body is not the JSON that the route expects. The detail says where it differs. /openapi.json documents all bodies.";
    NOTHING_ACCEPTED = "nothing-accepted", BAD_REQUEST, "No line was accepted", None,
        "Every line of the bulk write is invalid, so nothing was written. `rejected` counts the lines, and `errors` says for the first 100 of them what is wrong. Each line, or each item of an array, is an object such as {\"post\":\"hello\",\"user\":\"ann\"}.";
    INVALID_BACKUP = "invalid-backup", BAD_REQUEST, "The body is not a valid backup", None,
        "POST /v1/restore accepts the header of a backup followed by its blocks, as returned by GET /v1/backup. The detail says at which byte the body is invalid. Check the file with `likewise restore --check FILE`. If it is damaged, use another copy or another backup.";
    TOO_MANY_POSTS = "too-many-posts", BAD_REQUEST, "Too many posts in one query", None,
        "A query can name up to 1000 posts. Send the rest in another query.";
    MISSING_TOKEN = "missing-token", UNAUTHORIZED, "Missing token", None,
        "This request requires a token. Send it in the header `Authorization: Bearer TOKEN`. If the node runs with --public counts, clients can read counts without a token. With --public likers, they can also list the users who like a post. Operators create tokens with `likewise token`, or accept the JWTs of an issuer. /openapi.json lists the permission that each route requires.";
    INVALID_TOKEN = "invalid-token", UNAUTHORIZED, "Invalid token", None,
        "The token is unknown or invalid. A JWT may have expired, or have the wrong signature, issuer or audience. An anonymous token may be signed with a replaced secret. The detail says which, and what to do.";
    KEYS_UNAVAILABLE = "keys-unavailable", SERVICE_UNAVAILABLE, "The node can't check the token", Some(2),
        "The node is waiting for the keys of the JWT issuer, or its file with tokens or keys is missing. Retry with the same token, at another node if there is one. Operators find the cause in the node's log.";
    FORBIDDEN = "forbidden", FORBIDDEN, "Permission denied", None,
        "The token is valid but lacks the permission that this request requires: read, like, write or admin. The permission `like` allows the same as `write`, except clearing, deleting, erasing, reopening, exporting, and reading the change feed. A JWT allows reading posts by id, and reading and writing the likes of its own user. Reads across all posts, such as /v1/top, need the permission `read`. Visitors can't see the users of --private-kinds, or like posts outside --visitor-prefixes. With --jwt-posts, a JWT is only for the posts that it names, and a JWT without a user reads only counts. Anonymous visitors see other users only with --public likers. A node without access control refuses requests that a proxy has forwarded from another machine, requests with HTTP/1.0, and requests for another host than localhost or a loopback address, unless it has --open. Such a node also refuses a POST from another origin whose Content-Type is not that of JSON, JSON lines or a backup, unless that origin is in --cors-origins.";
    NOT_FOUND = "not-found", NOT_FOUND, "Not found", None,
        "There is nothing at this path. /openapi.json lists all routes. Ids in a path must not be empty, and a slash within an id must be written as %2F.";
    METHOD_NOT_ALLOWED = "method-not-allowed", METHOD_NOT_ALLOWED, "Method not allowed", None,
        "The Allow header lists the methods that the route accepts.";
    REQUEST_TIMEOUT = "request-timeout", REQUEST_TIMEOUT, "The body did not arrive in time", None,
        "A JSON body must arrive within 30 seconds. A bulk write must send at least 1 KiB every 30 seconds. Retrying a write is safe.";
    SEEN_TOO_FAR = "seen-too-far", CONFLICT, "The version in `seen` is too far ahead", None,
        "`seen` must be the version from an earlier response for the same post, kind and user. The value that you sent is far above the node's version, so it can't come from such a response.";
    FROZEN = "frozen", CONFLICT, "The like can't change any more", None,
        "The version of this like has reached its maximum, for example after 2147483647 changes. It keeps its current state.";
    POST_DELETED = "post-deleted", GONE, "The post was deleted", None,
        "The post is deleted, and accepts no likes. To reopen it, send PUT /v1/posts/{post}. The post then starts with no likes.";
    USER_ERASED = "user-erased", GONE, "The user was erased", None,
        "The user is erased, and can't like posts. To reopen the user, send PUT /v1/users/{user}. The user then starts with no likes.";
    BEHIND = "behind", SERVICE_UNAVAILABLE, "The node is behind the version in `seen`", Some(1),
        "`seen` shows that the post or the user was cleared, deleted or reopened, but this node has not received that change yet. The error also occurs if you remove a user's vote with `kind=vote:` before the vote has reached this node. Retry after the number of seconds in Retry-After, or use another node. If all nodes keep returning this error, the change was lost, for example in a disk failure. Make that change again, read the new version, and send it as `seen`.";
    BODY_TOO_LARGE = "body-too-large", PAYLOAD_TOO_LARGE, "The body is too large", None,
        "The limit is 1 MiB for JSON bodies and 1 GiB for bulk bodies. Split the body into several requests.";
    PRECONDITION_FAILED = "precondition-failed", PRECONDITION_FAILED, "Conditional writes are not supported", None,
        "Writes don't support the headers If-Match and If-Unmodified-Since. To build on the version that you have seen, send it as `seen`.";
    URI_TOO_LONG = "uri-too-long", URI_TOO_LONG, "The URI is too long", None,
        "The limit for path and query together is 8 KiB.";
    UNSUPPORTED_MEDIA_TYPE = "unsupported-media-type", UNSUPPORTED_MEDIA_TYPE, "The Content-Type is not JSON", None,
        "Send the body as JSON, with the header `Content-Type: application/json`.";
    RATE_LIMITED = "rate-limited", TOO_MANY_REQUESTS, "Too many requests", Some(1),
        "The client exceeded its rate limit, and this request was not processed. Retry after the number of seconds in Retry-After. The RateLimit-Policy header says how many requests (q) are allowed in how many seconds (w). The RateLimit header says how many requests are left (r). A bulk request counts as one request.";
    OVER_BUDGET = "over-budget", TOO_MANY_REQUESTS, "The user has exceeded a budget", Some(1),
        "The visitor has used up a budget. Budgets limit likes and unlikes, processing time, bytes, requests, streams and new anonymous ids. Visitors without a JWT share the budgets of their address. The detail names the exceeded budget and the setting that raises it. Retry after the number of seconds in Retry-After. If the request was a bulk write, its first lines may have been written.";
    TOO_MANY_KINDS = "too-many-kinds", CONFLICT, "The user has too many kinds on the post", None,
        "A visitor can add only a limited number of kinds to a post. A kind counts towards that limit even after an unlike. Kinds that the post already has remain open to all users.";
    OVERLOADED = "overloaded", SERVICE_UNAVAILABLE, "The node is overloaded", Some(1),
        "The node has reached one of its limits, or it has stood still until the client closed its side of the connection. This request was not processed. Retry after the number of seconds in Retry-After, or use another node.";
    READ_ONLY = "read-only", SERVICE_UNAVAILABLE, "The node is read-only", Some(5),
        "The node's disk is full or has failed, or the node reaches too few voters or zones. With shards, the problem can also be on the nodes that hold the post. Reads still work, and acknowledged writes are safe. Retrying a write is safe, on this node later or on another node.";
    MEMORY_FULL = "memory-full", SERVICE_UNAVAILABLE, "The memory is full", Some(5),
        "The node that holds the post is near its memory limit, and refuses writes that need more memory. Reads still work. Backups work until the node falls behind its peers. Unlikes and deletions work until the node reaches the limit. Acknowledged writes are safe. Retry after the operator has added memory, raised --memory-max, or erased any spammers who have filled the memory.";
    OUTCOME_UNKNOWN = "outcome-unknown", SERVICE_UNAVAILABLE, "The outcome of the write is unknown", Some(1),
        "The node could not confirm in time that the write is on the disks of enough voters and zones, or it learned too late of a click that it had missed. The write may still take effect. Retrying it is safe. If the write had `seen`, send the same value, so that the retry can't undo a newer like or unlike.";
    SHARD_UNREACHABLE = "shard-unreachable", SERVICE_UNAVAILABLE, "The shard that holds the post is unreachable", Some(1),
        "The posts of this cluster are divided between shards, and this node can't reach the shard that it needs. Nothing was written there. A bulk write, or a request to clear or erase a user, may have taken effect in other shards; repeat it. Retry, or use another node. /v1/cluster lists the nodes of each shard.";
    SHUTTING_DOWN = "shutting-down", SERVICE_UNAVAILABLE, "The node is shutting down", Some(1),
        "The node no longer accepts writes. Use another node, or retry after the restart.";
    CONSISTENCY_NOT_OFFERED = "consistency-not-offered", BAD_REQUEST, "Consistency not supported by this route", None,
        "The consistency level `quorum` works only for single likes. For counts, lists and queries, use `linearizable` or `local`.";
    NO_VOTERS = "no-voters", BAD_REQUEST, "No voters configured", None,
        "The consistency levels `quorum` and `linearizable` need voters. Use `local`, or start all nodes with the same --voters. A cluster that has ever had shards offers only `local`.";
    NO_MAJORITY = "no-majority", SERVICE_UNAVAILABLE, "No majority of the voters answered in time", Some(1),
        "Too few voters answered within the timeout; `voters` says what each of them did. Retrying a read is safe. If the detail says that a write may still take effect, retry it with the same `seen`. If it had no `seen`, read the version first and send it as `seen`. Reads with consistency local still work.";
    CONTENDED = "contended", SERVICE_UNAVAILABLE, "Too many concurrent writes to the post", Some(1),
        "Enough voters answered, but concurrent writes kept a majority from agreeing on the likes of the post. Nothing was changed. Retry.";
    NO_MEMBER = "no-member", NOT_FOUND, "Unknown member", None,
        "There is no member with this name or id. /v1/cluster lists all members.";
    MEMBER_ACTIVE = "member-active", CONFLICT, "The member is active", None,
        "Only members that are down or have left can be removed. Stop the member first.";
    SHARDS_UNCHANGED = "shards-unchanged", CONFLICT, "The shards can't be changed", None,
        "The shard can't be opened or closed, because moving its posts would not finish, or because the settings of a node rule out a move. Nothing has changed. The detail says what to do first.";
    NOT_READY = "not-ready", SERVICE_UNAVAILABLE, "The node is not ready", Some(1),
        "The node is alive but not ready for requests. The detail says why, if the client is on the node's machine or has a `read` token.";
}

/// Finds the problem type with this slug.
pub(crate) fn find(slug: &str) -> Option<&'static Problem> {
    ALL.iter().copied().find(|problem| problem.slug == slug)
}

impl Problem {
    /// The text at `/problems/SLUG`.
    pub(crate) fn page(&self) -> String {
        format!("{} ({})\n\n{}\n", self.title, self.status.as_u16(), self.about)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slugs_are_unique_and_fit_a_path() {
        for (index, problem) in ALL.iter().enumerate() {
            assert_eq!(find(problem.slug), Some(ALL[index]));
            assert!(problem.slug.bytes().all(|b| b.is_ascii_lowercase() || b == b'-'));
        }
    }
}
