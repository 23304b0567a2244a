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

// Names that raise a doubt if the values fit.

pub(super) const VOTE: Forms = Forms(
    "vote voted upvote upvoted up like liked positive helpful useful thumb thumbs direction dir polarity sign sentiment",
    AROUND_VOTE,
);
/// These hold votes only if they have values below zero, or nothing but 0 and 1.
pub(super) const RATING: Forms =
    Forms("score rating value val weight point points likes", AROUND_VOTE);
pub(super) const DISLIKE: Forms =
    Forms("dislike disliked downvote downvoted down negative thumbsdown", AROUND_DISLIKE);
pub(super) const STATE: Forms = Forms(
    "status state active enabled valid visible action operation op event favorite favourite favorited starred",
    "is like vote flag type name id commit",
);
pub(super) const HIDDEN: Forms =
    Forms("hidden archived inactive expired expires validto validuntil", AROUND_MARK);
/// Names of a yes or no that may be the like itself. Most other flags, such as `notified`, only describe a like.
pub(super) const ANSWER: Forms = Forms(
    "answer response choice decision verdict flag fav fave faved saved bookmarked recommend recommended",
    "is my user value",
);
pub(super) const COMMENT: Words = Words("commentid replyid answerid iscomment isreply");
/// Parts of names of a mark of removal, and of times that are known to be none.
pub(super) const REMOVAL_PARTS: Words =
    Words("delet remov unlike cancel undo revok gelöscht geloescht");
pub(super) const HARMLESS_PARTS: Words = Words("updat modif edit chang read seen view notif sync");
/// More parts of names that say "deleted". They can occur in a name by chance, so they count only for a column of times
/// that is mostly empty.
pub(super) const REMOVAL_TIME_PARTS: Words = Words(
    "destroy discard erased purge retract trash withdraw \
     lösch loesch losch entfern storn supprim suppress retir effac annul anul elimin borrad rimoss exclu apagad \
     verwijder usuni smaz törl radera slett poist silin dihapus удал видал διαγρ حذف נמחק 削除 删除 刪除 삭제",
);
/// Parts of names of a time, and the ends of other names of a time.
pub(super) const TIME_PARTS: Words = Words("date time stamp epoch modified");
pub(super) const TIME_ENDS: Words = Words("at on ts ms us utc");
/// Words in the name of a column in which 0 can mean that the user has given nothing.
pub(super) const POINTS: Words = Words(
    "point points pts punkte karma value score rating star stars vote votes weight clap claps",
);
/// Words in the name of a key, or of a counter of the post. There, 0 says nothing about the row.
pub(super) const NO_POINTS: Words = Words("id count total sum avg average");
/// Parts of names of what the user has done.
pub(super) const ACTION_PARTS: Words = Words("like vote action favor star");
/// Ends of names of the type of a thing, and what stands before them.
pub(super) const TYPE_ENDS: Words = Words("typeid typename type kind tablename table model class");
/// Those of the ends that also have other meanings, as in `member_class`.
pub(super) const TABLE_ENDS: Words = Words("tablename table model class");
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
const AROUND_DISLIKE: &str = "is has my user type typeid flag value score kind vote weight count s";
const TIME_WORDS: &str = "liked like voted vote reacted reaction favorited starred rated created create creation \
    inserted insert added published event date time stamp ts dt at on when utc gmt unix epoch ms us ns sec";

/// The longest name that is searched for affixes, in bytes. It bounds the search.
const NAME_BYTES_MAX: usize = 32;

/// Whether a value plainly says that the user does not like the post, as `false`, `-1`, `down` and `removed` do.
pub(crate) fn says_no(value: &str) -> bool {
    flag(value) == Some(false)
        || is_negative(value)
        || [AGAINST, CLEARLY_AGAINST, ENDED].iter().any(|words| words.has(value))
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
        let (stems, affixes) = (Words(self.0), Words(self.1));
        let mut splits = stems.iter().filter_map(|stem| name.split_once(stem));
        name.len() <= NAME_BYTES_MAX
            && splits.any(|(before, after)| affixes.compose(before) && affixes.compose(after))
    }
}
