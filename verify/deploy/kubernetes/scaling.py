"""Scenarios in which a release changes its number of pods, or its list of voters."""

import contextlib
import itertools
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from documents import ACCESS_VALUES, block
from growth import SMALL, pod_ids
from load import read, request, under_load, users
from namespace import Namespace
from operations import INSTALL, PREVIOUS_CHART, UPGRADE

# The number in the chart's README. So many small pods fit on two cores.
PODS_MAX = 10
CLIENTS = 3
PAUSE_SECONDS = 0.05
# Writes pause while a sole voter restarts, and while its successors copy from it.
RETRY_SECONDS = 180
# A user sends the first one, two or three of these clicks, in quick succession.
CLICKS = ["PUT", "DELETE", "PUT"]

# The users who like each post.
Model = dict[str, set[str]]


def click(service: str, method: str, path: str) -> int:
    """Repeats a click until it is acknowledged. Returns the number of retries."""
    deadline = time.monotonic() + RETRY_SECONDS
    retries = 0
    while True:
        status, body = request(service, method, path)
        if status == 200:
            return retries
        assert status in (0, 503) and time.monotonic() < deadline, f"{method} {path}: {status} {body}"
        retries += 1
        time.sleep(PAUSE_SECONDS)


def click_until(stop: threading.Event, service: str, post: str, likers: set[str]) -> int:
    """Keeps the expected users of a post in `likers`. Returns the number of retries.

    No user comes back, so a later click can't hide a lost one. The clicks name no version, and each goes to any pod.
    """
    retries = 0
    for user in itertools.count():
        methods = CLICKS[: 1 + user % len(CLICKS)]
        for method in methods:
            retries += click(service, method, f"/v1/posts/{post}/likes/{user}")
        if methods[-1] == "PUT":
            likers.add(str(user))
        if stop.wait(PAUSE_SECONDS):
            break
    return retries


@contextlib.contextmanager
def while_clicking(namespace: Namespace, model: Model, phase: str) -> Iterator[None]:
    """Runs clients during the block. Afterwards, each node must equal the model, also for the earlier phases."""
    service = namespace.get("service/likes-likewise")["spec"]["clusterIP"]
    posts: Model = {f"{phase}-{number}": set() for number in range(CLIENTS)}
    model.update(posts)
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        clients = [pool.submit(click_until, stop, service, post, likers) for post, likers in posts.items()]
        try:
            namespace.wait("the clients click", lambda: all(posts.values()) or any(each.done() for each in clients))
            yield
        finally:
            stop.set()
    retries = sum(client.result() for client in clients)
    addresses = namespace.addresses()
    likes = sum(map(len, model.values()))

    def equals_model() -> bool:
        differing = [(node, post) for node in addresses for post in model if users(node, post) != model[post]]
        if differing:
            namespace.say(f"these nodes and posts differ from the model: {differing}")
        return not differing

    namespace.wait(f"{len(addresses)} nodes have exactly the {likes} likes, after {retries} retries", equals_model)


def wait_for_nodes(namespace: Namespace, pods: int, voters: int) -> None:
    """Waits until this many pods take writes, and each knows exactly these pods and this many voters."""

    def is_settled(address: str) -> bool:
        if request(address, "GET", "/readyz")[0] != 200:
            return False
        cluster = read(address, "/v1/cluster")
        names = {member["name"] for member in cluster["members"]}
        return len(names) == pods and len(cluster["voters"]) == voters

    def are_settled() -> bool:
        addresses = [pod["status"].get("podIP") for pod in namespace.pods()]
        return len(addresses) == pods and all(address and is_settled(f"{address}:8080") for address in addresses)

    namespace.wait(f"there are {pods} nodes with {voters} voters", are_settled)


def kill(namespace: Namespace, pod: str) -> None:
    """Kills a pod before it can hand over its last changes, and waits for its successor."""
    old = namespace.container(pod)["containerID"]
    namespace.run(f"kubectl delete pod {pod} --force --grace-period=0")

    def is_back() -> bool:
        container = namespace.container(pod)
        return bool(container.get("ready")) and container["containerID"] != old

    namespace.wait(f"{pod} is back", is_back)


def scale(namespace: Namespace) -> None:
    """A release grows from one pod to three and to ten, loses a voter for a moment, and returns to three."""
    model: Model = {}
    namespace.run(f"{INSTALL} {SMALL} --set replicas=1 --wait")
    with while_clicking(namespace, model, "three"):
        note = namespace.run(block("kubectl delete pod likes-likewise-0"))
        assert f"--namespace {namespace.name} delete pod likes-likewise-0" in note, note
        wait_for_nodes(namespace, 3, voters=3)

    voters = pod_ids(namespace)
    with while_clicking(namespace, model, "ten"):
        namespace.run(block(f"--set replicas={PODS_MAX}"))
        wait_for_nodes(namespace, PODS_MAX, voters=3)
    assert voters < pod_ids(namespace), "the voters were replaced"
    namespace.wait(
        "a drain may evict exactly one pod",
        lambda: namespace.get("poddisruptionbudget/likes-likewise")["status"]["disruptionsAllowed"] == 1,
    )

    with while_clicking(namespace, model, "killed"):
        kill(namespace, "likes-likewise-1")
        wait_for_nodes(namespace, PODS_MAX, voters=3)

    pods = pod_ids(namespace)
    with while_clicking(namespace, model, "back"):
        namespace.refuses(f"{UPGRADE} --set replicas=2", "removes a majority of the voters")
        namespace.run(block("/likewise forget"))
        wait_for_nodes(namespace, 3, voters=3)
    assert pod_ids(namespace) < pods, "the voters were replaced"


def five_voters(namespace: Namespace) -> None:
    """A release of the previous chart has five voters. The operator keeps them in the update, and then goes to three."""

    def first(count: int) -> str:
        names = ",".join(f"likes-likewise-{number}" for number in range(count))
        return f"--set 'voters={{{names}}}'"

    values = f"{ACCESS_VALUES} {SMALL} --set replicas=5 {first(5)}"
    namespace.run(f"helm install likes '{PREVIOUS_CHART}' {values} --wait")
    namespace.refuses(f"{UPGRADE} --set voters=auto", first(5))
    with under_load(namespace):
        namespace.run(f"{UPGRADE} --wait")
        namespace.rolled_out()
    wait_for_nodes(namespace, 5, voters=5)
    with while_clicking(namespace, {}, "three"):
        namespace.run(f"{UPGRADE} {first(3)} --wait")
        namespace.rolled_out()
        wait_for_nodes(namespace, 5, voters=3)
    pods = pod_ids(namespace)
    namespace.run(f"{UPGRADE} --set voters=auto --wait")
    assert pods == pod_ids(namespace), "the pods were replaced"
