"""A client that likes and reads through the Service, and checks that the cluster keeps its promises."""

import contextlib
import http.client
import itertools
import json
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from namespace import TOKEN, Namespace

# Between two rounds of a like and a read.
PAUSE_SECONDS = 0.1
# The documents ask clients to retry once. More attempts are needed while two voters are down.
ATTEMPTS = 2
ATTEMPTS_IN_CRASH = 300


def request(
    address: str, method: str, path: str, body: str | None = None, timeout: int = 20, token: str | None = TOKEN
) -> tuple[int, str]:
    """The status, or 0 without a response, and the body. Each request connects anew, so a Service picks any pod."""
    headers = {"Authorization": f"Bearer {token}"} if token else {}
    try:
        with contextlib.closing(http.client.HTTPConnection(address, timeout=timeout)) as connection:
            connection.request(method, path, body, headers)
            response = connection.getresponse()
            return response.status, response.read().decode()
    except (OSError, http.client.HTTPException) as error:
        return 0, repr(error)


def read(address: str, path: str) -> Any:
    status, body = request(address, "GET", path)
    assert status == 200, f"GET {address}{path}: {status} {body}"
    return json.loads(body)


def assert_protected(namespace: Namespace, token_file: str = "web.token") -> None:
    """Each node takes a like only with a token, and shows its metrics without one only at the monitoring port."""
    addresses = namespace.addresses()
    assert addresses, "there is nothing to check"
    for address in addresses:
        assert request(address, "PUT", "/v1/posts/hello/likes/ann", token=None)[0] == 401
        assert request(address, "GET", "/metrics", token=None)[0] == 401
        assert request(address.replace(":8080", ":8081"), "GET", "/metrics", token=None)[0] == 200
        namespace.run(f"likewise like hello ann --url http://{address} --token-file {token_file}")


def users(address: str, post: str) -> set[str]:
    path = f"/v1/posts/{post}/likes?limit=1000"
    page = read(address, path)
    found = set(page["users"])
    while page["next"]:
        page = read(address, f"{path}&cursor={page['next']}")
        found.update(page["users"])
    return found


def everywhere(namespace: Namespace, post: str, expected: set[str]) -> None:
    addresses = namespace.addresses()
    assert addresses and expected, "there is nothing to check"
    namespace.wait(
        f"{len(addresses)} nodes have the {len(expected)} acknowledged likes of {post!r}",
        lambda: all(expected <= users(address, post) for address in addresses),
    )


class Client:
    """Fails at a wrong count, and at a request that fails despite retries, except for likes that get `refusal`."""

    def __init__(self, service: str, refusal: str | None) -> None:
        self.service = service
        self.refusal = refusal
        self.attempts = ATTEMPTS
        self.stop = threading.Event()

    @contextlib.contextmanager
    def retrying(self) -> Iterator[None]:
        self.attempts = ATTEMPTS_IN_CRASH
        yield
        self.attempts = ATTEMPTS

    def send(self, method: str, path: str) -> tuple[int, str]:
        for _ in range(self.attempts):
            status, body = request(self.service, method, path)
            if status == 200:
                break
            time.sleep(PAUSE_SECONDS)
        return status, body

    def run(self) -> set[str]:
        """Returns the users whose likes were acknowledged."""
        acknowledged = set()
        for number in itertools.count():
            status, body = self.send("PUT", f"/v1/posts/load/likes/{number}")
            if status == 200:
                acknowledged.add(str(number))
            else:
                assert self.refusal and self.refusal in body, f"like {number}: {status} {body}"
            status, body = self.send("GET", "/v1/posts/known")
            assert status == 200 and json.loads(body)["likes"] == 1, f"read {number} of 1 like: {status} {body}"
            if self.stop.wait(PAUSE_SECONDS):
                break
        return acknowledged


@contextlib.contextmanager
def under_load(namespace: Namespace, *, refusal: str | None = None) -> Iterator[Client]:
    """Runs a client during the block, which must leave all nodes ready."""
    service = namespace.get("services -l app.kubernetes.io/component=api")["items"][0]["spec"]["clusterIP"]
    namespace.wait("the Service works", lambda: request(service, "PUT", "/v1/posts/known/likes/ann")[0] == 200)
    everywhere(namespace, "known", {"ann"})
    client = Client(service, refusal)
    with ThreadPoolExecutor() as pool:
        acknowledged = pool.submit(client.run)
        try:
            yield client
        finally:
            client.stop.set()
    everywhere(namespace, "load", acknowledged.result())
    assert "OOMKilled" not in json.dumps(namespace.pods()), "a pod was killed for memory"
