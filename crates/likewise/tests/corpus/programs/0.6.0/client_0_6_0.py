"""A program for the Python package of release 0.6.0, with the extra `async`."""

import asyncio
import os
from typing import Any

from likewise import AsyncLikewise, Likewise

URL = os.environ["LIKEWISE_URL"]
methods: list[str] = []


class Traced(AsyncLikewise):
    async def request(self, /, method: str, *path: Any, **options: Any) -> Any:
        methods.append(method)
        return await super().request(method, *path, **options)


async def overlap_clicks() -> None:
    """The last click of a client wins, even if the calls overlap."""
    async with AsyncLikewise(URL) as likes:
        await asyncio.gather(likes.like("p", "ann"), likes.unlike("p", "ann"))
        assert not (await likes.state("p", "ann"))["liked"]
        await asyncio.gather(likes.like("poll", "ann", kind="vote:up"), likes.like("poll", "ann", kind="vote:down"))
        assert (await likes.state("poll", "ann", kind="vote:"))["choice"] == "vote:down"


async def trace_requests() -> None:
    """A subclass that overrides `request` sees reads and deletions."""
    async with Traced(URL) as likes:
        await likes.count("traced")
        await likes.delete_post("traced")
    assert methods == ["GET", "DELETE"], methods


def send_old_form() -> None:
    """An old form does not beat later clicks."""
    with Likewise(URL) as likes:
        form = likes.state("p", "bob")
        likes.like("p", "bob")
        likes.unlike("p", "bob")
        assert not likes.like("p", "bob", seen=form["version"])["liked"]


asyncio.run(overlap_clicks())
asyncio.run(trace_requests())
send_old_form()
