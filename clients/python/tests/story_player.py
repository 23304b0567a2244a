"""Lets stories.test.ts of the TypeScript package play its stories with the Python clients.

The argument is "threads" or "asyncio". Each line of the input is a call as JSON, or cancels an earlier call. Calls run
side by side, and each prints one line with its result.
"""

import asyncio
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from functools import cache, partial
from typing import Any

from likewise import AsyncLikewise, Likewise, LikewiseError

# More than the calls that the stories keep open at once.
THREADS = 64
# Seconds. The stories decide when a request fails.
TIMEOUT = 60


@cache
def client_of(url: str) -> Likewise | AsyncLikewise:
    return (AsyncLikewise if sys.argv[1] == "asyncio" else Likewise)(url, timeout=TIMEOUT)


async def run(call: dict[str, Any]) -> None:
    client = client_of(call["url"])
    method = partial(getattr(client, call["method"]), call["post"], call["user"], **call["options"])
    try:
        result = await (method() if isinstance(client, AsyncLikewise) else asyncio.to_thread(method))
    except (LikewiseError, asyncio.CancelledError):
        result = "error"
    print(json.dumps({"id": call["id"], "result": result}), flush=True)


async def main() -> None:
    asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(THREADS))
    calls: dict[int, asyncio.Task[None]] = {}
    # The group ends the program if a call raises an unexpected exception.
    async with asyncio.TaskGroup() as group:
        while line := await asyncio.to_thread(sys.stdin.readline):
            message = json.loads(line)
            if "cancel" in message:
                calls[message["cancel"]].cancel()
            else:
                calls[message["id"]] = group.create_task(run(message))


if __name__ == "__main__":
    asyncio.run(main())
