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
from collections.abc import Callable
from typing import Any

import redis
import redis.asyncio
from likewise import AsyncLikewise, Likewise

LIKES = 200_000
USERS = 60_000

# The calls of a round, and how many of them are in flight at once for the rows "32 at once".
CALLS = 320
AT_ONCE = 32

# A call of Likewise, and the commands of Valkey for the same job. With asyncio, both return something to await.
Job = tuple[Callable[[], Any], Callable[[], Any]]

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
    for _ in range(LIKES // 1000):
        likes = [{"post": any_post(), "user": user(dice.randrange(USERS))} for _ in range(1000)]
        ours.request("POST", "likes", body=likes)
        pipeline = theirs.pipeline(transaction=False)
        for like in likes:
            add_like(pipeline, like["post"], like["user"])
        pipeline.execute()
    if [ours.count(name)["likes"] for name in FEEDS[0]] != [theirs.zcard(name) for name in FEEDS[0]]:
        sys.exit("error: the two servers have different counts")


def add_like(pipeline: Any, liked: str, liker: str) -> None:
    """Valkey needs a second sorted set for the likes of a user."""
    now = int(time.time())
    pipeline.zadd(liked, {liker: now}, nx=True)
    pipeline.zadd(liker, {liked: now}, nx=True)


def jobs(ours: Likewise | AsyncLikewise, hurried: Likewise | AsyncLikewise, theirs: Any) -> dict[str, Job]:
    def their_like() -> Any:
        liked, pipeline = next_post(), theirs.pipeline(transaction=False)
        add_like(pipeline, liked, next_reader())
        return pipeline.zcard(liked).execute()

    def their_feed() -> Any:
        reader, pipeline = next_reader(), theirs.pipeline(transaction=False)
        for name in next_feed():
            pipeline.zcard(name).zscore(name, reader)
        return pipeline.execute()

    popular = post(1)
    return {
        "count": (lambda: ours.count(next_post()), lambda: theirs.zcard(next_post())),
        "count with a deadline": (lambda: hurried.count(next_post()), lambda: theirs.zcard(next_post())),
        "like": (lambda: ours.like(next_post(), next_reader()), their_like),
        "feed of 50": (lambda: ours.query(next_feed(), user=next_reader()), their_feed),
        "newest 50": (
            lambda: ours.likers(popular, order="newest", page_size=50).page(),
            lambda: theirs.zrevrange(popular, 0, 49, withscores=True),
        ),
    }


def print_row(client: str, job: str, ours: list[float], theirs: list[float]) -> None:
    """Takes the microseconds of a call in each round."""
    ratio = statistics.median(their / our for our, their in zip(ours, theirs, strict=True))
    medians = [f"{statistics.median(times):.0f} µs" for times in (ours, theirs)]
    print(f"| {client} | {job} | {medians[0]} | {medians[1]} | {ratio:.2f} |", flush=True)


def measure(client: str, all_jobs: dict[str, Job], rounds: int, repeat: Callable[[Callable[[], Any]], object]) -> None:
    """The two sides take turns. `repeat` makes the calls of one round, and the first round only warms up."""
    for name, job in all_jobs.items():
        times: tuple[list[float], list[float]] = ([], [])
        for _ in range(1 + rounds):
            for call, of_side in zip(job, times, strict=True):
                began = time.process_time()
                repeat(call)
                of_side.append((time.process_time() - began) / CALLS * 1e6)
        print_row(client, name, times[0][1:], times[1][1:])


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
    print("| client | call | Likewise | Valkey | Valkey ÷ Likewise |\n|---|---|---:|---:|---:|")
    measure("Python", jobs(ours, Likewise(url, token=token, deadline=5), theirs), rounds, one_at_a_time)

    with asyncio.Runner() as runner:
        clients = AsyncLikewise(url, token=token), AsyncLikewise(url, token=token, deadline=5)
        their_client = redis.asyncio.Redis(host="127.0.0.1", port=port, decode_responses=True, socket_timeout=5)
        client = f"asyncio, {AT_ONCE} at once"
        measure(client, jobs(*clients, their_client), rounds, lambda call: runner.run(many_at_once(call)))
        for opened in (*clients, their_client):
            runner.run(opened.aclose())

    # In reverse order, the readers give likes that the Python clients have not given.
    ids = {"posts": POSTS, "readers": READERS[::-1], "feeds": FEEDS, "popular": post(1)}
    facts = {"url": url, "token": token, "port": port, "rounds": rounds, "calls": CALLS, "atOnce": AT_ONCE, **ids}
    output = subprocess.check_output(["node", script], input=json.dumps(facts), text=True)
    for line in output.splitlines():
        print_row(*json.loads(line))


if __name__ == "__main__":
    main(sys.argv[1], int(sys.argv[2]), int(sys.argv[3]), sys.argv[4])
