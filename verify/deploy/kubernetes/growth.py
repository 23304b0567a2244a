"""Scenarios in which a release gains and loses shards, while users toggle their likes."""

import contextlib
import itertools
import json
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from documents import ACCESS_VALUES, block
from load import read, request, under_load
from namespace import Namespace
from operations import INSTALL, PREVIOUS_CHART, UPGRADE, UPGRADE_WITH_ONLY_TOKENS

# Small pods that start soon. The 27 pods of these scenarios then fit on two cores. The scenarios need a round of their
# own: next to pods that request more CPU time, a voter can wait so long for its turn that a click times out.
SMALL = "--set minReadySeconds=2,resources.requests.cpu=50m,resources.requests.memory=32Mi"
# The default of the chart, for each shard.
REPLICAS = 3
# Enough posts for a few in each slot, each with likes that nobody changes.
POSTS = 2000
FANS = 10
# Each user toggles the likes of these posts in turn.
USERS = 3
TOGGLED_POSTS = 50
PAUSE_SECONDS = 0.03
NOT_CLOSED = "likewise shard close"
AS_ADMIN = "--token-file /dev/stdin < admin.token"


def toggle(service: str, user: str, stop: threading.Event) -> dict[str, int]:
    """Clicks without any retry. Returns the last acknowledged version of each like, by its path."""
    versions: dict[str, int] = {}
    for number in itertools.count():
        path = f"/v1/posts/toggled-{number % TOGGLED_POSTS}/likes/{user}"
        seen = versions.get(path, 0)
        status, body = request(service, "DELETE" if seen % 2 else "PUT", f"{path}?seen={seen}")
        assert status == 200 and json.loads(body)["version"] == seen + 1, f"{path} after {seen}: {status} {body}"
        versions[path] = seen + 1
        post = read(service, f"/v1/posts/fixed%2F{number * 7 % POSTS}")
        assert post["likes"] == FANS, post
        assert number % 10 or has_fixed_likes(service), "the total is wrong"
        if stop.wait(PAUSE_SECONDS):
            break
    return versions


def has_fixed_likes(address: str) -> bool:
    return bool(read(address, "/v1/total?prefix=fixed/")["likes"] == POSTS * FANS)


@contextlib.contextmanager
def while_toggling(namespace: Namespace) -> Iterator[None]:
    """Fails if a request fails during the block, or if a node lacks the last click of a user afterwards."""
    service = namespace.get("service/likes-likewise")["spec"]["clusterIP"]
    likes = itertools.product(range(POSTS), range(FANS))
    lines = "\n".join(json.dumps({"post": f"fixed/{post}", "user": str(fan)}) for post, fan in likes)
    namespace.wait("the Service takes likes", lambda: request(service, "POST", "/v1/likes", lines)[0] == 200)
    namespace.wait("all nodes count them", lambda: all(map(has_fixed_likes, namespace.addresses())))
    stop = threading.Event()
    with ThreadPoolExecutor() as pool:
        users = [pool.submit(toggle, service, f"user-{number}", stop) for number in range(USERS)]
        try:
            yield
        finally:
            stop.set()
    versions = {path: version for user in users for path, version in user.result().items()}
    addresses = namespace.addresses()
    namespace.wait(
        f"{len(addresses)} nodes have the last of {sum(versions.values())} clicks",
        lambda: all(read(address, path)["version"] == versions[path] for address in addresses for path in versions),
    )
    assert all(map(has_fixed_likes, addresses))
    assert not any(pod["status"]["containerStatuses"][0]["restartCount"] for pod in namespace.pods()), "a node crashed"


def wait_for_shards(namespace: Namespace, names: str) -> None:
    """Waits until these shards have all slots and all pods."""
    expected = dict.fromkeys(names.split(","), REPLICAS)

    def is_settled() -> bool:
        answer = read(namespace.addresses()[0], "/v1/cluster/shards")
        shards = {it["name"]: len(it["nodes"]) for it in answer["shards"] if it["slots"]}
        has_copies = all(it["copies"] >= 2 for it in answer["shards"] if it["slots"])
        return answer["settled"] and shards == expected and has_copies

    pods = REPLICAS * len(expected)
    namespace.wait(f"the shards are {names}", lambda: len(namespace.pods()) == pods and is_settled())


def pod_ids(namespace: Namespace) -> set[str]:
    return {pod["metadata"]["uid"] for pod in namespace.pods()}


def next_upgrade_has_job(namespace: Namespace) -> bool:
    """Whether an upgrade that changes no value would depend on the nodes."""
    return "kind: Job" in namespace.run(f"{UPGRADE} --dry-run=server")


def grow(namespace: Namespace) -> None:
    namespace.run(f"{INSTALL} {SMALL} --wait")
    namespace.refuses(f"{UPGRADE} --set 'shards={{a,b}}'", "--set 'shards={0,a,b}'")
    with while_toggling(namespace):
        pods = pod_ids(namespace)
        namespace.run(block("shard list"))
        wait_for_shards(namespace, "0,b")
        # This upgrade ends before its Job begins. The next one must still open the shard.
        namespace.refuses(f"{UPGRADE} --set 'shards={{0,b,c}}' --wait --timeout 2s", "UPGRADE FAILED")
        assert next_upgrade_has_job(namespace)
        namespace.run(f"{UPGRADE} --set 'shards={{0,b,c}}'")
        wait_for_shards(namespace, "0,b,c")
        assert not next_upgrade_has_job(namespace)
        namespace.refuses(f"{UPGRADE_WITH_ONLY_TOKENS} {SMALL}", "the list can't be empty")
        namespace.refuses(f"{UPGRADE} --set 'shards={{0,b}}'", NOT_CLOSED)
        namespace.run(block("shard close c"))
        wait_for_shards(namespace, "0,b")
        # The selector of the original StatefulSet also matches the pods of the other one.
        namespace.run(block("storage.size"))
        assert pods < pod_ids(namespace), "the first pods were replaced"
        for budget in namespace.get("poddisruptionbudgets")["items"]:
            assert budget["status"]["currentHealthy"] == budget["status"]["expectedPods"] == REPLICAS, budget
    # The volumes alone must tell that the release began without shards.
    namespace.run(f"helm uninstall likes --wait --cascade foreground; {INSTALL} {SMALL} --set 'shards={{0,b}}' --wait")
    wait_for_shards(namespace, "0,b")
    assert all(map(has_fixed_likes, namespace.addresses()))


def grow_shards(namespace: Namespace) -> None:
    """The release begins with the previous chart, and ends without one of its first shards."""
    namespace.run(f"helm install likes '{PREVIOUS_CHART}' {ACCESS_VALUES} {SMALL} --set 'shards={{a,b}}' --wait")
    with under_load(namespace):
        namespace.run(f"{UPGRADE} --wait; kubectl rollout status statefulset")
    assert all(read(address, "/v1/cluster")["copies"]["min"] == 2 for address in namespace.addresses())
    namespace.refuses(f"{UPGRADE} --set 'shards={{a,b,c}},firstShards={{a,b,c}}'", "began with [a,b]")
    with while_toggling(namespace):
        pods = pod_ids(namespace)
        namespace.run(f"{UPGRADE} --set 'shards={{a,b,c,d}}' --wait")
        wait_for_shards(namespace, "a,b,c,d")
        assert pods < pod_ids(namespace), "the first pods were replaced"
        namespace.refuses(f"{UPGRADE} --set 'shards={{b,c,d}}'", NOT_CLOSED)
        namespace.run(f"kubectl exec -i likes-likewise-b-0 -- /likewise shard close a --wait {AS_ADMIN}")
        namespace.run(f"{UPGRADE} --set 'shards={{b,c,d}}' --wait")
        wait_for_shards(namespace, "b,c,d")
    assert not next_upgrade_has_job(namespace)


def grow_offline(namespace: Namespace) -> None:
    """Without access to the cluster, the operator names the first shards, and opens a new one."""

    def apply(values: str) -> None:
        template = "helm template likes deploy/helm/likewise --skip-tests --set cluster.existingSecret=key"
        namespace.run(f"{template} {ACCESS_VALUES} {SMALL} --set '{values}' | kubectl apply -f -")
        namespace.rolled_out()

    namespace.run("likewise keygen cluster.key; kubectl create secret generic key --from-file=cluster.key")
    apply(f"replicas={REPLICAS}")
    with while_toggling(namespace):
        apply("shards={0,b},firstShards={0}")
        namespace.run(f"kubectl exec -i likes-likewise-0 -- /likewise shard open b --wait {AS_ADMIN}")
        wait_for_shards(namespace, "0,b")
