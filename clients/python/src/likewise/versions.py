"""The versions that a client has seen, from which it takes the `seen` of its writes."""

import re
from collections import OrderedDict
from threading import Lock

GROUP = re.compile(r"[a-z0-9_-]{1,32}:")


def group(kind: str) -> str | None:
    """The group of an exclusive kind: "vote:" for "vote:up", and for "vote:" itself."""
    found = GROUP.match(kind)
    return found[0] if found else None


class Versions:
    """Keeps one entry for each post, user, and kind or group. Beyond `size_max`, the least recently seen one goes."""

    def __init__(self, size_max: int) -> None:
        self._size_max = size_max
        # (round, kind, version), which is the order in which nodes merge. Versions 1 and 2 are round 1, and so on.
        self._entries: OrderedDict[tuple[str, str, str], tuple[int, str, int]] = OrderedDict()
        self._lock = Lock()

    def note(self, post: str, user: str, kind: str, version: int) -> None:
        """Remembers a version unless a later one is known: nodes may lag, and answers may overtake each other."""
        if version == 0:
            return
        key = (post, user, group(kind) or kind)
        entry = ((version + 1) // 2, kind, version)
        with self._lock:
            self._entries[key] = max(entry, self._entries.pop(key, entry))
            if len(self._entries) > self._size_max:
                self._entries.popitem(last=False)

    def seen(self, post: str, user: str, kind: str, liked: bool) -> int:
        """The `seen` for a like or an unlike; 0 if nothing is known."""
        with self._lock:
            rounds, chosen, version = self._entries.get((post, user, group(kind) or kind), (0, kind, 0))
        if chosen == kind:
            return version
        # A group has the version at the end of the round, whichever kind is chosen.
        if kind == group(kind):
            return 2 * rounds
        # A new choice starts a new round. An unlike stays behind the entry, so that it can't remove another choice.
        return 2 * rounds if liked else 2 * rounds - 2

    def forget(self, post: str, user: str, kind: str) -> None:
        with self._lock:
            self._entries.pop((post, user, group(kind) or kind), None)
