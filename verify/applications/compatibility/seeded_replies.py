"""Sends the same random requests to a node of each release, on both ports, and compares the bytes of the replies.

Both nodes have the same stopped clock, so even times and the versions after a deletion must be equal. After each chapter,
the nodes restart on each other's data folder.
"""

import http.client
import json
import os
import re
import shutil
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from random import Random
from typing import Any
from urllib.parse import quote, urlencode

CHAPTERS = 4
REQUESTS_IN_CHAPTER = 4_000
TIMEOUT = 120
# The clock shows this second in the first chapter, and a day more in each later one.
FIRST_SECOND = 1_780_000_000
DAY = 86_400
# Release 0.10.0 lists the errors of a bulk write without their types.
TYPE_OF_LINE = re.compile(rb'(?<=[0-9],)"type":"/problems/[a-z-]+",(?="detail")')
KINDS = ["like"] * 6 + ["+1", "🎉", "vote:up", "vote:down"]
SELECTIONS = [*KINDS, "*", "*", "vote:"]
# The ids have each form that a node stores in another way, and each sort of character that JSON escapes.
POSTS = [
    form.format(number, number // 7)
    for number in range(400)
    for form in [
        "post-{}",
        "at://did:plc:author{1}/app.bsky.feed.post/k{0}x",
        "https://blog.example/{}/index.html",
        "docs/{1}/{0}",
        'a "quoted" \\ title\twith é/{}',
        "00000000-0000-4000-8000-{:012}",
    ]
]
USERS = [
    form.format(number)
    for number in range(400)
    for form in ["user-{}", "did:plc:abcdefghijklmnop{}x", '{} "zoë"\n', "11111111-0000-4000-8000-{:012}"]
]


@dataclass
class Web:
    method: str
    target: str
    body: bytes | None = None


@dataclass
class Pipeline:
    # Each command is sent as these bytes.
    commands: list[bytes]


class Node:
    def __init__(self, http_port: int, redis_port: int) -> None:
        self.web = http.client.HTTPConnection("127.0.0.1", http_port, timeout=TIMEOUT)
        self.redis_port = redis_port

    def answer(self, request: Web | Pipeline) -> bytes:
        if isinstance(request, Web):
            self.web.request(request.method, request.target, request.body)
            response = self.web.getresponse()
            head = f"{response.status} {response.getheader('content-type')} {response.getheader('etag')}\n"
            return head.encode() + response.read()
        with socket.create_connection(("127.0.0.1", self.redis_port), TIMEOUT) as connection:
            connection.sendall(b"".join(request.commands))
            connection.shutdown(socket.SHUT_WR)
            return b"".join(iter(lambda: connection.recv(1 << 16), b""))


def free_ports() -> tuple[int, int]:
    with socket.create_server(("127.0.0.1", 0)) as one, socket.create_server(("127.0.0.1", 0)) as other:
        return one.getsockname()[1], other.getsockname()[1]


@contextmanager
def running(binary: Path, data: Path, second: int) -> Iterator[Node]:
    http_port, redis_port = free_ports()
    clock = {
        "LD_PRELOAD": str(next(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1"))),
        "FAKETIME": time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(second)),
        "FAKETIME_DONT_FAKE_MONOTONIC": "1",
        "TZ": "UTC",
    }
    addresses = ["--http", f"127.0.0.1:{http_port}", "--redis", f"127.0.0.1:{redis_port}"]
    settings = ["--name", "n", "--data", str(data), "--durability", "never", "--log", "error"]
    command = [str(binary), "serve", *addresses, *settings]
    log = data.with_suffix(".log")
    with log.open("w") as output, subprocess.Popen(command, env=os.environ | clock, stderr=output) as process:
        try:
            assert gets_ready(process, http_port, redis_port), f"{binary} did not get ready: {log.read_text()}"
            yield Node(http_port, redis_port)
        finally:
            process.terminate()


def gets_ready(process: subprocess.Popen[bytes], http_port: int, redis_port: int) -> bool:
    deadline = time.monotonic() + TIMEOUT
    while process.poll() is None and time.monotonic() < deadline:
        try:
            if Node(http_port, redis_port).answer(Web("GET", "/readyz")).startswith(b"200"):
                return True
        except ConnectionError:
            pass
        time.sleep(0.02)
    return False


def encoded(*words: object) -> bytes:
    texts = [str(word).encode() for word in words]
    return b"*%d\r\n" % len(texts) + b"".join(b"$%d\r\n%s\r\n" % (len(text), text) for text in texts)


class Story:
    """Draws requests. A few posts and users get most of them, so that posts of all sizes occur."""

    def __init__(self, seed: int) -> None:
        self.random = Random(seed)
        self.waiting: list[Web] = []

    def popular(self, ids: list[str]) -> str:
        return ids[int(len(ids) ** self.random.random()) - 1]

    def post(self) -> str:
        return self.popular(POSTS)

    def user(self) -> str:
        return self.popular(USERS) if self.random.random() < 0.3 else self.random.choice(USERS)

    def second(self) -> int:
        """Half of the likes share their time with others."""
        return FIRST_SECOND - self.random.randrange(self.random.choice([20, 400 * DAY]))

    def time(self) -> str:
        return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(self.second()))

    def some(self, **options: object) -> dict[str, Any]:
        return {name: value for name, value in options.items() if self.random.random() < 0.5}

    def target(self, template: str, **options: object) -> str:
        path = template.format(post=quote(self.post(), safe=""), user=quote(self.user(), safe=""))
        return f"{path}?{urlencode(self.some(**options))}"

    def damaged(self, data: bytes) -> bytes:
        """Now and then replaces a byte, so that the errors of the parsers are compared too."""
        if self.random.random() < 0.95:
            return data
        at = self.random.randrange(len(data))
        return data[:at] + self.random.choice([b"", b'"', b"\\", b",", b"]", b"0", b"\n", b"\xff"]) + data[at + 1 :]

    def bulk(self) -> Web:
        lines = [
            {"post": self.post(), "user": self.user(), "kind": self.random.choice(KINDS), "at": self.time()}
            for _ in range(100)
        ]
        # One post gets more kinds than a node reads together with other posts.
        lines.append({"post": POSTS[9], "user": self.user(), "kind": f"kind-{self.random.randrange(250)}"})
        return Web("POST", "/v1/likes", "\n".join(map(json.dumps, lines)).encode())

    def click(self) -> Web:
        target = self.target("/v1/posts/{post}/likes/{user}", kind=self.random.choice(KINDS))
        # An unlike always comes after a like, because release 0.10.0 does not store an unlike that finds no entry.
        if self.random.random() < 1 / 3:
            self.waiting.append(Web("DELETE", target))
        return Web("PUT", target)

    def removal(self) -> Web:
        """Clears, deletes, erases or reopens. It spares the most active users, whose erasure would end in the background."""
        post = quote(self.random.choice(POSTS[2:60]), safe="")
        user = quote(self.random.choice(USERS[200:240]), safe="")
        subject = self.random.choice([f"/v1/posts/{post}", f"/v1/users/{user}"])
        return self.random.choice([Web("DELETE", subject), Web("DELETE", f"{subject}/likes"), Web("PUT", subject)])

    def feed(self) -> Web:
        posts = [self.post() for _ in range(self.random.choice([0, 1, 2, 20, 50, 50, 65, 200]))]
        query = {"posts": posts, **self.some(user=self.user(), kind=self.random.choice(SELECTIONS))}
        if self.random.random() < 0.2:
            query |= self.some(newest=3, among=[self.user() for _ in range(30)])
        body = json.dumps(query, ensure_ascii=self.random.random() < 0.5).encode()
        return Web("POST", "/v1/query", self.damaged(body))

    def page(self) -> Web:
        template = self.random.choice(["/v1/posts/{post}/likes"] * 3 + ["/v1/users/{user}/likes", "/v1/likes"])
        order = self.random.choice(["newest", "newest", "oldest"])
        options = {"order": order, "limit": self.random.choice([1, 7, 50, 300]), **self.some(since=self.time())}
        return Web("GET", self.target(template, kind=self.random.choice(SELECTIONS), **options))

    def small_read(self) -> Web:
        template = self.random.choice(["/v1/posts/{post}", "/v1/posts/{post}/likes/{user}", "/v1/users/{user}"])
        return Web("GET", self.target(template, kind=self.random.choice(SELECTIONS)))

    def command(self, viewer: str) -> bytes:
        post, user = self.post(), self.random.choice([viewer, viewer, self.user()])
        ranks = [self.random.choice([0, 0, 3, -20]), self.random.choice([0, 49, 49, -1])]
        scores = self.random.choice([[], ["WITHSCORES"]])
        oldest = self.random.choice(["-inf", self.second()])
        choices: list[list[bytes]] = [
            [encoded("ZCARD", post), encoded("ZSCORE", post, user)],
            [encoded("scard", post), encoded("SIsMember", post, user)],
            [encoded("ZMSCORE", post, user, self.user())],
            [encoded(self.random.choice(["ZRANGE", "ZREVRANGE"]), post, *ranks, *scores)],
            [encoded("ZREVRANGEBYSCORE", post, "+inf", oldest, *scores, "LIMIT", 0, self.random.choice([0, 50, -1]))],
            [encoded("ZREVRANK", post, user), encoded("ZCOUNT", post, self.second(), "+inf")],
            [encoded("ZADD", post, "NX", self.second(), user)],
            [encoded(name, post, user) for name in self.random.choice([["SADD"], ["SADD", "SREM"]])],
            [encoded("ZCARD"), encoded("ZSCORE", "", user), encoded("ZCARDS", post), b"ZCARD post-1\r\n"],
        ]
        return b"".join(self.random.choices(choices, [30, 6, 1, 4, 2, 1, 1, 1, 1])[0])

    def pipeline(self) -> Pipeline:
        viewer = self.user()
        commands = [self.command(viewer) for _ in range(self.random.choice([1, 8, 50, 150]))]
        if self.random.random() < 0.1:
            commands = [encoded("MULTI"), *commands, encoded("EXEC")]
        if self.random.random() < 0.3:
            # The reply to `HELLO` names the release.
            commands = [encoded("CLIENT", "REPLY", "SKIP"), encoded("HELLO", 3), *commands]
        return Pipeline([*commands, self.damaged(encoded("ZSCORE", self.post(), viewer))])

    def request(self) -> Web | Pipeline:
        if self.waiting:
            return self.waiting.pop()
        sorts: list[Callable[[], Web | Pipeline]]
        sorts = [self.bulk, self.click, self.removal, self.feed, self.page, self.small_read, self.pipeline]
        return self.random.choices(sorts, [3, 15, 1, 30, 25, 10, 16])[0]()


def next_page(request: Web | Pipeline, reply: bytes) -> Web | None:
    if not isinstance(request, Web) or b'"next":"' not in reply or "cursor=" in request.target:
        return None
    cursor = json.loads(reply.partition(b"\n")[2])["next"]
    return Web("GET", f"{request.target}&cursor={cursor}")


def difference(request: Web | Pipeline, previous: bytes, today: bytes) -> str:
    start = max(0, len(os.path.commonprefix([previous, today])) - 100)
    return f"{request!r:.400}\n  previous: {previous[start:]!r:.300}\n  today:    {today[start:]!r:.300}"


def check(previous_binary: Path, today_binary: Path, seed: int) -> list[str]:
    story = Story(seed)
    problems = []
    compared = {Web: 0, Pipeline: 0}
    with tempfile.TemporaryDirectory() as work:
        folders = [Path(work, "one"), Path(work, "other")]
        # The first erasure draws a key on which ETags depend. So both folders begin as copies of one with an erasure.
        with running(previous_binary, folders[0], FIRST_SECOND) as node:
            node.answer(Web("DELETE", "/v1/users/first"))
        shutil.copytree(folders[0], folders[1])
        for chapter in range(CHAPTERS):
            with ExitStack() as stack:
                nodes = [
                    stack.enter_context(running(binary, folder, FIRST_SECOND + chapter * DAY))
                    for binary, folder in zip([previous_binary, today_binary], folders, strict=True)
                ]
                follow_up = None
                for _ in range(REQUESTS_IN_CHAPTER):
                    request = follow_up or story.request()
                    previous, today = (node.answer(request) for node in nodes)
                    compared[type(request)] += 1
                    if previous != TYPE_OF_LINE.sub(b"", today):
                        problems.append(difference(request, previous, today))
                    follow_up = next_page(request, previous)
            folders.reverse()
    print(f"compared {compared[Web]} HTTP replies, and the replies to {compared[Pipeline]} pipelines")
    return problems
