"""The fixture for pytest, which finds this module through an entry point of the package."""

from collections.abc import Iterator

import pytest

from .testing import TemporaryNode, temporary_node


@pytest.fixture
def likewise_node() -> Iterator[TemporaryNode]:
    """The client of an empty Likewise node that only this test uses. The node's address is in `url`."""
    with temporary_node() as node:
        yield node
