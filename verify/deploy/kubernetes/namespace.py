"""A namespace of Kubernetes, with the shell of its operator."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

from documents import ROOT, block
from guide_blocks import blocks_under

# Longer than the five minutes of Helm, whose own error says more.
TIMEOUT_SECONDS = 360
STARTED = time.monotonic()
# The scenarios' own requests send this token, which each namespace accepts. Open nodes ignore it.
_MADE = subprocess.run(["likewise", "token", "admin"], capture_output=True, text=True, check=True)
TOKEN = _MADE.stdout.strip()
TOKEN_LINE = _MADE.stderr


class Namespace:
    """Commands run in a folder with a copy of deploy/ and the guide's tokens, and with this namespace as default."""

    def __init__(self, scenario: str) -> None:
        self.name = scenario.replace("_", "-")
        state = Path(os.environ["STATE"])
        self.folder = state / "scenarios" / self.name
        shutil.copytree(ROOT / "deploy", self.folder / "deploy", ignore=shutil.ignore_patterns("cluster.key"))
        shutil.copy(ROOT / "Makefile", self.folder)
        kubeconfig = shutil.copy(state / "kubeconfig", state / f"kubeconfig-{self.name}")
        self.environment = {**os.environ, "KUBECONFIG": str(kubeconfig)}
        self.execute(
            f"kubectl create namespace {self.name}\n"
            f"kubectl label namespace {self.name} pod-security.kubernetes.io/enforce=restricted\n"
            f"kubectl config set-context --current --namespace {self.name}"
        )
        (self.folder / "tokens").write_text(TOKEN_LINE)
        self.execute(block("likewise token admin"))
        self.execute(block("generic likes-tokens"))
        [values] = blocks_under("operating/kubernetes.md", "Start the nodes", "yaml")
        (self.folder / "access.yaml").write_text(values)

    def say(self, text: str) -> None:
        lines = [f"{time.monotonic() - STARTED:4.0f} s {self.name}: {line}\n" for line in text.splitlines()]
        print("".join(lines), end="")

    def execute(self, commands: str, *, fails: bool = False, typed: str = "") -> str:
        """Returns the output of the commands, and ends the processes that they leave in the background."""
        keyboard, terminal = os.openpty()
        os.write(keyboard, typed.encode())
        with open(keyboard), open(terminal), tempfile.TemporaryFile("w+", errors="replace") as file:
            shell = subprocess.Popen(
                ["bash", "-euo", "pipefail", "-c", commands],
                cwd=self.folder,
                env=self.environment,
                stdin=terminal,
                stdout=file,
                stderr=file,
                start_new_session=True,
            )
            with contextlib.suppress(subprocess.TimeoutExpired):
                shell.wait(TIMEOUT_SECONDS)
            with contextlib.suppress(ProcessLookupError):
                os.killpg(shell.pid, signal.SIGKILL)
            status = shell.wait()
            file.seek(0)
            output = file.read()
        assert (status != 0) == fails, f"exit status {status} of:\n{commands}\n{output}"
        return output

    def run(self, commands: str, *, typed: str = "") -> str:
        self.say(commands)
        return self.execute(commands, typed=typed)

    def refuses(self, command: str, *reasons: str) -> None:
        self.say(f"must fail: {command}")
        output = self.execute(command, fails=True)
        for reason in reasons:
            assert reason in output, f"failed without {reason!r}:\n{output}"

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        self.say(f"waiting until {what}")
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while not condition():
            assert time.monotonic() < deadline, f"gave up waiting until {what}"
            time.sleep(2)

    def get(self, objects: str) -> Any:
        return json.loads(self.execute(f"kubectl get {objects} -o json") or "{}")

    def pods(self) -> list[Any]:
        """The pods of nodes, sorted by name."""
        return list(self.get("pods -l app.kubernetes.io/name=likewise")["items"])

    def addresses(self) -> list[str]:
        """The HTTP address of each node."""
        return [f"{pod['status']['podIP']}:8080" for pod in self.pods()]

    def container(self, pod: str) -> Any:
        """The status of a node's container; empty until it exists."""
        return self.get(f"pod/{pod} --ignore-not-found").get("status", {}).get("containerStatuses", [{}])[0]

    def rolled_out(self) -> None:
        self.run("kubectl rollout status statefulset")

    def report(self) -> str:
        """The facts that explain a failure."""
        return self.execute(
            "kubectl get pods,pvc -o wide; kubectl events --types Warning | tail -n 15\n"
            "kubectl logs -l app.kubernetes.io/name --all-containers --prefix --tail 8 --ignore-errors || true"
        )

    def close(self) -> None:
        self.execute(f"kubectl delete namespace {self.name} --wait=false")
