"""Takes a copy of examples/django through docs/building/application.md and its own README, while users keep clicking.

`run` starts this in a virtual environment that has the two wheels and Django. The commands come from those two pages.
"""

import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap
import threading
import time
from collections.abc import Callable, Iterator
from contextlib import ExitStack, closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path

from guide_blocks import blocks_in

ROOT = Path(__file__).resolve().parents[3]
EXAMPLE = ROOT / "examples/django"
GUIDE = (ROOT / "docs/building/application.md").read_text()
MOVE = (EXAMPLE / "README.md").read_text().split("## Moving the likes")[1]
BLOCKS = blocks_in(GUIDE + MOVE)
TIMEOUT = 120
# The ids that `add_samples` creates. User 1 has written all articles.
USERS = range(1, 6)
ARTICLES = range(1, 21)
CSRF = "x" * 32
LOG_IN = """
from django.test import Client
for user in User.objects.order_by("pk"):
    client = Client()
    client.force_login(user)
    print(client.session.session_key)
"""


def check_excerpts() -> None:
    """Each block of code names a file of the example in its first line, and must occur in that file."""
    excerpts = [block.split("\n", 1) for language, block in BLOCKS if language != "sh"]
    assert excerpts, "the guide has no code"
    for comment, code in excerpts:
        source = (EXAMPLE / comment.strip("{#} ")).read_text()
        indented = (textwrap.indent(code, " " * depth) for depth in range(12))
        assert any("\n" + one in source for one in indented), f"the example lacks this code:\n{comment}\n{code}"


def commands(text: str) -> str:
    """The only block of commands in the guide that has this text."""
    [found] = [block for language, block in BLOCKS if language == "sh" and text in block]
    return found


def run(script: str, *, status: int | None = 0) -> subprocess.CompletedProcess[str]:
    command = ["bash", "-euo", "pipefail", "-c", script]
    done = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT, check=False)
    assert status in (None, done.returncode), f"{script}exited with {done.returncode}:\n{done.stdout}{done.stderr}"
    return done


def wait_for(what: str, is_done: Callable[[], object]) -> None:
    end = time.monotonic() + TIMEOUT
    while not is_done():
        assert time.monotonic() < end, f"waited {TIMEOUT} s for {what}"
        time.sleep(0.02)


class Server:
    def __init__(self, stack: ExitStack, command: str, **variables: str) -> None:
        log = stack.enter_context(tempfile.NamedTemporaryFile())  # noqa: SIM115 - the stack closes it.
        self.log = Path(log.name)
        words = ["bash", "-c", f"exec {command}"]
        self.process = stack.enter_context(subprocess.Popen(words, stdout=log, stderr=log, env=os.environ | variables))
        stack.callback(self.process.kill)

    @property
    def url(self) -> str:
        def find() -> list[str]:
            assert self.process.poll() is None, f"a server has exited:\n{self.log.read_text()}"
            return re.findall(r"(http://127\.0\.0\.1:\d+)\D", self.log.read_text())

        wait_for("the address of a server", find)
        return find()[0]


class Users:
    """Click at random in the background, and remember which likes the site must show."""

    def __init__(self, sites: dict[str, Server], sessions: list[str]) -> None:
        self.urls = {stage: site.url for stage, site in sites.items()}
        self.sessions = dict(zip(USERS, sessions, strict=True))
        self.articles = list(ARTICLES)
        self.stages = ["table"]
        self.likes = {(post, user) for user in USERS for post, (_, own) in self.page("table", user).items() if own}
        self.clicks = 0
        self.turn = threading.Lock()
        self.failure: Exception | None = None

    def request(self, stage: str, user: int, method: str, path: str) -> str:
        headers = {"Cookie": f"sessionid={self.sessions[user]}; csrftoken={CSRF}", "X-CSRFToken": CSRF}
        with closing(HTTPConnection(self.urls[stage].removeprefix("http://"), timeout=TIMEOUT)) as connection:
            connection.request(method, path, headers=headers)
            response = connection.getresponse()
            body = response.read()
        expected = (200, None) if method == "GET" else (302, "/")
        assert (response.status, response.headers.get("Location")) == expected, f"{path}: {body[:2000]!r}"
        return body.decode()

    def page(self, stage: str, user: int) -> dict[int, tuple[int, bool]]:
        """The count of each article, and whether the user likes it."""
        buttons = re.findall(r'/articles/(\d+)/(\w+)">\w+ \((\d+)\)', self.request(stage, user, "GET", "/"))
        return {int(post): (int(count), action == "unlike") for post, action, count in buttons}

    def click(self) -> None:
        post, user = random.choice(self.articles), random.choice(list(self.sessions))
        action = "unlike" if (post, user) in self.likes else "like"
        # The stage `table` could undo a click that Likewise has, which only the guide's later fixes would mend.
        # So each user stays with one server while that stage runs.
        stage = self.stages[user % len(self.stages)] if "table" in self.stages else random.choice(self.stages)
        self.request(stage, user, "POST", f"/articles/{post}/{action}")
        self.likes ^= {(post, user)}
        self.clicks += 1

    @contextmanager
    def clicking(self) -> Iterator[None]:
        ended = threading.Event()

        def keep_clicking() -> None:
            try:
                while not ended.wait(0.02):
                    with self.turn:
                        self.click()
            except Exception as error:  # noqa: BLE001 - `wait_for_clicks` raises it.
                self.failure = error

        thread = threading.Thread(target=keep_clicking)
        thread.start()
        try:
            yield
        finally:
            ended.set()
            thread.join()

    def wait_for_clicks(self, number: int = 10) -> None:
        goal = self.clicks + number
        wait_for("clicks", lambda: self.clicks >= goal or self.failure)
        if self.failure:
            raise self.failure

    def deploy(self, stage: str) -> None:
        """Moves to a stage as a rolling restart does: for a while, the old and the new stage both get clicks."""
        for stages in [[*self.stages, stage], [stage]]:
            with self.turn:
                self.stages = stages
            self.wait_for_clicks()
        with self.turn:
            for user in self.sessions:
                counts = {post: sum((post, other) in self.likes for other in self.sessions) for post in self.articles}
                expected = {post: (count, (post, user) in self.likes) for post, count in counts.items()}
                found = self.page(stage, user)
                assert found == expected, f"stage {stage}, user {user}: expected {expected}, found {found}"
        print(f"the stage {stage} shows the right likes after {self.clicks} clicks")

    def delete_an_article_and_a_user(self) -> None:
        with self.turn:
            self.request(self.stages[0], 1, "POST", f"/articles/{self.articles.pop()}/delete")
            user = max(self.sessions)
            self.request(self.stages[0], user, "POST", "/account/delete")
            del self.sessions[user]

    def check(self) -> subprocess.CompletedProcess[str]:
        """The guide's check. Users pause, so that a single run is exact."""
        with self.turn:
            return run(commands("--verify"), status=None)


def move_to_likewise(users: Users) -> None:
    users.wait_for_clicks()
    users.deploy("both")
    assert users.check().returncode == 1, "the check finds nothing missing before the import"
    run(commands("> likes.csv"))
    # These clicks and deletions make the file stale.
    users.wait_for_clicks(40)
    users.delete_an_article_and_a_user()
    run(commands("import likes.csv"), status=1)
    check = users.check()
    assert check.returncode == 0, f"the stores differ after the import:\n{check.stdout}{check.stderr}"
    assert '"at":"2020-01-01T00:00:00Z"' in run("likewise export -").stdout, "the imported likes have no old date"
    users.deploy("switched")
    users.deploy("likewise")


def move_back(users: Users) -> None:
    users.delete_an_article_and_a_user()
    users.wait_for_clicks(20)
    users.deploy("switched")
    assert users.check().returncode == 1, "the check does not notice that the table is stale"
    # As the guide says, a click can collide with the copy.
    for _ in range(5):
        run(commands("copy_likes_back"))
        if users.check().returncode == 0:
            break
    users.deploy("both")
    users.deploy("table")


def check_outage(node: Server, users: Users) -> None:
    """A frozen node accepts connections and never answers. A dead node refuses them."""
    for state, number in [("frozen", signal.SIGSTOP), ("dead", signal.SIGKILL)]:
        node.process.send_signal(number)
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        times = []
        for _ in range(3):
            began = time.monotonic()
            page = users.request("impatient", 1, "GET", "/")
            times.append(time.monotonic() - began)
            assert "Article 1\n" in page and "ike (" not in page, page
        # A busy machine can delay one page, but a client that waits too long delays all of them.
        assert min(times) < 1, f"with a {state} node, the list page took {times} s"
        print(f"with a {state} node, the list page takes {min(times):.2f} s")


def main(stack: ExitStack) -> None:
    check_excerpts()
    work = stack.enter_context(tempfile.TemporaryDirectory())
    left_out = shutil.ignore_patterns(*(EXAMPLE / ".gitignore").read_text().replace("/", "").split())
    os.chdir(shutil.copytree(EXAMPLE, f"{work}/site", ignore=left_out))
    print(run(commands("--shuffle")).stderr)
    run(commands("add_samples"))
    exported = run(commands("likewise token") + "env | grep -E '^(LIKES_|LIKEWISE_TOKEN_FILE)'").stdout
    node = Server(stack, commands("--tokens-file"), LIKEWISE_HTTP="127.0.0.1:0")
    os.environ.update(re.findall(r"(\w+)=(.*)", exported))
    # With the usual deadline, a busy machine could fail a click.
    os.environ.update(LIKEWISE_URL=node.url, LIKES_URLS=node.url, LIKES_DEADLINE="60", PYTHONUNBUFFERED="1")
    serve = "python manage.py runserver 127.0.0.1:0 --noreload"
    sites = {stage: Server(stack, serve, LIKES_STAGE=stage) for stage in ["table", "both", "switched", "likewise"]}
    sites["impatient"] = Server(stack, serve, LIKES_STAGE="likewise", LIKES_DEADLINE="0.1")
    users = Users(sites, run(f"python manage.py shell --verbosity 0 --command '{LOG_IN}'").stdout.split())
    with users.clicking():
        move_to_likewise(users)
        move_back(users)
    check_outage(node, users)


if __name__ == "__main__":
    # This lets the stack stop the servers if CI ends the script.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))
    with ExitStack() as resources:
        main(resources)
