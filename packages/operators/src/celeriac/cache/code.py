"""Tells which code this process runs.

A warm process keeps the modules that it has imported. Once their files change, the disk no longer says what runs, and
the outputs of the old code must not be stored under the digest of the new one.
"""

from __future__ import annotations

import functools
import platform
import sys
import sysconfig
import time
from pathlib import Path

from .contents import digest, file_digest

_PACKAGE = Path(__file__).parents[1]
_LIBRARY_FOLDERS = ("site-packages", "dist-packages")


class ChangedCode(Exception):
    def __init__(self, what: str) -> None:
        super().__init__(f"{what} changed after the worker started; restart the worker to use the cache again")


def _libraries() -> dict[str, str]:
    """The names of the folders say enough, and reading each library's metadata would take a hundred times as long."""
    found: dict[str, str] = {}
    for folder in _SEARCHED:
        for path in sorted(folder.glob("*.*-info")):
            name, _, version = path.stem.partition("-")
            found.setdefault(f"libraries.{name.lower()}", version)
    return found


_STARTED_AT = time.time()
_SEARCHED = [Path(entry) for entry in sys.path if entry]
_LIBRARIES_AT_START = _libraries()


def installed() -> dict[str, str]:
    """The fields of a key that stand for Python, the libraries and this package. Raises ChangedCode."""
    if _libraries() != _LIBRARIES_AT_START:
        raise ChangedCode("the installed libraries")
    for path in _package_files():
        _require_unchanged(path)
    return {"python": platform.python_version(), "celeriac": _package_digest(), **_LIBRARIES_AT_START}


def loose_modules() -> dict[str, str]:
    """The digests of imported files that no library's version covers, by path. Raises ChangedCode."""
    covered = (_PACKAGE, Path(sysconfig.get_path("stdlib")))
    found: dict[str, str] = {}
    for name, module in list(sys.modules.items()):
        file = getattr(module, "__dict__", {}).get("__file__")
        if not isinstance(file, str) or name.startswith("__") or any(part in file for part in _LIBRARY_FOLDERS):
            continue
        path = Path(file)
        if path.is_file() and not any(map(path.is_relative_to, covered)):
            found[file] = file_digest(path)
            _require_unchanged(path)
    return found


def changed_modules(modules: dict[str, str]) -> list[str]:
    """The names of those among earlier `loose_modules` that have another content today."""
    paths = {Path(file): was for file, was in modules.items()}
    return [path.name for path, was in paths.items() if not path.is_file() or file_digest(path) != was]


def _require_unchanged(path: Path) -> None:
    # Installers and rsync set the time of modification, but cannot set this one.
    if path.stat().st_ctime > _STARTED_AT:
        raise ChangedCode(path.name)


@functools.cache
def _package_files() -> list[Path]:
    return sorted(path for path in _PACKAGE.rglob("*") if path.suffix in (".py", ".json"))


@functools.cache
def _package_digest() -> str:
    return digest([file_digest(path) for path in _package_files()])
