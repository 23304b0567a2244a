"""The language between the logic of the client and the drivers that do its I/O.

The logic consists of generators, called steps. Steps never touch the network and never sleep. They yield an effect,
and a driver performs the effect and sends the result back. So the same steps serve a thread and an event loop.
No code changes an effect, a request or a response. Their classes are not frozen, because that would slow each call.
"""

from collections.abc import Callable, Collection, Generator, Mapping
from dataclasses import dataclass, field
from typing import Any, Protocol, TypeVar

from .deadline import Deadline

T = TypeVar("T")
T_co = TypeVar("T_co", covariant=True)


@dataclass(slots=True)
class Request:
    """A request that any node can answer."""

    method: str
    target: str
    body: bytes | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    deadline: Deadline | None = None
    idle: float | None = None
    """For a stream or an export: the body of a success stays unread, and may pause for this many seconds."""
    held: float = 0
    """For a long poll: the seconds for which the node may hold the request."""


class Body(Protocol):
    """The unread body of a response. Only the driver that has made the body can read it."""

    def close(self) -> None: ...


@dataclass(slots=True)
class Response:
    status: int
    headers: Mapping[str, str]
    """The names are case-insensitive."""
    data: bytes = b""
    unread: Body | None = None


class Attempt(Protocol):
    """One request to one node. The tasks of asyncio have these methods."""

    def done(self) -> bool: ...

    def result(self) -> Response | Exception:
        """Returns a failure of the network, which is worth a retry. Raises every other exception."""


@dataclass(slots=True)
class Start:
    """Sends a request to a node. The result is an `Attempt`, which is already done if the request has no deadline.

    With a deadline, a `Wait` for the attempt must follow, because a driver may put off the work until then.
    """

    node_url: str
    request: Request
    timeout: float

    @property
    def url(self) -> str:
        return self.node_url + self.request.target

    @property
    def read_timeout(self) -> float:
        return self.request.idle or self.timeout + self.request.held


@dataclass(slots=True)
class Wait:
    """Waits until one of the attempts is done, or for `seconds` at most."""

    attempts: Collection[Any]
    seconds: float


@dataclass(slots=True)
class Pause:
    seconds: float


@dataclass(slots=True)
class Read:
    """Waits for the next bytes of a body. The result is empty at the end, or an exception if the network has failed."""

    body: Any


@dataclass(slots=True)
class Call:
    """Calls a method of the client. The result is what the method returns, which an event loop awaits first."""

    method: Callable[[], Any]


Effect = Start | Wait | Pause | Read | Call
Steps = Generator[Effect, Any, T]


class Reader(Protocol[T_co]):
    """A source of items. A reader keeps its position itself, so a driver may abandon the steps of `next`."""

    def next(self) -> Steps[T_co | None]:
        """Returns the next item, or None at the end."""

    def disconnect(self) -> None:
        """Closes the connection that the reader holds between two items, if there is one."""
