"""Notifies the authors of the blog, once for each like, however often its user toggles it.

The answer to a click can't decide that: two nodes may both answer `changed: true` for one like.
The change feed may have a like many times too, but always with the same `id`.
"""

import sqlite3
import sys
import time
from contextlib import closing
from datetime import datetime

from likewise import Likewise, LikewiseError, Refused
from likewise.answers import Change

TABLES = """
CREATE TABLE IF NOT EXISTS feed AS SELECT NULL AS cursor, 0 + strftime('%s') AS first_start;
CREATE TABLE IF NOT EXISTS notifications (id PRIMARY KEY, version, post, user);
"""
RECENT = 24 * 60 * 60  # Seconds for which a like is news.


def follow(likes: Likewise, path: str) -> None:
    """Follows the change feed, from where the blog last stopped."""
    with closing(sqlite3.connect(path)) as database:
        while True:
            try:
                consume(likes, database)
            except (LikewiseError, sqlite3.OperationalError) as error:
                print(f"notifications are delayed: {error}", file=sys.stderr)
                if isinstance(error, Refused) and error.type == "/problems/invalid-cursor":
                    # This is another cluster. Without a cursor, the feed replays all its likes.
                    with database:
                        database.execute("UPDATE feed SET cursor = NULL")
                time.sleep(1)


def consume(likes: Likewise, database: sqlite3.Connection) -> None:
    [(cursor, first_start)] = database.execute("SELECT cursor, first_start FROM feed")
    for page in likes.changes(cursor, follow=True, patience="30s"):
        # Replays and imports have old likes, but a replay also has the news that the blog missed.
        since = max(first_start, time.time() - RECENT)
        # One transaction, so that a crash can't separate the notifications from the cursor.
        with database:
            for change in page["changes"]:
                apply(change, since, database)
            database.execute("UPDATE feed SET cursor = ?", [page["next"]])


def apply(change: Change, since: float, database: sqlite3.Connection) -> None:
    if change["type"] == "like" and change["liked"] and "at" in change:
        if datetime.fromisoformat(change["at"]).timestamp() >= since:
            database.execute(
                "INSERT OR IGNORE INTO notifications VALUES (:id, :version, :post, :user)", change
            )
    elif change["type"] == "removed":
        # The user may have been erased. The row stays, so that the like can't notify again.
        database.execute(
            "UPDATE notifications SET user = NULL WHERE id = :id AND version <= :version", change
        )
