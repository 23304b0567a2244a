//! A route: its path, its methods, and the permission that each requires. A method can't be added without one.

use std::pin::Pin;

use axum::extract::Request;
use axum::handler::Handler;
use axum::http::{Method, Uri};
use axum::middleware::{from_fn_with_state, map_request};
use axum::response::Response;
use axum::routing::{MethodFilter, MethodRouter, on};
use likewise_access::permission::RequiredPermission;

use crate::api::Api;
use crate::audit;
use crate::http::middleware::access::PermissionCheck;
use crate::http::middleware::budgets;
use crate::http::middleware::observe::Shedding;
use crate::http::response::error::{ApiError, excerpt};

/// A row of the table of routes.
pub(crate) struct Route {
    /// The path, with parameters in braces.
    pub(crate) template: &'static str,
    /// Whether overload sheds its requests.
    pub(crate) shedding: Shedding,
    /// The methods that it accepts.
    pub(crate) methods: Vec<RouteMethod>,
}

/// A method of a route.
pub(crate) struct RouteMethod {
    /// The method.
    pub(crate) method: Method,
    /// The required permission.
    pub(crate) required: RequiredPermission,
    handler: MethodRouter<Api>,
}

/// A handler at work. axum boxes the future of every handler in this way.
type Answering = Pin<Box<dyn Future<Output = Response> + Send>>;

/// One type for all handlers, so that axum's services around a handler are compiled once and not for each route.
#[derive(Clone)]
struct AnyHandler(fn(Request, Api) -> Answering);

impl Handler<(), Api> for AnyHandler {
    type Future = Answering;

    fn call(self, request: Request, api: Api) -> Answering {
        self.0(request, api)
    }
}

/// Defines `routes()` for the router, and `Operations` for the OpenAPI description.
macro_rules! routes {
    ($($template:literal, $shedding:ident: $($method:ident $required:ident => $file:ident::$handler:ident),+;)+) => {
        pub(crate) fn routes() -> Vec<Route> {
            vec![$(
                Route { template: $template, shedding: Shedding::$shedding, methods: Vec::new() }
                    $(.with(axum::http::Method::$method, RequiredPermission::$required, |request, api| {
                        axum::handler::Handler::call($file::$handler, request, api)
                    }))+
            ),+]
        }

        #[derive(utoipa::OpenApi)]
        #[openapi(paths($($($file::$handler),+),+))]
        pub(crate) struct Operations;
    };
}
pub(crate) use routes;

impl Route {
    /// Accepts a method. GET includes HEAD.
    pub(crate) fn with(
        mut self,
        method: Method,
        required: RequiredPermission,
        handler: fn(Request, Api) -> Answering,
    ) -> Self {
        let filter = MethodFilter::try_from(method.clone()).expect("the method is a standard one");
        let mut handler = on(filter, AnyHandler(handler));
        if audit::is_audited(required) {
            handler = handler.route_layer(map_request(audit::log_request));
        }
        self.methods.push(RouteMethod { method, required, handler });
        self
    }

    /// All methods behind their permission checks, with a 405 for all other methods.
    pub(crate) fn into_method_router(self, api: &Api) -> MethodRouter<Api> {
        let methods =
            self.methods.into_iter().map(|it| match PermissionCheck::new(api, it.required) {
                Some(check) => {
                    let admit = from_fn_with_state(api.clone(), budgets::admit);
                    it.handler
                        .route_layer(admit)
                        .route_layer(from_fn_with_state(check, PermissionCheck::run))
                }
                None => it.handler,
            });
        methods.fold(MethodRouter::new(), MethodRouter::merge).fallback(method_not_allowed)
    }
}

async fn method_not_allowed(method: Method, uri: Uri) -> ApiError {
    ApiError::MethodNotAllowed { method, path: excerpt(uri.path()) }
}
