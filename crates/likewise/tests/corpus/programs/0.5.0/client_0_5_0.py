"""A program for the Python package of release 0.5.0, with the extra `async`."""

import asyncio
import os
import warnings
from decimal import Decimal
from typing import Any

from likewise import AsyncLikewise, Likewise, Refused, Unavailable
from likewise.answers import Line
from likewise.testing import TemporaryNode, temporary_node

URL = os.environ["LIKEWISE_URL"]


def expect(found: object, expected: object) -> None:
    if found != expected:
        raise AssertionError(f"expected {expected!r}, found {found!r}")


async def click_and_read(likes: AsyncLikewise) -> None:
    users = [f"user-{number}" for number in range(5)]
    written = await asyncio.gather(*(likes.like("ann/1", user) for user in users))
    expect([answer["liked"] for answer in written], [True] * 5)
    expect((await likes.unlike("ann/1", "user-4"))["liked"], False)
    expect((await likes.count("ann/1"))["likes"], 4)
    expect(sorted([like["user"] async for like in likes.likers("ann/1")]), users[:4])
    [post] = await likes.query(["ann/1"], user="user-0")
    expect(post["liked"], True)
    async with likes.events(["ann/1"]) as events:
        async for event in events:
            if event["event"] == "count":
                expect(event["likes"], 4)
                break
    pages = [page async for page in likes.changes(after=None, only="counts")]
    expect(any(page["changes"] for page in pages), True)


async def write_to_deleted_post(likes: AsyncLikewise) -> None:
    await likes.delete_post("deleted")
    try:
        await likes.like("deleted", "ann")
    except Refused as error:
        expect((error.status, error.type), (410, "/problems/post-deleted"))
        return
    raise AssertionError("a deleted post has taken a like")


async def copy_and_stop(likes: AsyncLikewise, node: TemporaryNode) -> None:
    async with AsyncLikewise(node.url, retry_for=0.2) as copy:
        expect((await copy.write(likes.export()))["rejected"], 0)
        expect((await copy.total("ann/"))["likes"], 4)
        node.stop()
        try:
            await copy.count("ann/1")
        except Unavailable:
            return
    raise AssertionError("a node that has stopped has answered")


def switch_vote(likes: Likewise) -> None:
    """The `seen` of a switch may be the version of the previous choice."""
    version = likes.like("poll", "ann", kind="vote:up")["version"]
    expect(likes.like("poll", "ann", kind="vote:down", seen=version)["liked"], True)
    expect(likes.count("poll", kind="vote:up")["likes"], 0)


def use_ids(likes: Likewise) -> None:
    """Another object stands for its text, and a bulk write skips a line without an id."""
    decimal: Any = Decimal(12)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        expect(likes.like(decimal, "ann")["post"], "12")
    missing: Any = None
    lines: list[Line] = [{"post": "12", "user": missing}, {"post": "12", "user": "bob"}]
    report = likes.write(lines)
    expect((report["changed"], report["rejected"]), (1, 1))


# One client serves several event loops.
async_likes = AsyncLikewise(URL, deadline=20)
asyncio.run(click_and_read(async_likes))
asyncio.run(write_to_deleted_post(async_likes))
with temporary_node() as temporary:
    asyncio.run(copy_and_stop(async_likes, temporary))
with Likewise(URL, deadline=20) as client:
    switch_vote(client)
    use_ids(client)
