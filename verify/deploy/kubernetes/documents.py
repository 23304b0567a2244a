"""The command blocks of the documents, and which of them have run."""

from pathlib import Path

from guide_blocks import blocks_in

ROOT = Path(__file__).resolve().parents[3]
DOCUMENTS = ["docs/operating/kubernetes.md", "deploy/helm/likewise/README.md"]
ACCESS_VALUES = "-f access.yaml"


def blocks_of(document: str) -> list[str]:
    """The shell blocks of a document."""
    return [commands for language, commands in blocks_in((ROOT / document).read_text()) if language == "sh"]


BLOCKS: set[str] = {commands for document in DOCUMENTS for commands in blocks_of(document)}

unused = set(BLOCKS)


def block(part: str) -> str:
    """The only block that contains `part`."""
    found = [commands for commands in BLOCKS if part in commands]
    assert len(found) == 1, f"{len(found)} blocks of the documents contain {part!r}"
    unused.discard(found[0])
    return found[0]
