//! The command line of the commands that show counts and lists.

use std::time::Duration;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use likewise_api::time::At;

use crate::moment::{Moment, zone};
use crate::{ConsistencyArgs, NodeArgs};

/// The times and the order of a list.
#[derive(Debug, clap::Args)]
pub struct TimeArgs {
    /// Begin with the oldest like
    #[arg(long)]
    pub oldest: bool,
    /// The period.
    #[command(flatten)]
    pub period: PeriodArgs,
}

/// The period of a list or a ranking.
#[derive(Debug, clap::Args)]
pub struct PeriodArgs {
    /// Only the likes since this time. Give a duration before now, such as 24h, a time such as 2026-03-01T08:15:00Z, or
    /// a date such as 2026-03-01, which means 00:00 of that day
    #[arg(long, value_name = "TIME", value_parser = Moment::parse)]
    pub since: Option<Moment>,
    /// Only the likes before this time, which has the same format as --since. A date leaves its day out
    #[arg(long, value_name = "TIME", value_parser = Moment::parse)]
    pub until: Option<Moment>,
    /// Time zone of the given dates and the printed times, such as Europe/Berlin. JSON stays in UTC [default: UTC]
    #[arg(long, value_name = "ZONE", value_parser = zone)]
    pub tz: Option<TimeZone>,
}

impl PeriodArgs {
    /// The instants of `--since` and `--until`.
    ///
    /// # Errors
    /// If a time is unclear or out of range, or the period is empty.
    pub fn instants(&self, now: Timestamp) -> Result<[Option<Timestamp>; 2], String> {
        let at = |moment: &Moment| moment.at(now, self.tz.as_ref());
        let start = self.since.as_ref().map(at).transpose()?;
        let end = self.until.as_ref().map(at).transpose()?;
        if let Some((since, until)) = self.since.as_ref().zip(self.until.as_ref())
            && let Some((start, end)) = start.zip(end).filter(|(start, end)| start >= end)
        {
            let remedy = if start == end {
                "for one day, give the next date to --until"
            } else {
                "swap them"
            };
            return Err(format!(
                "the period is empty: --until {} means before {}, and --since {} means from {} on; {remedy}",
                until.text,
                self.in_zone(end),
                since.text,
                self.in_zone(start)
            ));
        }
        Ok([start, end])
    }

    /// Tells the user how the flags were understood, given their [instants](Self::instants). Empty without a period.
    #[must_use]
    pub fn sentence(&self, since: Option<Timestamp>, until: Option<Timestamp>) -> String {
        match [since, until].map(|instant| instant.map(|instant| self.in_zone(instant))) {
            [Some(since), Some(until)] => format!("the period is from {since} to {until}"),
            [Some(since), None] => format!("the period is from {since} on"),
            [None, Some(until)] => format!("the period is all time before {until}"),
            [None, None] => String::new(),
        }
    }

    /// The time of a like or a step, in the user's zone.
    #[must_use]
    pub fn shown(&self, At(time): At) -> String {
        let instant = Timestamp::from_second(time.seconds().into());
        self.in_zone(instant.expect("32 bits of seconds fit"))
    }

    fn in_zone(&self, instant: Timestamp) -> String {
        match &self.tz {
            Some(zone) => format!("{:.0}", instant.display_with_offset(zone.to_offset(instant))),
            None => format!("{instant:.0}"),
        }
    }
}

/// `likewise count`
#[derive(Debug, clap::Args)]
pub struct CountArgs {
    /// Ids of the posts
    #[arg(required = true, value_name = "POST")]
    pub posts: Vec<String>,
    /// Kind of the likes, such as `bookmark`. You can also give a group of kinds such as `vote:`, or `'*'` for all
    /// kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Wait until each post has exactly this many likes, and fail if that takes more than 10 seconds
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
    /// Id of the user
    pub user: String,
    /// List only the posts whose ids begin with this text
    #[arg(long)]
    pub prefix: Option<String>,
    /// The times.
    #[command(flatten)]
    pub times: TimeArgs,
    /// Kind of the likes, such as `bookmark`. You can also give a group of kinds such as `vote:`, or `'*'` for all
    /// kinds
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
    /// Id of the post
    pub post: String,
    /// Begin with the newest like, and show the time of each
    #[arg(long, conflicts_with = "oldest")]
    pub newest: bool,
    /// The times.
    #[command(flatten)]
    pub times: TimeArgs,
    /// Kind of the likes, such as `bookmark`. You can also give a group of kinds such as `vote:`, or `'*'` for all
    /// kinds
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
    /// Prefix of the ids of the posts, which must end in a slash. For example, `ann/` selects the posts `ann/1` and
    /// `ann/2`. The default is all posts
    pub prefix: Option<String>,
    /// The times.
    #[command(flatten)]
    pub times: TimeArgs,
    /// Kind of the likes, such as `bookmark`. You can also give a group of kinds such as `vote:`, or `'*'` for all
    /// kinds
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
    /// Prefix of the ids of the posts, which must end in a slash. For example, `ann/` selects the posts `ann/1` and
    /// `ann/2`. The default is all posts
    pub prefix: Option<String>,
    /// The period.
    #[command(flatten)]
    pub period: PeriodArgs,
    /// Kind of the likes, such as `bookmark`. You can also give a group of kinds such as `vote:`, or `'*'` for all
    /// kinds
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
#[command(
    after_help = "Without --since, the history covers 30 days. With --tz, days begin at local midnight, and weeks begin on Monday."
)]
pub struct HistoryArgs {
    /// Id of the post
    pub post: String,
    /// The period.
    #[command(flatten)]
    pub period: PeriodArgs,
    /// Period that each line of the history covers, such as 1h, 1w or 1month [default: 1d]
    #[arg(long, value_name = "TIME")]
    pub step: Option<String>,
    /// Kind of the likes, such as `bookmark`. You can also give a group of kinds such as `vote:`, or `'*'` for all
    /// kinds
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
    /// Number of posts to show [default: 100 in the live view, 10 in a printed list]
    #[arg(long, value_name = "COUNT")]
    pub limit: Option<u32>,
    /// The period.
    #[command(flatten)]
    pub period: PeriodArgs,
    /// Rank by score, and print the list once. The score is the count of --kind minus the count of this kind, such as
    /// `vote:down`
    #[arg(long, value_name = "KIND")]
    pub minus: Option<String>,
    /// Include only the posts whose ids begin with this text, and print the list once
    #[arg(long)]
    pub prefix: Option<String>,
    /// Kind of the likes, such as `bookmark`. You can also give a group of kinds such as `vote:`, or `'*'` for all
    /// kinds
    #[arg(long, default_value = "like")]
    pub kind: String,
    /// Print the most liked posts once, instead of showing the live view. --since and --until do that too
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
    /// Ids of up to 100 posts to watch. The default is all posts
    #[arg(value_name = "POST")]
    pub posts: Vec<String>,
    /// Kind of the likes, such as `bookmark`. You can also give a group of kinds such as `vote:`, or `'*'` for all
    /// kinds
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
