"""Imports seeded tables in the forms in which people save them, each into an empty node."""

import csv
import gzip
import io
import os
import subprocess
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from itertools import product
from random import Random

from differences import Observation
from releases import TIMEOUT, Release
from results import YEAR, comparable, export, unordered

ROWS = 6
SEPARATORS = [",", ";", "\t", "|"]
# The text of a file around its header and its rows.
LAYOUTS = {
    "plain": "{header}\n{rows}\n",
    "no last line break": "{header}\n{rows}",
    "blank lines": "\n{header}\n\n{rows}\n\n\n",
    "empty cells": "{padding}\n{header}\n{rows}\n{padding}\n",
    "title": "Likes of our readers\nExported on March 1, 2024\n\n{header}\n{rows}\n",
    "title in a cell": "Likes{padding}\n{header}\n{rows}\n",
    "comment": "# likes by post and user\n{header}\n{rows}\n",
    "hint for Excel": "sep={separator}\n{header}\n{rows}\n",
    "query with a star": "sqlite> SELECT * FROM likes;\n{header}\n{rows}\n",
    "query with columns": "SELECT {columns} FROM likes;\n{header}\n{rows}\n",
    "query after a prompt": "shop=# select {columns} from likes;\n\n{header}\n{rows}\n",
    "query on two lines": "SELECT {columns}\nFROM likes;\n{header}\n{rows}\n",
    "footer of psql": "{header}\n{rows}\n({count} rows)\n",
    "footer of sqlcmd": "{header}\n{rows}\n\n({count} rows affected)\n",
    "total": "{header}\n{rows}\nTotal{padding}{count}\n",
    "joined exports": "{header}\n{rows}\n{header}\n{rows}\n",
    "truncated": "{header}\n{rows}\n99{separator}17",
    "no header": "{rows}\n",
    "no rows": "{header}\n",
}
QUOTING = {"where needed": csv.excel, "all fields": csv.unix_dialect}
HEADERS = [
    ["id", "post_id", "user_id", "created_at"],
    ["ID", "POST_ID", "USER_ID", "CREATED_AT"],
    ["id", "postId", "userId", "likedAt"],
]
USERS = ["{}", "00{}", "user-{}", "Zoë {}", "Doe, Jane {}", "o'brien{}@mail.example", "900719925474099{}"]
ISO_TIME = "%Y-%m-%dT%H:%M:%SZ"
TIMES = [ISO_TIME, "%Y-%m-%d %H:%M:%S+00", "%Y/%m/%d %H:%M", "%d.%m.%Y %H:%M", "%B %d, %Y, %I:%M %p"]
# Python's name of each encoding, and the flags that the command needs for it.
ENCODINGS = {"utf-8": [], "utf-8-sig": [], "utf-16": [], "cp1252": ["--encoding", "windows-1252"]}

Like = tuple[str, str, datetime]


def _likes(random: Random) -> list[Like]:
    user = random.choice(USERS)
    likes = []
    for number in random.sample(range(200, 900), ROWS):
        at = datetime(int(YEAR), 3, 13, tzinfo=UTC) + timedelta(minutes=random.randrange(20_000))
        likes.append((str(random.randint(100, 103)), user.format(number), at))
    return likes


def _text(random: Random, likes: list[Like], layout: str, separator: str, quoting: str) -> str:
    names = random.choice(HEADERS)
    time_format = random.choice(TIMES)
    table = io.StringIO()
    writer = csv.writer(table, QUOTING[quoting], delimiter=separator)
    writer.writerow(names)
    for number, (post, user, at) in enumerate(likes, 1):
        writer.writerow([number, post, user, at.strftime(time_format)])
    header, *rows = table.getvalue().splitlines()
    text = LAYOUTS[layout].format(
        header=header,
        rows="\n".join(rows),
        count=len(rows),
        columns=random.choice([",", ", "]).join(names),
        separator=separator,
        padding=separator * (len(names) - 1),
    )
    return text.replace("\n", random.choice(["\n", "\r\n"]))


def _import(release: Release, content: bytes, flags: list[str], likes: list[Like]) -> dict[str, object]:
    file = release.folder / "likes.csv"
    file.write_bytes(content)
    with release.empty_node() as url:
        command = subprocess.run(
            [release.binary, "import", file, *flags],
            env=os.environ | {"LIKEWISE_URL": url},
            capture_output=True,
            timeout=TIMEOUT,
            check=False,
        )
        stored = comparable(export(url))
    table = [
        {"post": post, "user": user, "liked": True, "seen": 1, "at": at.strftime(ISO_TIME)} for post, user, at in likes
    ]
    return {"exit_code": command.returncode, "stored": "the table" if stored == unordered(table) else stored}


def observe(release: Release, seed: int) -> Iterator[Observation]:
    """Every seed combines each layout with each separator and quoting. The seed chooses all other properties."""
    random = Random(seed)
    for number, (layout, separator, quoting) in enumerate(product(LAYOUTS, SEPARATORS, QUOTING), 1):
        likes = _likes(random)
        text = _text(random, likes, layout, separator, quoting)
        encoding = random.choice(list(ENCODINGS))
        is_compressed = random.random() < 0.2
        content = text.encode(encoding)
        if is_compressed:
            content = gzip.compress(content)
        facts = {
            "layout": layout,
            "separator": separator,
            "quoting": quoting,
            "encoding": encoding,
            "gzip": is_compressed,
        }
        yield Observation(f"file {number}", f"  {text!r}", facts, _import(release, content, ENCODINGS[encoding], likes))
