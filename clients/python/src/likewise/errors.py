"""The ways in which a request fails, and warnings about doubtful calls."""

import inspect
import json
import warnings
from typing import Any


class LikewiseError(Exception):
    """A request has failed."""


class Refused(LikewiseError):
    """A response with an error status. `type`, such as "/problems/post-deleted", is stable; `detail` is for people."""

    def __init__(self, status: int, body: bytes, location: str | None = None) -> None:
        super().__init__(status, body, location)
        try:
            problem = json.loads(body)
        except ValueError:
            # Proxies answer with HTML.
            problem = None
        self.problem: dict[str, Any] = problem if isinstance(problem, dict) else {}
        self.status = status
        self.type: str = self.problem.get("type", "about:blank")
        self.title: str = self.problem.get("title", "Unexpected response")
        self.detail: str = self.problem.get("detail", "check that the URL leads to a Likewise node")
        if 300 <= status < 400 and location:
            self.title = "Redirect"
            self.detail = f"the client follows no redirect; check that the URL is the final one, as in {location}"

    def __str__(self) -> str:
        return f"{self.status} {self.title}: {self.detail}"


class Unavailable(LikewiseError):
    """All attempts have failed; `__cause__` is the last failure. A write may have taken effect."""


def warn(message: str) -> None:
    """Issues a `RuntimeWarning` for the line of the application that has called the package."""
    level = 1
    frame = inspect.currentframe()
    while frame is not None and frame.f_globals.get("__package__") == __package__:
        frame = frame.f_back
        level += 1
    warnings.warn(f"Likewise: {message}", RuntimeWarning, stacklevel=level)
