"""The temporary nodes that applications test with. CI also runs the manual's example of the fixture for pytest."""

import os
import unittest
from pathlib import Path
from unittest.mock import patch

from likewise import Refused, Unavailable
from likewise.testing import TemporaryNodeMixin, temporary_node
from nodes import Case, binary


class TemporaryNodes(Case):
    def setUp(self) -> None:
        self.scripts, self.path = self.folder(), self.folder()
        self.enterContext(patch("sysconfig.get_path", return_value=str(self.scripts)))
        self.enterContext(patch.dict(os.environ, PATH=str(self.path)))
        (self.path / "likewise").symlink_to(Path(binary()).resolve())

    def test_nodes_share_nothing_and_end_with_their_block(self) -> None:
        with self.assertRaises(KeyError), temporary_node() as first, temporary_node() as second:
            first.delete_post("p")
            self.assertEqual(second.like("p", "ann")["likes"], 1)
            self.assertEqual(self.client(second.url).count("p")["likes"], 1)
            second.stop()
            self.assertRaises(Unavailable, second.count, "p")
            raise KeyError("a test fails")
        self.assertRaises(Unavailable, first.count, "p")

    def test_the_mixin_gives_each_test_an_empty_node(self) -> None:
        class Application(TemporaryNodeMixin, unittest.TestCase):
            def runTest(self) -> None:
                self.assertTrue(self.likewise_node.like("p", "ann")["changed"])

        tests = [Application(), Application()]
        result = unittest.TestSuite(tests).run(unittest.TestResult())
        self.assertEqual((result.testsRun, result.errors, result.failures), (2, [], []))
        self.assertRaises(Unavailable, tests[0].likewise_node.count, "p")

    def test_flags_apply_and_the_variables_of_a_real_node_do_not(self) -> None:
        os.environ["LIKEWISE_TOKENS_FILE"] = str(self.path / "missing")
        with temporary_node("--kinds", "star", "--log-format", "json") as node:
            self.assertTrue(node.like("p", "ann", kind="star")["liked"])
            self.assertRaises(Refused, node.like, "p", "ann")

    def test_a_node_that_does_not_start_shows_its_output(self) -> None:
        self.assertRaisesRegex(RuntimeError, "(?s)has exited.*--wrong", self.enterContext, temporary_node("--wrong"))

    def test_the_program_of_the_wheel_comes_before_the_one_on_the_path(self) -> None:
        (self.path / "likewise").rename(self.scripts / "likewise")
        (self.path / "likewise").symlink_to("/bin/false")
        self.assertEqual(self.enterContext(temporary_node()).count("p")["likes"], 0)

    def test_a_missing_program_is_explained(self) -> None:
        (self.path / "likewise").unlink()
        self.assertRaisesRegex(FileNotFoundError, "install its wheel", self.enterContext, temporary_node())
