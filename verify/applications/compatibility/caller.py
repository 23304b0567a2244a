"""Makes calls with the Python package of either release: `caller.py sync` or `caller.py async`.

Each line of the input is a call of seeded_calls.py, and each line of the output is the result. caller.ts does the same.
"""

import asyncio
import inspect
import json
import sys
import warnings
from collections.abc import AsyncIterable, Iterable
from contextlib import AsyncExitStack
from typing import Any

from likewise import AsyncLikewise, Likewise


async def result_of(client: Likewise | AsyncLikewise, call: dict[str, Any]) -> dict[str, Any]:
    try:
        answer = getattr(client, call["method"])(*call["arguments"], **call["options"])
        if inspect.isawaitable(answer):
            answer = await answer
        if isinstance(answer, dict):
            return answer
        if isinstance(answer, AsyncIterable):
            return {"items": [item async for item in answer]}
        if isinstance(answer, Iterable) and not isinstance(answer, list):
            return {"items": list(answer)}
        return {"value": answer}
    except Exception as error:  # noqa: BLE001 - The class of any error is a result to compare.
        return {
            "error": type(error).__name__,
            "status": getattr(error, "status", None),
            "type": getattr(error, "type", None),
        }


async def main(style: str) -> None:
    clients: dict[str, Likewise | AsyncLikewise] = {}
    async with AsyncExitStack() as stack:
        for line in sys.stdin:
            call = json.loads(line)
            name = call["client"]
            if name not in clients:
                if style == "async":
                    clients[name] = await stack.enter_async_context(AsyncLikewise(call["url"], timeout=call["timeout"]))
                else:
                    clients[name] = stack.enter_context(Likewise(call["url"], timeout=call["timeout"]))
            with warnings.catch_warnings(record=True) as caught:
                result = await result_of(clients[name], call)
            print(json.dumps(result | {"warnings": [warning.category.__name__ for warning in caught]}), flush=True)


if __name__ == "__main__":
    asyncio.run(main(sys.argv[1]))
