//! `SSCAN` and `ZSCAN` list the users who like a post, and `SCAN` all posts, page by page.
//!
//! Cursors contain the numbers that a process has assigned to users and posts. So a cursor from another node, or from
//! before a restart, is an error. If another shard holds the post, its node there has issued the cursor, and goes on as
//! long as this node asks the same one.

use std::collections::BTreeSet;

use likewise_replica::cluster::shard::{Shard, Shards};
use likewise_state::id::{Kind, UserId};
use likewise_state::listing::Combination;
use likewise_state::posts::{CURSOR_BITS, SLOT_POSTS_MAX};
use likewise_state::query::scans::{LikedPostsTotal, ScanLikers, ScanPosts, ScannedPage};
use likewise_state::slot::{SLOTS, Slots};

use crate::redis::arguments::pattern::matches;
use crate::redis::arguments::{NOT_AN_INTEGER, SYNTAX_ERROR, post, score, user};
use crate::redis::commands::sets::try_again;
use crate::redis::limits::{SCAN_PAGE_MAX, SCAN_PAGE_MIN, SCAN_STEPS_MAX};
use crate::redis::protocol::request::{Arguments, number};
use crate::redis::session::{CommandError, Session};

impl Session {
    /// Returns a page of members. Users who are members during the whole scan appear on at least one page.
    pub(crate) async fn sscan(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let (names, cursor) = self.scan_members(arguments).await?;
        self.write_page(&names, cursor);
        Ok(())
    }

    /// Like `SSCAN`, with the score after each member. Here scores are strings in RESP3 too, as in Redis.
    pub(crate) async fn zscan(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let (names, cursor) = self.scan_members(arguments).await?;
        let users: Vec<UserId<'_>> =
            names.iter().map(|name| user(name.as_bytes())).collect::<Result<_, _>>()?;
        let values = self.values(post(arguments.at(1))?, &users).await?;
        // A user may have unliked the post between the two reads.
        let members = names.into_iter().zip(values).filter(|(_, value)| value.liked());
        let items = members.flat_map(|(name, value)| [name, score::of(value.at()).to_string()]);
        self.write_page(&Vec::from_iter(items), cursor);
        Ok(())
    }

    /// Reads a page of members, and the next cursor.
    async fn scan_members(
        &self,
        arguments: Arguments<'_>,
    ) -> Result<(Vec<String>, u64), CommandError> {
        let post = post(arguments.at(1))?;
        let cursor = cursor(arguments.at(2))?;
        let options = match Options::parse(arguments, 3) {
            // Redis does not check the options of a missing key either.
            Err(_) if self.count(post).await? == 0 => Options::default(),
            options => options?,
        };
        let (posts, kind, limit) = (vec![post], Kind::LIKE, options.limit());
        let combination = Combination::Union;
        let page = self.read(&ScanLikers { posts, kind, combination, cursor, limit }).await?;
        matching(page, options.pattern)
    }

    /// Returns a page of posts. Posts that have likes during the whole scan appear on at least one page.
    pub(crate) async fn scan(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let cursor = cursor(arguments.at(1))?;
        let options = Options::parse(arguments, 2)?;
        let mut page = self.scan_posts(cursor, options.limit()).await?;
        if options.is_other_type {
            page = page.map(|_| (Vec::new(), 0));
        }
        let (names, cursor) = matching(page, options.pattern)?;
        self.write_page(&names, cursor);
        Ok(())
    }

    /// Reads a page of posts.
    ///
    /// A scan must visit the slots in an order that stays the same while slots move, or it could skip a slot. So the order
    /// comes from the shards with which the cluster began, which never change. The scan visits these shards in the order of
    /// their lowest slots, and the slots of each shard in ascending order. A cursor contains a slot, and so tells the shard.
    async fn scan_posts(&self, mut cursor: u64, limit: usize) -> Result<ScannedPage, CommandError> {
        let node = &self.api.node;
        let (first, mut found) = (node.own_shard().list.clone().unwrap_or_default(), Vec::new());
        for _ in 0..SCAN_STEPS_MAX {
            let slot = (cursor % (1 << CURSOR_BITS) / SLOT_POSTS_MAX) as usize;
            let (layout, shard) = (node.layout(), first.owner(slot));
            let rest = Vec::from_iter(first.slots(shard).iter().filter(|&other| other >= slot));
            // After a move, the slots of an original shard belong to several shards. One query covers only the next slots
            // that are still in the same shard.
            let together = layout.shards.slots(layout.shards.owner(slot));
            let run: Slots =
                rest.iter().copied().take_while(|&slot| together.contains(slot)).collect();
            // A cursor at the very start of a slot comes from this function, so the queried node would not accept it. For
            // that node, 0 means the start of the slots in `run`.
            let start = slot as u64 * SLOT_POSTS_MAX;
            let query = ScanPosts { cursor: if cursor == start { 0 } else { cursor }, limit };
            let (posts, next) = match node.read_at(run, &query).await {
                Err(_) if !node.has_layout(&layout) => continue,
                // The node does not know the cursor, perhaps because the slot has moved since the last page. Begin the slot
                // again: a scan may return a post twice, but must not miss one.
                Ok(None) if layout.shards != first => {
                    cursor = start;
                    continue;
                }
                page => match page.map_err(try_again)? {
                    Some(page) => page,
                    None => return Ok(None),
                },
            };
            found.extend(posts);
            let after =
                rest.get(run.len()).copied().unwrap_or_else(|| first_slot_after(&first, shard));
            cursor = if next == 0 { after as u64 * SLOT_POSTS_MAX } else { next };
            if next != 0 || run.len() == rest.len() || found.len() >= limit {
                break;
            }
        }
        Ok(Some((found, cursor)))
    }

    pub(crate) async fn dbsize(&mut self) -> Result<(), CommandError> {
        let posts = self.count_posts().await?;
        self.replies.count(posts);
        Ok(())
    }

    /// Counts the posts that have likes.
    pub(crate) async fn count_posts(&mut self) -> Result<u64, CommandError> {
        self.check_joined()?;
        self.api.node.read_all(&LikedPostsTotal).await.map_err(try_again)
    }

    fn write_page(&mut self, items: &[String], cursor: u64) {
        self.replies.list(2);
        self.replies.text(cursor.to_string());
        self.replies.list(items.len());
        items.iter().for_each(|item| self.replies.text(item));
    }
}

/// The names on a page that match the pattern, and the next cursor.
fn matching(page: ScannedPage, pattern: Option<&[u8]>) -> Result<(Vec<String>, u64), CommandError> {
    let (mut names, cursor) = page.ok_or(
        "ERR the cursor is from another node, or from before a restart; start again with 0",
    )?;
    names.retain(|name| pattern.is_none_or(|pattern| matches(pattern, name.as_bytes())));
    Ok((names, cursor))
}

/// The first slot of the shard that is scanned after this one, or 0 after the last one.
fn first_slot_after(shards: &Shards, shard: &Shard) -> usize {
    let mut seen = BTreeSet::new();
    let first_slots = (0..SLOTS).filter(|&slot| seen.insert(shards.owner(slot)));
    let next = first_slots.skip_while(|&slot| shards.owner(slot) != shard).nth(1);
    next.unwrap_or(0)
}

fn cursor(text: &[u8]) -> Result<u64, CommandError> {
    let cursor = std::str::from_utf8(text).ok().and_then(|text| text.parse().ok());
    cursor.ok_or_else(|| "ERR invalid cursor".into())
}

/// The options of a scan.
#[derive(Default)]
struct Options<'a> {
    count: usize,
    pattern: Option<&'a [u8]>,
    /// Whether `SCAN` asks for another type than that of posts.
    is_other_type: bool,
}

impl<'a> Options<'a> {
    /// Parses the arguments from `first` on. Only `SCAN`, which has no key, has the option `TYPE`.
    fn parse(arguments: Arguments<'a>, first: usize) -> Result<Self, CommandError> {
        let mut options = Self::default();
        let mut rest = arguments.from(first);
        while let Some(name) = rest.next() {
            let value = rest.next().ok_or(SYNTAX_ERROR)?;
            if name.eq_ignore_ascii_case(b"match") {
                options.pattern = Some(value);
            } else if name.eq_ignore_ascii_case(b"count") {
                let count = number(value).ok_or(NOT_AN_INTEGER)?;
                let count = usize::try_from(count).ok().filter(|&count| count > 0);
                options.count = count.ok_or(SYNTAX_ERROR)?;
            } else if name.eq_ignore_ascii_case(b"type") && first == 2 {
                options.is_other_type = !value.eq_ignore_ascii_case(b"set");
            } else {
                return Err(SYNTAX_ERROR.into());
            }
        }
        Ok(options)
    }

    fn limit(&self) -> usize {
        self.count.clamp(SCAN_PAGE_MIN, SCAN_PAGE_MAX)
    }
}
