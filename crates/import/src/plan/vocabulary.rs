//! The words by which columns are recognized. Names are [simplified](crate::words::simplified).

/// Words with spaces between them.
#[derive(Clone, Copy)]
pub(super) struct Words(&'static str);

/// Names that are one of the stems with any affixes around it, as `isdeleted` and `deletedatutc` are.
#[derive(Clone, Copy)]
pub(super) struct Forms {
    stems: Words,
    affixes: Words,
}

// Names that the plan uses if the values fit.

pub(super) const LIKED: Forms = forms("liked like", "is has flag");
pub(super) const DELETED: Forms = forms(
    "deleted delete deletion del removed unliked discarded trashed revoked canceled cancelled retracted",
    AROUND_MARK,
);
pub(super) const REACTION: Forms =
    forms("emoji reaction shortcode", "name type kind code key value emoji id");
pub(super) const TIME: Forms = forms(TIME_WORDS, TIME_WORDS);

// Names that raise a doubt if the values fit.

pub(super) const VOTE: Forms = forms(
    "vote voted upvote upvoted up like liked positive helpful useful thumb thumbs direction dir polarity sign sentiment",
    AROUND_VOTE,
);
/// These hold votes only if they have values below zero, or nothing but 0 and 1.
pub(super) const RATING: Forms =
    forms("score rating value val weight point points likes", AROUND_VOTE);
pub(super) const DISLIKE: Forms =
    forms("dislike disliked downvote downvoted down negative thumbsdown", AROUND_VOTE);
pub(super) const STATE: Forms = forms(
    "status state active enabled valid visible action operation op event favorite favourite favorited starred",
    "is like vote flag type name id commit",
);
pub(super) const HIDDEN: Forms =
    forms("hidden archived inactive expired expires validto validuntil", AROUND_MARK);
pub(super) const COMMENT: Forms = forms("comment reply answer", "post is id");
/// Parts of names of a mark of removal, and of a time; and the ends of other names of a time.
pub(super) const REMOVAL_PARTS: Words = Words("delet remov unlike cancel undo revok");
pub(super) const TIME_PARTS: Words = Words("date time stamp epoch modified");
pub(super) const TIME_ENDS: Words = Words("at on ts ms us utc");
/// Parts of names of what the user has done.
pub(super) const ACTION_PARTS: Words = Words("like vote action favor star");
/// Ends of names of the type of a thing, and what stands before them.
pub(super) const TYPE_ENDS: Words = Words("typeid typename type kind");
pub(super) const TABLE_ENDS: Words = Words("tablename table modelname model classname class");
pub(super) const THINGS: Words =
    Words("content target object subject item entity resource record model parent");

// Values.

pub(super) const FOR: Words =
    Words("+1 + like liked up u upvote upvoted up_vote thumbsup thumbs_up positive for pro 👍");
pub(super) const AGAINST: Words = Words("- d con against negative 👎");
/// These speak against a post under any name.
pub(super) const CLEARLY_AGAINST: Words =
    Words("dislike disliked down downvote downvoted down_vote thumbsdown thumbs_down");
pub(super) const ENDED: Words = Words(
    "unlike unliked undislike unvote unfavorite undo undone d delete deleted remove removed cancel canceled cancelled \
     inactive disabled revoked retracted spam rejected hidden archived",
);

const AROUND_MARK: &str = "is was soft flag at on date time stamp ts utc";
const AROUND_VOTE: &str = "is has my user type typeid flag value score kind up vote weight";
const TIME_WORDS: &str = "liked like voted vote reacted reaction favorited starred rated created create creation \
    inserted insert added published event date time stamp ts dt at on when utc gmt unix epoch ms us ns sec";

/// The longest name that is searched for affixes, in bytes. It bounds the search.
const NAME_BYTES_MAX: usize = 32;

const fn forms(stems: &'static str, affixes: &'static str) -> Forms {
    Forms { stems: Words(stems), affixes: Words(affixes) }
}

impl Words {
    pub(super) fn iter(self) -> impl Iterator<Item = &'static str> {
        self.0.split(' ')
    }

    /// Whether a text is one of them, in any case.
    pub(super) fn has(self, text: &str) -> bool {
        self.iter().any(|word| word.eq_ignore_ascii_case(text))
    }

    pub(super) fn occur_in(self, name: &str) -> bool {
        self.iter().any(|word| name.contains(word))
    }

    /// The name without one of them at its end.
    pub(super) fn strip_from(self, name: &str) -> Option<&str> {
        self.iter().find_map(|word| name.strip_suffix(word))
    }

    /// Whether a text is any number of them in a row.
    fn compose(self, text: &str) -> bool {
        let mut rests = self.iter().filter_map(|word| text.strip_prefix(word));
        text.is_empty() || rests.any(|rest| self.compose(rest))
    }
}

impl Forms {
    pub(super) fn has(self, name: &str) -> bool {
        let mut splits = self.stems.iter().filter_map(|stem| name.split_once(stem));
        name.len() <= NAME_BYTES_MAX
            && splits
                .any(|(before, after)| self.affixes.compose(before) && self.affixes.compose(after))
    }
}
