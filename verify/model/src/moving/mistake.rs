//! Known ways to break the protocol. A model has at most one.

/// A departure from the rules, for which the search must find a violation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mistake {
    /// A confirmation still counts after the map has changed.
    ConfirmationOfAnyMap,
    /// A node accepts an offer and confirms without comparing the maps.
    MapsNotCompared,
    /// A confirmation counts whatever has come since the mark.
    ConfirmationOfAnyDigest,
    /// A node acts on a map before saving it, so a restart forgets the map.
    MapNotSaved,
    /// One confirmation is enough, whatever `copies` says.
    OneConfirmation,
    /// A node confirms before the entries are durable.
    ConfirmBeforeSync,
    /// A confirmation still counts after its link has closed.
    ConfirmationOutlivesLink,
    /// A node still counts as fed after its outbox has overflowed.
    OverflowIgnored,
    /// A node stops serving without waiting for its outbox.
    HandoverWithoutFlush,
    /// A handover counts acknowledgements from a node that has saved a later map, and may have passed the slot on.
    AcknowledgementOfAnyMap,
    /// A node answers its own clients as soon as it serves, although the node that answered before still serves.
    OwnNodeFirst,
    /// After a handover, requests go to the owner under the latest map, and skip the shard that took the slot over.
    LatestOwnerFirst,
    /// A route stays although its node has stopped serving, and has begun again.
    RouteKeptAfterReturn,
    /// What a node sends after an accepted offer lacks the users' floors.
    UserFloorsNotSent,
    /// Users' floors leave a shard only after an accepted offer, and are neither relayed nor repaired.
    UserFloorsNotRelayed,
    /// What a node sends after an accepted offer lacks the posts' floors.
    PostFloorsNotSent,
    /// Entries from another shard are merged kind by kind, without removing the loser.
    KindsMergedApart,
    /// A bookmark stays valid although the slot has left and returned.
    NoReplayAfterReturn,
    /// A restart forgets that the slot has returned since a bookmark.
    ReturnNotSaved,
    /// A replay keeps the rows that it did not confirm.
    NoSweep,
}
