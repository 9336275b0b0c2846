"""The local file through which a step hands its records to the attempt.

Each entry is one appended line of JSON. So threads and other processes can write too.
"""

from __future__ import annotations

import json
import os
import weakref
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any, NamedTuple

BATCH_BYTES = 1 << 20
_FILE = "journal"


class Channel(NamedTuple):
    folder: str  # Holds the journal, and the files that wait for their upload.
    # Calls `start`, `save` or `restore` of the attempt's Tracker.
    ask: Callable[..., Any]


class JournalWriter:
    def __init__(self, folder: str) -> None:
        self._descriptor = os.open(Path(folder, _FILE), os.O_WRONLY | os.O_APPEND | os.O_CREAT, 0o600)
        weakref.finalize(self, os.close, self._descriptor)

    def append(self, entry: str) -> None:
        line = f"{entry}\n".encode()
        while line:  # A full disk cuts one write short, and fails the next.
            line = line[os.write(self._descriptor, line) :]


class JournalReader:
    def __init__(self, folder: str) -> None:
        self._path, self._offset = Path(folder, _FILE), 0

    def read(self) -> Iterator[list[Any]]:
        """The entries since the last call. A batch that is interrupted is read again."""
        try:
            end = self._path.stat().st_size
        except FileNotFoundError:
            return
        with self._path.open("rb") as file:
            while self._offset < end:
                file.seek(self._offset)
                if not (lines := file.read(BATCH_BYTES).rpartition(b"\n")[0]):
                    return
                yield from json.loads(b"[%b]" % lines.replace(b"\n", b","))
                self._offset += len(lines) + 1
