"""Checks that live counts pass a Caddy that compresses the site. `verify/interop/proxies/run` runs this file.

Caddy 2.6 compresses a stream whose first write has over 512 bytes, and then holds its events back.

    python3 verify/interop/proxies/proxy_compression.py BINARY
"""

import http.client
import sys
from contextlib import ExitStack, closing
from dataclasses import replace

from proxy_requests import answer, wait_for_count
from proxy_scene import RECIPES, TIMEOUT, Scene

# Whether the first write is large enough depends on timing, so the check opens several pages.
PAGES = 10
BUTTONS = 30


def ask_for_gzip(scene: Scene, path: str) -> http.client.HTTPResponse:
    connection = scene.stack.enter_context(closing(http.client.HTTPConnection(*scene.proxy, timeout=TIMEOUT)))
    connection.request("GET", path, headers={"Accept-Encoding": "gzip"})
    response = connection.getresponse()
    assert response.status == 200, f"{path} got the status {response.status}"
    return response


def check_live_counts(scene: Scene) -> None:
    posts = "&".join(f"post=product%2F{number}" for number in range(BUTTONS))
    history = ask_for_gzip(scene, "/v1/posts/product%2F0/history?step=1h&since=7d")
    assert history.headers["Content-Encoding"] == "gzip", "Caddy compresses nothing, so this check would prove nothing"
    streams = [ask_for_gzip(scene, f"/v1/events?changes=false&{posts}") for _ in range(PAGES)]
    answer(scene, "/v1/posts/product%2F0/likes/ann", "PUT")
    for stream in streams:
        assert stream.headers["Content-Encoding"] != "gzip", "Caddy compresses a stream"
        wait_for_count(stream, 1)


if __name__ == "__main__":
    recipe = RECIPES["caddy"]
    compressing = replace(recipe, settings=recipe.settings.replace("reverse_proxy", "encode zstd gzip\nreverse_proxy"))
    with ExitStack() as stack:
        check_live_counts(Scene(stack, sys.argv[1], compressing))
    print("recipe caddy: live counts pass `encode`")
