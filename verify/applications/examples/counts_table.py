"""Compares the table of examples/counts.py with a node, after random changes, kills and losses of data.

Usage: counts_table.py sqlite|mysql [SEED]. With `mysql`, the test starts a MariaDB of its own on loopback.
"""

import getpass
import os
import random
import re
import shutil
import sqlite3
import subprocess
import sys
import time
from collections import Counter
from contextlib import AbstractContextManager, ExitStack, closing
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from example_node import ROOT, eventually, free_port, running, running_node
from likewise import Likewise

# Ids that a collation, a type or a missing escape would confuse.
ODD_POSTS = ["a", "A", "ä", "a ", "a\0b", "7", "07", "7.0", "😀", "😁", "%s?'\\", "é" * 255 + "xy", "é" * 255 + "xY"]
KINDS = ["like", "save", "Save", "vote:up", "vote:down", "🎉", "👍"]
USERS = [f"user{number}" for number in range(8)]
# More counts than fit on one page of the change feed.
MANY_POSTS = 1500
KILLS = 5


class Site:
    def __init__(self, dialect: str, folder: Path, stack: ExitStack, seed: int) -> None:
        self.dialect = dialect
        self.random = random.Random(seed)
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.likes = stack.enter_context(Likewise(self.url))
        self.path = folder / "database"
        self.driver: Any = sqlite3
        self.settings: dict[str, object] = {"database": self.path, "timeout": 60}
        if dialect == "mysql":
            self.prepare_mariadb(folder / "mariadb")

    def prepare_mariadb(self, folder: Path) -> None:
        import pymysql

        port = free_port()
        options = ["--no-defaults", f"--datadir={folder}", f"--user={getpass.getuser()}", "--innodb-log-file-size=8M"]
        subprocess.run(
            ["mariadb-install-db", *options, "--auth-root-authentication-method=normal", "--skip-name-resolve"],
            stdout=subprocess.DEVNULL,
            check=True,
            timeout=120,
        )
        self.mariadb = ["mariadbd", *options, "--bind-address=127.0.0.1", f"--port={port}", f"--socket={folder}/socket"]
        self.mariadb += [f"--log-error={folder}/log", "--character-set-server=utf8mb4"]
        self.path.write_text(f"[client]\nhost=127.0.0.1\nport={port}\nuser=root\ndatabase=test\n")
        self.driver = pymysql
        self.settings = {"read_default_file": str(self.path)}

    def consumer(self) -> AbstractContextManager[None]:
        command = [sys.executable, str(ROOT / "examples/counts.py"), self.dialect, str(self.path)]
        return running(command, LIKEWISE_URL=self.url)

    def sql(self, statement: str) -> list[Any]:
        with closing(self.driver.connect(**self.settings)) as database:
            statements = database.cursor()
            statements.execute(statement)
            rows = list(statements.fetchall())
            database.commit()
        return [tuple(value.decode() if isinstance(value, bytes) else value for value in row) for row in rows]

    def change_randomly(self, changes: int) -> None:
        likes, choice = self.likes, self.random.choice
        for _ in range(changes):
            post, user, kind = choice(ODD_POSTS), choice(USERS), choice(KINDS)
            match self.random.randrange(20):
                case 0:
                    likes.erase_user(user)
                    likes.reopen_user(user)
                case 1:
                    likes.delete_post(post)
                    likes.reopen_post(post)
                case 2:
                    likes.clear_post(post)
                case 3 | 4 | 5:
                    likes.unlike(post, user, kind=kind)
                case _:
                    likes.like(post, user, kind=kind)

    def like_many(self, prefix: str) -> None:
        written = self.likes.write({"post": f"{prefix}{number}", "user": prefix} for number in range(MANY_POSTS))
        assert written["changed"] == MANY_POSTS, written

    def expect_counts_of_node(self, when: str) -> None:
        counts = Counter((like["post"], like.get("kind", "like")) for like in self.likes.export() if like["liked"])
        expected = {(post, kind, likes) for (post, kind), likes in counts.items()}

        def differences() -> object:
            try:
                return sorted(expected ^ set(self.sql("SELECT post, kind, likes FROM likewise_counts")))[:5]
            except self.driver.DatabaseError as error:
                # The consumer has not created the table yet, or the server is starting.
                return error

        eventually(f"rows that differ {when}", [], differences)


def check_order_of_manual(site: Site) -> None:
    [query] = re.findall(r"```sql\n(.*?)```", (ROOT / "docs/building/changes.md").read_text(), re.DOTALL)
    site.sql("CREATE TABLE posts (id INTEGER PRIMARY KEY, title TEXT)")
    site.sql("INSERT INTO posts VALUES (1, 'one'), (2, 'two'), (3, 'three')")
    site.likes.write({"post": post, "user": user} for post, user in [("2", "ann"), ("3", "ann"), ("3", "bob")])
    site.likes.write([{"post": "01", "user": "ann"}, {"post": "1", "user": "ann", "kind": "save"}])
    site.expect_counts_of_node("after the first likes")
    assert (found := site.sql(query)) == [("three", 2), ("two", 1), ("one", 0)], found


def check_ids_and_kills(site: Site) -> None:
    site.likes.write({"post": post, "user": "ann", "kind": kind} for post in ODD_POSTS for kind in KINDS)
    for kill in range(KILLS):
        site.like_many(f"kill{kill}/")
        with site.consumer():
            site.change_randomly(20)
            # Chooses the moment of the kill.
            time.sleep(site.random.uniform(0, 0.3))
        site.likes.erase_user(f"kill{kill - 1}/")
    with site.consumer():
        site.expect_counts_of_node("after kills")
        site.change_randomly(100)
        site.expect_counts_of_node("after random changes")


def check_failure_within_a_page(site: Site) -> None:
    """A random kill rarely hits a page, so a trigger ends the consumer there."""
    refuse = {"sqlite": "BEGIN SELECT RAISE(ABORT, 'refused'); END", "mysql": "SET NEW.likes = NULL"}[site.dialect]
    site.sql(f"CREATE TRIGGER refuse BEFORE INSERT ON likewise_counts FOR EACH ROW {refuse}")
    site.likes.like("refused", "ann")
    command = [sys.executable, str(ROOT / "examples/counts.py"), site.dialect, str(site.path)]
    environment = {**os.environ, "LIKEWISE_URL": site.url}
    ended = subprocess.run(command, env=environment, capture_output=True, check=False, timeout=60)
    assert b"IntegrityError" in ended.stderr, ended
    site.sql("DROP TRIGGER refuse")
    with site.consumer():
        site.expect_counts_of_node("after a failure within a page")


def check_losses(site: Site, data: Path, older_data: Path) -> None:
    with site.consumer():
        with running_node(site.port, "--data", str(older_data)):
            site.expect_counts_of_node("after the node went back to older data")
        shutil.rmtree(data)
        with running_node(site.port, "--data", str(data)):
            site.expect_counts_of_node("after the node has lost all data")
            site.change_randomly(30)
            site.expect_counts_of_node("after new likes")
        with running_node(site.port, "--in-memory", "--cluster-name", "other"):
            site.like_many("other/")
            site.expect_counts_of_node("at another cluster")


def main(dialect: str, seed: int) -> None:
    with TemporaryDirectory() as name, ExitStack() as stack, ExitStack() as server:
        folder = Path(name)
        data, older_data = folder / "data", folder / "older"
        site = Site(dialect, folder, stack, seed)
        if dialect == "mysql":
            server.enter_context(running(site.mariadb))
        with running_node(site.port, "--data", str(data)), site.consumer():
            site.expect_counts_of_node("at the start")
            check_order_of_manual(site)
            if dialect == "mysql":
                server.close()
                site.change_randomly(30)
                server.enter_context(running(site.mariadb))
                site.expect_counts_of_node("after a kill of MariaDB")
        shutil.copytree(data, older_data)
        with running_node(site.port, "--data", str(data)):
            check_ids_and_kills(site)
            check_failure_within_a_page(site)
        check_losses(site, data, older_data)


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]) if sys.argv[2:] else 1)
