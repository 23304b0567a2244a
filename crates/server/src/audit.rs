//! The audit log: who has asked to delete, erase, export or administer, on either port.
//!
//! A request is logged before it runs, so that a client can't avoid the line by disconnecting. A line never has the id of
//! a user, because the log would keep it after the user is erased.

use axum::http::request::Parts;
use likewise_access::permission::{Caller, RequiredPermission};
use likewise_state::id::PostId;

/// The target of the log events, for filters.
const TARGET: &str = "likewise::audit";

/// Whether requests that require this permission are logged.
pub(crate) const fn is_audited(required: RequiredPermission) -> bool {
    use RequiredPermission::{
        Admin, ClearAsUser, Export, Public, Read, ReadAsUser, ReadPosts, Write, WriteAsUser,
    };
    match required {
        Export | ClearAsUser | Write | Admin => true,
        Public | ReadPosts | ReadAsUser | Read | WriteAsUser => false,
    }
}

/// Logs an HTTP request that has passed access control. `template` is the path in the table of routes.
pub(crate) fn log_request(template: &str, request: &Parts, caller: Option<&Caller>) {
    // The template replaces every path with a user in it. This follows from the template itself, so that the author of a
    // new route can't forget it.
    let path = if template.contains("{user}") { template } else { request.uri.path() };
    let token = name(caller);
    // A backup compares its predecessor in this way, and a reader of the log must not take that for a restore.
    let is_dry_run = template == "/v1/restore" && request.uri.query() == Some("dry_run=true");
    let dry_run = is_dry_run.then_some(true);
    tracing::info!(target: TARGET, method = %request.method, path, token, dry_run, "administrative request");
}

/// Whether a request for the change feed continues an earlier request. A consumer sends several requests a second, so
/// only its first request is logged.
pub(crate) fn has_cursor(request: &Parts) -> bool {
    let query = request.uri.query().unwrap_or_default();
    // No cursor has a percent sign. Without that check, a client could spell `start` as `%73tart` and avoid the log.
    let is_cursor = |after: &str| !["", "start", "now"].contains(&after) && !after.contains('%');
    let mut after = query.split('&').filter_map(|parameter| parameter.strip_prefix("after="));
    after.any(is_cursor)
}

/// Logs that a Redis client clears a post.
pub(crate) fn log_del(caller: Option<&Caller>, post: PostId<'_>) {
    let token = name(caller);
    tracing::info!(target: TARGET, command = "DEL", post = post.as_str(), token, "administrative request");
}

fn name(caller: Option<&Caller>) -> &str {
    caller.map_or("(none)", Caller::log_name)
}
