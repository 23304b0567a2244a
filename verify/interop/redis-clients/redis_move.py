"""Runs examples/move-from-redis.sh as docs/building/migration.md says, against a real redis-server and a real node.

LIKEWISE_BINARY names the node's binary. Needs redis-py.
"""

import json
import os
import re
import socket
import subprocess
import tempfile
import time
import unittest
from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

# Only verify/interop/redis-clients/run installs redis-py, so mypy may not find the package.
import redis  # type: ignore[import-not-found, unused-ignore]

ROOT = Path(__file__).resolve().parents[3]
BINARY = Path(os.environ["LIKEWISE_BINARY"]).resolve()
SECONDS_MAX = 300


def wait_until(condition: Callable[[], object], what: str) -> None:
    deadline = time.monotonic() + SECONDS_MAX
    while not condition():
        assert time.monotonic() < deadline, f"waited {SECONDS_MAX} s in vain until {what}"
        time.sleep(0.01)


def accepts_connections(path: Path) -> bool:
    with socket.socket(socket.AF_UNIX) as connection:
        return connection.connect_ex(str(path)) == 0


class MoveFromRedis(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.socket = self.folder / "redis.sock"
        self.redis_server = self.start("redis-server", "--port", "0", "--unixsocket", str(self.socket), "--save", "")
        wait_until(lambda: accepts_connections(self.socket), "Redis has started")
        # The types of redis-py don't say that this client's replies need no `await`.
        self.old: Any = self.enterContext(redis.Redis(unix_socket_path=str(self.socket)))

        (self.folder / "likewise").symlink_to(BINARY)
        self.start("./likewise", "serve", "--in-memory", "--http", "127.0.0.1:0", "--redis", "127.0.0.1:0")
        redis_url = self.url_of_node("redis")
        self.new: Any = self.enterContext(redis.Redis.from_url(redis_url, decode_responses=True))
        self.environment = {"PATH": f"{self.folder}:{os.environ['PATH']}", "LIKEWISE_URL": self.url_of_node("http")}
        self.write_script()

    def start(self, *words: str) -> subprocess.Popen[bytes]:
        with (self.folder / "log").open("a") as log:
            process = subprocess.Popen(words, cwd=self.folder, env={"PATH": os.environ["PATH"]}, stdout=log, stderr=log)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def url_of_node(self, scheme: str) -> str:
        def urls() -> list[str]:
            return re.findall(rf"{scheme}://127\.0\.0\.1:\d+(?=\D)", (self.folder / "log").read_text())

        wait_until(urls, "the node has started")
        return urls()[0]

    def write_script(self, key_type: str = "set") -> None:
        """Saves the script and changes its settings, as the manual tells the reader to."""
        script = (ROOT / "examples/move-from-redis.sh").read_text()
        for name, value in [("type", key_type), ("connection", f"(-s {self.socket})")]:
            script, replaced = re.subn(rf"^{name}=.*", f"{name}={value}", script, flags=re.MULTILINE)
            self.assertEqual(replaced, 1)
        (self.folder / "move.sh").write_text(script)

    def shell(self, commands: str, status: int = 0) -> str:
        result = subprocess.run(
            ["bash", "-c", commands],
            cwd=self.folder,
            env=self.environment,
            capture_output=True,
            timeout=SECONDS_MAX,
            check=False,
        )
        output = (result.stdout + result.stderr).decode(errors="replace")
        self.assertEqual(result.returncode, status, output)
        return output

    def likes(self) -> set[tuple[str, str]]:
        self.shell("likewise export - >export.ndjson")
        rows = [json.loads(line) for line in (self.folder / "export.ndjson").read_bytes().splitlines()]
        return {(row["post"], row["user"]) for row in rows if row["liked"]}

    def test_keys_keep_their_names_and_other_types_are_skipped(self) -> None:
        self.old.sadd("likes:7", "ann", "bob")
        self.old.set("likes:count:7", 2)
        self.old.zadd("likes:ranking", {"7": 2})
        self.old.sadd("user:ann:likes", "7")
        output = self.shell("bash move.sh")
        self.assertIn("1 skipped string", output)
        self.assertIn("1 skipped zset", output)
        self.assertEqual(self.new.scard("likes:7"), 2)
        self.assertEqual(self.likes(), {("likes:7", "ann"), ("likes:7", "bob")})
        self.shell("bash move.sh --verify")

    def test_unusual_ids_arrive_unchanged(self) -> None:
        ids = [
            '"q"',
            "it's",
            " a b ",
            "a,b",
            "a\nb",
            "a\r\nb",
            "a\tb",
            "a\0b",
            "🎉",
            "a\\n",
            "a&b/c",
            "end",
            "7.0",
            "7",
            "007",
        ]
        ids += ["NA", "null", "0", "x\nend\nmore y 0"]
        expected = {(f"likes:{post}", user) for post in ids for user in ids}
        # A set with several pages makes the script quote the key again.
        expected |= {('likes:"\\ &\n🎉', f"user-{number}") for number in range(2_500)}
        pipeline = self.old.pipeline(transaction=False)
        for post, user in expected:
            pipeline.sadd(post, user)
        pipeline.execute()
        self.shell("bash move.sh")
        self.assertEqual(self.likes(), expected)

    def test_invalid_ids_are_named(self) -> None:
        for member in [b"", b"bad\xff", b"x" * 513]:
            with self.subTest(member):
                self.old.flushall()
                self.old.sadd("likes:7", "ann", member)
                output = self.shell("bash move.sh", status=1)
                lines = (self.folder / "redis-likes.ndjson").read_bytes().splitlines()
                (number,) = [number for number, line in enumerate(lines, 1) if b'"ann"' not in line]
                self.assertIn(f"line {number}", output)
                self.assertLessEqual(self.likes(), {("likes:7", "ann")})

    def test_sorted_sets_keep_their_times(self) -> None:
        self.old.zadd("likes:7", {"seconds": 1709280900, "fraction": 1709280900.25, "milliseconds": 1709280900123})
        self.old.zadd("likes:8", {f"user-{number}": 1709280900 + number for number in range(2_500)})
        self.write_script("zset")
        self.shell("bash move.sh")
        self.assertEqual(self.new.zmscore("likes:7", ["seconds", "fraction", "milliseconds"]), [1709280900] * 3)
        self.assertEqual(self.new.zcard("likes:8"), 2_500)
        self.assertEqual(self.new.zscore("likes:8", "user-2499"), 1709280900 + 2_499)

    def test_a_ranking_is_not_taken_for_likes(self) -> None:
        self.old.zadd("likes:7", {"ann": 1709280900})
        self.old.zadd("likes:ranking", {"7": 1})
        self.write_script("zset")
        self.assertIn("likes:ranking", self.shell("bash move.sh", status=1))
        self.assertEqual(self.likes(), set())

    def test_a_pattern_without_likes_is_an_error(self) -> None:
        self.old.zadd("likes:7", {"ann": 1709280900})
        self.assertIn("1 skipped zset", self.shell("bash move.sh", status=1))

    def test_a_password_must_be_right(self) -> None:
        self.old.sadd("likes:7", "ann")
        self.old.config_set("requirepass", "right")
        self.assertIn("NOAUTH", self.shell("bash move.sh", status=1))
        self.assertIn("WRONGPASS", self.shell("REDISCLI_AUTH=wrong bash move.sh", status=1))
        self.assertEqual(self.likes(), set())
        self.shell("REDISCLI_AUTH=right bash move.sh")
        self.assertEqual(self.likes(), {("likes:7", "ann")})

    def test_a_refused_command_imports_nothing(self) -> None:
        self.old.sadd("likes:7", "ann")
        for command in ["scan", "evalsha", "sscan"]:
            with self.subTest(command):
                self.old.execute_command("ACL", "SETUSER", "default", "+@all", f"-{command}")
                self.assertRegex(self.shell("bash move.sh", status=1), "NOPERM|ERR")
                self.assertEqual(self.likes(), set())

    def fill(self, keys: int) -> None:
        # In batches, because one long script would exceed the client's timeout on a busy machine.
        script = "for post = ARGV[1], ARGV[2] do redis.call('SADD', 'likes:' .. post, 'ann', 'bob') end"
        for first in range(0, keys, 1_000):
            self.old.eval(script, 0, first, first + 999)

    def calls(self, command: str) -> int:
        return int(self.old.info("commandstats").get(f"cmdstat_{command}", {"calls": 0})["calls"])

    def test_a_lost_connection_imports_nothing(self) -> None:
        self.fill(50_000)
        for command in ["scan", "evalsha"]:
            with self.subTest(command):
                move = subprocess.Popen(
                    ["bash", "move.sh"], cwd=self.folder, env=self.environment, stderr=subprocess.PIPE
                )
                wait_until(partial(self.calls, command), f"the script has sent {command}")
                self.old.client_kill_filter(_type="normal", skipme=True)
                _, errors = move.communicate(timeout=SECONDS_MAX)
                self.assertEqual(move.returncode, 1, errors)
                self.assertIn(b"Nothing was imported", errors)
                self.assertEqual(self.likes(), set())

    def test_many_keys_and_a_large_set_move_in_small_steps(self) -> None:
        self.fill(100_000)
        for first in range(0, 200_000, 1_000):
            self.old.sadd("likes:large", *range(first, first + 1_000))
        began = time.monotonic()
        self.shell("bash move.sh")
        print(f"moved 100,001 keys in {time.monotonic() - began:.0f} s", flush=True)
        self.assertEqual(self.new.dbsize(), 100_001)
        self.assertEqual(self.new.scard("likes:large"), 200_000)
        # Each small set takes one call, and the large set takes one call for about 1,000 members.
        self.assertGreater(self.calls("sscan"), 100_000 + 150)

    def test_an_unlike_after_the_export_stays(self) -> None:
        self.old.sadd("likes:7", "ann", "bob")
        self.shell("bash move.sh --dry-run")
        self.old.srem("likes:7", "ann")
        self.assertEqual(self.new.srem("likes:7", "ann"), 0)
        self.shell("likewise import redis-likes.ndjson")
        self.assertEqual(self.likes(), {("likes:7", "bob")})
        self.shell("bash move.sh --verify")

    def test_the_check_mends_an_unlike_that_has_reached_only_redis(self) -> None:
        self.old.sadd("likes:7", "ann", "bob")
        self.shell("bash move.sh --dry-run")
        self.old.srem("likes:7", "ann")
        self.shell("likewise import redis-likes.ndjson")
        self.assertIn("only in Likewise", self.shell("bash move.sh --verify", status=1))
        self.shell("bash move.sh --verify --json | likewise import -")
        self.assertEqual(self.likes(), {("likes:7", "bob")})


if __name__ == "__main__":
    unittest.main()
