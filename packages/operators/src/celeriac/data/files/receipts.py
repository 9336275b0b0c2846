"""The record of what `write_file` wrote at a path. It is kept in a hidden folder beside the target."""

from __future__ import annotations

import contextlib
import hashlib
import json
from collections.abc import Sequence
from datetime import datetime
from typing import NamedTuple

from ...context import Context
from ...errors import InvalidInput
from ..work import describe_overwrite
from . import file_system
from .file_system import Entry

REMEMBERED_ATTEMPTS = 1_000


class Receipt(NamedTuple):
    """The attempts that wrote last, the files that may be replaced, and on S3 the files of the latest writer."""

    attempts: Sequence[str] = ()
    files: Sequence[str] = ()
    latest: Sequence[str] = ()
    # The greatest due time that has written here, and a hash of its files.
    newest: Sequence[str] = ()

    @classmethod
    def load(cls, uri: str) -> Receipt:
        with contextlib.suppress(FileNotFoundError, ValueError), file_system.open_read(uri) as file:
            stored = dict(json.load(file))
            return cls(*(stored.get(name, ()) for name in cls._fields))
        return cls()

    def encode(self) -> bytes:
        return json.dumps(self._asdict()).encode()

    def extend(self, attempt: str, files: set[str]) -> Receipt:
        return Receipt(
            [*dict.fromkeys([*self.attempts, attempt])][-REMEMBERED_ATTEMPTS:], sorted(files), newest=self.newest
        )

    def check_order(self, ctx: Context, old: set[str], new: set[str], place: str) -> Receipt:
        """Notes the run's due time, or warns if a later one has written other content."""
        if ctx.due_at is None:
            return self
        content = hashlib.sha256(json.dumps(sorted(new)).encode()).hexdigest()
        if not old or not self.newest or datetime.fromisoformat(self.newest[0]) <= ctx.due_at:
            return self._replace(newest=[ctx.due_at.isoformat(), content])
        if content != self.newest[1]:
            ctx.warn("newer_data_overwritten", describe_overwrite(ctx, place, self.newest[0], self.newest[0]))
        return self

    def is_superseded(self, attempt: str, place: str) -> bool:
        if is_earlier := attempt in self.attempts[:-1]:
            print(f"this attempt has written {place} before, and a later one has replaced it")
        return is_earlier

    def require_replaceable(self, old: set[str], new: set[str], place: str) -> None:
        if old == new:
            print(f"{place} has this content already")
        elif foreign := sorted(old.difference(self.files)):
            name = f"{place}/{foreign[0].partition(' ')[2]}".rstrip("/")
            raise InvalidInput(
                f"{name} was not written by write_file with this path, or was changed since, so nothing was replaced; "
                "move it away or choose another path"
            )


def list_files(uri: str) -> dict[str, Entry]:
    """Everything but folders, by relative name. A single file has the name ``."""
    entry = file_system.describe(uri)
    return {} if entry is None else _list_below(entry)


def _list_below(entry: Entry) -> dict[str, Entry]:
    if entry.kind != "folder" or entry.is_link:
        return {"": entry}
    return {
        f"{child.name}/{name}".rstrip("/"): found
        for child in file_system.list_folder(entry.uri)
        for name, found in _list_below(child).items()
    }


def hash_files(files: dict[str, Entry]) -> set[str]:
    """One line of `hash name` for each. Links and devices get no hash, so no receipt ever covers them."""
    lines = set()
    for name, entry in files.items():
        digest = "-"
        if entry.kind == "file" and not entry.is_link:
            digest = hash_file(entry.uri)
        lines.add(f"{digest} {name}")
    return lines


def hash_file(uri: str) -> str:
    digest = hashlib.sha256()
    with file_system.open_read(uri) as file:
        while chunk := file.read(1 << 20):
            digest.update(chunk)
    return digest.hexdigest()
