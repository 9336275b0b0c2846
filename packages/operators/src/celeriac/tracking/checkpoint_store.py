"""The checkpoints of one operator or item of a run: `<operator>/checkpoints/<attempt>-<start>-<token>-<number>/`.

Names sort from old to new. An execution writes only under its own names and deletes only older ones, so a zombie
cannot harm its successor. A checkpoint counts once its manifest exists, which is written last.
"""

from __future__ import annotations

import contextlib
import itertools
import json
import re
import secrets
import time
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from ..errors import ArtifactNotFound
from ..storage import commit, folders, storage, uris
from .record import Record, load_record

MANIFEST = "manifest.json"
_NAME = re.compile(r"(\d{9})-(\d{13})-[0-9a-f]{8}-\d{9}")


class Execution(NamedTuple):
    """One delivery of an attempt. After a worker is cut off, two can run at a time."""

    attempt: int
    started_ms: int
    token: str

    def __str__(self) -> str:
        return f"{self.attempt:09}-{self.started_ms:013}-{self.token}"


class Restored(NamedTuple):
    path: Path
    attempt: int
    record: Record
    record_folder: str  # Holds the files of `record`.


def start_execution(attempt: int) -> Execution:
    return Execution(attempt, time.time_ns() // 1_000_000, secrets.token_hex(4))


class CheckpointStore:
    def __init__(self, operator: str, execution: Execution, fingerprint: str, warn: Callable[[str, str], None]) -> None:
        """`operator` is the URI of its folder. `fingerprint` stands for the code, the parameters and the inputs."""
        self._operator, self._folder = operator, uris.join(operator, "checkpoints")
        self._execution, self._fingerprint, self._warn = execution, fingerprint, warn
        self._numbers = itertools.count(1)

    def save(self, path: Path, record: dict[str, bytes], record_folder: str) -> None:
        names = self._list()
        # A higher attempt that started earlier is one that a restored database has forgotten.
        own = self._execution
        if any(each.attempt > own.attempt and each.started_ms >= own.started_ms for each in map(_parse, names)):
            print("warning: the checkpoint was not saved, because a later attempt has taken over")
            return
        name = f"{own}-{next(self._numbers):09}"
        place = uris.join(self._folder, name)
        stored = folders.store_path(path, place)
        for file, content in record.items():
            storage.write_bytes(uris.join(place, file), content)
        relative = record_folder.removeprefix(self._operator)
        manifest = {"format": 1, "fingerprint": self._fingerprint, "stored": stored, "record_folder": relative}
        self._put(name, MANIFEST, json.dumps(manifest).encode())
        for folder in (place, self._folder):
            _flush_folder(folder)
        self._delete([each for each in names if each < name])

    def restore(self, scratch: Path) -> Restored | None:
        """Fetches the newest usable checkpoint into the folder `scratch`."""
        tried: set[str] = set()
        while untried := [name for name in self._list_whole() if name not in tried]:
            if not tried and _parse(untried[-1]).attempt < self._execution.attempt:
                # This stops a zombie from replacing the checkpoint again and again while it is being fetched.
                self._put(f"{self._execution}-{0:09}", "claim", b"1")
            tried.add(name := untried[-1])
            try:
                return self._fetch(name, scratch / name)
            except (FileNotFoundError, ValueError, KeyError, ArtifactNotFound):
                if name in self._list_whole():
                    message = f"the checkpoint of attempt {_parse(name).attempt} is damaged and was not used"
                    self._warn("checkpoint_damaged", message)
        return None

    def clear(self) -> None:
        self._delete([name for name in self._list() if _parse(name).attempt <= self._execution.attempt])

    def _fetch(self, name: str, target: Path) -> Restored | None:
        place, attempt = uris.join(self._folder, name), _parse(name).attempt
        manifest = json.loads(storage.read_bytes(uris.join(place, MANIFEST)))
        if manifest["fingerprint"] != self._fingerprint:
            print(f"the checkpoint of attempt {attempt} is not used, because the code, parameters or inputs differ")
            return None
        # A crash or a zombie can leave a checkpoint behind after a success. A rerun must still start over.
        for earlier in range(attempt, self._execution.attempt):
            if commit.stored_result(uris.join(self._operator, str(earlier))) is not None:
                return None
        record = load_record(place)
        folders.fetch_path(place, manifest["stored"], target)
        return Restored(target, attempt, record, self._operator + manifest["record_folder"])

    def _list(self) -> dict[str, bool]:
        """Whether each checkpoint has a manifest, oldest first."""
        store, key = storage.locate(self._folder)
        files = store.list(key)
        names = [name for file in files if _NAME.fullmatch(name := file.partition("/")[0])]
        own, now_ms = self._execution, time.time_ns() // 1_000_000
        for each in map(_parse, names):
            # An earlier delivery ran on a host whose clock is ahead of ours.
            if each.attempt == own.attempt and each.started_ms > max(now_ms, own.started_ms):
                self._execution = own._replace(started_ms=each.started_ms + 1)
        return {name: f"{name}/{MANIFEST}" in files for name in names}

    def _list_whole(self) -> list[str]:
        last = self._execution.attempt
        return [name for name, is_whole in self._list().items() if is_whole and _parse(name).attempt <= last]

    def _put(self, name: str, file: str, content: bytes) -> None:
        store, key = storage.locate(uris.join(self._folder, name, file))
        store.put(key, content)

    def _delete(self, names: list[str]) -> None:
        for name in names:
            storage.remove(uris.join(self._folder, name, MANIFEST))
            storage.remove_tree(uris.join(self._folder, name))


def _parse(name: str) -> Execution:
    attempt, started_ms, token, _ = name.split("-")
    return Execution(int(attempt), int(started_ms), token)


def _flush_folder(uri: str) -> None:
    """The new checkpoint must outlive a power cut before the old one is deleted."""
    with contextlib.suppress(OSError):  # Not every file system can sync a directory.
        storage.flush(uri)
