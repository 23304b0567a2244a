"""Fills a node and Valkey with the same likes, and prints the CPU time of each call in Python and in Node.js.

The script `run` starts the servers, and then this program.
"""

import asyncio
import hashlib
import itertools
import json
import os
import random
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import redis
import redis.asyncio
from likewise import AsyncLikewise, Likewise

LIKES = 200_000
USERS = 60_000

# The time of the first like, in seconds since 1970.
START = int(time.time()) - LIKES

# The key of Valkey's hash with the count of each post.
COUNTERS = "counts"

# The calls of a round, and how many of them are in flight at once for the rows "32 at once".
CALLS = 320
AT_ONCE = 32

# A call of Likewise, and the commands of Valkey for the same job. With asyncio, both return something to await.
Job = tuple[Callable[[], Any], Callable[[], Any]]

# The microseconds of a call in each round, for Likewise and for Valkey.
Times = tuple[list[float], list[float]]

dice = random.Random(1)


def letters(number: int, length: int) -> str:
    return hashlib.sha256(f"{number} {length}".encode()).hexdigest()[:length]


def user(number: int) -> str:
    return f"did:plc:{letters(number, 24)}"


def post(number: int) -> str:
    return f"at://{user(number // 10)}/app.bsky.feed.post/{letters(number, 13)}"


def any_post() -> str:
    """Posts are liked and read by Zipf's law, so the post 1 has the most likes."""
    return post(int(LIKES ** dice.random()))


# The ids are drawn before the clock starts. The lengths are primes, so that pairs of a post and a user don't repeat.
POSTS = [any_post() for _ in range(5003)]
READERS = [user(dice.randrange(USERS)) for _ in range(4999)]
FEEDS = [[any_post() for _ in range(50)] for _ in range(101)]
next_post = itertools.cycle(POSTS).__next__
next_reader = itertools.cycle(READERS).__next__
next_feed = itertools.cycle(FEEDS).__next__


def fill(ours: Likewise, theirs: Any) -> None:
    """The likes are distinct and one second apart."""
    theirs.function_load((Path(__file__).parent.parent / "valkey.lua").read_text())
    # The keys of a dictionary are distinct, and keep their order.
    distinct: dict[tuple[str, str], None] = {}
    while len(distinct) < LIKES:
        distinct[any_post(), user(dice.randrange(USERS))] = None
    all_pairs = list(distinct)
    for first in range(0, LIKES, 1000):
        pairs = all_pairs[first : first + 1000]
        times = range(START + first, START + first + len(pairs))
        likes = [
            {"post": liked, "user": liker, "at": datetime.fromtimestamp(at, UTC).isoformat()}
            for (liked, liker), at in zip(pairs, times, strict=True)
        ]
        ours.request("POST", "likes", body=likes)
        theirs.fcall("like", 1 + 2 * len(pairs), COUNTERS, *itertools.chain(*pairs), *times)


def their_like(theirs: Any, liked: str, liker: str) -> Any:
    return theirs.fcall("like", 3, COUNTERS, liked, liker, int(time.time()))


def their_feed(theirs: Any, posts: list[str], reader: str) -> Any:
    return theirs.fcall("feed", 1 + len(posts), reader, *posts)


def check_answers(ours: Likewise, theirs: Any) -> None:
    """Exits unless both servers give the same answers."""

    def compare(what: str, our_answer: object, their_answer: object) -> None:
        if our_answer != their_answer:
            sys.exit(f"error: the servers disagree about {what}: {our_answer} and {their_answer}")

    posts, reader = FEEDS[0], user(USERS)
    for liked in posts[:5]:
        compare("the count after a like", ours.like(liked, reader)["likes"], their_like(theirs, liked, reader))
    feed = [(entry["likes"], entry["liked"]) for entry in ours.query(posts, user=reader)]
    counts, times = their_feed(theirs, posts, reader)
    compare("a feed", feed, [(count, at is not None) for count, at in zip(counts, times, strict=True)])


def jobs(ours: Likewise | AsyncLikewise, theirs: Any) -> dict[str, Job]:
    def our_feed() -> Any:
        return ours.query(next_feed(), user=next_reader())

    return {
        "count": (lambda: ours.count(next_post()), lambda: theirs.zcard(next_post())),
        "like": (lambda: ours.like(next_post(), next_reader()), lambda: their_like(theirs, next_post(), next_reader())),
        "feed of 50": (our_feed, lambda: their_feed(theirs, next_feed(), next_reader())),
    }


def print_row(client: str, times: Iterable[Times]) -> None:
    cells = [" / ".join(f"{statistics.median(side):.0f}" for side in of_job) for of_job in times]
    print(f"| {client} | {' | '.join(cells)} |", flush=True)


def measure(job: Job, rounds: int, repeat: Callable[[Callable[[], Any]], object]) -> Times:
    """The two sides take turns. `repeat` makes the calls of one round, and the first round only warms up."""
    times: Times = ([], [])
    for _ in range(1 + rounds):
        for call, of_side in zip(job, times, strict=True):
            began = time.process_time()
            repeat(call)
            of_side.append((time.process_time() - began) / CALLS * 1e6)
    return times[0][1:], times[1][1:]


def one_at_a_time(call: Callable[[], Any]) -> None:
    for _ in range(CALLS):
        call()


async def many_at_once(call: Callable[[], Any]) -> None:
    async def lane() -> None:
        for _ in range(CALLS // AT_ONCE):
            await call()

    await asyncio.gather(*(lane() for _ in range(AT_ONCE)))


def main(url: str, port: int, rounds: int, script: str) -> None:
    token = os.environ["LIKEWISE_TOKEN"]
    ours = Likewise(url, token=token)
    theirs = redis.Redis("127.0.0.1", port, decode_responses=True, socket_timeout=5)
    fill(ours, theirs)
    check_answers(ours, theirs)
    all_jobs = jobs(ours, theirs)
    print(f"| µs, Likewise / Valkey | {' | '.join(all_jobs)} |\n|---|{'---:|' * len(all_jobs)}")
    print_row("Python", [measure(job, rounds, one_at_a_time) for job in all_jobs.values()])

    with asyncio.Runner() as runner:
        our_client = AsyncLikewise(url, token=token)
        their_client = redis.asyncio.Redis(host="127.0.0.1", port=port, decode_responses=True, socket_timeout=5)
        all_jobs = jobs(our_client, their_client)
        times = [measure(job, rounds, lambda call: runner.run(many_at_once(call))) for job in all_jobs.values()]
        print_row(f"asyncio, {AT_ONCE} at once", times)
        for opened in (our_client, their_client):
            runner.run(opened.aclose())

    # In reverse order, the readers give likes that the Python clients have not given.
    ids = {"posts": POSTS, "readers": READERS[::-1], "feeds": FEEDS, "counters": COUNTERS}
    facts = {"url": url, "token": token, "port": port, "rounds": rounds, "calls": CALLS, "atOnce": AT_ONCE, **ids}
    output = subprocess.check_output(["node", script], input=json.dumps(facts), text=True)
    for line in output.splitlines():
        print_row(*json.loads(line))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4])
