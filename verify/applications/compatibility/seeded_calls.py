"""Plays seeded stories with each client. In a story, several workers of a back end call one empty node in turn."""

import json
import select
import subprocess
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, nullcontext
from dataclasses import asdict, dataclass, replace
from pathlib import Path
from random import Random
from typing import Any

from differences import Observation
from releases import TIMEOUT, Release
from results import YEAR, comparable, export, unordered

STORIES = 30
CALLS_IN_STORY = 30
# Each worker has a client object of its own, which remembers other versions.
WORKERS = 3
POSTS = ["blog/1", "blog/a b?ü#%", 7]
USERS = ["ann", "zoë@mail.example", 42]
VOTES = ["vote:up", "vote:down"]
ODD_IDS: list[object] = ["", " ", ".", "..", "a\nb", "x" * 300, None, True, -1, 1.5, 2**53, [], {}]
ODD_OPTIONS: list[dict[str, Any]] = [
    {"kind": ""},
    {"kind": "*"},
    {"kind": "vote:"},
    {"kind": None},
    {"seen": -1},
    {"seen": "0"},
    {"seen": None},
    {"replay": True},
    {"consistency": "strong"},
]
# Without such a line, release 0.10.0 fails a bulk write for the like of a deleted post.
VALID_LINE = {"post": "other", "user": "other"}

# Takes the URL of a node, and yields the URL at which the clients reach the node.
Route = Callable[[str], AbstractContextManager[str]]


@dataclass
class Call:
    worker: int
    method: str
    arguments: list[Any]
    options: dict[str, Any]


# A worker that has read the previous vote gets the second click.
DOUBLE_CLICK = [
    Call(0, "like", ["poll", "ann"], {"kind": "vote:down"}),
    Call(1, "query", [["poll"]], {"user": "ann", "kind": "vote:"}),
    Call(2, "like", ["poll", "ann"], {"kind": "vote:up"}),
    Call(1, "like", ["poll", "ann"], {"kind": "vote:up"}),
]

# A bulk line without `seen` is a plain click.
PLAIN_SWITCH = [
    Call(0, "like", ["poll", "ann"], {"kind": "vote:down"}),
    Call(0, "write", [[{"post": "poll", "user": "ann", "kind": "vote:up"}]], {}),
]


def _call(random: Random, post: object, user: object) -> Call:
    kind = random.choice(["like", "like", "🎉", *VOTES, *VOTES])
    kind_or_group = random.choice([kind, kind, "vote:"])
    selector = random.choice([kind, "vote:", "*"])
    line = {"post": post, "user": user, "kind": kind, "at": f"{YEAR}-03-01T08:15:00Z"}
    click = random.choice(["like", "unlike"])
    # The weight of each call, its method, its arguments and its options
    calls: list[tuple[int, str, list[Any], dict[str, Any]]] = [
        (30, "like", [post, user], {"kind": kind}),
        (12, "unlike", [post, user], {"kind": kind_or_group}),
        (4, click, [post, user], {}),
        (4, click, [post, user], {"seen": random.randrange(3), "replay": random.random() < 0.5}),
        (4, click, [post, user], random.choice(ODD_OPTIONS)),
        (3, click, random.sample([post, random.choice(ODD_IDS)], 2), {}),
        (3, "dual_write", [post, user], {"kind": kind, "liked": click == "like"}),
        (3, "write", [[line, {"post": post, "user": random.choice(ODD_IDS)}, VALID_LINE]], {}),
        (6, "state", [post, user], {"kind": kind_or_group}),
        (6, "query", [random.sample(POSTS, len(POSTS))], {"user": user, "kind": selector}),
        (2, "query", [[post, random.choice([post, *ODD_IDS])]], {"among": USERS}),
        (4, random.choice(["count", "likers"]), [post], {"kind": selector}),
        (4, random.choice(["user", "liked"]), [user], {"kind": selector}),
        (4, random.choice(["total", "top", "received"]), [], {"prefix": "blog/", "kind": selector}),
        (1, "export", [], {}),
        (2, random.choice(["clear_post", "delete_post", "reopen_post", "reopen_post"]), [post], {}),
        (2, random.choice(["clear_user", "erase_user", "reopen_user", "reopen_user"]), [user], {}),
    ]
    [(_, method, arguments, options)] = random.choices(calls, [call[0] for call in calls])
    return Call(random.randrange(WORKERS), method, arguments, options)


def _first_like(unlike: Call) -> Call:
    """Gives an unlike an entry to find, because release 0.10.0 does not store an unlike that finds none."""
    post, user = unlike.arguments
    kind = unlike.options.get("kind") or "like"
    return Call(unlike.worker, "write", [[{"post": post, "user": user, "kind": kind, "seen": 0}, VALID_LINE]], {})


def _story(random: Random) -> list[Call]:
    # With few posts and users, most calls meet a like that another worker has changed.
    posts = random.sample(POSTS, random.randint(1, 2))
    users = random.sample(USERS, random.randint(1, 2))
    story: list[Call] = []
    while len(story) < CALLS_IN_STORY:
        call = _call(random, random.choice(posts), random.choice(users))
        if call.method == "unlike" or call.options.get("liked") is False:
            story.append(_first_like(call))
        story.append(call)
        is_double_click = random.random() < 0.2
        if is_double_click:
            story.append(replace(call, worker=random.randrange(WORKERS)))
    return story


def _ask(caller: subprocess.Popen[str], call: dict[str, Any]) -> Any:
    assert caller.stdin and caller.stdout
    print(json.dumps(call), file=caller.stdin, flush=True)
    readable, _, _ = select.select([caller.stdout], [], [], TIMEOUT)
    line = caller.stdout.readline() if readable else ""
    if not line:
        caller.kill()
        raise RuntimeError(f"{caller.args!r} has exited, or has not answered within {TIMEOUT} s; the call was {call}")
    return json.loads(line)


def _play(caller: subprocess.Popen[str], client: str, case: str, story: list[Call], url: str) -> Iterator[Observation]:
    history = []
    for call in story:
        settings = {"url": url, "timeout": TIMEOUT, "client": f"{case}, worker {call.worker}"}
        history.append(f"  worker {call.worker}: {call.method} {call.arguments} {call.options}")
        result = comparable(_ask(caller, asdict(call) | settings))
        # Lists are in the order of the node's clock, and two likes may or may not get the same time.
        if "items" in result and call.method != "top":
            result["items"] = unordered(result["items"])
        result["stored"] = comparable(export(url))
        facts = {"client": client, "method": call.method, "kind": call.options.get("kind", "like")}
        yield Observation(case, "\n".join(history), facts, result)


def observe(release: Release, seed: int, route: Route = nullcontext, count: int = STORIES) -> Iterator[Observation]:
    random = Random(seed)
    stories = [DOUBLE_CLICK, *(_story(random) for _ in range(count)), PLAIN_SWITCH]
    python_caller = Path(__file__).with_name("caller.py")
    commands: dict[str, list[str | Path]] = {
        "TypeScript": ["node", release.folder / "application/caller.js"],
        "Python": [release.python, python_caller, "sync"],
        "async Python": [release.python, python_caller, "async"],
    }
    for client, command in commands.items():
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8") as caller:
            for number, story in enumerate(stories):
                with release.empty_node() as node_url, route(node_url) as url:
                    yield from _play(caller, client, f"story {number} in {client}", story, url)
