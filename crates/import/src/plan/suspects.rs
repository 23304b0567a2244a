//! Columns that the plan has no use for, although their names and values say that they change the meaning of a row.
//!
//! Each rule recognizes one sort, and proposes flags. The user decides: a wrong guess would be a wrong import with exit
//! 0. Names matter only where values can't tell. Columns that tell two rows of one like apart are found by
//! [`crate::analysis::repeats`].
//!
//! The rules miss dates that look like versions or ordinary numbers, such as `1.3.24` or `45352`. A column such as
//! `site_id` is noticed only if some user has liked the same post id on two sites.

use crate::cells::names::POST;
use crate::cells::template::Template;
use crate::cells::words::{flag, is_any, is_digits, is_negative, words_of};
use crate::doubt::{Doubt, Flag, Strength};
use crate::plan::apply::is_removal;
use crate::plan::survey::Profile;
use crate::plan::vocabulary::{
    ACTION_PARTS, AGAINST, ANSWER, CLEARLY_AGAINST, COMMENT, DISLIKE, ENDED, FOR, HARMLESS_PARTS,
    HIDDEN, NO_POINTS, POINTS, RATING, REACTION, REMOVAL_PARTS, REMOVAL_TIME_PARTS, STATE,
    TABLE_ENDS, THINGS, TIME_ENDS, TIME_PARTS, TYPE_ENDS, VOTE,
};
use crate::plan::{Plan, Planner};
use crate::reading::Reading;

/// A column that the plan has no use for.
struct Suspect<'a> {
    /// The simplified name, which the rules compare with their words.
    name: &'a str,
    /// The name or number with which a flag names the column.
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
        for index in self.names.free() {
            let column = self.suspect(index);
            if column.values.filled == 0 || column.values.has_list {
                continue;
            }
            // The first rule that applies gives the doubt, so the order of the rules matters.
            let rules =
                [Self::vote, Self::state, Self::removal, Self::thing, Self::comment, Self::time];
            let doubt = rules.iter().find_map(|rule| rule(self, &column));
            let doubt = doubt.or_else(|| self.reaction(&column).filter(|_| reading.kind.is_none()));
            let doubt = doubt.or_else(|| column.zero_points());
            let Some(doubt) = doubt.or_else(|| self.answer(&column)) else { continue };
            let ignore = [("--ignore", column.typed)];
            self.doubts.add(doubt.remedy("if the column does not matter", ignore));
        }
    }

    fn suspect(&self, index: usize) -> Suspect<'_> {
        let (name, values) = (&self.names.plain[index], &self.survey.columns[index]);
        Suspect { name, typed: self.names.typed(index), values }
    }

    /// Whether neither the plan nor the remedy of an earlier error uses a flag.
    fn is_open(&self, flag: &str) -> bool {
        let is_used = match flag {
            "--kind" => self.plan.kind.is_some(),
            "--liked" => self.plan.liked.is_some(),
            _ => self.plan.at.is_some(),
        };
        !is_used && self.doubts.errors.iter().flat_map(Doubt::flags).all(|(name, _)| *name != flag)
    }

    /// A column such as `score` with -1.
    fn vote(&self, column: &Suspect<'_>) -> Option<Doubt> {
        let Suspect { name, values, .. } = *column;
        let is_called = [VOTE, RATING, DISLIKE].iter().any(|forms| forms.has(name));
        let has_against =
            values.has_negative || values.has(|value| column.choice(value) == Some("vote:down"));
        let are_signs = values.has_only(|value| matches!(value, "1" | "+1" | "-1" | "0"))
            && values.has_negative
            && values.has(|value| matches!(value, "1" | "+1"));
        let are_words = values.has_codes() && values.has(|value| CLEARLY_AGAINST.has(value));
        if !((is_called && has_against) || are_signs || are_words) {
            return None;
        }
        // A column such as `dislike_count` may also be a counter of the post that has not reached 2.
        let is_counter = DISLIKE.has(name) && (name.contains("count") || name.ends_with('s'));
        let strength = if is_counter && !are_signs { Strength::Medium } else { Strength::Strong };
        let mut doubt = column.doubt("so it may hold votes against posts").with_strength(strength);
        // With only 1 and 0, a column of points has likes and abstentions more often than votes for and against.
        if RATING.has(name) && values.has_only(is_digits) {
            doubt = doubt.without_favorite();
        }
        let pair = |value: &String| Some(format!("{value}={}", column.choice(value)?));
        let map = values.values.iter().map(pair).collect::<Option<Vec<_>>>();
        // Only the user knows whether 2 is a vote for the post.
        let Some(mut map) = map.filter(|_| !values.has_more) else {
            return Some(column.as_kinds().with_strength(strength));
        };
        let is_for = |value: &str| column.choice(value) == Some("vote:up");
        let mut others = column.with_values(|value| !is_for(value));
        if values.filled < self.survey.rows {
            map.push("=".to_owned());
            others.push(',');
        }
        if self.is_open("--kind") {
            let flags = [("--kind", column.typed.clone()), ("--map", map.join(","))];
            doubt = doubt.remedy("to import votes", flags);
        }
        // In a log, a later vote against a post takes back the like. `--deleted` would skip that row.
        let only_likes = if self.is_open("--liked") && values.has(is_for) {
            ("--liked", column.with_values(is_for))
        } else {
            ("--deleted", others)
        };
        Some(doubt.remedy("to import only the votes for posts", [only_likes]))
    }

    /// A column such as `status` or `action`.
    fn state(&self, column: &Suspect<'_>) -> Option<Doubt> {
        let values = column.values;
        let has_ended =
            |value: &str| ENDED.has(value) || flag(value) == Some(false) || is_negative(value);
        let has_unlike = values.has(|value| is_any(value, &["unlike", "unliked"]));
        // Beside `liked`, a flag such as `starred` is about something else.
        let is_other = self.plan.liked.is_some() && ACTION_PARTS.occur_in(column.name);
        let is_state = STATE.has(column.name) && !is_other && values.has(has_ended);
        if values.has_more || !(is_state || has_unlike) {
            return None;
        }
        let has_like = values.has(|value| is_any(value, &["like", "liked"]));
        let is_like =
            |value: &str| if has_like { flag(value) == Some(true) } else { !has_ended(value) };
        let mut flags = Vec::<Flag>::new();
        let is_log = self.is_open("--liked") && values.has(is_like);
        if is_log {
            flags.push(("--liked", column.with_values(is_like)));
        }
        // A row such as a view of the post must not undo a like.
        let is_left_out = |value: &str| !(is_like(value) || (is_log && has_ended(value)));
        if values.has(is_left_out) {
            flags.push(("--deleted", column.with_values(is_left_out)));
        }
        Some(column.doubt("so some rows may be no likes").remedy("to import only the likes", flags))
    }

    /// A column such as `answer` with yes and no.
    fn answer(&self, column: &Suspect<'_>) -> Option<Doubt> {
        let yes = column.values.words_for_yes()?;
        (ANSWER.has(column.name) && self.is_open("--liked")).then(|| {
            let doubt = column.doubt("but the rows that say no count as likes too");
            let liked = [("--liked", format!("{}={yes}", column.typed))];
            let condition = column.values.condition_for_liked(&column.typed);
            doubt.with_strength(Strength::Weak).remedy(&condition, liked)
        })
    }

    /// A second column of times that is mostly empty, or a column such as `hidden`. Beside a clear mark, it only describes
    /// the removal.
    fn removal(&self, column: &Suspect<'_>) -> Option<Doubt> {
        let (name, values, rows) = (column.name, column.values, self.survey.rows);
        // A time in the object of the user, such as `user.premium_until`, is not about the like.
        let is_rare_time = values.has_dates(name)
            && !column.typed.starts_with("user.")
            && 2 * values.set <= rows
            && !(self.plan.has_unlikes || HARMLESS_PARTS.occur_in(name))
            && (self.plan.at.is_some() || self.free_times() > 1);
        let is_comment = COMMENT.has(name) && (values.set < rows || name.starts_with("is"));
        let is_called = REMOVAL_PARTS.occur_in(name) || HIDDEN.has(name) || is_comment;
        let is_set = values.has(|value| is_removal(value) != Some(false));
        if !((is_rare_time || is_called) && is_set && self.plan.deleted.is_empty()) {
            return None;
        }
        let strength = if is_called || REMOVAL_TIME_PARTS.occur_in(name) {
            Strength::Strong
        } else if self.plan.at.is_none() {
            // The column may also be the time of the like.
            column.strength_as_time()
        } else {
            // Many tables have such a column for something else, such as `emailed_at`.
            Strength::Weak
        };
        let doubt = column.doubt("so such rows may be removed likes, or no likes of the post");
        let doubt = doubt.remedy("to leave those rows out", [("--deleted", column.typed.clone())]);
        Some(doubt.with_strength(strength))
    }

    /// A column such as `likeable_type`. Ids of different tables collide even if no user has liked both things.
    fn thing(&self, column: &Suspect<'_>) -> Option<Doubt> {
        let stem = TYPE_ENDS.strip_from(column.name).filter(|_| column.values.varies())?;
        let name = |ids: &Template| ids.indexes().last().map_or("post", |at| &self.names.plain[at]);
        let has_stem = |ids| name(ids).strip_suffix("id") == Some(stem);
        let Plan { post, user, .. } = &self.plan;
        let is_thing = stem.is_empty() || stem.ends_with("able") || THINGS.has(stem);
        // `post_id` and `user_id` refer to one table each, whatever `post_type` says.
        let is_of_post = ((is_thing || has_stem(post)) && !POST.contains(&name(post)))
            || column.values.has(|value| value.to_lowercase().contains("comment"));
        let is_of_user = has_stem(user) && stem != "user";
        let (flag, ids) = if is_of_user { ("--user", user) } else { ("--post", post) };
        let doubt = column.doubt("so ids of different things would become one");
        let doubt = doubt.with_strength(column.strength_as_type());
        ((is_of_user || is_of_post) && !column.has_like()).then(|| {
            doubt.remedy("to keep them apart", [(flag, self.names.prefixed(&column.typed, ids))])
        })
    }

    /// A column such as `comment_id` that every row has. Repeats show it only if a user has liked two comments of one post.
    fn comment(&self, column: &Suspect<'_>) -> Option<Doubt> {
        let of_comments = [("--post", format!("comment/{{{}}}", column.typed))];
        let doubt = column.doubt("so the rows may be likes of comments").without_favorite();
        (COMMENT.has(column.name) && column.values.set == self.survey.rows)
            .then(|| doubt.remedy("to import the likes of comments", of_comments))
    }

    /// A column that looks like dates, while no like would have a time.
    fn time(&self, column: &Suspect<'_>) -> Option<Doubt> {
        let doubt = column.doubt("and without it all likes would be from today");
        let doubt = doubt.with_strength(column.strength_as_time());
        let when = "if it is the time of the like, and is written in numbers or in English";
        let doubt = doubt.remedy(when, [("--at", column.typed.clone())]);
        (column.values.has_dates(column.name) && self.is_open("--at")).then_some(doubt)
    }

    /// How many free columns look like dates.
    fn free_times(&self) -> usize {
        let has_dates = |&at: &usize| self.survey.columns[at].has_dates(&self.names.plain[at]);
        self.names.free().into_iter().filter(has_dates).count()
    }

    /// A table of all that users have done with posts has `liked_at` beside `viewed_at`, and it is empty without a like.
    fn time_as_mark(&self) -> Option<Doubt> {
        let Suspect { name, typed, values } =
            self.suspect(self.plan.at.as_ref()?.indexes().next()?);
        let is_mark = name == "liked" || (ACTION_PARTS.occur_in(name) && self.free_times() > 0);
        let problem = format!("column {typed} is empty in some rows, which may be no likes");
        let (at, empty) = (("--at", typed.clone()), ("--deleted", format!("{typed}=")));
        let doubt =
            Doubt::new(problem).without_favorite().remedy("to leave them out", [at.clone(), empty]);
        (is_mark && self.plan.liked.is_none() && values.filled < values.present)
            .then(|| doubt.remedy("if only their time is unknown", [at]))
    }

    /// A column of emoji, or of codes for what the user has done, such as `VoteTypeId`.
    fn reaction(&self, column: &Suspect<'_>) -> Option<Doubt> {
        let (name, values, known) = (column.name, column.values, &column.values.values);
        let is_picture = |c| matches!(c, '\u{2600}'..='\u{2bff}' | '\u{1f000}'..='\u{1faff}');
        let is_emoji =
            |value: &&String| value.starts_with(is_picture) && !value.bytes().any(|b| b < 128);
        let emoji = known.iter().filter(is_emoji).count();
        let are_emoji = 2 * emoji > known.len();
        let is_action = |stem: &str| stem.is_empty() || ACTION_PARTS.occur_in(stem);
        // More than three numbers are a rating, and a `reaction_id` that never repeats is the key of the row.
        let is_called = TYPE_ENDS.strip_from(name).is_some_and(is_action)
            || (VOTE.has(name) && known.len() <= 3)
            || (STATE.has(name)
                && self.plan.liked.is_none()
                && values.has_only(|value| value.len() == 1))
            || (REACTION.has(name) && values.has_repeats && values.has_only(is_digits));
        let are_codes = !values.has_more && known.len() > 1 && (is_called || column.has_like());
        // A table can have both the name of an emoji and its character.
        let mut kinds = self.plan.kind.iter().flat_map(Template::indexes);
        let is_second = kinds.any(|index| REACTION.has(&self.names.plain[index]));
        let strength = if are_emoji || column.has_like() {
            Strength::Strong
        } else if are_codes {
            column.strength_as_type()
        } else {
            // The other values may be custom emoji. But a column of comments has a few emoji too.
            Strength::Weak
        };
        ((emoji > 0 || are_codes) && !is_second).then(|| column.as_kinds().with_strength(strength))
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

    /// A column such as `points` that has 0 among its numbers.
    fn zero_points(&self) -> Option<Doubt> {
        let words = words_of(&self.typed);
        let is_called = words.iter().any(|word| POINTS.has(word))
            && !words.iter().any(|word| NO_POINTS.has(word));
        let is_number = |value: &String| value.replace(',', ".").parse::<f64>().is_ok();
        let has_numbers = self.values.varies() && self.values.values.iter().all(is_number);
        let doubt = self.doubt("so the rows with 0 may be no likes").with_strength(Strength::Weak);
        let zeros = [("--deleted", format!("{}=0", self.typed))];
        (is_called && has_numbers && self.values.has_zero)
            .then(|| doubt.remedy("to leave those rows out", zeros))
    }

    /// How surely a column that looks like dates holds times. Long numbers and unreadable texts need a name that says so.
    fn strength_as_time(&self) -> Strength {
        let are_readable_dates = self.values.holds_times() && self.values.may_hold_times();
        // A table without a header has numbers as names.
        let is_called = TIME_PARTS.occur_in(self.name)
            || TIME_ENDS.strip_from(self.name).is_some()
            || is_digits(self.name);
        if are_readable_dates || is_called { Strength::Strong } else { Strength::Medium }
    }

    /// How surely the name means the type of a thing or of a reaction. `target_class` does, and `member_class` may not.
    fn strength_as_type(&self) -> Strength {
        match TABLE_ENDS.strip_from(self.name) {
            Some(stem) if !stem.is_empty() && !THINGS.has(stem) => Strength::Medium,
            _ => Strength::Strong,
        }
    }

    fn has_like(&self) -> bool {
        !self.values.has_more && self.values.has(|value| is_any(value, &["like", "+1"]))
    }

    fn doubt(&self, conclusion: &str) -> Doubt {
        Doubt::new(format!("column {} has {}, {conclusion}", self.typed, self.values.shown()))
    }

    fn as_kinds(&self) -> Doubt {
        let doubt = self.doubt("so it may be the kind of vote or reaction");
        doubt.remedy("to count each value; --map can name them", [("--kind", self.typed.clone())])
    }

    /// `COLUMN=VALUE,VALUE` with the values that pass a test.
    fn with_values(&self, test: impl Fn(&str) -> bool) -> String {
        let values = Vec::from_iter(self.values.values.iter().filter(|value| test(value)).cloned());
        format!("{}={}", self.typed, values.join(","))
    }
}
