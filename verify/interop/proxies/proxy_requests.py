"""Sends each sort of request through the proxy of a scene, and checks the results."""

import http.client
import json
import subprocess
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Any

from proxy_scene import TIMEOUT, Scene, host_and_port, request

# Enough requests at a time for each node to get some.
REQUESTS = 6
# Far above the 4 s of the recipes, and below their 40 s for slow routes.
CLICK_TIMEOUT = 30
# The file is larger than the 1 MiB that nginx takes in one request.
IMPORTED_LIKES = 8_000


def answer(scene: Scene, path: str, method: str = "GET", body: str | None = None, timeout: float = TIMEOUT) -> Any:
    status, text = request(scene.proxy, path, method, body, timeout)
    assert status == 200, f"{method} {path}: {status} {text}"
    return json.loads(text)


def open_stream(scene: Scene, post: str) -> http.client.HTTPResponse:
    connection = scene.stack.enter_context(closing(http.client.HTTPConnection(*scene.proxy, timeout=TIMEOUT)))
    connection.request("GET", f"/v1/posts/{post}/events?changes=false")
    stream = connection.getresponse()
    assert stream.status == 200, f"a stream got the status {stream.status}"
    return stream


def wait_for_count(stream: http.client.HTTPResponse, likes: int) -> None:
    heartbeats = 0
    for line in stream:
        if f'"likes":{likes}'.encode() in line:
            return
        heartbeats += line.startswith(b":")
        assert heartbeats < 10, f"a stream does not bring the count {likes}"
    raise AssertionError("a stream has ended")


def read_feed(scene: Scene, post: str) -> None:
    feed = answer(scene, "/v1/query", "POST", json.dumps({"posts": [post]}), CLICK_TIMEOUT)
    assert feed["posts"][0]["post"] == post, f"the feed is {feed}"


def check_pages(scene: Scene, post: str) -> None:
    """Sends feeds, clicks and streams at once, so that each sort meets a sick node before the proxy has noticed it."""
    with ThreadPoolExecutor(3 * REQUESTS) as pool:
        calls = [pool.submit(read_feed, scene, post) for _ in range(REQUESTS)]
        for user in range(REQUESTS):
            calls.append(pool.submit(answer, scene, f"/v1/posts/{post}/likes/{user}", "PUT", timeout=CLICK_TIMEOUT))
        streams = [pool.submit(open_stream, scene, post) for _ in range(REQUESTS)]
        for call in calls:
            call.result()
        for stream in streams:
            wait_for_count(stream.result(), REQUESTS)


def poll_until_change(scene: Scene, cursor: str, post: str) -> None:
    deadline = time.monotonic() + 2 * TIMEOUT
    while time.monotonic() < deadline:
        page = answer(scene, f"/v1/changes?after={cursor}&wait=30s")
        if any(change.get("post") == post for change in page["changes"]):
            return
        cursor = page["next"]
    raise AssertionError("the change feed has missed a like")


def check_long_poll(scene: Scene, post: str) -> None:
    cursor = answer(scene, "/v1/changes?after=now")["next"]
    with ThreadPoolExecutor(1) as pool:
        poll = pool.submit(poll_until_change, scene, cursor, post)
        answer(scene, f"/v1/posts/{post}/likes/polled", "PUT")
        poll.result()


def command(scene: Scene, *arguments: str) -> str:
    words = [scene.binary, *arguments, "--url", f"http://{host_and_port(scene.proxy)}"]
    result = subprocess.run(words, capture_output=True, text=True, timeout=5 * TIMEOUT, check=False)
    assert result.returncode == 0, f"likewise {arguments}: {result.stderr}"
    return result.stdout


def check_transfers(scene: Scene, post: str) -> None:
    file = scene.folder / f"{post}.csv"
    file.write_text("post,user\n" + "".join(f"{post},{user:0100}\n" for user in range(IMPORTED_LIKES)))
    command(scene, "import", str(file))
    wait_for_count(open_stream(scene, post), IMPORTED_LIKES)
    backup = str(scene.folder / f"{post}.backup")
    command(scene, "backup", backup)
    command(scene, "restore", backup)


def check_all_requests(scene: Scene) -> None:
    for check in (check_pages, check_long_poll, check_transfers):
        check(scene, uuid.uuid4().hex)
