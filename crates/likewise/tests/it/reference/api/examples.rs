//! The example of each route. Within each tag, the reference lists the routes in the order of this table.
//!
//! Each example runs on a new [`Stage`], so no example depends on another one. A request is a method and a target, and
//! then at most one of these:
//!
//! | ending | meaning |
//! |---|---|
//! | `{…}` or `[…]` | a JSON body |
//! | `> FILE` | saves the body of the response, and does not show it |
//! | `< FILE` | sends the body that was saved |
//! | `\| grep TEXT` | shows only the lines with this text |
//!
//! `{next}` in a target stands for the field `next` of the previous response. If a response has a value that differs
//! from run to run, give it a stand-in in [`stable`](super::stable).

use super::stage::Stage;
use Step::{Hear, Listen, Prepare, Refuse, Show, StopPeer};

/// The example of one operation.
pub(super) struct Example {
    /// The `operation_id`.
    pub(super) operation: &'static str,
    pub(super) stage: Stage,
    pub(super) steps: &'static [Step],
}

/// A step of an example.
#[derive(Clone, Copy)]
pub(super) enum Step {
    /// Shows a caption, a request that must succeed, and its response.
    Show(&'static str, &'static str),
    /// Shows a caption, a request that must fail, and its response.
    Refuse(&'static str, &'static str),
    /// Sends a request without showing it.
    Prepare(&'static str),
    /// Shows a caption and a request that opens a stream.
    Listen(&'static str, &'static str),
    /// Shows the next event of the stream that has this name.
    Hear(&'static str),
    /// Stops the second node.
    StopPeer,
}

/// An example on a node with [some likes](Stage::Likes).
const fn example(operation: &'static str, steps: &'static [Step]) -> Example {
    on(Stage::Likes, operation, steps)
}

const fn on(stage: Stage, operation: &'static str, steps: &'static [Step]) -> Example {
    Example { operation, stage, steps }
}

#[rustfmt::skip]
pub(super) const EXAMPLES: &[Example] = &[
    example("likePost", &[
        Show("Dan likes a post for the first time.", "PUT /v1/posts/hello/likes/dan"),
        Show("A retry of that request changes nothing.", "PUT /v1/posts/hello/likes/dan"),
        Show("Ann switches her vote.", "PUT /v1/posts/poll/likes/ann?kind=vote:down"),
        Show("Bob tries to switch with an odd `seen`, so his old choice stands.", "PUT /v1/posts/poll/likes/bob?kind=vote:down&seen=1"),
        Prepare("DELETE /v1/posts/spam"),
        Refuse("A deleted post takes no likes.", "PUT /v1/posts/spam/likes/dan"),
    ]),
    example("unlikePost", &[
        Show("Ann unlikes the post.", "DELETE /v1/posts/hello/likes/ann"),
        Show("Ann removes her vote, whichever choice it is.", "DELETE /v1/posts/poll/likes/ann?kind=vote:"),
    ]),
    example("getLike", &[
        Show("Ann likes the post.", "GET /v1/posts/hello/likes/ann"),
        Show("Dan has never liked the post.", "GET /v1/posts/hello/likes/dan"),
        Show("Read Ann's vote, and the `seen` for a switch.", "GET /v1/posts/poll/likes/ann?kind=vote:"),
    ]),
    example("writeLikes", &[
        Show("Write a like and an unlike. The third item is invalid.", r#"POST /v1/likes [{"post":"hello","user":"dan","seen":0},{"post":"hello","user":"ann","liked":false,"seen":1},{"post":"hello","user":""}]"#),
    ]),
    example("listLikes", &[
        Show("List the likes of all posts whose ids begin with `ann/`.", "GET /v1/likes?prefix=ann/"),
    ]),
    on(Stage::Empty, "listChanges", &[
        Prepare("PUT /v1/posts/hello/likes/ann"),
        Show("Begin to read a node that has one like. The first page is empty.", "GET /v1/changes"),
        Show("Read the next page, which ends the replay.", "GET /v1/changes?after={next}"),
        Prepare("DELETE /v1/posts/hello/likes/ann"),
        Show("Wait for a change. Ann takes her like back.", "GET /v1/changes?after={next}&wait=30s"),
    ]),

    example("getPost", &[
        Show("Count the likes of a post.", "GET /v1/posts/hello"),
        Show("Count the votes for each choice.", "GET /v1/posts/poll?kind=vote:"),
    ]),
    example("queryPosts", &[
        Show("Read a feed for Ann.", r#"POST /v1/query {"posts":["hello","ann/1"],"user":"ann"}"#),
        Show("Find out which of Ann's friends like a post.", r#"POST /v1/query {"posts":["hello"],"user":"ann","among":["bob","carl","dan"]}"#),
        Show("Read the votes on a post, with Ann's own vote.", r#"POST /v1/query {"posts":["poll"],"user":"ann","kind":"vote:"}"#),
    ]),
    example("listLikesOfPost", &[
        Show("Read the first page.", "GET /v1/posts/hello/likes?limit=2"),
        Show("Read the next page, which is the last one.", "GET /v1/posts/hello/likes?limit=2&cursor={next}"),
        Show("Read the newest like, with its time.", "GET /v1/posts/hello/likes?order=newest&limit=1"),
    ]),
    example("getReactions", &[Show("Count each kind of a post.", "GET /v1/posts/hello/reactions")]),
    example("listTopPosts", &[
        Show("List the two most liked posts.", "GET /v1/top?limit=2"),
        Show("Rank posts by upvotes minus downvotes.", "GET /v1/top?kind=vote:up&minus=vote:down"),
    ]),
    example("getTotal", &[
        Show("Add up the posts whose ids begin with `ann/`.", "GET /v1/total?prefix=ann/"),
    ]),
    on(Stage::Recent, "getHistory", &[
        Show("Count the likes of each day.", "GET /v1/posts/ann%2F1/history?since=3d&step=1d"),
    ]),
    on(Stage::Recent, "getHistoryOfScope", &[
        Show("Count the daily likes of all posts whose ids begin with `ann/`.", "GET /v1/history?prefix=ann/&since=3d"),
    ]),
    example("streamPost", &[
        Listen("Follow a post while Dan likes it.", "GET /v1/posts/hello/events"),
        Hear("count"),
        Prepare("PUT /v1/posts/hello/likes/dan"),
        Hear("change"),
        Hear("count"),
    ]),
    example("streamPosts", &[
        Listen("Follow only the counts of two posts.", "GET /v1/events?post=hello&post=ann/1&changes=false"),
        Hear("count"),
        Hear("count"),
    ]),
    example("clearPost", &[Show("Remove the likes of a post.", "DELETE /v1/posts/hello/likes")]),
    example("deletePost", &[Show("Delete a post.", "DELETE /v1/posts/hello")]),
    example("reopenPost", &[
        Prepare("DELETE /v1/posts/hello"),
        Show("Open a post that was deleted.", "PUT /v1/posts/hello"),
    ]),

    example("getUser", &[Show("Count the posts that Bob likes.", "GET /v1/users/bob")]),
    example("listLikesOfUser", &[Show("List the posts that Bob likes.", "GET /v1/users/bob/likes")]),
    example("clearUser", &[Show("Remove all likes of Bob.", "DELETE /v1/users/bob/likes")]),
    example("eraseUser", &[Show("Erase Bob.", "DELETE /v1/users/bob")]),
    example("reopenUser", &[
        Prepare("DELETE /v1/users/bob"),
        Show("Let Bob like posts again after his erasure.", "PUT /v1/users/bob"),
    ]),
    on(Stage::Anonymous, "createVisitor", &[
        Show("Create a visitor on a node with `--anonymous`.", "POST /v1/visitors"),
    ]),

    example("checkLiveness", &[Show("Check the process.", "GET /livez")]),
    example("checkReadiness", &[Show("Check a healthy node.", "GET /readyz")]),
    example("checkReadinessForReads", &[Show("Check a healthy node.", "GET /readyz/reads")]),
    example("checkReadinessForLikes", &[Show("Check a healthy node.", "GET /readyz/likes")]),
    example("getMetrics", &[Show("Read one metric.", "GET /metrics | grep likewise_posts")]),
    on(Stage::Empty, "getSettings", &[Show("Ask a node without access control.", "GET /v1/settings")]),
    on(Stage::Empty, "getCluster", &[Show("Ask a node that runs alone.", "GET /v1/cluster")]),
    on(Stage::Empty, "checkSetup", &[Show("Save the result of a check.", "GET /v1/cluster/check > check.json")]),
    on(Stage::Pair, "streamCluster", &[
        Listen("Follow the members while the node `b` stops.", "GET /v1/cluster/events"),
        StopPeer,
        Hear("left"),
    ]),
    on(Stage::Pair, "stopNode", &[Show("Stop the node `a`.", "POST /v1/cluster/leave")]),
    on(Stage::Pair, "forgetMember", &[
        StopPeer,
        Show("Remove the node `b`, which has stopped.", "DELETE /v1/cluster/members/b"),
    ]),
    on(Stage::Empty, "listShards", &[
        Show("A cluster without shards has one shard, named `0`.", "GET /v1/cluster/shards"),
    ]),
    on(Stage::NewShard, "openShard", &[
        Show("See what would move to the new shard `b`.", "PUT /v1/cluster/shards/b?dry_run=true"),
    ]),
    on(Stage::Shards, "closeShard", &[
        Show("See what would move away from the shard `b`.", "DELETE /v1/cluster/shards/b?dry_run=true"),
    ]),
    on(Stage::Empty, "exportLikes", &[
        Prepare("PUT /v1/posts/hello/likes/ann"),
        Show("Export a node that has one like.", "GET /v1/export"),
    ]),
    example("createBackup", &[Show("Save a backup.", "GET /v1/backup > likes.backup")]),
    example("restoreBackup", &[
        Prepare("GET /v1/backup > likes.backup"),
        Show("Restore a backup whose likes the node already has.", "POST /v1/restore < likes.backup"),
    ]),
    example("explainProblem", &[Show("Look up the type of an error.", "GET /problems/post-deleted")]),
    example("getOpenApi", &[Show("Save the description.", "GET /openapi.json > openapi.json")]),

    example("likePostClassic", &[Show("Dan likes a post.", r#"POST /like {"post":"hello","user":"dan"}"#)]),
    example("getLikesClassic", &[
        Show("Count the likes of a post.", "GET /likes?post=hello"),
        Show("List the users.", "GET /likes?post=hello&detail=true"),
    ]),
    example("getNode", &[Show("Ask a node for its name.", "GET /")]),

    example("getLikeButton", &[Show("Save the script.", "GET /like-button.js > like-button.js")]),
    example("getDashboard", &[Show("Save the dashboard.", "GET /ui/ > index.html")]),
    example("getPage", &[Show("Save this reference.", "GET /ui/reference.html > reference.html")]),
    example("redirectToDashboard", &[Show("Leave out the last slash.", "GET /ui")]),
];
