"""Stores a user's file or folder as one object, and fetches it again.

A folder becomes a tar archive without times or owners, so equal folders have equal hashes.
"""

from __future__ import annotations

import contextlib
import io
import os
import shutil
import stat
import tarfile
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import IO, NamedTuple, TypedDict, cast

from ..errors import ArtifactNotFound, InvalidInput, InvalidParams
from ..runtime.compat import file_digest
from . import storage, uris

CONTENT_FILE = "content"
LISTED_FILES = 200
LARGEST_MASKED_FILE = 1 << 20
_BLOCK_BYTES = 1 << 20

Mask = Callable[[str], str]


class Unstorable(InvalidParams):
    """The user's code has handed over something that cannot be stored. The caller adds their line."""


class Limits(NamedTuple):
    files: int = 100_000  # Folders count too.
    bytes: int = 50 << 30


LIMITS = Limits()


class Entry(NamedTuple):
    name: str  # Relative to the stored path, whose own name is empty.
    path: Path
    size: int | None  # None for a folder.


class Stored(TypedDict):
    name: str
    is_folder: bool
    is_executable: bool
    files: list[str]
    bytes: int
    data_hash: str
    file_count: int
    listing: list[tuple[str, int]]  # The names and sizes of the first files.


def list_entries(path: Path, limits: Limits = LIMITS) -> list[Entry]:
    """The path and all that is below it. A link within the folder stands for its target. Raises Unstorable."""
    root, entries, total = Path(os.path.realpath(path)), list[Entry](), 0
    waiting: list[tuple[str, Path, tuple[Path, ...]]] = [("", root, ())]
    while waiting:
        name, found, above = waiting.pop()
        shown = repr(str(Path(path.name, name)))
        try:
            if found.is_symlink() and not (found := Path(os.path.realpath(found))).is_relative_to(root):
                raise Unstorable(f"{shown} is a link that leaves the folder; copy its target into the folder instead")
            if found in above:
                raise Unstorable(f"{shown} is a link to a folder that contains it; remove the link")
            facts = found.stat()
            if stat.S_ISDIR(facts.st_mode):
                entries.append(Entry(name, found, None))
                below = sorted(found.iterdir(), reverse=True)
                waiting += [(f"{name}/{each.name}".lstrip("/"), each, (*above, found)) for each in below]
            elif stat.S_ISREG(facts.st_mode):
                found.open("rb").close()
                entries.append(Entry(name, found, facts.st_size))
                total += facts.st_size
            else:
                raise Unstorable(f"{shown} is a pipe, a socket or a device; remove it")
        except FileNotFoundError:
            raise Unstorable(f"{shown} does not exist; write it first, and do not delete its folder") from None
        except OSError as problem:
            raise Unstorable(f"{shown} cannot be read ({problem.strerror}); fix or remove it") from None
        if len(entries) + len(waiting) - 1 > limits.files:
            raise Unstorable(f"{path.name!r} holds more than {limits.files:,} files; pack them into an archive")
        if total > limits.bytes:
            most = f"{limits.bytes / 2**30:g} GiB" if limits.bytes >> 30 else f"{limits.bytes / 2**20:g} MiB"
            raise Unstorable(f"{path.name!r} is larger than {most}; write it to your own storage and pass its address")
    return entries


def store_path(path: Path, place: str, limits: Limits = LIMITS, mask: Mask = str) -> Stored:
    """Writes `CONTENT_FILE` into the directory `place`. `mask` is applied to names and to small text files."""
    top, *below = entries = list_entries(path, limits)
    if len({mask(entry.name) for entry in below}) < len(below):
        raise Unstorable("the names of two of its files differ only in a secret; rename them")
    with storage.open_hashed(uris.join(place, CONTENT_FILE)) as stored:
        if top.size is None:
            _write_archive(below, cast(IO[bytes], stored), mask)
        else:
            with _open_masked(top, mask) as file:
                shutil.copyfileobj(file, stored, _BLOCK_BYTES)
    files = [(each.name or path.name, each.size) for each in entries if each.size is not None]
    return {
        "name": mask(_show_name(path.name)),
        "is_folder": top.size is None,
        "is_executable": os.access(top.path, os.X_OK),
        "files": [CONTENT_FILE],
        "bytes": stored.bytes,
        "data_hash": "sha256:" + stored.digest.hexdigest(),
        "file_count": len(files),
        "listing": [(mask(_show_name(name))[-500:], size) for name, size in files[:LISTED_FILES]],
    }


def fetch_path(place: str, stored: Stored, target: Path) -> Path:
    """Makes `target` a private copy of what `store_path` wrote. Raises ArtifactNotFound if that is gone or damaged."""
    try:
        return restore_path(lambda file: storage.download(uris.join(place, CONTENT_FILE), file), stored, target)
    except FileNotFoundError:
        raise ArtifactNotFound(f"the files of {place} are gone; rerun the operator that made them", uri=place) from None


def restore_path(download: Callable[[IO[bytes]], object], stored: Stored, target: Path) -> Path:
    """As `fetch_path`, for content that `download` writes into a file."""
    target.parent.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryFile(dir=target.parent) if stored["is_folder"] else target.open("w+b") as file:
        download(file)
        file.seek(0)
        if "sha256:" + file_digest(file, "sha256").hexdigest() != stored["data_hash"]:
            raise ArtifactNotFound(f"the stored copy of {stored['name']!r} is damaged; rerun the operator that made it")
        if stored["is_folder"]:
            file.seek(0)
            _extract_archive(file, target)
        elif stored["is_executable"]:
            _make_executable(target)
    return target


def _write_archive(entries: list[Entry], target: IO[bytes], mask: Mask) -> None:
    with tarfile.TarFile(fileobj=target, mode="w", copybufsize=_BLOCK_BYTES) as archive:
        for entry in entries:
            member = tarfile.TarInfo(mask(entry.name))
            member.mode = 0o755 if os.access(entry.path, os.X_OK) else 0o644
            if entry.size is None:
                member.type = tarfile.DIRTYPE
                archive.addfile(member)
                continue
            with _open_masked(entry, mask) as file:
                member.size = file.seek(0, os.SEEK_END)
                file.seek(0)
                archive.addfile(member, file)


def _extract_archive(file: IO[bytes], folder: Path) -> None:
    """Creates only files and folders. The filters of `extractall` are missing from the Pythons of some clusters."""
    folder.mkdir(exist_ok=True)
    with tarfile.TarFile(fileobj=file) as archive:
        for member in archive:
            path = folder / member.name
            if Path(member.name).anchor or ".." in Path(member.name).parts or not (member.isdir() or member.isfile()):
                raise InvalidInput(f"the stored folder has the entry {member.name!r}, which is no file within it")
            if (content := archive.extractfile(member)) is None:
                path.mkdir(exist_ok=True)
                continue
            with path.open("xb") as copy:
                shutil.copyfileobj(content, copy, _BLOCK_BYTES)
            if member.mode & stat.S_IXUSR:
                _make_executable(path)


def _open_masked(entry: Entry, mask: Mask) -> IO[bytes]:
    if (entry.size or 0) > LARGEST_MASKED_FILE:
        return entry.path.open("rb")
    content = entry.path.read_bytes()
    with contextlib.suppress(UnicodeError):
        content = content if b"\0" in content else mask(content.decode()).encode()
    return io.BytesIO(content)


def _make_executable(path: Path) -> None:
    path.chmod(path.stat().st_mode | stat.S_IXUSR)


def _show_name(name: str) -> str:
    return os.fsencode(name).decode(errors="replace")
