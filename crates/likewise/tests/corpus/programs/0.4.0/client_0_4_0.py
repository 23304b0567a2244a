"""A program for the Python package of release 0.4.0."""

import os
from enum import Enum, IntEnum
from typing import Any
from uuid import UUID

from likewise import Likewise, Unavailable
from likewise.answers import Line
from likewise.ids import Id
from likewise.testing import TemporaryNode, temporary_node


class Page(str, Enum):
    HOME = "home"


class Level(IntEnum):
    FIRST = 1


class Int64:
    """Like the integers of NumPy, which are no subclass of `int`."""

    def __index__(self) -> int:
        return 64


def expect(found: object, expected: object) -> None:
    if found != expected:
        raise AssertionError(f"expected {expected!r}, found {found!r}")


def use_ids(likes: Likewise) -> None:
    untyped: Any = Int64()
    ids: list[Id] = [UUID(int=10), Page.HOME, Level.FIRST, 2**70, untyped]
    texts = ["00000000-0000-0000-0000-00000000000a", "home", "1", str(2**70), "64"]
    lines: list[Line] = [{"post": id, "user": id} for id in ids]
    expect(likes.write(lines)["changed"], len(ids))
    expect([likes.like(id, id)["post"] for id in ids], texts)
    expect([post["likes"] for post in likes.query(ids, user=UUID(int=10))], [1] * len(ids))
    expect([like["user"] for like in likes.likers(Page.HOME)], ["home"])
    expect([like["post"] for like in likes.liked(UUID(int=10))], texts[:1])


def vote_and_move(likes: Likewise) -> None:
    likes.like("p", "ann", kind="vote:up")
    expect(likes.like("p", "ann", kind="vote:down")["replaced"], "vote:up")
    expect(likes.unlike("p", "ann", kind="vote:")["replaced"], "vote:down")
    expect(likes.dual_write("p", "bob", liked=False)["liked"], False)
    expect(likes.dual_write("p", "eve", liked=True, kind="vote:up")["liked"], True)
    # The row of the old table can't undo the click.
    expect(likes.write([{"post": "p", "user": "bob", "seen": 0}])["changed"], 0)


def copy_and_stop(likes: Likewise, copy: TemporaryNode) -> None:
    lines: list[Line] = list(likes.export())
    expect(copy.write(lines)["rejected"], 0)
    expect(Likewise(copy.url).total(kind="*"), likes.total(kind="*"))
    with copy.events([Page.HOME]) as events:
        expect(next(event["likes"] for event in events if event["event"] == "count"), 1)
    expect(any(page["changes"] for page in copy.changes(only="counts")), True)
    copy.stop()
    try:
        copy.count("p")
    except Unavailable:
        return
    raise AssertionError("a node that has stopped has answered")


with Likewise(os.environ["LIKEWISE_URL"], deadline=20) as client, temporary_node("--kinds", "like,vote:") as node:
    use_ids(client)
    vote_and_move(client)
    copy_and_stop(client, node)
