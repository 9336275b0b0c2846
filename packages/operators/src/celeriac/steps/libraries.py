"""Finds the installed packages that a step's code imports, and compares their versions with recorded ones."""

from __future__ import annotations

import contextlib
import functools
import importlib.util
import os
import re
import sys
from collections.abc import Collection, Iterable, Mapping
from typing import TypedDict

from .imports import list_imports
from .source import Source

# Every worker has these. Taking their versions from a laptop would give nearly every model its own environment.
COMMON = {"cloudpickle", "joblib", "numpy", "pandas", "pyarrow", "python-dateutil", "pytz", "scipy"}
_USUAL_NAMES = {"sklearn": "scikit-learn", "dateutil": "python-dateutil", "yaml": "pyyaml", "PIL": "pillow"}
_IMPORT_CALL = re.compile(r"""\b(?:import_module|__import__)\(\s*(?:["'](\w+)[\w.]*["']\s*[,)])?""")


class Seal(TypedDict):
    """The versions that code ran with, by package."""

    libraries: dict[str, str]
    dependencies: dict[str, str]  # Another host may lack some of these, as a build for CPUs lacks those of CUDA.


def list_code_imports(source: Source, loaded: Collection[str] = ()) -> set[str]:
    """Includes imports that no row has reached. If the code computes a module's name, all of `loaded` count."""
    files = {path: text for path, text in source["files"].items() if path.endswith(".py") and isinstance(text, str)}
    names = set[str]()
    for text in (source["code"] or "", *files.values()):
        called = _IMPORT_CALL.findall(text)
        names.update(list_imports(text.removeprefix("\ufeff")), called, loaded if "" in called else ())
    beside = (source["file"] or "").rpartition("/")[0] + "/"
    return names - {path.removeprefix(beside).partition("/")[0].removesuffix(".py") for path in files}


def find_libraries(modules: Iterable[str]) -> dict[str, str]:
    """The versions of the installed packages that provide these modules. It imports none of them."""
    from importlib import metadata

    # This reads the file list of every package, so the usual names are tried first.
    list_owners = functools.cache(getattr(metadata, "packages_distributions", dict[str, list[str]]))
    found = {}
    for top in sorted({name.partition(".")[0] for name in modules}.difference(getattr(sys, "stdlib_module_names", ()))):
        if top.startswith("_") or top in ("", "celeriac", "celeriac_step") or not _is_importable(top):
            continue
        usual = [name for name in (_USUAL_NAMES.get(top, top), f"{top}-cpu") if find_version(name)]
        for name in usual[:1] or list_owners().get(top, []):
            found[normalize_name(name)] = str(find_version(name))
    return found


def take_seal(names: Iterable[str]) -> Seal:
    """The versions that this process has of these packages, and of those that they depend on."""
    from importlib import metadata

    libraries = {name: version for name in sorted(names) if (version := find_any_build(name))}
    queue, dependencies = [name for name in libraries if name not in (*COMMON, "scikit-learn")], dict[str, str]()
    for name in queue:
        for text in (find_version(name) and metadata.requires(name)) or []:
            needed = normalize_name(re.split(r"[^\w.-]", text)[0])
            is_known = needed in (*libraries, *dependencies, *COMMON, "celeriac")
            if not is_known and "extra" not in text.partition(";")[2] and (version := find_version(needed)):
                dependencies[needed] = version
                queue.append(needed)
    return Seal(libraries=libraries, dependencies=dependencies)


def list_installed() -> dict[str, str]:
    """Reads only the names of folders, so every attempt can afford it."""
    found = {}
    for folder in reversed(sys.path):
        with contextlib.suppress(OSError):
            for entry in os.listdir(folder):  # noqa: PTH208
                if entry.endswith(".dist-info"):
                    name, _, version = entry.removesuffix(".dist-info").rpartition("-")
                    found[normalize_name(name)] = version
    return found


def list_missing(libraries: Mapping[str, str]) -> list[str]:
    """The pins that this Python does not satisfy."""
    return [f"{name}=={version}" for name, version in libraries.items() if find_any_build(name) != version]


def describe_change(name: str, recorded: str, found: str | None) -> str:
    return f"{name} is {found}, not {recorded}" if found else f"{name} {recorded} is not installed"


def find_any_build(name: str) -> str | None:
    """A build for CPUs only counts as the library itself."""
    return next(filter(None, map(find_version, (name, f"{name}-cpu", name.removesuffix("-cpu")))), None)


def find_version(name: str) -> str | None:
    from importlib import metadata

    with contextlib.suppress(metadata.PackageNotFoundError):
        return drop_build(metadata.version(name))
    return None


def drop_build(version: str) -> str:
    return version.partition("+")[0]  # PyPI has no builds such as +cpu.


@functools.lru_cache(maxsize=4096)
def normalize_name(name: str) -> str:
    return re.sub(r"[-_.]+", "-", name).lower()


def _is_importable(top: str) -> bool:
    return top in sys.modules or importlib.util.find_spec(top) is not None
