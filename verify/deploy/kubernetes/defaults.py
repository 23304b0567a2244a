"""Scenarios with the defaults: a new cluster passes `likewise check`, and one of 0.10.0 keeps its clients."""

import json

from access import INSTALL_PREVIOUS
from documents import ACCESS_VALUES, block
from guide_blocks import assert_shown, blocks_under
from load import assert_protected, read, under_load
from namespace import Namespace

# The script `run` gives this tag to the image of the previous release.
PREVIOUS_TAG = "0.10.0"
BACKUP_CLAIM = """
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: backups}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
"""


def wait_for_findings(namespace: Namespace, expected: set[str]) -> None:
    """Waits until `likewise check` has exactly these findings at every node."""

    def findings(address: str) -> set[str]:
        output = namespace.execute(
            f"likewise check --json --url http://{address} --token-file admin.token 2> /dev/null || [ $? = 1 ]"
        )
        return {finding["name"] for finding in json.loads(output)["findings"]}

    def are_expected() -> bool:
        found = [findings(address) for address in namespace.addresses()]
        namespace.say(f"findings: {found}")
        return found == [expected] * 3

    namespace.wait(f"the findings are {sorted(expected)}", are_expected)


def checked_helm(namespace: Namespace) -> None:
    namespace.run(block("/likewise\nhelm test"))
    namespace.rolled_out()
    assert_protected(namespace)
    wait_for_findings(namespace, {"no-backup"})
    # A separate pod makes this backup. This cluster has no S3, so the backup goes to a volume.
    (namespace.folder / "claim.yaml").write_text(BACKUP_CLAIM)
    (namespace.folder / "backup.yaml").write_text("backup: {target: /backup/likes, claim: backups}")
    namespace.run("kubectl apply -f claim.yaml")
    namespace.run(block("backup.yaml"))
    wait_for_findings(namespace, set())
    _, shown = blocks_under("operating/kubernetes.md", "Check the cluster")
    assert_shown(shown, namespace.run(block("/likewise check").replace("likewise-0", "likes-likewise-0")))

    namespace.run(block("helm uninstall"))

    def remaining() -> list[str]:
        return [each["metadata"]["name"] for each in namespace.get("all,pvc,secret,configmap")["items"]]

    # The claim for the backup is this scenario's own, and Kubernetes makes the ConfigMap.
    namespace.wait("Likewise is removed", lambda: set(remaining()) <= {"backups", "kube-root-ca.crt"})


def checked_kustomize(namespace: Namespace) -> None:
    namespace.run(block("keygen deploy/kubernetes"))
    assert_protected(namespace)
    wait_for_findings(namespace, {"no-backup"})
    namespace.run(block("/likewise backup"))
    wait_for_findings(namespace, set())
    namespace.say(namespace.run(block("/likewise check")))
    namespace.run(block("likewise restore"))

    namespace.run("kubectl delete secret/likewise-access pod/likewise-2")
    namespace.wait("a node without its tokens exits", lambda: namespace.container("likewise-2").get("restartCount"))
    assert "/etc/likewise/access/tokens" in namespace.run("kubectl logs likewise-2")


def adopt(namespace: Namespace, upgrade: str) -> None:
    """One command brings the new release, which keeps the two copies, while a client goes on."""

    def copies() -> list[int]:
        return [read(address, "/v1/cluster")["copies"]["min"] for address in namespace.addresses()]

    namespace.rolled_out()
    assert copies() == [2, 2, 2]
    with under_load(namespace):
        namespace.run(upgrade)
        namespace.rolled_out()
    assert copies() == [2, 2, 2]
    assert_protected(namespace)
    wait_for_findings(namespace, {"no-backup"})


def adopt_helm(namespace: Namespace) -> None:
    namespace.run(f"{INSTALL_PREVIOUS} {ACCESS_VALUES}")
    adopt(namespace, block("likewise --reset-then-reuse-values --wait\n"))


def adopt_kustomize(namespace: Namespace) -> None:
    secrets, upgrade = block("keygen deploy/kubernetes").split("cluster.key\n")
    namespace.run(f"{secrets}cluster.key")
    use_previous = f"sed 's/image: likewise:.*/image: likewise:{PREVIOUS_TAG}/'"
    namespace.run(f"kubectl kustomize deploy/kubernetes/base | {use_previous} | kubectl apply -f -")
    adopt(namespace, upgrade)
