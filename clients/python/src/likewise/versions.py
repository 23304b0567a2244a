"""What a client knows about one like, or about a user's choice in one group, and the `seen` that follows from it.

knowledge.js in the TypeScript package is the same in JavaScript.
"""

import re
import time
from collections.abc import Callable
from functools import lru_cache
from typing import NamedTuple

GROUP = re.compile(r"[a-z0-9_-]{1,32}:")
# Clicks alone lead to no higher version. A clear or a reopening always does.
CLICKS_VERSION_MAX = 2**31 - 1
# A clear raises a version by more than this.
CLICKS_AHEAD_MAX = 100
# Seconds for which a version from a node counts as known. Later it is a guess, because other clients change likes too.
KNOWN_FOR = 5.0


@lru_cache
def group(kind: str) -> str | None:
    """The group of an exclusive kind: "vote:" for "vote:up", and for "vote:" itself."""
    found = GROUP.match(kind)
    return found[0] if found else None


def end_of_round(version: int) -> int:
    """Rounds a version up to even. The next like then starts a new round, and so beats every other kind of its group."""
    return version + version % 2


def is_cleared(version: int, seen: int) -> bool:
    """Whether a clear or a reopening has made a write void. A node makes the same test for the field `void`."""
    return version > CLICKS_VERSION_MAX and version > seen + CLICKS_AHEAD_MAX


class Version(NamedTuple):
    """A kind with its version. An odd version is a like. A group as `kind` stands for a choice whose name is unknown."""

    kind: str
    version: int

    def beats(self, other: "Version") -> bool:
        """The order in which nodes merge: first the round, then the name of the kind, then the version."""
        if self.kind == other.kind or other.version == 0:
            return self.version > other.version
        return (end_of_round(self.version), self) > (end_of_round(other.version), other)


def _result_of(kind: str, liked: bool, seen: int) -> Version:
    """What a write of one kind produces."""
    return Version(kind, seen + 1 if liked else end_of_round(seen))


class _Sent(NamedTuple):
    """What the writes of this client produce if they arrive, which they may do at any later time."""

    newest: Version
    # The highest `seen` of an unlike of the whole group.
    group_seen: int = 0


_NO_VERSION = Version("", 0)
_NOTHING_SENT = _Sent(_NO_VERSION)


class Knowledge:
    """The caller must keep other threads away."""

    __slots__ = ("_confirmed", "_confirmed_at", "_sent", "was_read")

    def __init__(self) -> None:
        # The newest version that a node has reported.
        self._confirmed = _NO_VERSION
        self._sent = _NOTHING_SENT
        self._confirmed_at: float | None = None
        # Whether the application has read the like since this client's last write began.
        self.was_read = False

    @property
    def _is_pending(self) -> bool:
        return self._sent.newest.beats(self._confirmed)

    @property
    def newest(self) -> Version:
        return self._sent.newest if self._is_pending else self._confirmed

    @property
    def possible_choice(self) -> str | None:
        """The kind that is liked, or that a pending write could leave liked."""
        kind, version = self.newest
        may_be_liked = version % 2 == 1 or self._is_pending
        return kind if may_be_liked and kind != group(kind) else None

    def confirm(self, kind: str, version: int) -> None:
        """Takes a version from a node, unless a newer one is known: nodes may lag, and answers may overtake each other."""
        self._confirmed_at = time.monotonic()
        reported = Version(kind, version)
        if reported.beats(self._confirmed):
            self._confirmed = reported

    def is_known_to_change(self, kind: str, liked: bool, seen: int) -> bool:
        """Whether a node has just reported a version, and a write would change that version."""
        if self._confirmed_at is None or time.monotonic() - self._confirmed_at > KNOWN_FOR:
            return False
        if kind == group(kind):
            return self._confirmed.version % 2 == 1
        return _result_of(kind, liked, seen).beats(self._confirmed)

    def seen_for(self, kind: str, liked: bool) -> int:
        """The `seen` with which a click beats everything that is known, pending writes included."""
        known = self.newest
        group_seen = self._sent.group_seen
        if liked:
            # The same wish repeats the known like, unless an unlike of the group may remove that like.
            is_repeat = known.kind == kind and known.version % 2 == 1 and known.version > group_seen
            return known.version - 1 if is_repeat else max(end_of_round(known.version), group_seen)
        # A node refuses to remove a choice that it has not heard of, so a pending choice does not count here.
        if kind == group(kind):
            return end_of_round(self._confirmed.version)
        # Without a known like, the unlike guesses a first one. It then also beats that like if an import brings it later.
        if group(kind) is None:
            return max(known.version, 1)
        if kind == known.kind:
            return known.version
        # The unlike of another kind must not remove the known choice. If that choice is pending, it may never arrive,
        # so the unlike has to end the round before it.
        return end_of_round(known.version) - 2 if self._is_pending else 0

    def may_have_switched_to(self, kind: str) -> bool:
        """Whether another client may have switched to this choice within the round that the application has read.

        A client that knows no version does that if the new name sorts after the old one.
        """
        choice = self.possible_choice
        is_settled = not self._is_pending and self.newest.version > self._sent.group_seen
        return self.was_read and is_settled and choice is not None and kind > choice

    def expect(self, kind: str, liked: bool, seen: int) -> Callable[[], None]:
        """Counts what a write would produce as known. Returns a function to call if the write has had no effect."""
        self.was_read = False
        before = self._sent
        if kind == group(kind):
            after = _Sent(before.newest, max(before.group_seen, seen))
        else:
            produced = _result_of(kind, liked, seen)
            after = _Sent(produced if produced.beats(before.newest) else before.newest, before.group_seen)
        self._sent = after

        def retract() -> None:
            # If a later write has built on this one, both have to stay.
            if self._sent is after:
                self._sent = before

        return retract

    def forget(self, kind: str, seen: int) -> None:
        """Reacts to nodes that keep refusing a `seen` as too new, as a restored or emptied cluster would do forever."""
        # Nodes that only lack a choice still accept the unlike of that choice by name, so the choice becomes pending.
        lacks_only_choice = kind == group(kind) and seen <= CLICKS_VERSION_MAX and self.possible_choice is not None
        self._sent = _Sent(self.newest, self._sent.group_seen) if lacks_only_choice else _NOTHING_SENT
        self._confirmed = _NO_VERSION
        self._confirmed_at = None
