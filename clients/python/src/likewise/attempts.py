"""What a click has to know about the attempts of one request."""

from .errors import Refused

# The temporary problems with which a node refuses a click before it writes anything.
NOTHING_WRITTEN = ("behind", "keys-unavailable", "memory-full", "not-ready", "overloaded", "shutting-down")


class Attempts:
    def __init__(self) -> None:
        # The attempts that have taken effect, or that still may.
        self.unrefused = 0

    def began(self) -> None:
        self.unrefused += 1

    def failed(self, failure: Exception) -> None:
        if not _may_have_written(failure):
            self.unrefused -= 1


def _may_have_written(failure: BaseException) -> bool:
    if isinstance(failure, Refused):
        is_unexplained = failure.status == 408 or failure.status >= 500
        return is_unexplained and str(failure.type).removeprefix("/problems/") not in NOTHING_WRITTEN
    # The HTTP libraries report the reason of a network failure as the cause of their own exception.
    if failure.__cause__ is not None:
        return _may_have_written(failure.__cause__)
    return not isinstance(failure, ConnectionRefusedError)
