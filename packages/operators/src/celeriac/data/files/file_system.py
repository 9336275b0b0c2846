"""Users' files on local disks, on S3 and at any fsspec URI. Locks, drafts and renames are for local disks only."""

from __future__ import annotations

import contextlib
import fcntl
import os
import secrets
import shutil
import stat
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any, Literal, NamedTuple
from urllib.parse import unquote

from ...errors import InvalidInput
from ...runtime import system
from ...storage import storage, uris
from . import buckets


class Entry(NamedTuple):
    """`kind` and `size` describe the target of a link. `version` changes when the content does."""

    uri: str
    name: str
    kind: Literal["file", "folder", "other"]
    size: int = 0
    version: str = ""
    is_link: bool = False


def describe(uri: str) -> Entry | None:
    """None if nothing has that name. A broken link is of the kind `other`."""
    with contextlib.suppress(FileNotFoundError, NotADirectoryError):
        if uris.is_local(uri):
            return _describe_local(uris.to_path(uri))
        if uris.is_s3(uri):
            facts = buckets.stat(uri)
            if (facts is None or not facts.size) and buckets.is_folder(uri):
                return _describe_object(uri, None)
            return None if facts is None else _describe_object(uri, facts)
        fs, path = storage.filesystem(uri)
        fs.invalidate_cache(path)
        return _describe_remote(uri, fs.info(path))
    return None


def list_folder(uri: str) -> list[Entry]:
    """The entries of a folder, in the order of their names."""
    if uris.is_local(uri):
        names = sorted(path.name for path in uris.to_path(uri).iterdir())
        try:
            return [entry for name in names if (entry := describe(uris.join(uri, name)))]
        except UnicodeEncodeError as problem:
            raise InvalidInput(f"the name {problem.object!a} in {uri} is not UTF-8; rename it") from problem
    if uris.is_s3(uri):
        files, folders = buckets.list_folder(uri)
        found = [*files.items(), *((name, None) for name in folders)]
        return sorted((_describe_object(uris.join(uri, name), facts) for name, facts in found), key=lambda e: e.name)
    fs, path = storage.filesystem(uri)
    fs.invalidate_cache(path)
    listed = {facts["name"].rstrip("/"): facts for facts in fs.ls(path, detail=True)}
    listed.pop(path.rstrip("/"), None)  # S3 consoles store a folder as an object inside itself.
    return [_describe_remote(uris.join(uri, key.rpartition("/")[2]), listed[key]) for key in sorted(listed)]


def read_change_time(uri: str) -> float:
    """When a file last changed, in seconds since 1970. Locally that is its ctime, which a copy cannot backdate."""
    if uris.is_local(uri):
        return uris.to_path(uri).stat().st_ctime
    if uris.is_s3(uri):
        return buckets.read_change_time(uri)
    fs, path = storage.filesystem(uri)
    return float(fs.modified(path).timestamp())


def _describe_local(path: Path) -> Entry:
    uri, facts = uris.from_path(path), path.lstat()
    if is_link := stat.S_ISLNK(facts.st_mode):
        with contextlib.suppress(OSError):
            facts = path.stat()
    if stat.S_ISREG(facts.st_mode):
        return Entry(uri, path.name, "file", facts.st_size, f"{facts.st_size}-{facts.st_mtime_ns}", is_link)
    return Entry(uri, path.name, "folder" if stat.S_ISDIR(facts.st_mode) else "other", is_link=is_link)


def _describe_object(uri: str, facts: buckets.Facts | None) -> Entry:
    name = unquote(uri.rpartition("/")[2])
    if facts is None:
        return Entry(uri, name, "folder")
    # Some stores quote an ETag in a header but not in a listing.
    return Entry(uri, name, "file", facts.size, f"{facts.size}-" + facts.etag.strip('"'))


def _describe_remote(uri: str, facts: dict[str, Any]) -> Entry:
    name = uri.rstrip("/").rpartition("/")[2]
    if facts["type"] == "directory":
        return Entry(uri, name, "folder")
    return Entry(uri, name, "file", facts["size"], f"{facts['size']}-{facts.get('ETag') or facts.get('mtime')}")


def display(uri: str) -> str:
    """The URI for a message. A key appears as the document wrote it."""
    return unquote(uri) if uris.is_s3(uri) else uri


def open_read(uri: str) -> IO[bytes]:
    return storage.open_read(uri)


def open_write(uri: str) -> IO[bytes]:
    """Creates missing folders. The content is durable once the file is closed."""
    return storage.open_write(uri)


def put(uri: str, content: bytes) -> None:
    """Replaces a small file in one step."""
    store, key = storage.locate(uri)
    store.put(key, content)


@contextlib.contextmanager
def lock(folder: str, *, waits: bool = True) -> Iterator[None]:
    """Creates the folder and locks it until the process lets go or dies. Raises BlockingIOError unless it `waits`."""
    path = uris.to_path(folder)
    path.mkdir(parents=True, exist_ok=True)
    descriptor = os.open(path / "lock", os.O_RDWR | os.O_CREAT | os.O_NOFOLLOW, 0o666)
    try:
        fcntl.flock(descriptor, fcntl.LOCK_EX | (0 if waits else fcntl.LOCK_NB))
        yield
    finally:
        os.close(descriptor)


@contextlib.contextmanager
def open_draft(folder: str) -> Iterator[str]:
    """A private URI in `folder` to write a file or a folder to. The drafts of dead processes are deleted first."""
    draft = uris.join(folder, f"draft-{secrets.token_hex(8)}")
    with contextlib.ExitStack() as stack:
        with lock(folder):
            for entry in list_folder(folder):
                if entry.name.startswith("draft-") and not entry.is_link:
                    with contextlib.suppress(OSError), lock(entry.uri, waits=False):
                        storage.remove_tree(entry.uri)
            stack.callback(storage.remove_tree, draft)
            stack.enter_context(lock(draft))
        yield uris.join(draft, "new")


def replace(draft: str, target: str) -> None:
    """Puts a draft in place of the target, whose permissions it keeps. The old content is deleted with the draft."""
    new, old = uris.to_path(draft), uris.to_path(target)
    if old.exists():
        shutil.copymode(old, new)
    if not old.is_dir():
        new.replace(old)
    elif not system.exchange_paths(new, old):
        # NFS and macOS: the folder is absent between these two renames, but never half written.
        aside = old.rename(new.with_name("old"))
        try:
            new.rename(old)
        except BaseException:
            aside.rename(old)
            raise
    with contextlib.suppress(OSError):  # Not every file system can sync a directory.
        storage.flush(uris.from_path(old.parent))
