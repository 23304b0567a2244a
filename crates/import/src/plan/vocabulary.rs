//! The words by which columns are recognized. Names are [simplified](crate::cells::words::simplified).

use crate::cells::words::{flag, is_negative};

/// Words with spaces between them.
#[derive(Clone, Copy)]
pub(super) struct Words(&'static str);

/// Names that are one of the first words with any of the second words around it, as `isdeleted` and `deletedatutc` are.
#[derive(Clone, Copy)]
pub(super) struct Forms(&'static str, &'static str);

// Names that the plan uses if the values fit.

pub(super) const LIKED: Forms = Forms("liked like", "is has flag");
pub(super) const DELETED: Forms = Forms(
    "deleted delete deletion del removed unliked discarded trashed revoked canceled cancelled retracted",
    AROUND_MARK,
);
pub(super) const REACTION: Forms =
    Forms("emoji reaction shortcode", "name type kind code key value emoji id");
pub(super) const TIME: Forms = Forms(TIME_WORDS, TIME_WORDS);

/// Parts of names of what the user has done.
pub(super) const ACTIONS: Words = Words("like vote action favor star");

/// Values that speak against a like.
const AGAINST: Words = Words(
    "- d con against negative 👎 dislike disliked down downvote downvoted down_vote thumbsdown thumbs_down \
     unlike unliked undislike unvote unfavorite undo undone delete deleted remove removed cancel canceled cancelled \
     inactive disabled revoked retracted spam rejected hidden archived",
);

/// The usual names of reactions that don't speak against a like.
const REACTIONS: Words = Words(
    "+1 like liked up upvote thumbsup thumbs_up favorite love heart haha laugh smile wow sad angry",
);

const AROUND_MARK: &str = "is was soft flag at on date time stamp ts utc";
const TIME_WORDS: &str = "liked like voted vote reacted reaction favorited starred rated created create creation \
    inserted insert added published event date time stamp ts dt at on when utc gmt unix epoch ms us ns sec";

/// The longest name that is searched for affixes, in bytes. It bounds the search.
const NAME_BYTES_MAX: usize = 32;

/// Whether a value plainly says that the user does not like the post, as `false`, `-1`, `down` and `removed` do.
pub(crate) fn says_no(value: &str) -> bool {
    flag(value) == Some(false) || is_negative(value) || AGAINST.has(value)
}

/// Whether a value is an emoji, or a word for what a user thinks of a post.
pub(super) fn is_verdict(value: &str) -> bool {
    let is_emoji = !value.is_ascii() && !value.contains(char::is_alphanumeric);
    let word = value.trim_matches(':');
    is_emoji || REACTIONS.has(word) || AGAINST.has(word)
}

impl Words {
    fn iter(self) -> impl Iterator<Item = &'static str> {
        self.0.split(' ')
    }

    /// Whether a text is one of them, in any case.
    pub(super) fn has(self, text: &str) -> bool {
        self.iter().any(|word| word.eq_ignore_ascii_case(text))
    }

    pub(super) fn occur_in(self, name: &str) -> bool {
        self.iter().any(|word| name.contains(word))
    }

    /// Whether a text is any number of them in a row.
    fn compose(self, text: &str) -> bool {
        let mut rests = self.iter().filter_map(|word| text.strip_prefix(word));
        text.is_empty() || rests.any(|rest| self.compose(rest))
    }
}

impl Forms {
    pub(super) fn has(self, name: &str) -> bool {
        let (stems, affixes) = (Words(self.0), Words(self.1));
        let mut splits = stems.iter().filter_map(|stem| name.split_once(stem));
        name.len() <= NAME_BYTES_MAX
            && splits.any(|(before, after)| affixes.compose(before) && affixes.compose(after))
    }
}
