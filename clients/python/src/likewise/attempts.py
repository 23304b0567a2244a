"""What a click has to know about the attempts of one request."""

from urllib3.exceptions import ConnectTimeoutError

from .errors import Refused

# The temporary problems with which a node refuses a click before it writes anything.
NOTHING_WRITTEN = ("behind", "keys-unavailable", "memory-full", "not-ready", "overloaded", "shutting-down")


class VersionLost(Exception):
    """All nodes keep refusing a `seen` from the client's memory as too new, as after they were emptied or restored."""


class Unconnected(Exception):
    """A driver could not resolve the name of a node, or could not connect to it."""


class Attempts:
    def __init__(self, *, may_be_lost: bool = False) -> None:
        # Whether the request may end with `VersionLost`.
        self.may_be_lost = may_be_lost
        # The attempts that have taken effect, or that still may.
        self.unrefused = 0

    def began(self) -> None:
        self.unrefused += 1

    def failed(self, failure: Exception) -> None:
        if not _may_have_written(failure):
            self.unrefused -= 1


def is_seen_too_new(failure: BaseException | None) -> bool:
    return isinstance(failure, Refused) and failure.type in ("/problems/behind", "/problems/seen-too-far")


def _may_have_written(failure: BaseException) -> bool:
    if isinstance(failure, Refused):
        is_unexplained = failure.status == 408 or failure.status >= 500
        return is_unexplained and str(failure.type).removeprefix("/problems/") not in NOTHING_WRITTEN
    # In urllib3, every failure to resolve a name or to connect is a `ConnectTimeoutError`.
    return not isinstance(failure, (Unconnected, ConnectTimeoutError))
