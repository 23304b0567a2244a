"""An installed release. verify/applications/clients/setup.sh describes its folder."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from unittest.mock import patch

from likewise.testing import temporary_node

# Seconds for one call or one import. Each takes a few milliseconds on an idle machine.
TIMEOUT = 120


class Release:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.binary = folder / "bin/likewise"
        self.python = folder / "python/bin/python"
        self.search_path = f"{self.binary.parent}:{os.environ['PATH']}"

    @contextmanager
    def empty_node(self) -> Iterator[str]:
        """Starts a node of this release, and yields its URL."""
        with patch.dict(os.environ, PATH=self.search_path), temporary_node() as node:
            yield node.url
