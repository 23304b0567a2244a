//! The OpenAPI description, generated from the handlers and the table of routes. A test turns it into the API reference.

use std::sync::LazyLock;

use axum::http::Method;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use likewise_access::permission::RequiredPermission;
use likewise_api::problem::ProblemDocument;
use serde_json::Value;
use utoipa::openapi::extensions::Extensions;
use utoipa::openapi::path::{Operation, PathItem};
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{ContentBuilder, Ref, RefOr};
use utoipa::{Modify, OpenApi};

use self::discriminators::Discriminators;
use crate::http::handlers::{Operations, routes};
use crate::http::request::call::Call;
use crate::http::request::parameters::Parameters;
use crate::http::response::error::{ApiError, PROBLEM_JSON};

mod discriminators;
mod problems;

#[derive(OpenApi)]
#[openapi(
    info(title = "Likewise"),
    servers((url = "/")),
    tags(
        (name = "likes", description = "These routes like and unlike posts, read likes, and follow their changes."),
        (name = "posts", description = "These routes count and list the likes of posts, and delete posts."),
        (name = "users", description = "These routes read what a user likes, erase users, and create anonymous visitors."),
        (name = "operation", description = "These routes are for operators: health, the cluster, and backups."),
        (name = "original", description = "These plain-text routes are the first API of the project. New clients don't need them."),
        (name = "pages", description = "These routes serve the web pages and the like button."),
    ),
    components(schemas(ProblemDocument)),
    modifiers(&Routes, &Discriminators),
)]
struct Document;

/// One extension. `Extensions` is a hash map, so several of them on one object would have no stable order.
fn extension(name: &str, value: Value) -> Extensions {
    Extensions::from_iter([(name, value)])
}

/// Adds the error response, with the value of `x-problems`.
fn add_problem(operation: &mut Operation, problems: Value) {
    let schema = Ref::from_schema_name("Problem");
    let content = ContentBuilder::new().schema(Some(schema)).build();
    let response = ResponseBuilder::new()
        .description("An error. Its type says what went wrong, and whether the outcome is unknown")
        .content(PROBLEM_JSON, content)
        .extensions(Some(extension("x-problems", problems)))
        .build();
    operation.responses.responses.insert("default".to_owned(), RefOr::T(response));
}

/// Who may call an operation on a node with access control, for the extension `x-callers`.
const fn callers(required: RequiredPermission) -> &'static str {
    use RequiredPermission::*;
    match required {
        Public => "none. The route needs no token.",
        ReadPosts => "`read`. A visitor can call the route too, and sees what the node discloses.",
        ReadAsUser => "`read`, or a visitor who is this user.",
        Read => "`read`.",
        Export => "`read`, `write` or `admin`, but not `like`.",
        WriteAsUser => "`like`, or a visitor who is this user.",
        ClearAsUser => "`write`, or a visitor who is this user.",
        Write => "`write`.",
        Admin => "`admin`.",
    }
}

/// Adds the introduction, and the operations from the table of routes, each with its required permission and its errors.
struct Routes;

/// The name of the security scheme.
const SCHEME: &str = "bearer";

impl Modify for Routes {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        document.merge(Operations::openapi());
        document.info.description = Some(include_str!("openapi/introduction.md").to_owned());
        document.extensions = Some(extension("x-common-problems", problems::common()));
        let scheme = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(
            "A token from the node's tokens file, a JWT of an issuer that the node accepts, or a token from \
             `POST /v1/visitors`. The last two grant `read` for named posts, and `read` and `like` for the likes of \
             their user. On a node with `--public`, the counts or the likers of named posts need no token.",
        ));
        let scheme = SecurityScheme::Http(scheme.build());
        document.components.get_or_insert_default().add_security_scheme(SCHEME, scheme);
        for route in routes() {
            for entry in &route.methods {
                let item = document.paths.paths.get_mut(route.template);
                let operation = item.and_then(|item| operation_of(item, &entry.method));
                let operation = operation.expect("every method of every route is documented");
                let permission = entry
                    .required
                    .permission()
                    .map(|permission| SecurityRequirement::new(SCHEME, [permission.as_str()]));
                operation.security = Some(permission.into_iter().collect());
                operation.extensions = Some(extension("x-callers", callers(entry.required).into()));
                let problems = problems::of(&route, entry, operation);
                add_problem(operation, problems);
            }
        }
    }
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
        let methods: usize = routes().iter().map(|route| route.methods.len()).sum();
        assert_eq!((ids.len(), all), (methods, methods));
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
