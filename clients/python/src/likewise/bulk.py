"""A bulk write of any length, in batches."""

import json
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from . import answers
from .ids import id_text
from .steps import Steps

# Posts in one query, and lines in one bulk write. Longer inputs take several requests.
BATCH_MAX = 1_000
ERRORS_MAX = 100


class BulkWrite:
    """The client adds each line, and runs `flush` whenever the batch is full, and once more at the end."""

    def __init__(self, write_batch: Callable[[Sequence[object]], Steps[Any]]) -> None:
        self.report: answers.BulkWritten = {"accepted": 0, "changed": 0, "void": 0, "rejected": 0, "errors": []}
        self._write_batch = write_batch
        self._batch: list[_PreparedLine] = []
        self._lines_sent = 0

    @property
    def is_full(self) -> bool:
        return len(self._batch) >= BATCH_MAX

    def add(self, line: answers.Line) -> None:
        self._batch.append(_prepare_line(line))

    def flush(self) -> Steps[None]:
        if not self._batch:
            return
        part = yield from self._write_batch([line.fields for line in self._batch])
        for name in ("accepted", "changed", "void", "rejected"):
            self.report[name] += part.get(name, 0)
        for error in part["errors"][: ERRORS_MAX - len(self.report["errors"])]:
            error["detail"] = self._batch[error["line"] - 1].flaw or error["detail"]
            error["line"] += self._lines_sent
            self.report["errors"].append(error)
        self._lines_sent += len(self._batch)
        self._batch = []


class _PreparedLine(NamedTuple):
    """A line of a bulk write as it is sent, and the reason if the client has found the line invalid."""

    fields: dict[str, object]
    flaw: str | None = None


def _prepare_line(line: answers.Line) -> _PreparedLine:
    """An invalid line becomes an empty one. The node rejects that, so its report has the right counts and numbers."""
    if not hasattr(line, "items"):
        return _PreparedLine({}, f"invalid line of type {type(line).__name__}; use a dict with a post and a user")
    try:
        fields = {name: id_text(value) if name in ("post", "user") else value for name, value in line.items()}
        # One value that can't be encoded, such as a lone surrogate, would otherwise fail the whole batch.
        json.dumps(fields, ensure_ascii=False).encode()
    except (TypeError, ValueError) as error:
        return _PreparedLine({}, str(error))
    return _PreparedLine(fields)
