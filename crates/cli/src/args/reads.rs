//! The command line of the commands that show counts and lists.

use std::time::Duration;

use super::{ConsistencyArgs, NodeArgs};

/// The times and the order of a list.
#[derive(Debug, clap::Args)]
pub struct TimeArgs {
    /// Begin with the oldest like
    #[arg(long)]
    pub oldest: bool,
    /// Only likes from then on: how long ago, such as 24h, or a time
    #[arg(long, value_name = "TIME")]
    pub since: Option<String>,
    /// Only likes before then
    #[arg(long, value_name = "TIME")]
    pub until: Option<String>,
}

/// `likewise count`
#[derive(Debug, clap::Args)]
pub struct CountArgs {
    /// The posts
    #[arg(required = true, value_name = "POST")]
    pub posts: Vec<String>,
    /// Kind of the likes, a group such as vote:, or * for all kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Wait until each post has exactly this many likes, and fail after 10 s
    #[arg(long, value_name = "COUNT")]
    pub expect: Option<u64>,
    /// Print one JSON object per line
    #[arg(long)]
    pub json: bool,
    /// The consistency.
    #[command(flatten)]
    pub consistency: ConsistencyArgs,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise likes`
#[derive(Debug, clap::Args)]
pub struct LikesArgs {
    /// The user
    pub user: String,
    /// Only posts whose ids begin with this
    #[arg(long)]
    pub prefix: Option<String>,
    /// The times.
    #[command(flatten)]
    pub times: TimeArgs,
    /// Kind of the likes, a group such as vote:, or * for all kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Print one JSON object per line, with the time of each like
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise users`
#[derive(Debug, clap::Args)]
pub struct UsersArgs {
    /// The post
    pub post: String,
    /// Begin with the newest like, and show the time of each
    #[arg(long, conflicts_with = "oldest")]
    pub newest: bool,
    /// The times.
    #[command(flatten)]
    pub times: TimeArgs,
    /// Kind of the likes, a group such as vote:, or * for all kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Print each user as a JSON string, which also escapes line breaks
    #[arg(long)]
    pub json: bool,
    /// The consistency.
    #[command(flatten)]
    pub consistency: ConsistencyArgs,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise received`
#[derive(Debug, clap::Args)]
pub struct ReceivedArgs {
    /// The beginning of the ids of the posts, up to a `/`, such as ann/; all posts unless given
    pub prefix: Option<String>,
    /// The times.
    #[command(flatten)]
    pub times: TimeArgs,
    /// Kind of the likes, a group such as vote:, or * for all kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Print one JSON object per line
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise total`
#[derive(Debug, clap::Args)]
pub struct TotalArgs {
    /// The beginning of the ids of the posts, up to a `/`, such as ann/; all posts unless given
    pub prefix: Option<String>,
    /// Kind of the likes, a group such as vote:, or * for all kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Print the node's answer as JSON
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise history`
#[derive(Debug, clap::Args)]
pub struct HistoryArgs {
    /// The post
    pub post: String,
    /// When the history begins: how long ago, or a time [default: 30d]
    #[arg(long, value_name = "TIME")]
    pub since: Option<String>,
    /// Length of a step, such as 1h or 1w [default: 1d]
    #[arg(long, value_name = "TIME")]
    pub step: Option<String>,
    /// Time zone, such as Europe/Berlin, for local days and for weeks from Monday
    #[arg(long, value_name = "ZONE")]
    pub tz: Option<String>,
    /// Kind of the likes, a group such as vote:, or * for all kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Print one JSON object per line
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise top`
#[derive(Debug, clap::Args)]
pub struct TopArgs {
    /// Number of posts [default: 100, or 10 in a list]
    #[arg(long, value_name = "COUNT")]
    pub limit: Option<u32>,
    /// Count only the likes given since then: how long ago, such as 24h, or a time; prints a list once
    #[arg(long, value_name = "TIME")]
    pub since: Option<String>,
    /// Only posts whose ids begin with this; prints a list once
    #[arg(long)]
    pub prefix: Option<String>,
    /// Kind of the likes, a group such as vote:, or * for all kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Print a list of posts once and exit, as when not in a terminal
    #[arg(long)]
    pub once: bool,
    /// Print the list once, as one JSON object per line
    #[arg(long)]
    pub json: bool,
    /// Time between updates of the screen, from 100ms to 1h
    #[arg(long, default_value = "1s", value_name = "TIME", value_parser = interval)]
    pub interval: Duration,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

/// `likewise watch`
#[derive(Debug, clap::Args)]
pub struct WatchArgs {
    /// The posts to watch, up to 100; all posts unless given
    #[arg(value_name = "POST")]
    pub posts: Vec<String>,
    /// Kind of the likes, a group such as vote:, or * for all kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Print only the counts of the given posts
    #[arg(long, requires = "posts")]
    pub counts: bool,
    /// Print one JSON object per line
    #[arg(long)]
    pub json: bool,
    /// The node.
    #[command(flatten)]
    pub node: NodeArgs,
}

fn interval(text: &str) -> Result<Duration, String> {
    let range = Duration::from_millis(100)..=Duration::from_secs(3_600);
    let time = humantime::parse_duration(text).ok().filter(|time| range.contains(time));
    time.ok_or_else(|| "use a time from 100ms to 1h, such as 2s".to_owned())
}
