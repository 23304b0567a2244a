//! Columns that the plan has no use for, although their names and values say that they change the meaning of a row.
//!
//! Each rule recognizes one sort, and proposes flags. The user decides: a wrong guess would be a wrong import with exit 0.

use crate::doubt::{Doubt, Flag, excerpt};
use crate::like::is_removal;
use crate::names::POST;
use crate::plan::Planner;
use crate::plan::vocabulary::{
    ACTION_PARTS, AGAINST, CLEARLY_AGAINST, COMMENT, DISLIKE, ENDED, FOR, HIDDEN, RATING, REACTION,
    REMOVAL_PARTS, STATE, TABLE_ENDS, THINGS, TIME_ENDS, TIME_PARTS, TYPE_ENDS, VOTE,
};
use crate::reading::Reading;
use crate::survey::Profile;
use crate::template::Template;
use crate::words::{flag, is_any, is_digits, is_negative};

/// A column with more different values than this is no enumeration of votes or actions.
const CODES_MAX: usize = 8;

/// A free column.
struct Suspect<'a> {
    /// Its simplified name, and its name in a flag.
    name: &'a str,
    typed: String,
    values: &'a Profile,
}

impl Planner<'_> {
    /// Adds a doubt for each such column.
    pub(super) fn find_suspects(&mut self, reading: &Reading) {
        if self.plan.is_export {
            return;
        }
        if reading.at.is_none() && reading.liked.is_none() && reading.deleted.is_empty() {
            self.doubts.extend(self.time_as_mark());
        }
        for column in self.names.free() {
            let it = self.suspect(column);
            if it.values.filled == 0 || it.values.has_list {
                continue;
            }
            let rules =
                [Self::vote, Self::state, Self::removal, Self::thing, Self::comment, Self::time];
            let doubt = rules.iter().find_map(|rule| rule(self, &it));
            let doubt = doubt.or_else(|| self.reaction(&it).filter(|_| reading.kind.is_none()));
            let ignore = [("--ignore", it.typed)];
            self.doubts.extend(doubt.map(|it| it.remedy("if the column does not matter", ignore)));
        }
    }

    fn suspect(&self, column: usize) -> Suspect<'_> {
        let (name, values) = (&self.names.plain[column], &self.survey.columns[column]);
        Suspect { name, typed: self.names.typed(column), values }
    }

    /// Whether neither the plan nor the remedy of an earlier doubt uses a flag.
    fn is_open(&self, flag: &str) -> bool {
        let is_used = match flag {
            "--kind" => self.plan.kind.is_some(),
            "--liked" => self.plan.liked.is_some(),
            _ => self.plan.at.is_some(),
        };
        !is_used && self.doubts.iter().flat_map(Doubt::flags).all(|(name, _)| *name != flag)
    }

    /// A column such as `score` with -1.
    fn vote(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let values = it.values;
        let is_called = [VOTE, RATING, DISLIKE].iter().any(|forms| forms.has(it.name));
        let has_against =
            values.has_negative || values.has(|value| it.choice(value) == Some("vote:down"));
        let are_signs = values.has_only(|value| matches!(value, "1" | "+1" | "-1" | "0"))
            && values.has_negative
            && values.has(|value| matches!(value, "1" | "+1"));
        let are_words = it.has_codes() && values.has(|value| CLEARLY_AGAINST.has(value));
        // More than three numbers are a rating.
        let are_codes = VOTE.has(it.name)
            && it.has_codes()
            && values.varies()
            && (values.values.len() <= 3 || values.has(|value| value.parse::<f64>().is_err()));
        if !((is_called && has_against) || are_signs || are_words || are_codes) {
            return None;
        }
        let mut doubt = it.doubt("so it may hold votes against posts");
        let pair = |value: &String| Some(format!("{value}={}", it.choice(value)?));
        let map = values.values.iter().map(pair).collect::<Option<Vec<_>>>();
        let Some(mut map) = map.filter(|_| has_against && !values.has_more) else {
            // Only the user knows whether 2 is a vote for the post.
            let kind = [("--kind", it.typed.clone())];
            return Some(doubt.remedy("to count each value separately; --map can name them", kind));
        };
        let mut others = it.with_values(|value| it.choice(value) != Some("vote:up"));
        if values.filled < self.survey.rows {
            map.push("=".to_owned());
            others.push(',');
        }
        if self.is_open("--kind") {
            doubt = doubt.remedy(
                "to import votes",
                [("--kind", it.typed.clone()), ("--map", map.join(","))],
            );
        }
        Some(doubt.remedy("to leave out all but votes for posts", [("--deleted", others)]))
    }

    /// A column such as `status` or `action`.
    fn state(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let values = it.values;
        let has_ended =
            |value: &str| ENDED.has(value) || flag(value) == Some(false) || is_negative(value);
        let are_codes = values.has_only(|value| value.len() == 1) && values.varies();
        let has_unlike = values.has(|value| is_any(value, &["unlike", "unliked"]));
        // Beside `liked`, a flag such as `starred` is about something else.
        let is_other = self.plan.liked.is_some() && ACTION_PARTS.occur_in(it.name);
        let is_state = STATE.has(it.name) && !is_other && (values.has(has_ended) || are_codes);
        if values.has_more || !(is_state || has_unlike) {
            return None;
        }
        let doubt = it.doubt("so some rows may be no likes");
        if !values.has(has_ended) {
            let kind = [("--kind", it.typed.clone())];
            return Some(doubt.remedy("to count each value separately; --map can drop some", kind));
        }
        let has_like = values.has(|value| is_any(value, &["like", "liked"]));
        let is_like =
            |value: &str| if has_like { flag(value) == Some(true) } else { !has_ended(value) };
        let mut flags = Vec::<Flag>::new();
        let is_log = self.is_open("--liked") && values.has(is_like);
        if is_log {
            flags.push(("--liked", it.with_values(is_like)));
        }
        // A row such as a view of the post must not undo a like.
        let is_left_out = |value: &str| !(is_like(value) || (is_log && has_ended(value)));
        if values.has(is_left_out) {
            flags.push(("--deleted", it.with_values(is_left_out)));
        }
        Some(doubt.remedy("to import only the likes", flags))
    }

    /// A column such as `hidden` or `post_deleted_at`. Beside a clear mark, it only describes the removal.
    fn removal(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let is_called = REMOVAL_PARTS.occur_in(it.name) || HIDDEN.has(it.name);
        let is_set = it.values.has(|value| is_removal(value) != Some(false));
        (is_called && is_set && self.plan.deleted.is_empty()).then(|| {
            let doubt = it.doubt("so some rows may be removed likes");
            doubt.remedy("to leave those rows out", [("--deleted", it.typed.clone())])
        })
    }

    /// A column such as `likeable_type`, without which the ids of different tables collide.
    fn thing(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let table =
            TABLE_ENDS.strip_from(it.name).filter(|stem| stem.is_empty() || THINGS.has(stem));
        let is_flag = COMMENT.has(it.name) && it.name.starts_with("is");
        let stem =
            table.or_else(|| TYPE_ENDS.strip_from(it.name)).or_else(|| is_flag.then_some(""))?;
        let names = |template: &Template| {
            Vec::from_iter(template.indexes().map(|it| &*self.names.plain[it]))
        };
        let has_stem =
            |template| names(template).iter().any(|name| name.strip_suffix("id") == Some(stem));
        let is_thing = stem.is_empty()
            || stem.ends_with("able")
            || THINGS.has(stem)
            || has_stem(&self.plan.post);
        // `post_id` and `user_id` refer to one table each, whatever `post_type` says.
        let has_posts = names(&self.plan.post).iter().all(|name| POST.contains(name));
        let is_comment =
            |value: &str| ["comment", "reply"].iter().any(|it| value.to_lowercase().contains(it));
        let (flag, template) = if has_stem(&self.plan.user) && stem != "user" {
            ("--user", &self.plan.user)
        } else if (is_thing && !has_posts)
            || table.is_some()
            || is_flag
            || it.values.has(is_comment)
        {
            ("--post", &self.plan.post)
        } else {
            return None;
        };
        (it.values.varies() && !it.has_like()).then(|| {
            let longer = format!("{{{}}}/{}", it.typed, self.with_braces(template));
            it.doubt("so ids of different things would become one")
                .remedy("to keep them apart", [(flag, longer)])
        })
    }

    /// A column such as `comment_id` in rows that have a post too.
    fn comment(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let (values, rows) = (it.values, self.survey.rows);
        let has_ids = it.name.ends_with("id") || values.values.iter().all(|value| is_digits(value));
        let is_set = values.has(|value| flag(value) != Some(false));
        let posts =
            self.plan.post.indexes().map(|column| self.survey.columns[column].filled).max()?;
        (COMMENT.has(it.name) && has_ids && is_set && values.filled + posts > rows).then(|| {
            let doubt = it.doubt("so some rows may be likes of comments");
            let of_comments = [("--post", format!("comment/{{{}}}", it.typed))];
            let has_both = values.filled < rows || values.has(|value| value == "0");
            let doubt = match has_both {
                true => {
                    doubt.remedy("to import the likes of posts", [("--deleted", it.typed.clone())])
                }
                false => doubt,
            };
            doubt.remedy("to import the likes of comments", of_comments)
        })
    }

    /// A column of times, while no like would have a time.
    fn time(&self, it: &Suspect<'_>) -> Option<Doubt> {
        (it.has_times() && self.is_open("--at")).then(|| {
            let doubt = it.doubt("and without it all likes would be from today");
            doubt.remedy("if it is the time of the like", [("--at", it.typed.clone())])
        })
    }

    /// A table of all that users have done with posts has `liked_at` beside `viewed_at`, and it is empty without a like.
    fn time_as_mark(&self) -> Option<Doubt> {
        let it = self.suspect(self.plan.at.as_ref()?.indexes().next()?);
        let has_others = self.names.free().iter().any(|&column| self.suspect(column).has_times());
        let is_mark = it.name == "liked" || (ACTION_PARTS.occur_in(it.name) && has_others);
        (is_mark && self.plan.liked.is_none() && it.values.filled < it.values.present).then(|| {
            Doubt::new(format!("column {} is empty in some rows, which may be no likes", it.typed))
                .remedy(
                    "to leave them out",
                    [("--at", it.typed.clone()), ("--deleted", format!("{}=", it.typed))],
                )
                .remedy("if only their time is unknown", [("--at", it.typed.clone())])
        })
    }

    /// A column of emoji, or one such as `reaction_id` or `action_type`.
    fn reaction(&self, it: &Suspect<'_>) -> Option<Doubt> {
        let values = it.values;
        let is_emoji = |value: &&String| {
            let is_picture = |it| matches!(it, '\u{2600}'..='\u{2bff}' | '\u{1f000}'..='\u{1faff}');
            value.starts_with(is_picture) && !value.contains(|it: char| it.is_ascii())
        };
        let are_emoji = 2 * values.values.iter().filter(is_emoji).count() > values.values.len();
        // `reaction_id` is the key of the row if no two rows have the same.
        let is_key = it.name.ends_with("id")
            && (values.has_more || values.values.len() as u64 == values.filled);
        let is_action = |stem: &str| stem.is_empty() || ACTION_PARTS.occur_in(stem);
        let is_type = TYPE_ENDS.strip_from(it.name).is_some_and(is_action) && !values.has_more;
        let is_called =
            (REACTION.has(it.name) && !is_key && !values.has(|it| it.contains(' '))) || is_type;
        // A table can have both the name of an emoji and its character.
        let mut kinds = self.plan.kind.iter().flat_map(Template::indexes);
        let is_second = kinds.any(|column| REACTION.has(&self.names.plain[column]));
        let is_reaction = are_emoji || (values.varies() && (is_called || it.has_like()));
        (is_reaction && !is_second).then(|| {
            let doubt = it.doubt("so it may be the kind of reaction");
            doubt.remedy(
                "to count each kind separately; --map can name them",
                [("--kind", it.typed.clone())],
            )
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
    /// The kind for a value as a vote: empty for no vote, and `None` if the value does not tell.
    fn choice(&self, value: &str) -> Option<&'static str> {
        let kind = |is_for| if is_for { "vote:up" } else { "vote:down" };
        if self.values.has_only(|value| flag(value).is_some() && !ENDED.has(value)) {
            return flag(value).map(|flag| kind(flag != DISLIKE.has(self.name)));
        }
        let is_against = is_negative(value) || AGAINST.has(value) || CLEARLY_AGAINST.has(value);
        let is_for =
            FOR.has(value) || (self.values.has_negative && is_digits(value) && value != "0");
        if is_for || is_against {
            return Some(kind(is_for));
        }
        (value == "0" || ENDED.has(value)).then_some("")
    }

    const fn has_codes(&self) -> bool {
        !self.values.has_more && self.values.values.len() <= CODES_MAX
    }

    fn has_like(&self) -> bool {
        !self.values.has_more && self.values.has(|value| is_any(value, &["like", "+1"]))
    }

    /// Numbers are times only under a name that says so. A table without a header has no names.
    fn has_times(&self) -> bool {
        let is_called = TIME_PARTS.occur_in(self.name)
            || TIME_ENDS.strip_from(self.name).is_some()
            || is_digits(self.name);
        self.values.holds_times() || (is_called && self.values.may_hold_times())
    }

    fn doubt(&self, conclusion: &str) -> Doubt {
        let values = &self.values.values;
        let shown = Vec::from_iter(values.iter().take(4).map(|value| excerpt(value)));
        let more =
            if values.len() > shown.len() || self.values.has_more { " and more" } else { "" };
        Doubt::new(format!("column {} has {}{more}, {conclusion}", self.typed, shown.join(", ")))
    }

    /// `COLUMN=VALUE,VALUE` with the values that pass a test.
    fn with_values(&self, test: impl Fn(&str) -> bool) -> String {
        let values = Vec::from_iter(self.values.values.iter().filter(|it| test(it)).cloned());
        format!("{}={}", self.typed, values.join(","))
    }
}
