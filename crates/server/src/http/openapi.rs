//! The OpenAPI description, generated from the handlers and the table of routes.

use std::sync::LazyLock;

use axum::http::{Method, Uri};
use axum::response::Response;
use likewise_access::permission::RequiredPermission;
use utoipa::openapi::path::{Operation, Parameter, PathItem};
use utoipa::openapi::response::ResponseBuilder;
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityRequirement, SecurityScheme};
use utoipa::openapi::{ContentBuilder, Ref, RefOr, Schema};
use utoipa::{Modify, OpenApi};

use crate::http::handlers::bulk::{self, lines};
use crate::http::handlers::{
    backup, cluster, cluster_events, deletion, erasure, events, export, feed, history, likes,
    monitoring, original, pages, posts, restore, routes, users,
};
use crate::http::request::parameters::Parameters;
use crate::http::response::answers;
use crate::http::response::error::{ApiError, PROBLEM_JSON, ProblemDocument};

#[derive(OpenApi)]
#[openapi(
    info(
        title = "Likewise",
        description = "Counts likes exactly once on any number of nodes, without a leader. \
            Every response has the name of its node in the Likewise-Node header. Errors are problem documents \
            (RFC 9457) with a stable type, except for malformed HTTP (400) and request heads over 16 KiB or \
            100 headers (431). If the node has a rate limit, responses carry RateLimit-Policy and RateLimit, except \
            those for operators, and requests beyond the limit get a 429 with Retry-After. If the node has a tokens \
            file or the keys of a JWT issuer, each operation requires a permission: `read`, `like`, `write` or `admin`. \
            Each includes those before it, but `like` can't export. Otherwise all operations are public.",
    ),
    servers((url = "/")),
    tags(
        (name = "likes", description = "Like, unlike and read single likes"),
        (name = "posts", description = "Counts and lists"),
        (name = "users", description = "What users like"),
        (name = "original", description = "The original API, kept for compatibility"),
        (name = "pages", description = "Web pages"),
        (name = "operation", description = "For operators"),
    ),
    paths(
        likes::like, likes::unlike, likes::read, bulk::write,
        posts::read, posts::reactions, posts::likers, posts::top, history::read, feed::query,
        deletion::clear, deletion::delete, deletion::open, erasure::clear, erasure::erase, erasure::open,
        users::read, users::likes,
        events::of_post, events::of_posts,
        original::like, original::likes, original::node, pages::folder, pages::index, pages::file, pages::like_button,
        export::export, backup::read, restore::write, cluster::read, cluster_events::stream, cluster::leave, cluster::forget,
        monitoring::livez, monitoring::readyz, monitoring::ready_for_reads, monitoring::metrics, monitoring::problem, serve,
    ),
    components(schemas(
        ProblemDocument, answers::LineError, answers::TopPost, answers::FeedPost<'static>,
        lines::WriteLine<'static>,
    )),
    modifiers(&Problems, &Permissions, &Ids),
)]
struct Document;

/// Adds the error response to each operation.
struct Problems;

impl Modify for Problems {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        operations(document).for_each(add_problem);
    }
}

fn operations(document: &mut utoipa::openapi::OpenApi) -> impl Iterator<Item = &mut Operation> {
    let items = document.paths.paths.values_mut();
    items.flat_map(|it| [&mut it.get, &mut it.put, &mut it.post, &mut it.delete]).flatten()
}

fn add_problem(operation: &mut Operation) {
    let schema = Ref::from_schema_name("Problem");
    let content = ContentBuilder::new().schema(Some(schema)).build();
    let response = ResponseBuilder::new()
        .description("An error. Its type says what went wrong, and whether the outcome is unknown")
        .content(PROBLEM_JSON, content)
        .build();
    operation.responses.responses.insert("default".to_owned(), RefOr::T(response));
}

/// Adds the required permission to each operation, from the table of routes.
struct Permissions;

/// The name of the security scheme.
const SCHEME: &str = "bearer";

impl Modify for Permissions {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        let scheme = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(
            "A token from the node's tokens file, or a JWT of an issuer that the node accepts. A JWT grants `read` for \
             named posts, and `read` and `like` for the likes of the user in its `sub`.",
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
            operation.security = Some(permission.into_iter().collect());
        }
    }
}

/// Adds the length of ids to the parameters, so that generated clients reject empty ones.
struct Ids;

impl Modify for Ids {
    fn modify(&self, document: &mut utoipa::openapi::OpenApi) {
        let parameters = operations(document).filter_map(|it| it.parameters.as_mut());
        for parameter in parameters.flatten() {
            let RefOr::T(Parameter { name, schema, .. }) = parameter else { continue };
            if let Some(RefOr::T(Schema::Object(schema))) = schema
                && ["post", "user"].contains(&name.as_str())
            {
                (schema.min_length, schema.max_length) = (Some(1), Some(512));
            }
        }
    }
}

fn required_permissions() -> impl Iterator<Item = (&'static str, Method, RequiredPermission)> {
    routes().into_iter().flat_map(|route| {
        let template = route.template;
        route.methods.into_iter().map(move |it| (template, it.method, it.required))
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

/// The methods of the route with this template; none if it is not documented.
pub(crate) fn methods(template: &str) -> Vec<Method> {
    let document = Document::openapi();
    let Some(item) = document.paths.paths.get(template) else { return Vec::new() };
    let operations = [
        (Method::GET, &item.get),
        (Method::PUT, &item.put),
        (Method::POST, &item.post),
        (Method::DELETE, &item.delete),
    ];
    let accepted = operations.into_iter().filter(|(_, operation)| operation.is_some());
    accepted.map(|(method, _)| method).collect()
}

/// Returns this OpenAPI 3.1 description.
#[utoipa::path(
    get, path = "/openapi.json", operation_id = "getOpenApi", tag = "operation",
    responses((status = 200, description = "This document", content_type = "application/json")),
)]
pub(crate) async fn serve(uri: Uri) -> Result<Response, ApiError> {
    Parameters::parse(&uri, &[])?;
    Ok(document())
}

fn document() -> Response {
    use axum::http::HeaderValue;
    use axum::http::header::CONTENT_TYPE;
    let mut response = Response::new(openapi_json().into());
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/json"));
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operation_ids_are_unique() {
        let document = Document::openapi();
        let items = document.paths.paths.values();
        let operations = items.flat_map(|it| [&it.get, &it.put, &it.post, &it.delete]).flatten();
        let mut ids: Vec<&String> = operations.filter_map(|it| it.operation_id.as_ref()).collect();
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
