//! `likewise demo --sample`: three months of made-up likes, reactions and votes.
//!
//! The seed is fixed, but the likes follow the hours and weekdays. So they depend on the hour in which the demo starts.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use likewise_api::scopes::TotalAnswer;
use likewise_api::wording::counted;
use likewise_cli::error::ClientError;
use likewise_cli::output::print;
use rand::rngs::SmallRng;
use rand::{RngExt, SeedableRng};
use serde::Serialize;

use crate::{Cluster, wait};

/// The name of a cluster with made-up likes. The web pages label its likes: see `crates/server/ui/shared/connection.js`.
pub(crate) const CLUSTER_NAME: &str = "made-up-sample";

const HOUR: u64 = 3_600;

/// The hours that have likes. The dashboard compares a month with the month before.
const HOURS: u64 = 90 * 24;

/// The posts, from the most to the least appealing, and how many days ago each was published.
const POSTS: [(&str, u64); 30] = [
    ("blog/how-to-bake-bread", 23),
    ("photos/sunset-over-the-bay", 9),
    (DISPUTED, 16),
    ("blog/the-last-night-train", 3),
    ("recipes/lentil-soup", 41),
    ("photos/first-snow", 5),
    ("blog/notes-on-clocks", 28),
    ("recipes/plum-cake", 13),
    ("photos/harbour-at-dawn", 35),
    ("blog/a-year-without-a-car", 19),
    ("recipes/ten-minute-noodles", 1),
    ("blog/a-song-for-two-cellos", 50),
    ("photos/fox-in-the-garden", 11),
    ("blog/repairing-an-old-radio", 32),
    ("recipes/tomato-tart", 26),
    ("photos/market-day", 60),
    ("blog/learning-to-swim", 7),
    ("recipes/cold-brew", 45),
    ("photos/foggy-bridge", 21),
    ("blog/my-tiny-workshop", 38),
    ("recipes/winter-salad", 15),
    ("photos/lighthouse", 70),
    ("blog/books-of-the-year", 2),
    ("recipes/flatbread", 55),
    ("photos/rooftops", 30),
    ("blog/keeping-bees", 80),
    ("recipes/ginger-tea", 18),
    ("photos/empty-station", 65),
    ("blog/maps-by-hand", 25),
    ("recipes/pickled-onions", 90),
];

/// The post on which the users disagree.
const DISPUTED: &str = "blog/tabs-or-spaces";

/// How often each kind is given, in percent: on most posts, and on the disputed post.
const KINDS: [(&str, u64, u64); 6] = [
    ("like", 56, 20),
    ("vote:up", 16, 28),
    ("👍", 11, 4),
    ("❤️", 9, 2),
    ("🎉", 5, 1),
    ("vote:down", 3, 45),
];

/// How busy each hour of a day in UTC is, in percent of the average.
const DAY: [u64; 24] = [
    45, 30, 20, 15, 15, 25, 50, 90, 120, 125, 120, 125, 145, 135, 120, 115, 120, 135, 155, 175,
    180, 155, 110, 75,
];

/// How busy each day of the week is, in percent. The week begins on Thursday, as 1970 did.
const WEEK: [u64; 7] = [110, 95, 70, 80, 110, 120, 115];

/// The id of a user is one of these names and a number.
const NAMES: [&str; 16] = [
    "ann", "ben", "cleo", "dev", "emma", "femi", "gus", "hana", "ivan", "june", "kai", "lena",
    "milo", "nora", "omar", "pia",
];

/// The number of users. It is a prime, so that steps of any length reach every user before they repeat one.
const USERS: u64 = 7_993;

/// A line of a bulk write.
#[derive(Debug, PartialEq, Eq, Serialize)]
struct Like {
    post: &'static str,
    user: String,
    kind: &'static str,
    at: String,
}

/// Waits until the cluster is ready, sends it the likes, and says where to see them.
pub(crate) fn show(cluster: &Cluster) -> Result<(), ClientError> {
    cluster.connect(|view| {
        let can_vote = view.voters.iter().all(|voter| voter.state == "active");
        view.members.len() == cluster.nodes.len() && view.sync == "in-sync" && can_vote
    })?;
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    let likes = made_up_likes(now.as_secs());
    let body = serde_json::to_vec(&likes).expect("a like has only texts");
    let first = &cluster.nodes[0].client;
    first.post("/v1/likes", "application/json", &body)?;
    let sent = likes.len() as u64;
    for node in &cluster.nodes {
        // The user may have added a like already.
        wait(|| Ok(node.client.get("/v1/total?kind=*")?.read::<TotalAnswer<'_>>()?.likes >= sent))?;
    }
    print(format!(
        "\nLoaded three months of made-up likes, reactions and votes on {}. None of the posts or users is real.\n\n\
         Dashboard: {}/ui/\n\nPress Ctrl-C to stop all nodes and delete their data.\n",
        counted(POSTS.len() as u64, "post"),
        first.url()
    ))
}

/// The likes of the months before `now`, which is in seconds since 1970.
fn made_up_likes(now: u64) -> Vec<Like> {
    let mut random = SmallRng::seed_from_u64(1);
    let mut likes = Vec::new();
    let this_hour = now / HOUR;
    for (rank, (post, days)) in (0..).zip(POSTS) {
        let (mut user, stride) = (random.random_range(0..USERS), random.random_range(1..USERS));
        for hours_ago in 0..HOURS.min(days * 24) {
            let hour = this_hour.saturating_sub(hours_ago);
            let expected = thousandths_of_likes(rank, days * 24 - hours_ago, hour);
            // The second number rounds the thousandths up or down, so that the average stays right.
            let thousandths = random.random_range(0..=2 * expected) + random.random_range(0..1_000);
            for _ in 0..thousandths / 1_000 {
                user = (user + stride) % USERS;
                let kind = kind_of(post, &mut random);
                let second = hour * HOUR + random.random_range(0..HOUR);
                if second <= now {
                    let at = UNIX_EPOCH + Duration::from_secs(second);
                    let at = humantime::format_rfc3339_seconds(at).to_string();
                    likes.push(Like { post, user: name_of(user), kind, at });
                }
            }
        }
    }
    likes
}

/// How many likes the post of this `rank` can expect in an `hour` since 1970, when it is `age` hours old.
const fn thousandths_of_likes(rank: u64, age: u64, hour: u64) -> u64 {
    let appeal = 4_500 / (rank + 3);
    // In percent. A new post gets several times the attention of an old one.
    let attention = 100 + 24_000 / (age + 36);
    let busy = DAY[(hour % 24) as usize] * WEEK[(hour / 24 % 7) as usize];
    appeal * attention * busy / 1_000_000
}

fn kind_of(post: &str, random: &mut SmallRng) -> &'static str {
    let mut percent = random.random_range(0..100);
    for (kind, usual, disputed) in KINDS {
        let share = if post == DISPUTED { disputed } else { usual };
        if percent < share {
            return kind;
        }
        percent -= share;
    }
    unreachable!("the shares of the kinds add up to 100")
}

fn name_of(user: u64) -> String {
    let names = NAMES.len() as u64;
    format!("{}{}", NAMES[(user % names) as usize], user / names + 1)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    /// 2026-03-01T08:15:00Z.
    const NOW: u64 = 1_772_352_900;

    #[test]
    fn the_likes_are_repeatable_and_have_a_daily_rhythm() {
        let likes = made_up_likes(NOW);
        assert_eq!(likes, made_up_likes(NOW));
        let period = "2025-12-01T08:15:00Z"..="2026-03-01T08:15:00Z";
        assert!(likes.iter().all(|like| period.contains(&like.at.as_str())));
        let in_hour = |hour: &str| likes.iter().filter(|like| like.at.contains(hour)).count();
        assert!(in_hour("T20:") > 5 * in_hour("T03:"), "the night is not quiet");
    }

    /// The demo waits until the nodes count as many likes as it has sent.
    #[test]
    fn no_like_replaces_another_on_any_day_of_the_week() {
        for day in 0..7 {
            let likes = made_up_likes(NOW + day * 24 * HOUR);
            let pairs: BTreeSet<_> = likes.iter().map(|like| (like.post, &like.user)).collect();
            assert_eq!(pairs.len(), likes.len());
        }
    }
}
