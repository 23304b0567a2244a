"""Scenarios in which the nodes keep their own backups, and all three volumes are deleted at once.

This cluster has no S3, so the backups go to a fourth volume.
"""

import json
import time

from defaults import BACKUP_CLAIM, wait_for_findings
from documents import block
from load import request, users
from namespace import Namespace
from operations import UPGRADE_WITH_ONLY_TOKENS

POST = "saved"
LIKERS = {"ann", "cy"}


def prepare(namespace: Namespace) -> None:
    (namespace.folder / "s3.env").write_text("AWS_ACCESS_KEY_ID=dummy\nAWS_SECRET_ACCESS_KEY=dummy\n")
    namespace.run(block("--from-env-file=s3.env"))
    (namespace.folder / "claim.yaml").write_text(BACKUP_CLAIM)
    namespace.run("kubectl apply -f claim.yaml")


def click(namespace: Namespace, node: int, method: str, user: str) -> None:
    status, body = request(namespace.addresses()[node], method, f"/v1/posts/{POST}/likes/{user}")
    assert status == 200, f"{method} {user}: {status} {body}"


def click_around_upgrade(namespace: Namespace, upgrade: str) -> None:
    """Two likes are older than the backup. One of them is removed afterwards, and one like is added."""
    namespace.rolled_out()
    click(namespace, 0, "PUT", "ann")
    click(namespace, 1, "PUT", "bob")
    namespace.run(upgrade)
    namespace.rolled_out()
    wait_for_findings(namespace, set())
    click(namespace, 2, "DELETE", "bob")
    click(namespace, 0, "PUT", "cy")


def last_restore_point(address: str) -> float:
    lines = request(address, "GET", "/metrics")[1].splitlines()
    [line] = [line for line in lines if line.startswith("likewise_backup_last_success_timestamp_seconds")]
    return float(line.split()[-1])


def lose_all_volumes(namespace: Namespace, delete_pods: str) -> None:
    """Without any further command, the new pods must have the likes from the moment that they are ready."""
    pods = [pod["metadata"]["name"] for pod in namespace.pods()]
    claims = " ".join(f"pvc/data-{pod}" for pod in pods)

    def volumes() -> set[str]:
        return {claim["spec"]["volumeName"] for claim in namespace.get(claims)["items"]}

    old_volumes = volumes()
    namespace.run(f"kubectl delete {claims} --wait=false\n{delete_pods} {' '.join(pods)}")
    namespace.wait("all new pods are ready", lambda: all(namespace.container(pod).get("ready") for pod in pods))
    assert volumes().isdisjoint(old_volumes), "a volume was not lost"
    assert [users(address, POST) for address in namespace.addresses()] == [LIKERS] * 3
    for pod in pods:
        assert namespace.container(pod)["restartCount"] == 0, f"{pod} was restarted"
        assert "restored the backup" in namespace.execute(f"kubectl logs {pod}"), f"{pod} did not restore"

    first = namespace.addresses()[0]
    path = f"/v1/posts/{POST}/likes/bob?consistency=quorum"
    namespace.wait("the new voters confirm a like", lambda: request(first, "PUT", path)[0] == 200)
    assert users(first, POST) == LIKERS | {"bob"}
    wait_for_findings(namespace, set())


def restored_helm(namespace: Namespace) -> None:
    """The pods stop cleanly, and so store their last clicks."""
    namespace.run(block("/likewise\nhelm test"))
    prepare(namespace)
    values = "backup: {byNodes: true, target: /backup/likes, claim: backups, secret: likes-s3}"
    (namespace.folder / "backup.yaml").write_text(values)
    click_around_upgrade(namespace, block("backup.yaml"))
    assert not namespace.get("deployments")["items"], "a separate pod makes a backup too"
    lose_all_volumes(namespace, "kubectl delete pods")

    forgetful = f"{UPGRADE_WITH_ONLY_TOKENS} --dry-run=server"
    assert "no longer write their backup to /backup/likes" in namespace.run(forgetful)


def mount_backup_claim(namespace: Namespace) -> None:
    """Points the component for backups at the claim, in which Kubernetes creates a folder for each pod."""
    component = namespace.folder / "deploy/kubernetes/backup-settings"
    (component / "settings.env").write_text("BACKUP_PREFIX=/backup\n")
    pods = [f"likewise-{number}" for number in range(3)]
    mounts = [{"name": "backup", "mountPath": f"/backup/{pod}", "subPath": pod} for pod in pods]
    pod = {
        "containers": [{"name": "likewise", "volumeMounts": mounts}],
        "volumes": [{"name": "backup", "persistentVolumeClaim": {"claimName": "backups"}}],
    }
    patch = {
        "apiVersion": "apps/v1",
        "kind": "StatefulSet",
        "metadata": {"name": "likewise"},
        "spec": {"template": {"spec": pod}},
    }
    with (component / "kustomization.yaml").open("a") as file:
        file.write(f"  - patch: '{json.dumps(patch)}'\n")


def restored_kustomize(namespace: Namespace) -> None:
    """The pods are killed, so the new ones must wait for the locks of the old ones."""
    namespace.run(block("keygen deploy/kubernetes"))
    prepare(namespace)
    mount_backup_claim(namespace)
    click_around_upgrade(namespace, block("components:"))
    clicked = time.time()
    addresses = namespace.addresses()
    namespace.wait("a backup has the clicks", lambda: all(last_restore_point(each) > clicked for each in addresses))
    lose_all_volumes(namespace, "kubectl delete pods --force --grace-period=0")
