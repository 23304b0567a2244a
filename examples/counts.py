"""Keeps the counts of all posts in the table `likewise_counts` of MySQL, MariaDB or SQLite.

    pip install ./clients/python pymysql
    python3 examples/counts.py sqlite app.db
    python3 examples/counts.py mysql app.cnf

The section `[client]` of app.cnf has `host`, `user`, `password` and `database`.
LIKEWISE_URL lists the nodes, with commas, and LIKEWISE_TOKEN is a `read` token.
Run only one process for each database. You can kill the process at any moment.
"""

import os
import sqlite3
import sys
import time
from contextlib import closing
from typing import Any

from likewise import Likewise, LikewiseError, Refused

# MySQL's usual collations take `a`, `A`, `ä` and `a ` for the same id, so MySQL gets bytes.
ID_TYPES = {"mysql": "VARBINARY(512)", "sqlite": "TEXT"}
PLACEHOLDERS = {"mysql": "%s", "sqlite": "?"}
# A server's default engine may lack transactions.
TABLE_OPTIONS = {"mysql": "ENGINE = InnoDB", "sqlite": ""}


def consume(likes: Likewise, database: Any, dialect: str) -> None:
    """Follows the change feed, from where the last process stopped."""
    statements = database.cursor()

    def sql(statement: str, *values: object) -> list[Any]:
        statements.execute(statement.replace("?", PLACEHOLDERS[dialect]), values)
        return list(statements.fetchall())

    text, options = ID_TYPES[dialect], TABLE_OPTIONS[dialect]
    sql(f"""CREATE TABLE IF NOT EXISTS likewise_counts (
        post {text} NOT NULL, kind {text} NOT NULL, likes BIGINT NOT NULL, source CHAR(16) NOT NULL,
        PRIMARY KEY (post, kind)) {options}""")
    sql(f"""CREATE TABLE IF NOT EXISTS likewise_cursor (
        id INTEGER PRIMARY KEY, next_page MEDIUMTEXT NOT NULL) {options}""")
    [(cursor,)] = sql("SELECT next_page FROM likewise_cursor") or [(None,)]
    database.commit()

    try:
        for page in likes.changes(cursor, follow=True, only="counts"):
            for change in page["changes"]:
                if change["type"] == "count" and change["likes"] > 0:
                    row = change["post"], change["kind"], change["likes"], change["source"]
                    sql("REPLACE INTO likewise_counts VALUES (?, ?, ?, ?)", *row)
                elif change["type"] == "count":
                    key = change["post"], change["kind"]
                    sql("DELETE FROM likewise_counts WHERE post = ? AND kind = ?", *key)
                elif change["type"] == "sweep":
                    for (source,) in sql("SELECT DISTINCT source FROM likewise_counts"):
                        if source not in change["keep"]:
                            sql("DELETE FROM likewise_counts WHERE source = ?", source)
            # One transaction, so that a crash can't separate the counts from the cursor.
            sql("REPLACE INTO likewise_cursor VALUES (1, ?)", page["next"])
            database.commit()
    except Refused as error:
        if error.type == "/problems/invalid-cursor":
            # This is another cluster. Without a cursor, the feed replays all its counts.
            sql("DELETE FROM likewise_cursor")
            database.commit()
        raise


def main(dialect: str, path: str) -> None:
    urls = os.environ.get("LIKEWISE_URL", "http://127.0.0.1:8080").split(",")
    likes = Likewise(urls, token=os.environ.get("LIKEWISE_TOKEN"))
    driver: Any = sqlite3
    settings = {"database": path}
    if dialect == "mysql":
        import pymysql

        driver = pymysql
        settings = {"read_default_file": path, "charset": "utf8mb4"}
    while True:
        try:
            with closing(driver.connect(**settings)) as database:
                consume(likes, database, dialect)
        except (LikewiseError, driver.OperationalError) as error:
            print(f"counts are delayed: {error}", file=sys.stderr)
            time.sleep(1)


if __name__ == "__main__":
    if len(sys.argv) != 3 or sys.argv[1] not in ID_TYPES:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2])
