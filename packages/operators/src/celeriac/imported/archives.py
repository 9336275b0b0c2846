"""Unpacks an uploaded directory. Only plain files come out, below the target, and not more than the limits allow."""

from __future__ import annotations

import shutil
import stat
import tarfile
import zipfile
from collections.abc import Iterator
from pathlib import Path, PurePosixPath
from typing import IO

from ..errors import InvalidInput

MOST_ENTRIES = 1_000
MOST_BYTES = 2 * 2**30


def unpack(archive: Path, target: Path, *, is_zip: bool) -> list[str]:
    """Returns the names of the entries that are neither files nor directories, such as links."""
    total, left_out = 0, []
    for count, (name, size, content) in enumerate(_zip_entries(archive) if is_zip else _tar_entries(archive), 1):
        total += size
        if count > MOST_ENTRIES or total > MOST_BYTES:
            raise InvalidInput(
                f"the archive holds more than {MOST_ENTRIES} files or {MOST_BYTES >> 30} GiB; pack only one model"
            )
        if content is None and not name.endswith("/"):
            left_out.append(name)
        if content is not None:
            path = inside(target, name)
            path.parent.mkdir(parents=True, exist_ok=True)
            with content, path.open("wb") as file:
                shutil.copyfileobj(content, file)
    if is_zip:
        with zipfile.ZipFile(archive) as zipped:
            return [entry.filename for entry in zipped.infolist() if stat.S_ISLNK(entry.external_attr >> 16)]
    return left_out


def inside(directory: Path, name: str) -> Path:
    relative = PurePosixPath(name)
    if relative.is_absolute() or ".." in relative.parts:
        raise InvalidInput(f'the path "{name}" leads out of the directory of the model')
    return directory / relative


def _zip_entries(path: Path) -> Iterator[tuple[str, int, IO[bytes] | None]]:
    with zipfile.ZipFile(path) as archive:
        for entry in archive.infolist():
            yield entry.filename, entry.file_size, None if entry.is_dir() else archive.open(entry)


def _tar_entries(path: Path) -> Iterator[tuple[str, int, IO[bytes] | None]]:
    with tarfile.open(path) as archive:
        for entry in archive:
            name = f"{entry.name}/" if entry.isdir() else entry.name
            yield name, entry.size, archive.extractfile(entry) if entry.isfile() else None
