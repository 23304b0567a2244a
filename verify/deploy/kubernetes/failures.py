"""Scenarios in which memory runs out, or a node loses its data while DNS is down."""

import contextlib
import itertools
import json
import secrets
import time
from collections.abc import Iterator

from documents import block
from load import read, request, under_load
from namespace import TIMEOUT_SECONDS, Namespace
from operations import INSTALL

MEMORY_MIB = 128
# Long ids fill the memory with few requests.
ID_BYTES = 400
BATCH_LIKES = 1000
# Longer than the 10 s after which a failing readiness probe would take the full nodes out of the Service.
FULL_SECONDS = 15
# Without voters and `expect-nodes`, the pod of a lone node would be ready after about 20 s.
ALONE_SECONDS = 35


def fill(addresses: list[str]) -> list[str]:
    """Writes to the nodes in turn until all keep refusing. Returns the posts whose likes were all acknowledged."""
    posts: list[str] = []
    refusals = 0
    for address in itertools.cycle(addresses):
        post = secrets.token_hex(8)
        lines = [json.dumps({"post": post, "user": secrets.token_hex(ID_BYTES // 2)}) for _ in range(BATCH_LIKES)]
        status, body = request(address, "POST", "/v1/likes", "\n".join(lines), TIMEOUT_SECONDS)
        if status == 200:
            posts.append(post)
            refusals = 0
            assert len(posts) * BATCH_LIKES * ID_BYTES < MEMORY_MIB << 20, "the nodes accept more than their memory"
            continue
        assert status == 503 and "memory-full" in body, f"bulk write to {address}: {status} {body}"
        refusals += 1
        if refusals == FULL_SECONDS:
            break
        time.sleep(1)
    return posts


def memory(namespace: Namespace) -> None:
    def assert_no_crash() -> None:
        containers = [pod["status"]["containerStatuses"][0] for pod in namespace.pods()]
        assert [(each["restartCount"], each["ready"]) for each in containers] == [(0, True)] * 3, containers

    def has_all(address: str) -> bool:
        return all(read(address, f"/v1/posts/{post}")["likes"] == BATCH_LIKES for post in posts)

    size = f"memory={MEMORY_MIB}Mi"
    namespace.run(f"{INSTALL} --set resources.requests.{size},resources.limits.{size} --wait")
    with under_load(namespace, refusal="memory-full"):
        posts = fill(namespace.addresses())
        namespace.say(f"all nodes are full after {len(posts) * BATCH_LIKES} likes")
        assert len(posts) * BATCH_LIKES * ID_BYTES > (MEMORY_MIB << 20) / 10, "the nodes refuse too early"
        assert_no_crash()
        namespace.run("kubectl delete pod/likes-likewise-1")
        namespace.rolled_out()
        namespace.wait("all nodes have all bulk writes", lambda: all(map(has_all, namespace.addresses())))
    assert_no_crash()


@contextlib.contextmanager
def without_dns(namespace: Namespace) -> Iterator[None]:
    """Drops the queries of all pods, in the network namespace of the cluster. Outages may overlap."""
    table = f"inet outage-{namespace.name}"
    namespace.run(
        f"nft 'add table {table}; add chain {table} dns {{ type filter hook input priority 0; }};"
        f" add rule {table} dns meta l4proto {{ tcp, udp }} th dport 53 drop'"
    )
    try:
        yield
    finally:
        namespace.run(f"nft delete table {table}")


def replace_without_dns(namespace: Namespace, pod: str, commands: str) -> None:
    """The commands replace the pod by an empty one, which must stay out of the Service until DNS is back."""
    old = namespace.container(pod)["containerID"]

    def is_replaced() -> bool:
        container = namespace.container(pod)
        return bool(container.get("started")) and container["containerID"] != old

    with under_load(namespace):
        with without_dns(namespace):
            namespace.run(commands)
            namespace.wait("the empty node runs", is_replaced)
            end = time.monotonic() + ALONE_SECONDS
            while time.monotonic() < end:
                assert not namespace.container(pod)["ready"], "an empty node without peers is ready"
                time.sleep(2)
        namespace.rolled_out()


def lost_volume(namespace: Namespace) -> None:
    namespace.run(block("keygen deploy/kubernetes"))
    volume = namespace.get("pvc/data-likewise-1")["spec"]["volumeName"]
    replace_without_dns(namespace, "likewise-1", block("kubectl delete pvc/"))
    assert namespace.get("pvc/data-likewise-1")["spec"]["volumeName"] != volume, "the volume was not lost"


def lost_memory(namespace: Namespace) -> None:
    namespace.run(block("keygen deploy/kubernetes").replace("-k deploy/kubernetes/base", "-k deploy/kubernetes/memory"))
    replace_without_dns(namespace, "likewise-2", "kubectl rollout restart statefulset/likewise")
