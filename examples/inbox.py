"""Notifies the authors of the blog, once for each like, however often its user toggles it.

The answer to a click can't decide that: two nodes may both answer `changed: true` for one like.
The change feed may have a like many times too, but always with the same `id`.

Only `likewise merge` gives a like another `id`. The merge writes a copy with the same kind and
time, whose version is at least 3, and then removes the original. The change feed has these two
changes in any order. So a like that may be a copy waits, and `decide` looks for its original.
"""

import json
import sqlite3
import sys
import time
from contextlib import closing
from datetime import datetime
from typing import Any

from likewise import Likewise, LikewiseError, Refused
from likewise.answers import Change, LikeChange

TABLES = """
CREATE TABLE IF NOT EXISTS feed AS SELECT NULL AS cursor, 0 + strftime('%s') AS first_start;
CREATE TABLE IF NOT EXISTS notifications (id PRIMARY KEY, version, post, user);

-- The latest state of each like that an author knows of.
CREATE TABLE IF NOT EXISTS told (id PRIMARY KEY, version, post, kind, at, source, liked);
CREATE INDEX IF NOT EXISTS told_by_post ON told (post, kind);
CREATE INDEX IF NOT EXISTS told_by_time ON told (at, kind);

-- The likes that may be copies.
CREATE TABLE IF NOT EXISTS waiting (id PRIMARY KEY, version, post, user, kind, at, source, until);
"""

# Finds the best original for a like that may be a copy. One merge keeps the post or the user.
# Both differ only after several merges, each of which has raised the version by 2. A much larger
# step comes from a clear. The user is unknown if the old post or the old user has been deleted.
ORIGINAL = """
SELECT id, liked FROM told LEFT JOIN notifications USING (id)
WHERE at = :at AND kind = :kind AND CASE
    WHEN told.post = :post OR user = :user THEN told.version != :version
    WHEN user IS NULL THEN NOT liked AND :version - told.version BETWEEN 2 AND 20
    ELSE NOT liked AND :version - told.version BETWEEN 4 AND 20
END
ORDER BY liked, told.post = :post OR user IS :user DESC
LIMIT 1
"""

RECENT = 24 * 60 * 60  # Seconds for which a like is news.
WAIT_MIN = 3  # Seconds for which a like waits for the removal of its possible original.
WAIT_MAX = 60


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
    [(cursor, first_start)] = database.execute("SELECT cursor, first_start FROM feed")
    for page in likes.changes(cursor, patience="30s"):
        # Replays and imports have old likes, but a replay also has the news that the blog missed.
        since = max(first_start, time.time() - RECENT)
        # One transaction, so that a crash can't separate the notifications from the cursor.
        with database:
            for change in page["changes"]:
                apply(change, since, database)
            database.execute("UPDATE feed SET cursor = ?", [page["next"]])
    # Not earlier, because a later page can have the original, or its removal.
    with database:
        waiting = database.execute("SELECT * FROM waiting ORDER BY version")
        names = [column[0] for column in waiting.description]
        for row in waiting.fetchall():
            decide(dict(zip(names, row)), database)


def apply(change: Change, since: float, database: sqlite3.Connection) -> None:
    if change["type"] == "like" and change["liked"]:
        add(change, since, database)
    elif change["type"] == "like":
        mark_gone("id = :id", change, database)
    elif change["type"] == "removed":
        likes = "id = :id" if change["id"] else "post = :post AND kind = :kind"
        mark_gone(f"{likes} AND version <= :version", change, database)
        # The user may have been erased. The row stays, so that the like can't notify again.
        database.execute(
            "UPDATE notifications SET user = NULL WHERE id = :id AND version <= :version", change
        )
    elif change["type"] == "sweep":
        keep = {"keep": json.dumps(change["keep"])}
        mark_gone("source NOT IN (SELECT value FROM json_each(:keep))", keep, database)


def mark_gone(condition: str, values: Any, database: sqlite3.Connection) -> None:
    database.execute(f"UPDATE told SET liked = FALSE WHERE {condition}", values)
    database.execute(f"DELETE FROM waiting WHERE {condition}", values)


def add(change: LikeChange, since: float, database: sqlite3.Connection) -> None:
    at = datetime.fromisoformat(change["at"]).timestamp() if "at" in change else None
    like = {**change, "at": at}
    known = "SELECT id FROM told WHERE id = :id UNION SELECT id FROM notifications WHERE id = :id"
    if database.execute(known, like).fetchall():
        remember(like, database)
    elif at is None or at < since:
        database.execute("DELETE FROM waiting WHERE id = :id", like)
    elif change["version"] == 1:
        notify(like, database)
    else:
        # A like that was given just now is hardly a copy, so it waits only briefly.
        now = time.time()
        like["until"] = now + min(max(now - at, WAIT_MIN), WAIT_MAX)
        database.execute(
            "REPLACE INTO waiting VALUES (:id, :version, :post, :user, :kind, :at, :source, :until)",
            like,
        )


def decide(like: dict[str, Any], database: sqlite3.Connection) -> None:
    """Notifies the author of a waiting like, unless the like is a copy or has to wait longer."""
    original, is_still_liked = database.execute(ORIGINAL, like).fetchone() or (None, False)
    if original and not is_still_liked:
        # The notification moves with the like, so that an erasure of the new user finds it.
        database.execute(
            """UPDATE notifications SET id = :id, version = :version, post = :post, user = :user
            WHERE id = :original""",
            {**like, "original": original},
        )
        # An original has only one copy.
        database.execute("UPDATE told SET at = NULL WHERE id = ?", [original])
        remember(like, database)
    elif not original or time.time() >= like["until"]:
        notify(like, database)


def notify(like: dict[str, Any], database: sqlite3.Connection) -> None:
    database.execute("INSERT INTO notifications VALUES (:id, :version, :post, :user)", like)
    remember(like, database)


def remember(like: dict[str, Any], database: sqlite3.Connection) -> None:
    database.execute(
        "REPLACE INTO told VALUES (:id, :version, :post, :kind, :at, :source, TRUE)", like
    )
    database.execute("DELETE FROM waiting WHERE id = :id", like)
