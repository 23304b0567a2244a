"""What a failed attempt means, and what a click has to know about the attempts of one request."""

from typing import NamedTuple

from .errors import Refused

# The temporary problems with which a node refuses a click before it writes anything.
NOTHING_WRITTEN = ("behind", "keys-unavailable", "memory-full", "not-ready", "overloaded", "shutting-down")


class Unconnected(Exception):
    """A driver could not resolve the name of a node, or could not connect to it."""


class Meaning(NamedTuple):
    retry: bool = True
    change_node: bool = True
    may_have_written: bool = True
    # None if the failure says nothing about the node's load.
    overloaded: bool | None = None


def meaning_of(failure: Exception) -> Meaning:
    """The TypeScript package has the same rules, and clients/failures.json tests both."""
    if not isinstance(failure, Refused):
        # The drivers wrap the timeout of a connect.
        is_timeout = isinstance(failure, TimeoutError) or isinstance(failure.__cause__, TimeoutError)
        return Meaning(may_have_written=not isinstance(failure, Unconnected), overloaded=True if is_timeout else None)
    if failure.status < 500 and failure.status != 408:
        # Each node has its own rate limits, so a change of node after a 429 would evade them.
        return Meaning(retry=failure.status == 429, change_node=False, may_have_written=False, overloaded=False)
    if str(failure.type).startswith("/problems/"):
        problem = failure.type.removeprefix("/problems/")
        return Meaning(may_have_written=problem not in NOTHING_WRITTEN, overloaded=problem == "overloaded")
    # A proxy's 504 is a timeout. Its other errors are like a refused connection, which costs a node nothing.
    return Meaning(overloaded=True if failure.status == 504 else None)


class VersionLost(Exception):
    """All nodes keep refusing a `seen` from the client's memory as too new, as after they were emptied or restored."""


class Attempts:
    def __init__(self, *, may_be_lost: bool = False) -> None:
        # Whether the request may end with `VersionLost`.
        self.may_be_lost = may_be_lost
        # The attempts that have taken effect, or that still may.
        self.unrefused = 0


def is_seen_too_new(failure: BaseException | None) -> bool:
    return isinstance(failure, Refused) and failure.type in ("/problems/behind", "/problems/seen-too-far")
