"""The export of all likes, line by line."""

import json
from typing import cast

from .answers import Line
from .errors import Unavailable
from .lines import IDLE_TIMEOUT, Lines
from .steps import Request, Steps
from .targets import target
from .transport import Transport

# A proxy can hide that an export was cut off. With this media type, the node marks the end with a last line.
EXPORT_WITH_END_MARK = "application/x-ndjson;end-mark=true"
END_MARK = b'{"end":true}'


class ExportReader:
    """The steps that read an export, for both clients."""

    def __init__(self, transport: Transport) -> None:
        self._transport = transport
        self._lines: Lines | None = None
        self._awaits_mark = True

    def next(self) -> Steps[Line | None]:
        if self._lines is None:
            request = Request(
                "GET", target(["export"], {}), headers={"Accept": EXPORT_WITH_END_MARK}, idle=IDLE_TIMEOUT
            )
            response = yield from self._transport.send(request)
            self._lines = Lines(response)
        while (line := (yield from self._lines.next())) == END_MARK:
            self._awaits_mark = False
        if line is not None:
            return cast(Line, json.loads(line))
        if self._awaits_mark:
            raise Unavailable(
                "the export was cut off; check that the node and its shards are running, and that any proxy passes "
                "the header Accept on"
            )
        return None

    def disconnect(self) -> None:
        if self._lines is not None:
            self._lines.close()
