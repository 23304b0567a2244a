//! What nodes replicate: one user's entry for one post, the post's floor, and the user's floor. Knows no nodes.

/// One of two exclusive kinds. Scenarios with a plain like use only one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Kind {
    /// The earlier name, which loses within a round.
    Down,
    /// The later name.
    Up,
}

/// The contents of the slot. They are their own digest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Slot {
    /// The version of each kind: the start of the post's generation plus a position. Odd means liked, 0 means no entry.
    pub versions: [u8; 2],
    /// The start of the post's generation, or the end of that generation if the post is deleted.
    pub floor: u8,
}

/// A join-semilattice: the state of a node, a change, or the contents of an outbox.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct Value {
    /// The part that moves, and that a node may drop.
    pub slot: Slot,
    /// The user's floor, which belongs to no slot.
    pub is_erased: bool,
}

/// The parts of a value travel separately, in any order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ValuePart {
    /// The user's entry.
    Entry,
    /// A deletion or a reopening of the post.
    PostFloor,
    /// The erasure of the user.
    UserFloor,
}

impl ValuePart {
    /// All parts.
    pub const ALL: [Self; 3] = [Self::Entry, Self::PostFloor, Self::UserFloor];
}

impl Value {
    /// The bottom of the lattice.
    pub const EMPTY: Self = Self::of_slot([0; 2], 0);
    /// The erasure of the user.
    pub const ERASED: Self = Self { is_erased: true, ..Self::EMPTY };

    /// The least value that covers both.
    #[must_use]
    pub fn join(self, other: Self) -> Self {
        let is_erased = self.is_erased || other.is_erased;
        let [down, up] = [0, 1].map(|kind| self.slot.versions[kind].max(other.slot.versions[kind]));
        // An entry proves its generation, so a like can't overtake the reopening.
        let floor = self.slot.floor.max(other.slot.floor).max(generation_start(down.max(up)));
        let winner = if round(down) > round(up) { [down, 0] } else { [0, up] };
        let versions =
            winner.map(|version| if is_erased || version <= floor { 0 } else { version });
        Self { slot: Slot { versions, floor }, is_erased }
    }

    /// Whether merging `other` would change nothing.
    #[must_use]
    pub fn covers(self, other: Self) -> bool {
        self.join(other) == self
    }

    /// Only this part of the value.
    #[must_use]
    pub const fn part(self, part: ValuePart) -> Self {
        match part {
            ValuePart::Entry => Self::of_slot(self.slot.versions, 0),
            ValuePart::PostFloor => Self::of_slot([0; 2], self.slot.floor),
            ValuePart::UserFloor => Self { is_erased: self.is_erased, ..Self::EMPTY },
        }
    }

    /// The value without this part.
    #[must_use]
    pub const fn without(mut self, part: ValuePart) -> Self {
        match part {
            ValuePart::Entry => self.slot.versions = [0; 2],
            ValuePart::PostFloor => self.slot.floor = 0,
            ValuePart::UserFloor => self.is_erased = false,
        }
        self
    }

    /// Whether the user likes the post with each kind.
    #[must_use]
    pub fn likes(self) -> [bool; 2] {
        self.slot.versions.map(|version| version % 2 == 1)
    }

    /// The change that a like or an unlike without `seen` makes to this value.
    #[must_use]
    pub fn click(self, kind: Kind, is_liked: bool) -> Self {
        let version = self.version(kind);
        if self.is_erased || self.is_deleted() || (version % 2 == 1) == is_liked {
            return Self::EMPTY;
        }
        let mut versions = [0; 2];
        versions[kind as usize] = version + 1;
        Self::of_slot(versions, 0)
    }

    /// The change that deletes the post.
    #[must_use]
    pub const fn deletion(self) -> Self {
        Self::of_slot([0; 2], generation_start(self.slot.floor) + GENERATION_END)
    }

    /// The change that reopens the post, if it is deleted.
    #[must_use]
    pub const fn reopening(self) -> Self {
        if !self.is_deleted() {
            return Self::EMPTY;
        }
        Self::of_slot([0; 2], generation_start(self.slot.floor) + GENERATION)
    }

    const fn is_deleted(self) -> bool {
        self.slot.floor % GENERATION == GENERATION_END
    }

    /// The kind's last version up to the stored entry, in the order down 1, down 2, up 1, up 2, down 3.
    const fn version(self, kind: Kind) -> u8 {
        match (self.slot.versions, kind) {
            ([0, 0], _) => self.slot.floor,
            ([0, up], Kind::Down) => 2 * round(up),
            ([down, 0], Kind::Up) => 2 * round(down) - 2,
            (versions, _) => versions[kind as usize],
        }
    }

    const fn of_slot(versions: [u8; 2], floor: u8) -> Self {
        Self { slot: Slot { versions, floor }, is_erased: false }
    }
}

const fn round(version: u8) -> u8 {
    version.div_ceil(2)
}

const fn generation_start(version: u8) -> u8 {
    version - version % GENERATION
}

/// The number of versions in a generation. No scenario has enough clicks to reach the end.
const GENERATION: u8 = 16;
const GENERATION_END: u8 = GENERATION - 2;
