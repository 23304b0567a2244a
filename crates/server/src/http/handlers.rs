//! The table of routes, and their handlers.
//!
//! A handler's file also has its parameters. The response types that the commands read too are in `likewise_api`, and
//! the rules there hold for every response.
//!
//! Handlers never call the replica or the journal: they read and write through the node.

use likewise_access::permission::RequiredPermission;

use crate::http::route::{Property, Route, RouteMethod, Shedding, routes};

pub(crate) mod likes;
pub(crate) mod posts;
pub(crate) mod likers;
pub(crate) mod history;
pub(crate) mod top;
pub(crate) mod scopes;
pub(crate) mod query;
pub(crate) mod users;
mod visitors;
pub(crate) mod deletion;
pub(crate) mod erasure;
pub(crate) mod events;
pub(crate) mod changes;
pub(crate) mod bulk;
mod export;
pub(crate) mod backup;
pub(crate) mod restore;
mod original;
mod pages;
pub(crate) mod cluster;
mod cluster_events;
pub(crate) mod shards;
mod settings;
mod monitoring;
pub(crate) mod openapi;

// A row has the path, its `Shedding`, and any `Property` of the route. After the colon, each method has its
// `RequiredPermission` and its handler. The handler's `#[utoipa::path]` must name the same path and method.
routes! {
    "/v1/posts/{post}/likes/{user}", Sheds:
        PUT WriteAsUser => likes::like,
        DELETE WriteAsUser => likes::unlike,
        GET ReadPosts => likes::read;
    "/v1/posts/{post}/likes", Sheds:
        GET ReadPosts => likers::list,
        DELETE Write => deletion::clear;
    "/v1/posts/{post}/reactions", Sheds: GET ReadPosts => posts::reactions;
    "/v1/posts/{post}", Sheds:
        GET ReadPosts => posts::read,
        PUT Write => deletion::open,
        DELETE Write => deletion::delete;
    "/v1/posts/{post}/events", Sheds, EventStream, Lasting: GET ReadPosts => events::of_post;
    "/v1/posts/{post}/history", Sheds: GET ReadPosts => history::read;
    "/v1/users/{user}", Sheds:
        GET ReadAsUser => users::read,
        PUT Write => erasure::open,
        DELETE Write => erasure::erase;
    "/v1/users/{user}/likes", Sheds:
        GET ReadAsUser => users::likes,
        DELETE ClearAsUser => erasure::clear;
    "/v1/visitors", Sheds: POST Public => visitors::create;
    "/v1/events", Sheds, EventStream, Lasting: GET ReadPosts => events::of_posts;
    "/v1/changes", Sheds, ChangeFeed, Lasting: GET Export => changes::read;
    "/v1/query", Sheds, OnlyReads: POST ReadPosts => query::query;
    "/v1/likes", Sheds, Lasting:
        POST WriteAsUser => bulk::write,
        GET Read => scopes::likes;
    "/v1/total", Sheds: GET ReadPosts => scopes::total;
    "/v1/history", Sheds: GET ReadPosts => history::of_scope;
    "/v1/export", Sheds, Lasting: GET Export => export::export;
    "/v1/backup", Sheds, ChangeFeed, Lasting: GET Admin => backup::read;
    "/v1/restore", Sheds, Lasting: POST Admin => restore::write;
    "/v1/top", Sheds: GET Read => top::list;
    "/like", Sheds: POST WriteAsUser => original::like;
    "/likes", Sheds: GET ReadPosts => original::likes;
    "/", ShedsOverload: GET Public => original::node;
    "/ui", AlwaysServed: GET Public => pages::folder;
    "/ui/", AlwaysServed: GET Public => pages::index;
    "/ui/{file}", AlwaysServed, TakesRest: GET Public => pages::file;
    "/like-button.js", AlwaysServed: GET Public => pages::like_button;
    "/v1/cluster", AlwaysServed: GET Read => cluster::read;
    "/v1/cluster/check", AlwaysServed, Polled: GET Admin => cluster::check;
    "/v1/cluster/events", ShedsOverload, EventStream, Lasting: GET Read => cluster_events::stream;
    "/v1/cluster/leave", AlwaysServed: POST Admin => cluster::leave;
    "/v1/cluster/members/{name}", AlwaysServed: DELETE Admin => cluster::forget;
    "/v1/cluster/shards", AlwaysServed: GET Read => shards::list;
    "/v1/cluster/shards/{name}", AlwaysServed: PUT Admin => shards::open, DELETE Admin => shards::close;
    "/v1/settings", AlwaysServed: GET Admin => settings::read;
    "/livez", AlwaysServed, Probe: GET Public => monitoring::livez;
    "/readyz", AlwaysServed, Probe: GET Public => monitoring::readyz;
    "/readyz/reads", AlwaysServed, Probe: GET Public => monitoring::ready_for_reads;
    "/readyz/likes", AlwaysServed, Probe: GET Public => monitoring::ready_for_likes;
    "/metrics", AlwaysServed, OpenLocally: GET Read => monitoring::metrics;
    "/openapi.json", AlwaysServed: GET Public => openapi::serve;
    "/problems/{slug}", AlwaysServed: GET Public => monitoring::problem;
}
