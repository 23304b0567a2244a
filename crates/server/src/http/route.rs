//! A route: its path, its methods, and the permission that each requires. A method can't be added without one.

use std::pin::Pin;

use axum::http::{HeaderValue, Method};
use axum::response::Response;
use likewise_access::permission::RequiredPermission;

use crate::http::request::call::Call;
use crate::http::response::error::ApiError;

/// A row of the table of routes.
pub(crate) struct Route {
    /// The path, with parameters in braces.
    pub(crate) template: &'static str,
    /// Whether overload sheds requests to the route.
    pub(crate) shedding: Shedding,
    /// What else the router must know about the route. Most routes have no property.
    pub(crate) properties: &'static [Property],
    /// The methods that the route accepts.
    pub(crate) methods: Vec<RouteMethod>,
}

/// Whether overload sheds requests to a route.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shedding {
    /// The route serves likes. It responds with 503 beyond the limit of requests, and while a new node waits for its
    /// peers. Its responses are marked if the node may be stale, and large ones count towards the budget of bytes.
    Sheds,
    /// The route serves no likes, so it responds with 503 only beyond the limit of requests.
    ShedsOverload,
    /// The route is for operators, who need it most during overload. The rate limit does not apply either.
    AlwaysServed,
}

/// A property that makes the router treat the requests of a route in a special way.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Property {
    /// The route changes nothing, although its method is POST. So the router may replace a large response by an error if
    /// the budget of bytes has no room, which it must not do after a write.
    OnlyReads,
    /// The response is a stream of Server-Sent Events. A browser never reconnects after an error, so the router turns a
    /// temporary error into an empty stream that asks for a retry.
    EventStream,
    /// The parameter `after` continues the change feed. The audit log has only the first request of a consumer.
    ChangeFeed,
    /// An open dashboard reads the route every few seconds, and gets no likes from it. The audit log leaves the route out.
    Polled,
    /// A request can take long, so its token is [checked again](crate::http::middleware::revocation) while it runs.
    Lasting,
    /// Supervisors and load balancers ask the route whether the node works. A node that refuses strangers still tells them
    /// that, but not why.
    Probe,
    /// Only a stranger needs the route's permission. A client on this machine needs no token, and neither does a client of the
    /// monitoring port.
    OpenLocally,
    /// The last parameter of the template takes the rest of the path, with its slashes.
    TakesRest,
}

/// A method of a route.
pub(crate) struct RouteMethod {
    /// The method. GET includes HEAD.
    pub(crate) method: Method,
    /// The required permission.
    pub(crate) required: RequiredPermission,
    /// The handler.
    pub(crate) handler: for<'a> fn(Call<'a>) -> Answering<'a>,
}

/// What the table of routes says about one method of a route.
#[derive(Clone, Debug)]
pub struct Endpoint {
    /// The method.
    pub method: Method,
    /// The path, with parameters in braces.
    pub template: &'static str,
    /// The required permission.
    pub required: RequiredPermission,
    /// Whether the route reads or writes likes.
    pub serves_likes: bool,
    /// Whether the response is an endless stream of events.
    pub is_stream: bool,
}

/// A handler at work. The box keeps each connection from reserving the memory of the largest handler.
type Answering<'a> = Pin<Box<dyn Future<Output = Result<Response, ApiError>> + Send + 'a>>;

/// Defines `routes()` for the router, and `Operations` for the OpenAPI description.
macro_rules! routes {
    ($($template:literal, $shedding:ident $(, $property:ident)*: $($method:ident $required:ident => $file:ident::$handler:ident),+;)+) => {
        pub(crate) fn routes() -> Vec<Route> {
            vec![$(Route {
                template: $template,
                shedding: Shedding::$shedding,
                properties: &[$(Property::$property),*],
                methods: vec![$(RouteMethod {
                    method: axum::http::Method::$method,
                    required: RequiredPermission::$required,
                    handler: |call| Box::pin($file::$handler(call)),
                }),+],
            }),+]
        }

        #[derive(utoipa::OpenApi)]
        #[openapi(paths($($($file::$handler),+),+))]
        pub(crate) struct Operations;
    };
}
pub(crate) use routes;

impl Route {
    /// The route of all paths that are not in the table. Its template is their label in the metrics.
    pub(crate) const fn unknown() -> Self {
        let shedding = Shedding::ShedsOverload;
        Self { template: "unknown", shedding, properties: &[], methods: Vec::new() }
    }

    pub(crate) const fn is_unknown(&self) -> bool {
        self.methods.is_empty()
    }

    pub(crate) fn has(&self, property: Property) -> bool {
        self.properties.contains(&property)
    }

    /// Whether a request with this method changes nothing.
    pub(crate) fn only_reads(&self, method: &Method) -> bool {
        method.is_safe() || self.has(Property::OnlyReads)
    }

    pub(crate) fn endpoints(&self) -> impl Iterator<Item = Endpoint> {
        self.methods.iter().map(|known| Endpoint {
            method: known.method.clone(),
            template: self.template,
            required: known.required,
            serves_likes: self.shedding == Shedding::Sheds,
            is_stream: self.has(Property::EventStream),
        })
    }

    /// The method of a request, if the route accepts it.
    pub(crate) fn method(&self, method: &Method) -> Option<&RouteMethod> {
        let method = if method == Method::HEAD { &Method::GET } else { method };
        self.methods.iter().find(|known| known.method == method)
    }

    /// The value of the header `Allow`.
    pub(crate) fn allow_header(&self) -> HeaderValue {
        let names = self.methods.iter().map(|known| match known.method {
            Method::GET => "GET,HEAD",
            _ => known.method.as_str(),
        });
        HeaderValue::try_from(names.collect::<Vec<_>>().join(",")).expect("methods are tokens")
    }
}
