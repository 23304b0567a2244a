"""`npm_packages.py FOLDER [TEST...]` uses the packed npm packages as an application does. `run` prepares FOLDER."""

import contextlib
import hashlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tarfile
import tempfile
import threading
import time
import unittest
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import cache, partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import ClassVar
from urllib.parse import urlsplit

WORK = Path(sys.argv[1])
MANUAL = Path(__file__).resolve().parents[3] / "docs/operating/installing.md"
BINARY = Path(os.environ["LIKEWISE_BINARY"])
(PLATFORM_FILE,) = (WORK / "packages").glob("likewise-server-linux-*.tgz")
VERSION = PLATFORM_FILE.stem.rpartition("-")[2]
PLATFORM_PACKAGE = PLATFORM_FILE.stem.rpartition("-")[0]
WRAPPER = "node_modules/.bin/likewise"
SECONDS_MAX = 60
SERVE = "serve --in-memory --http 127.0.0.1:0"
# For each package manager, the program that runs an installed command.
RUNNERS = {"npm": "npx", "pnpm-10": "pnpm", "pnpm-12": "pnpm", "yarn-1": "yarn", "yarn-4": "yarn"}
# The scripts of each project. Those with `read` end when the test closes their input.
SCRIPTS = {
    "start": f"likewise {SERVE}",
    "compound": f"likewise --version && NO_COLOR=1 likewise {SERVE} 2>&1",
    "ampersand": f"likewise {SERVE} & read line",
    "nohup": f"nohup likewise {SERVE} & read line",
    "only-nohup": f"nohup likewise {SERVE}",
    "file": "likewise --version && sh background.sh",
    "sourced": "likewise --version && . ./background.sh",
    "supervisor": "likewise --version && node supervisor.cjs",
}
FILES = {
    "package.json": json.dumps({"name": "application", "private": True, "scripts": SCRIPTS}),
    "background.sh": SCRIPTS["ampersand"],
    "supervisor.cjs": f"""
        require("node:child_process").spawn("likewise", {json.dumps(SERVE.split())}, {{ stdio: "inherit" }}).unref();
        process.stdin.resume();
    """,
}
# The wrapper looks for its parent five times in this time.
PARENT_SECONDS = 1

LIKE_IN_A_TEST = """
temporaryNode().then(async (node) => {
  console.log((await node.like("hello", "ann")).likes);
  await node.stop();
});
"""
IMPORT_TESTING = ["--input-type=module", "-e", 'import { temporaryNode } from "likewise/testing";' + LIKE_IN_A_TEST]
# The path names the copy for CommonJS, which Jest loads.
REQUIRE_TESTING = [
    "-e",
    'const { temporaryNode } = require("./node_modules/likewise/dist/commonjs/testing.js");' + LIKE_IN_A_TEST,
]


class EmptyRegistry(BaseHTTPRequestHandler):
    """Has no packages, and records which ones an installer has asked for."""

    requests: ClassVar[list[str]] = []

    def do_GET(self) -> None:
        self.requests.append(self.path)
        self.send_error(404)

    def log_message(self, *_: object) -> None:
        pass


class PublishedRegistry(EmptyRegistry):
    """Has the two packages of the server, in the form in which a release publishes them."""

    def do_GET(self) -> None:
        for file in [PLATFORM_FILE, *(WORK / "published").iterdir()]:
            if self.path == f"/{file.name}":
                return self.send_body(file.read_bytes())
            if f"{self.path}-{VERSION}.tgz" == f"/{file.name}":
                return self.send_body(json.dumps(self.describe(file)).encode())
        return self.send_error(404)

    def describe(self, file: Path) -> dict[str, object]:
        with tarfile.open(file) as archive:
            source = archive.extractfile("package/package.json")
            assert source
            manifest = json.load(source)
        url = f"http://{self.headers['Host']}/{file.name}"
        manifest["dist"] = {"tarball": url, "shasum": hashlib.sha1(file.read_bytes()).hexdigest()}
        return {"name": manifest["name"], "dist-tags": {"latest": VERSION}, "versions": {VERSION: manifest}}

    def send_body(self, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


EMPTY_REGISTRY = ThreadingHTTPServer(("127.0.0.1", 0), EmptyRegistry)
PUBLISHED_REGISTRY = ThreadingHTTPServer(("127.0.0.1", 0), PublishedRegistry)


def environment_for(manager: str, registry: ThreadingHTTPServer) -> dict[str, str]:
    url = f"http://127.0.0.1:{registry.server_port}"
    settings = {
        "npm": {"npm_config_audit": "false"},
        "pnpm-10": {},
        "pnpm-12": {"pnpm_config_registry": url, "pnpm_config_update_notifier": "false"},
        "yarn-1": {"YARN_REGISTRY": url, "YARN_DISABLE_SELF_UPDATE_CHECK": "true"},
        "yarn-4": {
            "YARN_NPM_REGISTRY_SERVER": url,
            "YARN_UNSAFE_HTTP_WHITELIST": "127.0.0.1",
            "YARN_ENABLE_TELEMETRY": "false",
        },
    }
    return {
        "PATH": f"{WORK}/bin:{WORK}/managers/{manager}",
        "HOME": str(WORK / "home"),
        "npm_config_registry": url,
        "npm_config_update_notifier": "false",
        **settings[manager],
    }


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + SECONDS_MAX
    while not condition():
        assert time.monotonic() < deadline, f"waited {SECONDS_MAX} s in vain until {what}"
        time.sleep(0.02)


@dataclass
class Node:
    # The process that the user has started: a package manager or the wrapper.
    process: subprocess.Popen[bytes]
    log: Path

    def wait_for_log(self, pattern: str) -> str:
        wait_until(lambda: re.search(pattern, self.log.read_text()) or not self.running_processes(), pattern)
        found = re.search(pattern, self.log.read_text())
        assert found, f"the log lacks {pattern}: {self.log.read_text()}"
        return found[0]

    def url(self) -> str:
        return self.wait_for_log(r"http://127\.0\.0\.1:\d+(?=\D)")

    def running_processes(self) -> dict[int, str]:
        """Returns the name for each process id in the node's session."""
        names = {}
        for file in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):
                start, _, rest = file.read_text().rpartition(") ")
                state, _, _, session = rest.split()[:4]
                if int(session) == self.process.pid and state != "Z":
                    names[int(file.parent.name)] = start.partition("(")[2]
        return names

    def wait_for_end(self) -> int:
        wait_until(lambda: not self.running_processes(), "all processes have ended")
        return self.process.wait()


class Project:
    """An empty folder, in which a shell command installs the packed files."""

    def __init__(self, install: str, manager: str = "npm", registry: ThreadingHTTPServer = EMPTY_REGISTRY) -> None:
        self.environment = environment_for(manager, registry)
        self.folder = Path(tempfile.mkdtemp(dir=WORK))
        shutil.copytree(WORK / "packages", self.folder / "vendor", copy_function=os.link)
        for name, text in FILES.items():
            (self.folder / name).write_text(text)
        self.output("sh", "-ec", install.replace("VERSION", VERSION))

    def run(self, *words: str, stdin: str = "", **variables: str) -> subprocess.CompletedProcess[str]:
        environment = self.environment | variables
        result = subprocess.run(
            words,
            cwd=self.folder,
            env=environment,
            input=stdin,
            capture_output=True,
            text=True,
            timeout=SECONDS_MAX,
            check=False,
        )
        # A stranger may own our names in the real registry.
        lookups = [path for path in EmptyRegistry.requests if "likewise" in path]
        assert not lookups, f"{words} has asked the registry for {lookups}"
        return result

    def output(self, *words: str, stdin: str = "", **variables: str) -> str:
        result = self.run(*words, stdin=stdin, **variables)
        assert result.returncode == 0, result
        return result.stdout

    def serve(self, *command: str) -> contextlib.AbstractContextManager[Node]:
        return self.start(*command, *SERVE.split())

    @contextlib.contextmanager
    def start(self, *words: str) -> Iterator[Node]:
        with tempfile.NamedTemporaryFile(dir=WORK) as log:
            process = subprocess.Popen(
                words,
                cwd=self.folder,
                env=self.environment,
                stdin=subprocess.PIPE,
                stdout=log,
                stderr=log,
                start_new_session=True,
            )
            node = Node(process, Path(log.name))
            try:
                node.url()
                yield node
            finally:
                for process_id in node.running_processes():
                    with contextlib.suppress(ProcessLookupError):
                        os.kill(process_id, signal.SIGKILL)
                process.communicate()


def commands_of_manual(start: str) -> str:
    """Returns the lines of the manual that begin with this text."""
    lines = [line for line in MANUAL.read_text().splitlines() if line.startswith(start)]
    assert lines, f"{MANUAL} has no command {start}"
    return "\n".join(lines)


def program_of(manager: str) -> str:
    return manager.partition("-")[0]


@cache
def project_of_manual(manager: str) -> Project:
    """Tests share this project, so they must not change it."""
    install = "npm install " if manager == "npm" else f"{program_of(manager)} add "
    return Project(commands_of_manual(install), manager)


class Installing(unittest.TestCase):
    def check_likes(self, project: Project, manager: str) -> None:
        command = [RUNNERS[manager], "likewise"]
        with project.serve(*command) as node:
            project.output(*command, "import", "-", "--url", node.url(), stdin='{"post":"hello","user":"ann"}\n')
            exported = project.output(*command, "export", "-", "--url", node.url())
            self.assertIn('"user":"ann"', exported)
        if manager == "yarn-4":
            # Yarn 4 makes no folder node_modules.
            self.assertEqual(project.output("yarn", "node", *IMPORT_TESTING), "1\n")
        else:
            self.assertEqual(project.output("node", *IMPORT_TESTING), "1\n")
            self.assertEqual(project.output("node", *REQUIRE_TESTING), "1\n")

    def test_the_commands_of_the_manual(self) -> None:
        for manager in RUNNERS:
            with self.subTest(manager):
                self.check_likes(project_of_manual(manager), manager)

    def test_npm_ci(self) -> None:
        project = Project("npm install ./vendor/likewise-server-VERSION.tgz\nnpm ci")
        self.assertIn(VERSION, project.output(WRAPPER, "--version"))

    def test_all_three_files(self) -> None:
        self.check_likes(Project("pnpm add ./vendor/likewise-*.tgz", "pnpm-10"), "pnpm-10")

    def test_the_published_packages(self) -> None:
        self.check_likes(
            Project("npm install ./vendor/likewise-VERSION.tgz likewise-server", "npm", PUBLISHED_REGISTRY), "npm"
        )

    def test_the_packages_have_licenses_and_no_install_scripts(self) -> None:
        for file in (WORK / "packages").glob("likewise-server-*.tgz"):
            with tarfile.open(file) as archive:
                manifest = archive.extractfile("package/package.json")
                assert manifest
                self.assertNotIn("scripts", json.load(manifest))
                self.assertIn("package/LICENSE-MIT", archive.getnames())
        with tarfile.open(PLATFORM_FILE) as archive:
            self.assertIn("package/THIRD-PARTY-LICENSES", archive.getnames())
        with tarfile.open(WORK / f"packages/likewise-server-{VERSION}.tgz") as archive:
            self.assertIn(f"package/{PLATFORM_PACKAGE}/THIRD-PARTY-LICENSES", archive.getnames())


class Signals(unittest.TestCase):
    project: Project

    @classmethod
    def setUpClass(cls) -> None:
        cls.project = project_of_manual("npm")

    def check_clean_stop(self, node: Node, stop: Callable[[], None]) -> int:
        """A node that gets one signal finishes an open request. A node that gets two signals does not."""
        body = b'{"post":"hello","user":"ann"}\n'
        head = (
            f"POST /v1/likes HTTP/1.1\r\nHost: 127.0.0.1\r\nExpect: 100-continue\r\nContent-Length: {len(body)}\r\n\r\n"
        )
        with socket.create_connection(("127.0.0.1", urlsplit(node.url()).port or 0), SECONDS_MAX) as connection:
            connection.sendall(head.encode())
            self.assertIn(b"100 Continue", connection.recv(1000))
            stop()
            node.wait_for_log("finishing open requests")
            # A repeated signal would close the connection in this time.
            connection.settimeout(0.5)
            self.assertRaises(TimeoutError, connection.recv, 1000)
            connection.settimeout(SECONDS_MAX)
            connection.sendall(body)
            self.assertIn(b"200 OK", connection.recv(1000))
        return node.wait_for_end()

    def test_a_signal_to_the_wrapper_stops_the_node_cleanly(self) -> None:
        for number in [signal.SIGINT, signal.SIGTERM]:
            with self.subTest(number), self.project.serve(WRAPPER) as node:
                self.assertEqual(self.check_clean_stop(node, partial(node.process.send_signal, number)), 0)

    def test_ctrl_c_reaches_the_node_only_once(self) -> None:
        # Unlike the shell of Debian, bash replaces itself by the wrapper. npx then repeats the signal to the wrapper.
        with_bash = ["npx", f"--script-shell={shutil.which('bash')}", "likewise"]
        for command in [[WRAPPER], ["npx", "likewise"], with_bash]:
            with self.subTest(command), self.project.serve(*command) as node:
                self.check_clean_stop(node, lambda: os.killpg(node.process.pid, signal.SIGINT))

    def test_the_node_stops_cleanly_under_each_package_manager(self) -> None:
        stops = {
            "Ctrl-C": (os.killpg, signal.SIGINT),
            "SIGTERM to the package manager": (os.kill, signal.SIGTERM),
            "SIGTERM to all processes": (os.killpg, signal.SIGTERM),
        }
        for manager, runner in RUNNERS.items():
            for command in [f"{runner} likewise {SERVE}", f"{program_of(manager)} start"]:
                for name, (send, number) in stops.items():
                    with (
                        self.subTest(manager=manager, command=command, stop=name),
                        project_of_manual(manager).start(*command.split()) as node,
                    ):
                        self.check_clean_stop(node, partial(send, node.process.pid, number))

    def test_sigterm_stops_a_script_with_several_commands(self) -> None:
        with self.project.start("npm", "run", "compound") as node:
            self.check_clean_stop(node, node.process.terminate)

    def check_keeps_running(self, node: Node) -> None:
        """Waits for the end of the package manager. The node must then neither stop nor begin to stop."""
        node.process.communicate(timeout=SECONDS_MAX)
        with socket.create_connection(("127.0.0.1", urlsplit(node.url()).port or 0), PARENT_SECONDS) as connection:
            self.assertRaises(TimeoutError, connection.recv, 1000)
        self.assertIn("likewise", node.running_processes().values())
        self.assertNotIn("finishing open requests", node.log.read_text())

    def test_a_node_in_the_background_outlives_its_script(self) -> None:
        for script in ["ampersand", "nohup", "file", "sourced", "supervisor"]:
            with self.subTest(script), self.project.start("npm", "run", script) as node:
                self.check_keeps_running(node)

    def test_nohup_in_a_script_outlasts_sigterm_to_npm(self) -> None:
        with self.project.start("npm", "run", "only-nohup") as node:
            node.process.terminate()
            self.check_keeps_running(node)

    def test_a_node_under_nohup_outlives_its_terminal(self) -> None:
        with self.project.start("nohup", "npm", "start") as node:
            os.killpg(node.process.pid, signal.SIGHUP)
            self.check_keeps_running(node)

    def test_sighup_reloads_and_does_not_stop(self) -> None:
        with self.project.serve(WRAPPER) as node:
            node.process.send_signal(signal.SIGHUP)
            node.wait_for_log("received SIGHUP")
            self.assertEqual(self.check_clean_stop(node, node.process.terminate), 0)

    def test_a_killed_wrapper_leaves_no_node(self) -> None:
        with self.project.serve(WRAPPER) as node:
            node.process.kill()
            node.wait_for_end()

    def test_the_wrapper_ends_as_the_binary_ends(self) -> None:
        result = self.project.run("npx", "likewise", "serve", "--wrong")
        self.assertEqual(result.returncode, 2)
        self.assertIn("--wrong", result.stderr)
        with self.project.serve(WRAPPER) as node:
            (binary,) = [process_id for process_id, name in node.running_processes().items() if name == "likewise"]
            os.kill(binary, signal.SIGKILL)
            self.assertEqual(node.wait_for_end(), -signal.SIGKILL)


class WithoutBinary(unittest.TestCase):
    def check_remedy(self, project: Project, problem: str, **variables: str) -> None:
        for command in [[WRAPPER, "--version"], ["node", *IMPORT_TESTING]]:
            result = project.run(*command, **variables)
            self.assertEqual(result.returncode, 1)
            self.assertIn(problem, result.stderr)
            self.assertIn("cargo install", result.stderr)

        # After `cargo install`, the binary is on PATH, but behind the wrapper.
        cargo = Path(tempfile.mkdtemp(dir=WORK))
        (cargo / "likewise").symlink_to(BINARY)
        variables["PATH"] = f"{project.folder}/node_modules/.bin:{project.environment['PATH']}:{cargo}"
        self.assertIn(VERSION, project.output("likewise", "--version", **variables))
        self.assertEqual(project.output("node", *IMPORT_TESTING, **variables), "1\n")

    def test_omitted_optional_dependencies(self) -> None:
        install = "npm install --omit=optional ./vendor/likewise-VERSION.tgz likewise-server"
        project = Project(install, registry=PUBLISHED_REGISTRY)
        self.check_remedy(project, f"{PLATFORM_PACKAGE}, which is not installed")
        remedy = re.search(r"run: (npm .*)", project.run(WRAPPER).stderr)
        assert remedy
        project.output(*remedy[1].split())
        self.assertIn(VERSION, project.output(WRAPPER, "--version"))

    def test_unsupported_systems(self) -> None:
        project = Project(commands_of_manual("npm install "))
        disguises = {
            "no binary for darwin-": 'Object.defineProperty(process, "platform", { value: "darwin" });',
            "no binary for linux-riscv64": 'Object.defineProperty(process, "arch", { value: "riscv64" });',
            "musl": "process.report.getReport = () => ({ header: {} });",
            "this system has 2.9": 'process.report.getReport = () => ({ header: { glibcVersionRuntime: "2.9" } });',
        }
        for problem, disguise in disguises.items():
            with self.subTest(problem):
                (project.folder / "disguise.cjs").write_text(disguise)
                self.check_remedy(project, problem, NODE_OPTIONS="--require ./disguise.cjs")


if __name__ == "__main__":
    # A script's background job ignores Ctrl-C, and the programs that these tests start would inherit that.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    for server in [EMPTY_REGISTRY, PUBLISHED_REGISTRY]:
        threading.Thread(target=server.serve_forever, daemon=True).start()
    unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
