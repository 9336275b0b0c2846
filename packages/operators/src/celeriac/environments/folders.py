"""The environments on disk: their locks, their stamps, and the limit on their size.

<key>/         A virtual environment. It is finished once it has a stamp, which is written last.
<key>.use      Locked shared by every process that builds or uses the environment, and exclusively to delete it.
<key>.build    Locked by its one builder.
downloads/     uv's cache, with its own `downloads.use`. Environments hold hard links into it.

The kernel releases a lock when its process dies. Lock files are empty and stay, because deleting one is a race.
"""

from __future__ import annotations

import contextlib
import fcntl
import json
import os
import re
import shutil
from collections.abc import Callable
from pathlib import Path
from typing import IO, TypedDict

STAMP_FILE = "celeriac.json"
DOWNLOADS = "downloads"
DEFAULT_LIMIT_MIB = 10_240
_KEY = re.compile(r"[0-9a-f]{32}")


class Stamp(TypedDict):
    build: str  # Differs between two builds of one folder.
    versions: dict[str, str]
    preload: list[str]  # The modules that the warm parent imports.


def find_root() -> Path:
    if given := os.environ.get("CELERIAC_ENVIRONMENTS_DIR"):
        return Path(given).absolute()
    cache = os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache")  # noqa: PTH111  there may be no home
    return Path(cache, "celeriac", "environments").absolute()


def take_lock(path: Path, mode: int, on_wait: Callable[[], None] = lambda: None) -> IO[bytes]:
    """The lock lasts until the file is closed. With LOCK_NB, raises BlockingIOError instead of waiting."""
    file = path.open("ab")
    try:
        try:
            fcntl.flock(file, mode | fcntl.LOCK_NB)
        except BlockingIOError:
            on_wait()
            fcntl.flock(file, mode)
    except BaseException:
        file.close()
        raise
    return file


def mark_in_use(folder: Path) -> IO[bytes]:
    """Keeps the folder from being deleted until the file is closed, and records the time for `trim`."""
    folder.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    lock = take_lock(folder.with_suffix(".use"), fcntl.LOCK_SH)
    os.utime(lock.fileno())
    return lock


def read_stamp(folder: Path) -> Stamp | None:
    try:
        stamp: Stamp = json.loads((folder / STAMP_FILE).read_bytes())
    except (FileNotFoundError, ValueError):
        return None
    return stamp


def write_stamp(folder: Path, stamp: Stamp) -> None:
    draft = folder / f"{STAMP_FILE}.draft"
    draft.write_text(json.dumps(stamp), encoding="utf-8")
    draft.replace(folder / STAMP_FILE)


def trim(root: Path) -> None:
    """Deletes unfinished environments. Above the limit, also the downloads and the least recently used ones."""
    limit = int(os.environ.get("CELERIAC_ENVIRONMENTS_MIB") or DEFAULT_LIMIT_MIB) * 2**20
    locks = sorted((lock for lock in root.glob("*.use") if _KEY.fullmatch(lock.stem)), key=os.path.getmtime)
    folders = [lock.with_suffix("") for lock in locks if lock.with_suffix("").is_dir()]
    for folder in folders:
        _delete_unused(folder, only_unfinished=True)
    everything = [root / DOWNLOADS, *folders]
    for folder in everything:
        if _measure(everything) <= limit:
            return
        _delete_unused(folder)


def _delete_unused(folder: Path, *, only_unfinished: bool = False) -> None:
    with contextlib.suppress(BlockingIOError), take_lock(folder.with_suffix(".use"), fcntl.LOCK_EX | fcntl.LOCK_NB):
        if not only_unfinished or read_stamp(folder) is None:
            (folder / STAMP_FILE).unlink(missing_ok=True)
            shutil.rmtree(folder, ignore_errors=True)


def _measure(folders: list[Path]) -> int:
    """Bytes on disk. A file with several hard links counts once."""
    sizes = {}
    for parent, _, names in (entry for folder in folders for entry in os.walk(folder)):
        for name in names:
            with contextlib.suppress(FileNotFoundError):
                status = os.lstat(f"{parent}/{name}")
                sizes[status.st_ino] = status.st_blocks * 512
    return sum(sizes.values())
