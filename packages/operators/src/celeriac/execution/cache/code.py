"""Tells which code this process runs.

A warm process keeps the modules that it has imported. Once their files change, the disk no longer says what runs, and
the outputs of the old code must not be stored under the digest of the new one.
"""

from __future__ import annotations

import contextlib
import functools
import importlib.util
import os
import platform
import sys
import sysconfig
import time
from importlib.machinery import PathFinder
from pathlib import Path

from ...manifests import registry
from ...runtime.user_code import ALGORITHMS_PACKAGE
from .contents import digest, file_digest

_PACKAGE = Path(__file__).parents[2]
_LIBRARY_FOLDERS = ("site-packages", "dist-packages")
_ABSENT = "absent"

# By the name of each module: its `path` from the folder of the algorithm, and the `digest` of that file.
Modules = dict[str, dict[str, str]]


class ChangedCode(Exception):
    def __init__(self, what: str) -> None:
        super().__init__(f"{what} changed after the worker started; restart the worker to use the cache again")


def _libraries() -> dict[str, str]:
    """Versions are read from the names of folders, since parsing each library's metadata takes much longer."""
    found: dict[str, str] = {}
    for folder in _SEARCHED:
        for path in sorted(folder.glob("*.*-info")):
            name, _, version = path.stem.partition("-")
            # What is installed from a folder, a file or a repository changes without getting another version.
            if (path / "direct_url.json").is_file():
                with contextlib.suppress(OSError):
                    version = file_digest(path / "RECORD")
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
        _require_unchanged(path, _STARTED_AT)
    return {"python": platform.python_version(), "celeriac": digest_package(), **_LIBRARIES_AT_START}


def loose_modules(folder: Path) -> Modules:
    """The imported modules that no library's version covers, for the algorithm in `folder`. Raises ChangedCode."""
    covered = (_PACKAGE, Path(sysconfig.get_path("stdlib")))
    found: Modules = {}
    for name in list(sys.modules):
        file = _loaded_from(name)
        if (
            file is None
            or name.startswith("__")
            or name in registry.user_modules
            or any(part in file for part in _LIBRARY_FOLDERS)
        ):
            continue
        if any(map(Path(file).is_relative_to, covered)):
            continue
        path = _holder(file)
        found[name] = {"path": os.path.relpath(file, folder), "digest": file_digest(path) if path else _ABSENT}
        if path:
            # The warm parent never imports from an algorithm's folder, so an edit there needs no restart.
            since = sys.modules[ALGORITHMS_PACKAGE].IMPORTED_AT if name.startswith(ALGORITHMS_PACKAGE) else _STARTED_AT
            # A release is often put in place by turning a link to files that are older than this process.
            for each in (path.resolve(), *filter(Path.is_symlink, (path, *path.parents))):
                _require_unchanged(each, since)
    return found


def changed_modules(modules: Modules, folder: Path) -> list[str]:
    """The files of earlier `loose_modules` that have another content for this process.

    The earlier path proves nothing, because a new release or a job lies in another folder while the old one may stay.
    So a module is looked for where `import` finds it, and beside the algorithm, which may extend `sys.path` as it runs.
    """
    changed = []
    for name, was in modules.items():
        files = (_loaded_from(name) or _importable_from(name), os.path.normpath(folder / was["path"]))
        paths = {path for file in files if file and (path := _holder(file))}
        if (set(map(file_digest, paths)) or {_ABSENT}) != {was["digest"]}:
            changed.append(Path(was["path"]).name)
    return changed


def _loaded_from(name: str) -> str | None:
    # Asking a lazy module for an attribute would load it.
    file = getattr(sys.modules.get(name), "__dict__", {}).get("__file__")
    return file if isinstance(file, str) else None


def _importable_from(name: str) -> str | None:
    """Goes down the packages by itself, because `find_spec` would run their code."""
    top, *below = name.split(".")
    try:
        spec = importlib.util.find_spec(top)
    except (ImportError, ValueError):
        return None
    for part in below:
        spec = spec and PathFinder.find_spec(part, list(spec.submodule_search_locations or []))
    return spec.origin if spec else None


def _holder(file: str) -> Path | None:
    """The file itself or the zip archive that it lies in, or None if it is gone."""
    return next(filter(Path.is_file, (Path(file), *Path(file).parents)), None)


def _require_unchanged(path: Path, since: float) -> None:
    # Installers and rsync set the time of modification, but cannot set the time of the last change of status.
    if path.lstat().st_ctime > since:
        raise ChangedCode(path.name)


@functools.cache
def _package_files() -> list[Path]:
    files = sorted(path for path in _PACKAGE.resolve().rglob("*") if path.suffix in (".py", ".json"))
    return [path.resolve() if path.is_symlink() else path for path in files]


@functools.cache
def digest_package() -> str:
    return digest([file_digest(path) for path in _package_files()])
