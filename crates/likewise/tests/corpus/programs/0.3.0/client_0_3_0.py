"""A program for the Python package of release 0.3.0."""

import multiprocessing
import os
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from enum import Enum
from typing import Any, TypedDict
from uuid import UUID

from likewise import (
    Changes,
    Likewise,
    LikewiseError,
    Listing,
    Page,
    Refused,
    Stream,
    Unavailable,
)
from likewise.answers import BulkWritten, Liker, Line, Written
from likewise.client import Id


class ObjectId:
    def __str__(self) -> str:
        return "65f1c0ffee0123456789abcd"


class Section(Enum):
    NEWS = 1


class Row(TypedDict):
    post: str | int
    user: str | int


def expect(found: object, expected: object) -> None:
    if found != expected:
        raise AssertionError(f"expected {expected!r}, found {found!r}")


def click(likes: Likewise, post: Id) -> None:
    written: Written = likes.like(post, "bob", consistency="local")
    expect((written["liked"], written["version"], written["likes"]), (True, 1, 1))
    expect(likes.unlike(post, "bob", seen=1)["liked"], False)
    expect(likes.like(post, "bob", seen=0, replay=True)["liked"], False)
    likes.like(post, "bob", kind="vote:up")
    likes.like(post, "bob", kind="vote:down")
    expect(likes.state(post, "bob", kind="vote:")["choice"], "vote:down")
    expect(likes.count(post, kind="*")["kinds"], {"vote:down": 1})


def write_and_read(likes: Likewise) -> None:
    lines: list[Line] = [{"post": "ann/2", "user": day, "at": f"2024-03-0{day}T10:00:00Z"} for day in (1, 2, 3)]
    report: BulkWritten = likes.write(iter(lines))
    expect((report["accepted"], report["changed"], report["void"]), (3, 3, 0))
    likers: Listing[Liker] = likes.likers("ann/2", order="oldest", since=datetime(2024, 3, 2, tzinfo=UTC), page_size=1)
    page: Page[Liker] = likers.page()
    expect([like["user"] for like in page.items], ["2"])
    expect([like["user"] for like in likers.page(page.next).items], ["3"])
    [post] = likes.query(["ann/2"], user=1, newest=1, among=(2, 9))
    expect((post["liked"], post["newest"][0]["user"], post["among"]["users"]), (True, "3", ["2"]))
    expect([like["post"] for like in likes.liked(1, prefix="ann/")], ["ann/2"])
    expect(len(list(likes.received("ann/", until=timedelta(days=1)))), 3)
    expect([top["post"] for top in likes.top("ann/")], ["ann/2"])
    expect((likes.total("ann/")["likes"], likes.user(1)["likes"]), (3, 1))
    expect(sum(step["likes"] for step in likes.history("ann/1", kind="*", step="1w", tz="Europe/Berlin")), 1)
    rows: list[Row] = [{"post": line["post"], "user": line["user"]} for line in likes.export()]
    expect(rows.count({"post": "ann/2", "user": "1"}), 1)
    expect(len(likes.request("GET", "cluster")["members"]), 1)


def use_ids_of_a_database(likes: Likewise) -> None:
    ids: list[Any] = [ObjectId(), Decimal(42), Decimal("4.20"), UUID(int=1), date(2024, 3, 1), Section.NEWS, 1.5, 2**70]
    for id in ids:
        written = likes.like(id, id)
        expect((written["post"], written["user"]), (str(id), str(id)))
        expect((likes.count(id)["likes"], likes.query([id], among=[id])[0]["among"]["likes"]), (1, 1))
    rows: list[Any] = [{"post": "p", "user": "ann"}, {"post": "p", "user": None}, None, {"post": "p", "user": "bob"}]
    report = likes.write(rows)
    expect((report["accepted"], report["rejected"], [error["line"] for error in report["errors"]]), (2, 2, [2, 3]))


def follow(likes: Likewise) -> None:
    changes: Changes = likes.changes("now", limit=100)
    cursor = list(changes)[-1]["next"]
    stream: Stream = likes.events(["live"], user="eve")
    likes.like("live", "eve")
    items = [change for page in likes.changes(cursor) for change in page["changes"]]
    expect([change["user"] for change in items if change["type"] == "like"], ["eve"])

    def consume() -> None:
        expect(next(event["user"] for event in stream if event["event"] == "change"), "eve")

    # Only the worker reads the stream.
    with stream:
        worker = multiprocessing.get_context("fork").Process(target=consume)
        worker.start()
        worker.join()
    expect(worker.exitcode, 0)


def remove(likes: Likewise) -> None:
    expect((likes.clear_user(1), likes.clear_post("ann/2")), (1, 2))
    likes.delete_post("ann/2")
    likes.erase_user("eve")
    problems = []
    for post, user in [("ann/2", "bob"), ("p", "eve")]:
        try:
            likes.like(post, user)
        except Refused as error:
            problems.append((error.status, error.type))
    expect(problems, [(410, "/problems/post-deleted"), (410, "/problems/user-erased")])
    likes.reopen_post("ann/2")
    likes.reopen_user("eve")
    expect(likes.like("ann/2", "eve")["liked"], True)
    expect([issubclass(error, LikewiseError) for error in (Refused, Unavailable)], [True, True])


with Likewise([os.environ["LIKEWISE_URL"]], token=None, timeout=20, retry_for=1, versions_max=100, tls=None) as client:
    click(client, "ann/1")
    write_and_read(client)
    use_ids_of_a_database(client)
    follow(client)
    remove(client)
