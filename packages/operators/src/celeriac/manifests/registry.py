"""Finds an algorithm and its manifest by name.

Built-in algorithms live in `celeriac.algorithms`; further ones in the directories of CELERIAC_ALGORITHMS_DIR
(separated by `os.pathsep`), each as `<algo_name>.py` beside `<algo_name>.json`. Built-ins win. A module is imported
the first time its algorithm runs; an algorithm outside the package is loaded again when one of its files changes.
"""

from __future__ import annotations

import errno
import functools
import hashlib
import importlib
import importlib.util
import json
import os
import re
import stat
import sys
from collections.abc import Callable
from pathlib import Path
from types import ModuleType
from typing import Any, NamedTuple

from ..errors import AlgorithmNotFound, did_you_mean
from ..runtime import user_code
from .manifest_defaults import complete_manifest

BUILTIN_DIR = Path(__file__).parents[1] / "algorithms"
DIRECTORIES_VARIABLE = "CELERIAC_ALGORITHMS_DIR"
NAME = re.compile(r"algo_[a-z0-9]+(_[a-z0-9]+)*")

user_modules: dict[str, ModuleType] = {}


class Algorithm(NamedTuple):
    """An algorithm that can run. `run(ctx)` returns nothing: outputs and metrics go through the context."""

    name: str
    manifest: dict[str, Any]
    run: Callable[[Any], None]
    # Only an algorithm of the user's has these: its folder, and the hash of the text that `run` was compiled from.
    folder: Path | None = None
    source_hash: str | None = None


def find(algo_name: str) -> Algorithm:
    """The algorithm of this name. Raises AlgorithmNotFound, with the nearest name, or naming the broken file."""
    if not isinstance(algo_name, str) or not NAME.fullmatch(algo_name):
        raise AlgorithmNotFound(f"{algo_name!r} is not the name of an algorithm (algo_…)")
    if is_builtin(algo_name):
        return _builtin(algo_name)
    for source, manifest in _list_candidates(os.environ.get(DIRECTORIES_VARIABLE, ""), algo_name):
        if (source_time := _read_mtime(source)) is not None and (manifest_time := _read_mtime(manifest)) is not None:
            user_code.admit()
            return _from_files(source, manifest, source_time, manifest_time)
    names = [manifest["algo_name"] for manifest in manifests(include_hidden=True)]
    raise AlgorithmNotFound(
        f'no algorithm "{algo_name}" is installed{did_you_mean(algo_name, names)}', algo_name=algo_name
    )


@functools.lru_cache(maxsize=256)  # Building the paths takes longer than looking at the files.
def _list_candidates(directories: str, algo_name: str) -> list[tuple[Path, Path]]:
    parts = filter(None, directories.split(os.pathsep))
    return [(Path(part, f"{algo_name}.py"), Path(part, f"{algo_name}.json")) for part in parts]


def _read_mtime(path: Path) -> int | None:
    """None unless the path leads to a file."""
    try:
        facts = path.stat()
    except OSError as problem:
        if problem.errno in (errno.ENOENT, errno.ENOTDIR, errno.ELOOP):
            return None
        raise
    return facts.st_mtime_ns if stat.S_ISREG(facts.st_mode) else None


@functools.lru_cache(maxsize=256)  # Every operator asks, and the package does not change under a process.
def is_builtin(algo_name: str) -> bool:
    return (BUILTIN_DIR / f"{algo_name}.json").is_file()


def manifests(*, include_hidden: bool = False) -> list[dict[str, Any]]:
    """All manifests, sorted by name; the built-in one where a name occurs twice. Broken ones are named on stderr."""
    found: dict[str, dict[str, Any]] = {}
    for directory in [BUILTIN_DIR, *user_directories()]:
        for path in sorted(directory.glob("algo_*.json")):
            if path.with_suffix(".py").is_file() and path.stem not in found:
                try:
                    found[path.stem] = read_manifest(path)
                except AlgorithmNotFound as problem:
                    print(f"{problem}; this algorithm is skipped", file=sys.stderr)
    return [found[name] for name in sorted(found) if include_hidden or not found[name].get("hidden")]


def find_traits(algo_name: str) -> frozenset[str]:
    """Runs none of the algorithm's code. An algorithm that is missing or broken on this machine has no traits."""
    paths = (directory / f"{algo_name}.json" for directory in [BUILTIN_DIR, *user_directories()])
    path = next((each for each in paths if each.is_file() and each.with_suffix(".py").is_file()), None)
    try:
        return frozenset(read_manifest(path).get("traits", ()) if path else ())
    except AlgorithmNotFound:
        return frozenset()


def read_manifest(path: Path) -> dict[str, Any]:
    """The manifest in `path`. Raises AlgorithmNotFound when it is no JSON or names another algorithm."""
    try:
        manifest = json.loads(path.read_bytes())
        manifest = {"algo_name": path.stem, **manifest}
        if "extends" in manifest:
            manifest = _extended(manifest, path.parent)
        if manifest["algo_name"] != path.stem:
            raise ValueError(f'it names "{manifest["algo_name"]}"')
        manifest = complete_manifest(manifest)
    except (OSError, ValueError, TypeError, KeyError, AttributeError) as problem:
        raise AlgorithmNotFound(f"the manifest {path} cannot be used: {problem}") from problem
    return manifest


def _extended(manifest: dict[str, Any], directory: Path) -> dict[str, Any]:
    """The manifest laid over the one beside it that it names in `extends`."""
    name = manifest["extends"]
    if not isinstance(name, str) or not NAME.fullmatch(name):
        raise ValueError(f"extends: {name!r} is not the name of an algorithm")
    base = json.loads((directory / f"{name}.json").read_bytes())
    if "extends" in base:
        raise ValueError(f"extends: {name} extends another manifest itself")
    return _patched(base, {"plain_name": None, "effects": None, "traits": None, **manifest, "extends": None})


def _patched(base: Any, patch: Any) -> Any:
    """A JSON merge patch (RFC 7386), except that a `default` is taken as it is, since null is a usual one."""
    if not isinstance(patch, dict):
        return patch
    out = dict(base) if isinstance(base, dict) else {}
    for key, value in patch.items():
        if key == "default":
            out[key] = value
        elif value is None:
            out.pop(key, None)
        else:
            out[key] = _patched(out.get(key), value)
    return out


def user_directories() -> list[Path]:
    """The directories of CELERIAC_ALGORITHMS_DIR that exist."""
    parts = os.environ.get(DIRECTORIES_VARIABLE, "").split(os.pathsep)
    return [Path(part) for part in parts if part and Path(part).is_dir()]


def forget_user_algorithms() -> None:
    """Unloads users' algorithms and the modules that they imported from their folders, so that edits take effect."""
    _from_files.cache_clear()
    user_modules.clear()
    for name in [name for name in sys.modules if name.startswith(user_code.ALGORITHMS_PACKAGE)]:
        del sys.modules[name]
    importlib.invalidate_caches()


def import_builtins() -> None:
    """Imports every built-in algorithm, so that a forked child finds it loaded."""
    for path in sorted(BUILTIN_DIR.glob("algo_*.json")):
        if path.with_suffix(".py").is_file():
            _builtin(path.stem)


@functools.cache
def _builtin(algo_name: str) -> Algorithm:
    module = importlib.import_module(f"celeriac.algorithms.{algo_name}")
    return Algorithm(algo_name, read_manifest(BUILTIN_DIR / f"{algo_name}.json"), module.run)


@functools.lru_cache(maxsize=64)
def _from_files(source: Path, manifest: Path, *_mtimes: int) -> Algorithm:
    spec = importlib.util.spec_from_file_location(f"{user_code.ALGORITHMS_PACKAGE}.{source.stem}", source)
    if spec is None or spec.loader is None:
        raise AlgorithmNotFound(f"{source} cannot be loaded as a Python module")
    module = user_modules[spec.name] = importlib.util.module_from_spec(spec)
    if user_code.ALGORITHMS_PACKAGE in sys.modules:
        sys.modules[spec.name] = module
    text = source.read_bytes()
    # Python's cache of compiled files would miss an edit that keeps the size and falls into the same second.
    exec(compile(text, source, "exec", dont_inherit=True), module.__dict__)
    run = getattr(module, "run", None)
    if not callable(run):
        raise AlgorithmNotFound(f"{source} has no function run(ctx)")
    return Algorithm(source.stem, read_manifest(manifest), run, source.parent, hashlib.sha256(text).hexdigest())
