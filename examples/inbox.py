"""Notifies the authors of the blog, once for each like, however often its user toggles it.

The change feed may have a like many times, but always with the same `id`. Only `likewise merge`
gives a like another `id`: it writes a copy with the same `kind` and `at` and a version above 1,
and then removes the original. So the likes with the same `at` are judged together, and only once:

1. The likes of a second wait until none of them has changed for a while. By then, a moved like
   has either its old id or its new id.
2. The author is told of each like that is left, unless the author knows that `id` already.
3. A like of that second and kind that arrives later is a copy, unless its version is 1.
"""

import json
import sqlite3
import sys
import time
from contextlib import closing
from datetime import datetime
from typing import Any

from likewise import Likewise, LikewiseError, Refused
from likewise.answers import Change

TABLES = """
CREATE TABLE IF NOT EXISTS feed AS SELECT NULL AS cursor, 0 + strftime('%s') AS first_start;
CREATE TABLE IF NOT EXISTS notifications (id PRIMARY KEY, version, post, user);
CREATE TABLE IF NOT EXISTS waiting (id PRIMARY KEY, version, post, user, kind, at, source, until);
CREATE TABLE IF NOT EXISTS told (id PRIMARY KEY, kind, at);
CREATE INDEX IF NOT EXISTS told_by_time ON told (at, kind);
"""

ADD = "REPLACE INTO waiting VALUES (:id, :version, :post, :user, :kind, :at, :source, :until)"
IS_DUE = "at IN (SELECT at FROM waiting GROUP BY at HAVING max(until) <= :now)"
JUDGE = [
    f"""INSERT OR IGNORE INTO notifications SELECT id, version, post, user FROM waiting
    WHERE {IS_DUE} AND user IS NOT NULL AND id NOT IN (SELECT id FROM told) AND (
        version = 1 OR NOT EXISTS (SELECT * FROM told WHERE at = waiting.at AND kind = waiting.kind)
    )""",
    f"""REPLACE INTO told (id, kind, at) SELECT id, kind, at FROM waiting
    WHERE {IS_DUE} AND user IS NOT NULL""",
    f"DELETE FROM waiting WHERE {IS_DUE}",
]

RECENT = 24 * 60 * 60  # Seconds for which a like is news.
WAIT = 5  # Seconds for which the likes of a second must stay unchanged.


def follow(likes: Likewise, path: str) -> None:
    """Follows the change feed, from where the blog last stopped."""
    with closing(sqlite3.connect(path)) as database:
        while True:
            try:
                catch_up(likes, database)
            except (LikewiseError, sqlite3.OperationalError) as error:
                print(f"notifications are delayed: {error}", file=sys.stderr)
                if isinstance(error, Refused) and error.type == "/problems/invalid-cursor":
                    # This is another cluster. Without a cursor, the feed replays all its likes.
                    with database:
                        database.execute("UPDATE feed SET cursor = NULL")
            time.sleep(0.5)


def catch_up(likes: Likewise, database: sqlite3.Connection) -> None:
    now = time.time()
    [(cursor, first_start)] = database.execute("SELECT cursor, first_start FROM feed")
    # Replays and imports have old likes, but a replay also has the news that the blog missed.
    since = max(first_start, now - RECENT)
    for page in likes.changes(cursor, patience="30s"):
        # One transaction, so that a crash can't separate the changes from the cursor.
        with database:
            for change in page["changes"]:
                apply(change, since, database)
            database.execute("UPDATE feed SET cursor = ?", [page["next"]])
    with database:
        for statement in JUDGE:
            database.execute(statement, {"now": now})


def apply(change: Change, since: float, database: sqlite3.Connection) -> None:
    if change["type"] == "like":
        # Only a like has a time, and an unlike has none.
        at = datetime.fromisoformat(change["at"]).timestamp() if "at" in change else None
        if at is not None and at >= since:
            database.execute(ADD, {**change, "at": at, "until": time.time() + WAIT})
        else:
            mark_gone("id = :id", change, database)
    elif change["type"] == "removed":
        likes = "id = :id" if change["id"] else "post = :post AND kind = :kind"
        mark_gone(f"{likes} AND version <= :version", change, database)
        # The user may have been erased.
        database.execute(
            "UPDATE notifications SET user = NULL WHERE id = :id AND version <= :version", change
        )
    elif change["type"] == "sweep":
        keep = {"keep": json.dumps(change["keep"])}
        mark_gone("source NOT IN (SELECT value FROM json_each(:keep))", keep, database)


def mark_gone(condition: str, values: Any, database: sqlite3.Connection) -> None:
    """The row stays without its user, so that its second waits for a possible copy."""
    update = f"UPDATE waiting SET user = NULL, until = :until WHERE {condition}"
    database.execute(update, {**values, "until": time.time() + WAIT})
