"""The JSON objects of the HTTP API. Times are in RFC 3339 format. An absent `kind` is the one of the request."""

import sys
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any, Literal, NotRequired

# Before Python 3.12, pydantic accepts only the `TypedDict` of typing_extensions, which is installed with pydantic.
if TYPE_CHECKING or sys.version_info >= (3, 12) or find_spec("typing_extensions") is None:
    from typing import TypedDict
else:
    from typing_extensions import TypedDict


class Like(TypedDict):
    """A user's like of a post. For a group, `choice` is the chosen kind, and `version` is even."""

    post: str
    user: str
    kind: NotRequired[str]
    choice: NotRequired[str]
    liked: bool
    version: int
    at: NotRequired[str]


class Written(Like):
    """A like after a write. `changed` and the count `likes` are only known with consistency `local`.

    If a like has lost against another choice of the user, `choice` is that choice.
    """

    changed: NotRequired[bool]
    likes: NotRequired[int]
    replaced: NotRequired[str]
    """The user's previous choice in the group, if this write has removed it. Only known with consistency `local`."""
    void: NotRequired[bool]
    """True if the write had no effect, because its `seen` is from before a clear or a deletion."""
    detail: NotRequired[str]
    """With `choice` or `void`: why the write had no effect. For people, not for programs."""


class Count(TypedDict):
    """The likes of a post. With several kinds, `likes` is the sum of `kinds`."""

    post: str
    kind: NotRequired[str]
    likes: int
    kinds: NotRequired[dict[str, int]]
    deleted: NotRequired[bool]
    """Present if the post is deleted, and so takes no likes."""


class Liker(TypedDict):
    user: str
    kind: NotRequired[str]
    at: NotRequired[str]


class Liked(TypedDict):
    post: str
    kind: NotRequired[str]
    at: NotRequired[str]


class Received(Liked):
    user: str


class Among(TypedDict):
    likes: int
    users: list[str]


class FeedKind(TypedDict):
    """The likes of one kind in a feed. `liked` and `version` need a `user`, the others their own options."""

    likes: int
    liked: NotRequired[bool]
    version: NotRequired[int]
    newest: NotRequired[list[Liker]]
    among: NotRequired[Among]


class FeedPost(FeedKind):
    post: str
    kinds: NotRequired[dict[str, FeedKind]]
    deleted: NotRequired[bool]
    """Present if the post is deleted, and so takes no likes."""


class Ranked(TypedDict):
    post: str
    likes: int
    score: NotRequired[int]
    """Only with the option `minus`: `likes` minus the count of that kind. The score can be negative."""


class Step(TypedDict):
    at: str
    likes: int


class Total(TypedDict):
    prefix: NotRequired[str]
    kind: NotRequired[str]
    likes: int
    posts: NotRequired[int]
    """Absent with `since` or `until`, as is `kinds`."""
    kinds: NotRequired[dict[str, int]]


class User(TypedDict):
    user: str
    kind: NotRequired[str]
    likes: int
    erased: NotRequired[bool]
    on_disk: NotRequired[bool]


class Line(TypedDict):
    """A line of a bulk write or an export."""

    # With `Any`, a program can both put a UUID into a line, and read the id of an exported line as `str | int`.
    post: str | int | Any
    user: str | int | Any
    kind: NotRequired[str]
    liked: NotRequired[bool]
    seen: NotRequired[int]
    at: NotRequired[str]


class LineError(TypedDict):
    line: int
    # The problem that a single click would get, such as "/problems/post-deleted".
    type: str
    detail: str


class BulkWritten(TypedDict):
    """The numbers of lines by outcome, and the first 100 errors."""

    accepted: int
    changed: int
    void: int
    rejected: int
    errors: list[LineError]


class ChangeEvent(Like):
    """A like or an unlike. In all events, an absent `kind` is `like`."""

    event: Literal["change"]


class CountEvent(TypedDict):
    event: Literal["count"]
    post: str
    kind: NotRequired[str]
    likes: int
    changes: NotRequired[int]
    liked: NotRequired[bool]
    version: NotRequired[int]


class GapEvent(TypedDict):
    """Changes are left out: after a failover, for more than 100 at once, or for removed likes. Counts follow."""

    event: Literal["gap"]
    missed: NotRequired[int | None]
    reason: str


Event = ChangeEvent | CountEvent | GapEvent


class LikeChange(TypedDict):
    """Overwrite the row with this `id`, or delete it if `liked` is false. Store `source` with the row, for sweeps."""

    type: Literal["like"]
    id: str
    post: str
    kind: str
    user: str
    liked: bool
    version: int
    at: NotRequired[str]
    replay: bool
    source: str


class RemovedChange(TypedDict):
    """Delete the rows of this post and kind up to `version`; given an `id`, only that row."""

    type: Literal["removed"]
    id: str | None
    post: str
    kind: str
    version: int


class CountChange(TypedDict):
    """Overwrite the count of this post and kind, and its `source`."""

    type: Literal["count"]
    post: str
    kind: str
    likes: int
    source: str


class SweepChange(TypedDict):
    """Delete the rows, and zero the counts, whose `source` is not in `keep`."""

    type: Literal["sweep"]
    keep: list[str]


Change = LikeChange | RemovedChange | CountChange | SweepChange


class ChangesPage(TypedDict):
    """A page of the change feed. Apply `changes` in order and save `next` in one transaction, even without changes."""

    changes: list[Change]
    next: str
    more: bool
    replaying: bool
    unavailable: list[str]
