"""A client that was used before a fork."""

import json
import multiprocessing
import os
import socket
import subprocess
import sys
import warnings
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from nodes import TIMEOUT, Case, wait_for
from plain_http import plain_request


class Forks(Case):
    def in_child(self, check: Callable[[], object]) -> None:
        child = multiprocessing.get_context("fork").Process(target=check)
        child.start()
        self.addCleanup(child.kill)
        child.join(TIMEOUT)
        self.assertEqual(child.exitcode, 0)

    def gunicorn(self, node: str) -> str:
        """Starts four workers that are forked from a loaded application, and returns their URL."""
        listener = self.enterContext(socket.create_server(("127.0.0.1", 0)))
        options = ["--preload", "--workers=4", "--log-level=warning", "--no-control-socket"]
        server = subprocess.Popen(
            [sys.executable, "-m", "gunicorn", *options, f"--bind=fd://{listener.fileno()}", "web_application"],
            cwd=Path(__file__).parent,
            env={**os.environ, "NODE_URL": node},
            pass_fds=[listener.fileno()],
        )
        self.addCleanup(server.wait)
        self.addCleanup(server.terminate)
        return f"http://127.0.0.1:{listener.getsockname()[1]}"

    def test_each_user_gets_their_own_answer_from_gunicorn_with_preload(self) -> None:
        node = self.node()
        url = self.gunicorn(node.url)
        workers: set[int] = set()
        users = ["first"]

        def like(user: str, timeout: float = TIMEOUT) -> Any:
            response = plain_request("POST", f"{url}/{user}", timeout)
            self.assertEqual(response.status, 200)
            return json.loads(response.data)

        def have_all_workers_answered() -> bool:
            batch = [f"user{len(users) + number}" for number in range(100)]
            with ThreadPoolExecutor(8) as threads:
                answers = list(threads.map(like, batch))
            self.assertEqual([answer["user"] for answer in answers], batch)
            users.extend(batch)
            workers.update(answer["worker"] for answer in answers)
            return len(workers) == 4

        # The first request also waits until gunicorn has loaded the application, which takes long on a busy machine.
        self.assertEqual(like("first", 6 * TIMEOUT)["user"], "first")
        wait_for("answers of all workers", have_all_workers_answered)
        self.assertEqual(self.client(node.url).count("p")["likes"], len(users))

    def test_a_child_does_not_wait_for_a_lock_of_its_parent(self) -> None:
        likes = self.client(self.node().url)
        # No public method holds the lock for long enough to fork at that moment.
        with likes._routes._clicks.get()._lock:
            self.in_child(lambda: likes.like("p", "ann"))
        self.assertEqual(likes.count("p")["likes"], 1)

    def test_a_child_leaves_the_streams_of_its_parent_alone(self) -> None:
        node = self.node()
        proxy = self.proxy(node)
        likes = self.client(node.url)
        likes.write({"post": "old", "user": user} for user in range(2))
        export = likes.export()
        next(export)
        events = self.enterContext(self.client(proxy.url).events(["p"]))

        def use_both() -> None:
            # As an error, the warning stops the child before the child reads anything.
            warnings.simplefilter("error", RuntimeWarning)
            self.assertRaisesRegex(RuntimeWarning, "after the fork", next, export)
            self.assertRaisesRegex(RuntimeWarning, "after the fork", next, events)
            events.close()
            likes.close()

        self.in_child(use_both)
        likes.like("p", "ann")
        next(event for event in events if event["event"] == "count" and event["likes"] == 1)
        self.assertEqual(len(proxy.requests), 1, "the stream had to reconnect")
        self.assertEqual(len(list(export)), 1)

    def test_a_child_continues_the_streams_that_its_parent_leaves_alone(self) -> None:
        likes = self.client(self.node().url)
        likes.write({"post": "old", "user": user} for user in range(3))
        export = likes.export()
        next(export)
        events = self.enterContext(likes.events(["p"]))
        likes.like("p", "ann")

        def read_both() -> None:
            with warnings.catch_warnings(record=True, action="always") as caught:
                self.assertEqual(len([line for line in export if line["post"] == "old"]), 2)
                self.assertEqual(next(event["user"] for event in events if event["event"] == "change"), "ann")
            self.assertEqual([warning.category for warning in caught], [RuntimeWarning] * 2)

        self.in_child(read_both)

    def test_a_child_does_not_wait_for_a_stream_that_its_parent_is_reading(self) -> None:
        events = self.enterContext(self.client(self.node().url).events(["p"]))
        # A thread that waits for an event holds this lock.
        with events._reading:
            self.in_child(lambda: self.assertRaisesRegex(RuntimeError, "after the fork", next, events))
