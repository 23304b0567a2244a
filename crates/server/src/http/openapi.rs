//! The OpenAPI description, generated from the handlers and the table of routes.

use std::sync::LazyLock;

use axum::http::Method;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use likewise_access::permission::RequiredPermission;
use likewise_api::problem::ProblemDocument;
use utoipa::openapi::path::{Operation, PathItem};
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{ContentBuilder, Ref, RefOr};
use utoipa::{Modify, OpenApi};

use crate::http::handlers::{Operations, routes};
use crate::http::request::call::Call;
use crate::http::request::parameters::Parameters;
use crate::http::response::error::{ApiError, PROBLEM_JSON};

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Likewise",
        description = "Counts likes exactly once on any number of nodes, without a leader. \
            Every response has the name of its node in the Likewise-Node header. Errors are problem documents \
            (RFC 9457) with a stable type, except for malformed HTTP (400) and request heads over 16 KiB or \
            100 headers (431). If the node has a rate limit, responses carry RateLimit-Policy and RateLimit, except \
            those for operators, and requests beyond the limit get a 429 with Retry-After. If the node has a tokens \
            file, the keys of a JWT issuer, `--public` or `--anonymous`, each operation requires a permission: `read`, `like`, `write` or `admin`. \
            Each includes those before it, but `like` can't export. Otherwise all operations are public.",
    ),
    servers((url = "/")),
    tags(
        (name = "likes", description = "Like, unlike and read single likes"),
        (name = "posts", description = "Counts and lists"),
        (name = "users", description = "What users like"),
        (name = "original", description = "Plain-text routes, kept for compatibility"),
        (name = "pages", description = "Web pages"),
        (name = "operation", description = "For operators"),
    ),
    components(schemas(ProblemDocument)),
    modifiers(&Routes),
)]
struct Document;

fn add_problem(operation: &mut Operation) {
    let schema = Ref::from_schema_name("Problem");
    let content = ContentBuilder::new().schema(Some(schema)).build();
    let response = ResponseBuilder::new()
        .description("An error. Its type says what went wrong, and whether the outcome is unknown")
        .content(PROBLEM_JSON, content)
        .build();
    operation.responses.responses.insert("default".to_owned(), RefOr::T(response));
}

/// Adds the operations from the table of routes, each with its required permission and its error response.
struct Routes;

/// The name of the security scheme.
const SCHEME: &str = "bearer";

impl Modify for Routes {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        document.merge(Operations::openapi());
        let scheme = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(
            "A token from the node's tokens file, a JWT of an issuer that the node accepts, or a token from \
             `POST /v1/visitors`. The last two grant `read` for named posts, and `read` and `like` for the likes of \
             their user. On a node with `--public`, the counts or the likers of named posts need no token.",
        ));
        let scheme = SecurityScheme::Http(scheme.build());
        document.components.get_or_insert_default().add_security_scheme(SCHEME, scheme);
        for (template, method, required) in required_permissions() {
            let item = document.paths.paths.get_mut(template);
            let operation = item.and_then(|item| operation_of(item, &method));
            let operation = operation.expect("every method of every route is documented");
            let permission = required
                .permission()
                .map(|permission| SecurityRequirement::new(SCHEME, [permission.as_str()]));
            add_problem(operation);
            operation.security = Some(permission.into_iter().collect());
        }
    }
}

fn required_permissions() -> impl Iterator<Item = (&'static str, Method, RequiredPermission)> {
    routes().into_iter().flat_map(|route| {
        let template = route.template;
        route.methods.into_iter().map(move |entry| (template, entry.method, entry.required))
    })
}

fn operation_of<'a>(item: &'a mut PathItem, method: &Method) -> Option<&'a mut Operation> {
    let operation = match *method {
        Method::GET => &mut item.get,
        Method::PUT => &mut item.put,
        Method::POST => &mut item.post,
        Method::DELETE => &mut item.delete,
        _ => return None,
    };
    operation.as_mut()
}

static JSON: LazyLock<String> = LazyLock::new(|| {
    let document = Document::openapi().to_pretty_json();
    document.expect("the description serializes to JSON") + "\n"
});

/// The OpenAPI description as JSON, as served at `/openapi.json`.
#[must_use]
pub fn openapi_json() -> &'static str {
    &JSON
}

/// Returns this OpenAPI 3.1 description.
#[utoipa::path(
    get, path = "/openapi.json", operation_id = "getOpenApi", tag = "operation",
    responses((status = 200, description = "This document", content_type = "application/json")),
)]
pub(crate) async fn serve(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { uri, .. } = call;
    Parameters::parse(uri, &[])?;
    Ok(([(CONTENT_TYPE, "application/json")], openapi_json()).into_response())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operation_ids_are_unique() {
        let document = Document::openapi();
        let items = document.paths.paths.values();
        let operations =
            items.flat_map(|item| [&item.get, &item.put, &item.post, &item.delete]).flatten();
        let mut ids: Vec<&String> =
            operations.filter_map(|operation| operation.operation_id.as_ref()).collect();
        let all = ids.len();
        ids.sort_unstable();
        ids.dedup();
        assert_eq!((ids.len(), all), (required_permissions().count(), all));
    }

    #[test]
    fn every_operation_has_a_required_permission() {
        let mut document = Document::openapi();
        for (template, item) in &mut document.paths.paths {
            let operations = [&item.get, &item.put, &item.post, &item.delete];
            let mut operations = operations.into_iter().flatten();
            assert!(operations.all(|operation| operation.security.is_some()), "{template}");
        }
    }
}
