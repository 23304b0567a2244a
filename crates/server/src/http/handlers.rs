//! The table of routes, and their handlers.
//!
//! Handlers never call the replica or the journal: they read and write through the node.

use likewise_access::permission::RequiredPermission;

use crate::http::middleware::observe::Shedding;
use crate::http::openapi;
use crate::http::route::{Route, route};

pub(crate) mod likes;
pub(crate) mod posts;
pub(crate) mod history;
pub(crate) mod feed;
pub(crate) mod users;
pub(crate) mod deletion;
pub(crate) mod erasure;
pub(crate) mod events;
pub(crate) mod bulk;
pub(crate) mod export;
pub(crate) mod backup;
pub(crate) mod restore;
pub(crate) mod original;
pub(crate) mod pages;
pub(crate) mod cluster;
pub(crate) mod cluster_events;
pub(crate) mod monitoring;

/// The table of routes: whether overload sheds each of them, and the permission that each method requires.
pub(crate) fn routes() -> [Route; 32] {
    use RequiredPermission::{
        Admin, ClearAsUser, Export, Public, Read, ReadAsUser, ReadPosts, Write, WriteAsUser,
    };
    use Shedding::{AlwaysServed, Sheds, ShedsOverload};
    [
        route("/v1/posts/{post}/likes/{user}", Sheds)
            .put(WriteAsUser, likes::like)
            .delete(WriteAsUser, likes::unlike)
            .get(ReadPosts, likes::read),
        route("/v1/posts/{post}/likes", Sheds)
            .get(ReadPosts, posts::likers)
            .delete(Write, deletion::clear),
        route("/v1/posts/{post}/reactions", Sheds).get(ReadPosts, posts::reactions),
        route("/v1/posts/{post}", Sheds)
            .get(ReadPosts, posts::read)
            .put(Write, deletion::open)
            .delete(Write, deletion::delete),
        route("/v1/posts/{post}/events", Sheds).get(ReadPosts, events::of_post),
        route("/v1/posts/{post}/history", Sheds).get(ReadPosts, history::read),
        route("/v1/users/{user}", Sheds)
            .get(ReadAsUser, users::read)
            .put(Write, erasure::open)
            .delete(Write, erasure::erase),
        route("/v1/users/{user}/likes", Sheds)
            .get(ReadAsUser, users::likes)
            .delete(ClearAsUser, erasure::clear),
        route("/v1/events", Sheds).get(ReadPosts, events::of_posts),
        route("/v1/query", Sheds).post(ReadPosts, feed::query),
        route("/v1/likes", Sheds).post(WriteAsUser, bulk::write),
        route("/v1/export", Sheds).get(Export, export::export),
        route("/v1/backup", Sheds).get(Admin, backup::read),
        route("/v1/restore", Sheds).post(Admin, restore::write),
        route("/v1/top", Sheds).get(Read, posts::top),
        route("/like", Sheds).post(WriteAsUser, original::like),
        route("/likes", Sheds).get(ReadPosts, original::likes),
        route("/", ShedsOverload).get(Public, original::node),
        route("/ui", AlwaysServed).get(Public, pages::folder),
        route("/ui/", AlwaysServed).get(Public, pages::index),
        route("/ui/{file}", AlwaysServed).get(Public, pages::file),
        route("/like-button.js", AlwaysServed).get(Public, pages::like_button),
        route("/v1/cluster", AlwaysServed).get(Read, cluster::read),
        route("/v1/cluster/events", ShedsOverload).get(Read, cluster_events::stream),
        route("/v1/cluster/leave", AlwaysServed).post(Admin, cluster::leave),
        route("/v1/cluster/members/{name}", AlwaysServed).delete(Admin, cluster::forget),
        route("/livez", AlwaysServed).get(Public, monitoring::livez),
        route("/readyz", AlwaysServed).get(Public, monitoring::readyz),
        route("/readyz/reads", AlwaysServed).get(Public, monitoring::ready_for_reads),
        route("/metrics", AlwaysServed).get(Public, monitoring::metrics),
        route("/openapi.json", AlwaysServed).get(Public, openapi::serve),
        route("/problems/{slug}", AlwaysServed).get(Public, monitoring::problem),
    ]
}
