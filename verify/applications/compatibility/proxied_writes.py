"""A writer with a foreign `Origin` behind a proxy must get the same results from an open node as a direct writer."""

import json
from collections.abc import Iterator
from contextlib import AbstractContextManager, closing
from dataclasses import dataclass
from http.client import HTTPConnection
from typing import Any
from urllib.parse import urlsplit

import seeded_calls
from differences import Observation
from origin_proxy import proxy
from releases import TIMEOUT, Release
from results import OPENER, comparable, export

ORIGIN = {"Origin": "https://blog.example"}
STORIES = 10


@dataclass
class Request:
    method: str
    path: str
    media_type: str | None = None
    body: bytes = b""


def _like(user: str) -> bytes:
    return json.dumps({"post": "p", "user": user}).encode()


def _restore(release: Release) -> Request:
    """The request that restores a backup with one like."""
    with release.empty_node() as url:
        _send(url, Request("PUT", "/v1/posts/restored/likes/ann"), {})
        with OPENER.open(f"{url}/v1/backup", timeout=TIMEOUT) as response:
            return Request("POST", "/v1/restore", response.headers["Content-Type"], response.read())


def _requests(release: Release) -> list[Request]:
    """One request in each form that a browser sends only after a preflight."""
    return [
        Request("PUT", "/v1/posts/p/likes/ann"),
        Request("POST", "/like", "application/json", _like("bob")),
        Request("POST", "/v1/likes", "application/json; charset=utf-8", _like("carl")),
        Request("POST", "/v1/likes", "application/x-ndjson", _like("dora") + b"\n" + _like("emil")),
        Request("DELETE", "/v1/posts/p/likes/ann"),
        Request("DELETE", "/v1/users/bob"),
        _restore(release),
    ]


def _send(url: str, request: Request, headers: dict[str, str]) -> dict[str, Any]:
    if request.media_type:
        headers = headers | {"Content-Type": request.media_type}
    with closing(HTTPConnection(urlsplit(url).netloc, timeout=TIMEOUT)) as connection:
        connection.request(request.method, request.path, request.body, headers)
        response = connection.getresponse()
        content = response.read()
    is_json = response.headers.get_content_type().endswith("json")
    return {"status": response.status, "answer": comparable(json.loads(content)) if is_json else content.decode()}


def _observe(requests: list[Request], url: str, headers: dict[str, str]) -> Iterator[Observation]:
    for request in requests:
        result = _send(url, request, headers)
        result["stored"] = comparable(export(url))
        yield Observation("plain HTTP", f"  {request.method} {request.path} as {request.media_type}", {}, result)


def _proxy_with_origin(node_url: str) -> AbstractContextManager[str]:
    """The packages have no option for headers. So the proxy adds `Origin` here, as the `fetch` of SvelteKit does."""
    return proxy(node_url, ORIGIN)


def _check_proxy_is_unnoticed(release: Release) -> list[str]:
    """If the node recognized the proxy, or got no `Origin`, the comparison would prove nothing."""
    form = Request("POST", "/v1/likes", "text/plain", _like("ann"))
    with release.empty_node() as node_url, proxy(node_url) as url, _proxy_with_origin(node_url) as url_with_origin:
        statuses = [_send(url, form, ORIGIN)["status"], _send(url_with_origin, form, {})["status"]]
        stored = export(node_url)
    if statuses == [403, 403] and not stored:
        return []
    return [f"a POST of plain text from another origin must be refused, but got {statuses}, and has stored {stored}"]


def check(today: Release, seed: int) -> list[str]:
    requests = _requests(today)
    with today.empty_node() as url:
        direct = list(_observe(requests, url, {}))
    assert all(write.result["status"] < 300 for write in direct), f"the node refuses a direct write: {direct}"
    with today.empty_node() as node_url, proxy(node_url) as url:
        proxied = list(_observe(requests, url, ORIGIN))
    direct += seeded_calls.observe(today, seed, count=STORIES)
    proxied += seeded_calls.observe(today, seed, _proxy_with_origin, count=STORIES)

    problems: dict[str, str] = {}
    for expected, found in zip(direct, proxied, strict=True):
        if found.result != expected.result:
            lines = [found.case, found.given, f"  direct: {expected.result}", f"  behind the proxy: {found.result}"]
            problems.setdefault(found.case, "\n".join(lines))
    print(f"{len(proxied)} results")
    return _check_proxy_is_unnoticed(today) + list(problems.values())
