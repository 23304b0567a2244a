"""A program for the Python package of release 0.4.0, with a subclass that overrides `request`."""

import os
from typing import Any

from likewise import Likewise
from likewise.ids import Id


class Stars(Likewise):
    """Records its requests, and reads and clears stars in place of likes."""

    def __init__(self, url: str) -> None:
        super().__init__(url, deadline=20)
        self.routes: list[str] = []

    def request(self, method: str, *path: Id, body: object = None, **query: object) -> Any:
        self.routes.append(" ".join(map(str, [method, *path])))
        if query.get("kind") == "like":
            query["kind"] = "star"
        return super().request(method, *path, body=body, **query)

    def expect_routes(self, *expected: str) -> None:
        expect(self.routes, list(expected))
        self.routes.clear()


def expect(found: object, expected: object) -> None:
    if found != expected:
        raise AssertionError(f"expected {expected!r}, found {found!r}")


def read(stars: Stars) -> None:
    expect(stars.state("p", "ann")["liked"], True)
    expect(stars.count("p")["likes"], 2)
    expect(stars.user("ann")["likes"], 1)
    expect(stars.total()["likes"], 2)
    expect(sum(step["likes"] for step in stars.history("p")), 2)
    stars.expect_routes("GET posts p likes ann", "GET posts p", "GET users ann", "GET total", "GET posts p history")


def read_lists(stars: Stars) -> None:
    expect(sorted(like["user"] for like in stars.likers("p")), ["ann", "bob"])
    expect([like["post"] for like in stars.liked("ann")], ["p"])
    expect(len(list(stars.received())), 2)
    expect([post["post"] for post in stars.top()], ["p"])
    stars.expect_routes("GET posts p likes", "GET users ann likes", "GET likes", "GET top")


def remove(stars: Stars) -> None:
    expect(stars.clear_user("ann"), 1)
    stars.erase_user("ann")
    stars.reopen_user("ann")
    stars.expect_routes("DELETE users ann likes", "DELETE users ann", "PUT users ann")
    expect(stars.clear_post("p"), 1)
    stars.delete_post("p")
    stars.reopen_post("p")
    stars.expect_routes("DELETE posts p likes", "DELETE posts p", "PUT posts p")


with Stars(os.environ["LIKEWISE_URL"]) as client:
    client.like("p", "ann", kind="star")
    client.like("p", "bob", kind="star")
    client.routes.clear()
    read(client)
    read_lists(client)
    remove(client)
