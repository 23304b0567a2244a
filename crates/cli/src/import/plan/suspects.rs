//! Columns that the plan has no use for, although their names and values say that they change the meaning of a row.
//!
//! Each rule recognizes one sort, and proposes flags. The user decides: a wrong guess would be a wrong import with exit 0.

use crate::args::import::Reading;
use crate::import::doubt::{Doubt, Flag, excerpt};
use crate::import::like::is_removal;
use crate::import::names::POST;
use crate::import::plan::{AROUND_REACTION, Planner, REACTION};
use crate::import::survey::Profile;
use crate::import::template::Template;
use crate::import::words::{flag, is_any, is_form_of, is_negative};

/// Names of a vote. Those of a rating count only with values below zero, or with nothing but 0 and 1.
const VOTE: &[&str] = &[
    "vote",
    "voted",
    "upvote",
    "upvoted",
    "up",
    "like",
    "liked",
    "positive",
    "thumb",
    "thumbs",
    "direction",
    "dir",
    "polarity",
    "sign",
    "sentiment",
];
const RATING: &[&str] = &["score", "rating", "value", "weight", "points", "point", "val"];
const DISLIKE: &[&str] =
    &["dislike", "disliked", "downvote", "downvoted", "down", "negative", "thumbsdown"];
const AROUND_VOTE: &[&str] = &[
    "is", "has", "my", "user", "type", "flag", "value", "score", "kind", "id", "up", "vote",
    "weight",
];

/// Values that speak against a post.
const AGAINST: &[&str] = &[
    "dislike",
    "disliked",
    "down",
    "downvote",
    "downvoted",
    "thumbsdown",
    "thumbs_down",
    "negative",
    "down_vote",
    "-",
    "👎",
];

/// Names of the state of a row, and values that say that it is no like.
const STATE: &[&str] = &[
    "status",
    "state",
    "active",
    "enabled",
    "valid",
    "visible",
    "action",
    "operation",
    "op",
    "event",
];
const AROUND_STATE: &[&str] = &["is", "like", "vote", "flag", "type", "name", "id", "commit"];
const ENDED: &[&str] = &[
    "unlike",
    "unliked",
    "delete",
    "deleted",
    "remove",
    "removed",
    "cancel",
    "canceled",
    "cancelled",
    "inactive",
    "disabled",
    "revoked",
    "undo",
    "undone",
    "unfavorite",
    "unvote",
    "retracted",
    "d",
    "spam",
    "rejected",
    "hidden",
    "archived",
];

/// Parts of names that say that a row may be gone.
const GONE: &[&str] =
    &["delet", "remov", "unlike", "cancel", "archiv", "hidden", "undo", "revok", "inactive"];

/// Ends of names of the type of a thing, and of its id.
const TYPE: &[&str] = &["typeid", "type", "class", "model", "table", "kind"];
const THING: &[&str] = &[
    "", "content", "target", "object", "subject", "item", "entity", "resource", "record", "model",
    "parent",
];

/// Ends of names of a time.
const TIME_ENDS: &[&str] =
    &["at", "on", "date", "time", "stamp", "ts", "ms", "us", "utc", "epoch", "modified", "updated"];

/// A free column.
struct Suspect<'a> {
    /// Its simplified name, and its name in a flag.
    name: &'a str,
    typed: String,
    profile: &'a Profile,
}

impl Planner<'_> {
    /// Adds a doubt for each such column.
    pub(super) fn find_suspects(&mut self, reading: &Reading) {
        for column in self.names.free() {
            let (name, profile) = (&self.names.plain[column], &self.survey.columns[column]);
            let it = Suspect { name, typed: self.names.typed(column), profile };
            if profile.filled == 0 || profile.has_list || self.plan.is_export {
                continue;
            }
            let doubt = (self.vote(&it).or_else(|| self.state(&it)).or_else(|| self.removal(&it)))
                .or_else(|| self.reaction(&it).filter(|_| reading.kind.is_none()))
                .or_else(|| {
                    self.thing(&it).or_else(|| self.comment(&it)).or_else(|| self.time(&it))
                });
            let ignore = [("--ignore", it.typed.clone())];
            self.doubts
                .extend(doubt.map(|doubt| doubt.remedy("if the column does not matter", ignore)));
        }
    }

    /// Whether neither the plan nor the remedy of an earlier doubt uses a flag.
    fn is_open(&self, flag: &str) -> bool {
        let plan = &self.plan;
        let used = [
            ("--kind", plan.kind.is_some()),
            ("--liked", plan.liked.is_some()),
            ("--at", plan.at.is_some()),
        ];
        let mut proposed = self.doubts.iter().flat_map(Doubt::flags);
        !used.contains(&(flag, true)) && !proposed.any(|(name, _)| *name == flag)
    }

    fn vote(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let profile = it.profile;
        let is_called = |names| is_form_of(it.name, names, AROUND_VOTE);
        let is_inverse = is_called(DISLIKE);
        let are_flags = profile.has_only(|value| flag(value).is_some());
        let is_against = |value: &str| match is_inverse && are_flags {
            true => flag(value) == Some(true),
            false => {
                is_negative(value)
                    || is_any(value, AGAINST)
                    || (are_flags && flag(value) == Some(false))
            }
        };
        let has_against = profile.has(is_against) || profile.has_negative;
        let is_signs =
            profile.has_only(|it| matches!(it, "1" | "+1" | "-1" | "0")) && profile.has_negative;
        let is_words = profile.has(|it| is_any(it, &AGAINST[..6])) && profile.values.len() <= 8;
        let is_codes = is_called(VOTE) && profile.has_only(|it| it.len() == 1) && profile.varies();
        let is_vote = ((is_called(VOTE) || is_called(RATING) || is_inverse) && has_against)
            || (is_signs && profile.has(|it| it.ends_with('1') && !is_negative(it)))
            || (is_words && !profile.has_more)
            || (is_codes && profile.values.len() <= 3);
        if !is_vote {
            return None;
        }
        let mut doubt = it.doubt("so it may hold votes against posts");
        if profile.has_more {
            return Some(doubt);
        }
        // Of codes such as 1 and 2, the lowest is usually the vote for a post.
        let first = profile.values.iter().filter(|it| *it != "0").min();
        let kind = |value: &String| match is_against(value) {
            true => "vote:down",
            false if value == "0" && !is_inverse => "",
            false if has_against || Some(value) == first => "vote:up",
            false => "vote:down",
        };
        if self.is_open("--kind") {
            let map = Vec::from_iter(profile.values.iter().map(|it| format!("{it}={}", kind(it))));
            doubt = doubt.remedy(
                "to import votes",
                [("--kind", it.typed.clone()), ("--map", map.join(","))],
            );
        }
        let others = it.with_values(|value| kind(value) != "vote:up");
        Some(doubt.remedy("to leave out all but votes for posts", [("--deleted", others)]))
    }

    /// A column such as `status` or `action`.
    fn state(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let profile = it.profile;
        let has_ended =
            |value: &str| is_any(value, ENDED) || flag(value) == Some(false) || is_negative(value);
        let is_called = is_form_of(it.name, STATE, AROUND_STATE);
        let is_codes = profile.has_only(|value| value.len() == 1) && profile.varies();
        let has_unlike = profile.has(|value| is_any(value, &ENDED[..2]));
        if profile.has_more || !(has_unlike || (is_called && (profile.has(has_ended) || is_codes)))
        {
            return None;
        }
        let has_like = profile.has(|value| is_any(value, &["like", "liked"]));
        let first = profile.values.iter().min().filter(|_| !profile.has(has_ended));
        let is_like = |value: &String| match first {
            Some(first) => value == first,
            None if has_like => flag(value) == Some(true),
            None => !has_ended(value),
        };
        let mut flags = Vec::<Flag>::new();
        let is_log = self.is_open("--liked") && profile.values.iter().any(is_like);
        if is_log {
            flags.push(("--liked", it.with_values(is_like)));
        }
        // A row such as a view of the post must not undo a like.
        let is_other = |value: &String| !is_like(value) && !(is_log && has_ended(value));
        if profile.values.iter().any(is_other) {
            flags.push(("--deleted", it.with_values(is_other)));
        }
        Some(it.doubt("so some rows may be no likes").remedy("to import only the likes", flags))
    }

    /// A column such as `hidden` or `post_deleted_at`. Beside a clear mark, it only describes the removal.
    fn removal(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let is_called = GONE.iter().any(|part| it.name.contains(part));
        let is_set = it.profile.has(|value| is_removal(value) != Some(false));
        (is_called && is_set && self.plan.deleted.is_empty()).then(|| {
            let doubt = it.doubt("so some rows may be removed likes");
            doubt.remedy("to leave those rows out", [("--deleted", it.typed.clone())])
        })
    }

    fn reaction(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let profile = it.profile;
        let is_emoji = |value: &str| {
            let is_picture = |it| matches!(it, '\u{2600}'..='\u{2bff}' | '\u{1f000}'..='\u{1faff}');
            value.starts_with(is_picture) && !value.contains(|it: char| it.is_ascii())
        };
        let is_called = is_form_of(it.name, REACTION, AROUND_REACTION) || it.name == "liketype";
        // `reaction_id` is the key of the row if no two rows have the same.
        let is_key = it.name.ends_with("id")
            && (profile.has_more || profile.values.len() as u64 == profile.filled);
        let has_like = profile.has(|value| is_any(value, &["like", "+1"])) && !profile.has_more;
        let are_emoji =
            profile.values.iter().filter(|it| is_emoji(it)).count() * 2 > profile.values.len();
        let is_second =
            !self.is_open("--kind") && it.name.contains("emoji") && self.kind_is_emoji();
        let is_reaction = are_emoji || (profile.varies() && ((is_called && !is_key) || has_like));
        (is_reaction && !is_second).then(|| {
            let doubt = it.doubt("so it may be the kind of reaction");
            doubt.remedy("to count each kind separately", [("--kind", it.typed.clone())])
        })
    }

    fn kind_is_emoji(&self) -> bool {
        let mut columns = self.plan.kind.iter().flat_map(Template::indexes);
        columns.any(|column| self.names.plain[column] != "kind")
    }

    /// A column such as `likeable_type`, without which the ids of different tables collide.
    fn thing(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let stem = TYPE.iter().find_map(|end| it.name.strip_suffix(end))?;
        let names_of = |template: &Template| {
            Vec::from_iter(template.indexes().map(|it| &*self.names.plain[it]))
        };
        let has_stem =
            |template| names_of(template).iter().any(|it| it.strip_suffix("id") == Some(stem));
        let has_posts = names_of(&self.plan.post).iter().all(|name| POST.contains(name));
        let is_comment =
            |value: &str| ["comment", "reply"].iter().any(|it| value.to_lowercase().contains(it));
        let is_thing = stem.ends_with("able") || THING.contains(&stem) || has_stem(&self.plan.post);
        let (flag, template) = if has_stem(&self.plan.user) && stem != "user" {
            ("--user", &self.plan.user)
        } else if (is_thing && !has_posts) || it.profile.has(is_comment) {
            ("--post", &self.plan.post)
        } else {
            return None;
        };
        let parts = self.with_braces(template);
        it.profile.varies().then(|| {
            let doubt = it.doubt("so ids of different things would become one");
            doubt.remedy("to keep them apart", [(flag, format!("{{{}}}/{parts}", it.typed))])
        })
    }

    /// A column such as `comment_id` in rows that have a post too.
    fn comment(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let is_called = is_form_of(it.name, &["commentid", "replyid", "answerid"], &["post"]);
        let posts =
            self.plan.post.indexes().map(|column| self.survey.columns[column].filled).max()?;
        let has_ids = it.profile.has(|value| value != "0");
        (is_called && has_ids && it.profile.filled + posts > self.survey.rows).then(|| {
            let doubt = it.doubt("so some rows may be likes of comments");
            let of_posts = ("to import the likes of posts", [("--deleted", it.typed.clone())]);
            let of_comments =
                ("to import those of comments", [("--post", format!("comment/{{{}}}", it.typed))]);
            let has_both =
                it.profile.filled < self.survey.rows || it.profile.has(|value| value == "0");
            let [first, second] =
                if has_both { [of_posts, of_comments] } else { [of_comments, of_posts] };
            doubt.remedy(first.0, first.1).remedy(second.0, second.1)
        })
    }

    /// A column of times, while no like would have a time.
    fn time(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let is_called =
            TIME_ENDS.iter().any(|end| it.name.ends_with(end)) || it.name.parse::<u32>().is_ok();
        let has_times = it.profile.holds_times() || (is_called && it.profile.may_hold_times());
        (has_times && self.is_open("--at")).then(|| {
            let doubt = it.doubt("and without it all likes would be from today");
            doubt.remedy("if it is the time of the like", [("--at", it.typed.clone())])
        })
    }

    /// A template as a part of a longer one.
    fn with_braces(&self, template: &Template) -> String {
        let typed = template.typed(|column| self.names.typed(column.0[0]));
        match (typed.strip_prefix('='), template.0.len()) {
            (Some(text), _) => text.to_owned(),
            (None, 1) => format!("{{{typed}}}"),
            (None, _) => typed,
        }
    }
}

impl Suspect<'_> {
    fn doubt(&self, conclusion: &str) -> Doubt {
        let values = &self.profile.values;
        let shown = Vec::from_iter(values.iter().take(4).map(|value| excerpt(value)));
        let more =
            if values.len() > shown.len() || self.profile.has_more { " and more" } else { "" };
        Doubt::new(format!("column {} has {}{more}, {conclusion}", self.typed, shown.join(", ")))
    }

    /// `COLUMN=VALUE,VALUE` with the values that pass a test.
    fn with_values(&self, test: impl Fn(&String) -> bool) -> String {
        let values = Vec::from_iter(self.profile.values.iter().filter(|it| test(it)).cloned());
        format!("{}={}", self.typed, values.join(","))
    }
}
