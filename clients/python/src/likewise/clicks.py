"""The rule that makes the user's last click stand.

clicks.js in the TypeScript package follows the same rule, and the stories in clients/stories.json test both.

1. Remember the newest version of a like. What a write would produce counts from the moment that it is sent.
2. Choose `seen` so that the click beats that version, and use the same value in each retry.
3. If the answer is not what the user asked for, send the click again with the version of the answer.
   `_is_worth_resending` has the exceptions.
"""

from collections import OrderedDict
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from threading import RLock

from .answers import Written
from .attempts import Attempts, VersionLost, is_seen_too_new
from .errors import LikewiseError, Refused, Unavailable
from .steps import Steps
from .versions import Knowledge, end_of_round, group, is_cleared

# How often a click is sent again with a newer `seen`.
RESENDS_MAX = 3

# Sends a request to the route of the like, with retries. The arguments are the method, `kind`, `seen`, and a record of
# the attempts.
Sender = Callable[[str, str, int | None, Attempts], Steps[Written]]
# Reads the like with one short attempt, and returns None after a failure.
Peek = Callable[[], Steps[Written | None]]
# The post, the user, and the kind or its group.
_Key = tuple[str, str, str]


@dataclass(slots=True)
class Wish:
    # For an unlike, this may be a group.
    kind: str
    liked: bool
    # The version that the user saw. The click then loses against later clicks.
    seen: int | None = None
    # Whether the click may be old, and must never be sent again with a newer `seen`.
    replay: bool = False

    def contradicts(self, earlier: "Wish") -> bool:
        """Whether two wishes exclude each other. The unlike of one choice leaves room for another choice."""
        if self.liked:
            return not earlier.liked or earlier.kind != self.kind
        return earlier.liked and self.kind in (earlier.kind, group(self.kind))


@dataclass(slots=True)
class _Remembered:
    knowledge: Knowledge
    running: list["_Click"] = field(default_factory=list)


class Clicks:
    """The clicks of one client, which threads can share.

    It remembers `size_max` likes, besides those with a click in progress. The least recently used one goes first.
    """

    def __init__(self, size_max: int) -> None:
        self._size_max = size_max
        self._idle: OrderedDict[_Key, _Remembered] = OrderedDict()
        self._busy: dict[_Key, _Remembered] = {}
        # Guards all knowledge and all clicks too. No step holds the lock while it yields. The lock is reentrant because
        # the garbage collector can end an abandoned click at any moment.
        self._lock = RLock()

    @contextmanager
    def knowledge_of(self, post: str, user: str, kind: str) -> Iterator[Knowledge]:
        """Lends out what is known about a like, or about the group of its kind."""
        key = (post, user, group(kind) or kind)
        with self._lock:
            like = self._find(key)
            self._store(key, like)
            yield like.knowledge

    def confirm(self, user: str, likes: Iterable[tuple[str, str, int]]) -> None:
        """Takes the versions from one read of the application. Each like is a post, a kind and a version."""
        with self._lock:
            for post, kind, version in likes:
                key = (post, user, group(kind) or kind)
                like = self._find(key)
                self._store(key, like)
                like.knowledge.confirm(kind, version)
                like.knowledge.was_read = True

    def save(self, post: str, user: str, wish: Wish, send: Sender, peek: Peek | None = None) -> Steps[Written]:
        """Saves a click, and returns the state of the like afterwards. Clicks count in the order in which they begin."""
        key = (post, user, group(wish.kind) or wish.kind)
        with self._lock:
            like = self._find(key)
            click = _Click(like.knowledge, self._lock, wish, send)
            may_repeat_switch = wish.liked and wish.seen is None and like.knowledge.may_have_switched_to(wish.kind)
            # This is under the same lock, so that the next click of another thread builds on this write.
            first = click.prepare(wish.kind, wish.seen)
            earlier = list(like.running)
            for other in earlier:
                other.is_outdated |= not wish.replay and wish.contradicts(other.wish)
            like.running.append(click)
            self._store(key, like)
        try:
            if peek and may_repeat_switch:
                first = yield from click.check_switch(first, peek)
            written = yield from click.save(first)
            with self._lock:
                # Earlier clicks with the same wish have nothing left to do.
                for other in earlier:
                    is_same = (other.wish.kind, other.wish.liked) == (wish.kind, wish.liked)
                    other.is_outdated |= is_same and wish.seen is None
            return written
        finally:
            with self._lock:
                like.running.remove(click)
                self._store(key, like)

    def _find(self, key: _Key) -> _Remembered:
        return self._busy.get(key) or self._idle.get(key) or _Remembered(Knowledge())

    def _store(self, key: _Key, like: _Remembered) -> None:
        self._busy.pop(key, None)
        self._idle.pop(key, None)
        (self._busy if like.running else self._idle)[key] = like
        if len(self._idle) > self._size_max:
            self._idle.popitem(last=False)


@dataclass(slots=True)
class _Write:
    """One write of a click, with what the client knew when it chose `seen`."""

    kind: str
    seen: int
    known: int
    is_known_to_change: bool
    retract: Callable[[], None]
    attempts: Attempts


class _Click:
    """One click, from its first request to its last answer."""

    def __init__(self, knowledge: Knowledge, lock: RLock, wish: Wish, send: Sender) -> None:
        self._knowledge = knowledge
        self._lock = lock
        self._send = send
        # Whether this click has read the like. Every version that it has not heard of is then as new as the click.
        self._has_read = False
        self.wish = wish
        # Whether a later click has taken over. An outdated click starts no further write.
        self.is_outdated = False

    def prepare(self, kind: str, version: int | None = None, *, is_last: bool = False) -> _Write:
        """Counts a write that builds on `version` as sent, by default on the known one. The caller holds the lock."""
        liked = self.wish.liked
        if version is None:
            version = self._knowledge.seen_for(kind, liked)
        # A like with an odd `seen` has the same effect as one with the even number below, but would get no time.
        seen = version - version % 2 if liked else version
        known = self._knowledge.newest.version
        retract = self._knowledge.expect(kind, liked, seen)
        attempts = Attempts(may_be_lost=self.wish.seen is None and not is_last)
        return _Write(kind, seen, known, self._knowledge.is_known_to_change(kind, liked, seen), retract, attempts)

    def check_switch(self, switch: _Write, peek: Peek) -> Steps[_Write]:
        """Returns the write to send for a switch, which normally begins a new round.

        If another client has already made the switch, a new round would be a second change, so this click only repeats
        that client's write. The read never raises `seen`, because a click that begins meanwhile must beat this one.
        """
        like = yield from peek()
        if like is None or like.get("version") != switch.seen - 1:
            return switch
        with self._lock:
            switch.retract()
            self._knowledge.confirm(switch.kind, like["version"])
            return self.prepare(switch.kind, like["version"])

    def save(self, first: _Write) -> Steps[Written]:
        written = yield from self._save_kind(first)
        if first.kind != group(first.kind) or self.wish.seen is not None or written["liked"]:
            return written
        # The unlike of a group removes only a choice that the node has. A choice that is still on its way needs an
        # unlike by name, which a node accepts in advance.
        with self._lock:
            choice = self._knowledge.possible_choice
            if choice is None or self.is_outdated:
                return written
            by_name = self.prepare(choice)
        removed = yield from self._save_kind(by_name)
        version = max(written["version"], end_of_round(removed["version"]))
        return {**written, "liked": removed["liked"], "version": version}

    def _save_kind(self, write: _Write) -> Steps[Written]:
        kind, liked = write.kind, self.wish.liked
        written = yield from self._write(write)
        for resends in range(1, RESENDS_MAX + 1):
            with self._lock:
                if self.is_outdated:
                    break
                if written is None:
                    self._knowledge.forget(kind, write.seen)
                elif written["liked"] == liked or not _is_worth_resending(self.wish, write, written):
                    break
                version = max(written["version"] if written else 0, self._knowledge.seen_for(kind, liked))
                write = self.prepare(kind, version, is_last=resends == RESENDS_MAX)
            written = yield from self._write(write)
        return written or (yield from self._read(kind))

    def _write(self, write: _Write) -> Steps[Written | None]:
        """Returns None if the nodes have lost the version."""
        liked = self.wish.liked
        try:
            written = yield from self._send("PUT" if liked else "DELETE", write.kind, write.seen, write.attempts)
        except BaseException as error:
            with self._lock:
                if write.attempts.unrefused == 0:
                    write.retract()
                if isinstance(error, VersionLost):
                    return None
                # `Unavailable` has the last refusal as its cause.
                refusal = error.__cause__ if isinstance(error, Unavailable) else error
                if self.wish.seen is None and is_seen_too_new(refusal):
                    self._knowledge.forget(write.kind, write.seen)
            raise
        is_removal = write.kind == group(write.kind) and not written["liked"]
        with self._lock:
            self._knowledge.confirm(
                written.get("replaced", write.kind) if is_removal else write.kind, written["version"]
            )
        # Only the answer of voters lacks `changed`. It has the version of this write, even if the like has a newer one.
        may_hide_newer = "changed" not in written and written["liked"] == liked and self.wish.seen is None
        if may_hide_newer and not self.is_outdated:
            return (yield from self._read_after(write.kind, written))
        return written

    def _read_after(self, kind: str, written: Written) -> Steps[Written]:
        try:
            like = yield from self._read(kind)
        except LikewiseError as error:
            # A token may be allowed to write, but not to read. Any other failure matters if an earlier click may have won.
            if (isinstance(error, Refused) and error.status == 403) or self._has_read or self.is_outdated:
                return written
            raise
        lead = like["version"] - written["version"]
        return like if lead > 0 or (lead == 0 and like["liked"] != written["liked"]) else written

    def _read(self, kind: str) -> Steps[Written]:
        like = yield from self._send("GET", kind, None, Attempts())
        with self._lock:
            self._knowledge.confirm(kind, like["version"])
        self._has_read = True
        return like


def _is_worth_resending(wish: Wish, write: _Write, written: Written) -> bool:
    """Whether to send a click again whose wish is not the state of the like."""
    version = written["version"]
    if wish.replay:
        return False
    if wish.seen is not None:
        # Of two choices with the same version, the later name wins. So a like that has lost against a later name has
        # only been sent with the version of the choice that it is meant to replace.
        has_same_version = wish.liked and wish.seen % 2 == 1 and version == wish.seen + 1
        return is_cleared(version, write.seen) or (has_same_version and written.get("choice", "") > write.kind)
    # The unlike of a group can run into a choice of this client that was pending.
    is_own_choice = write.kind == group(write.kind) and version <= end_of_round(write.known)
    # An attempt with an unknown outcome may have arrived, and another device may have undone it since. That later click
    # must stand. An attempt that repeats the known state leaves nothing to undo. After a guess, the guess was most
    # likely wrong.
    may_be_undone = write.attempts.unrefused > 1 and write.is_known_to_change
    return not may_be_undone or is_own_choice or is_cleared(version, write.known)
