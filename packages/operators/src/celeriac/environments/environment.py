"""Finds the environment for a list of requirements, and has it built if there is none."""

from __future__ import annotations

import contextlib
import functools
import hashlib
import json
import os
import sys
import weakref
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import IO, Any

from ..errors import OperatorError
from ..runtime import __version__
from ..steps.outside_files import extend_watch
from . import build, folders
from .remote import Remote
from .requirements import normalize_name, parse_requirements


class Environment:
    """A finished environment. It is not deleted while this object lives."""

    def __init__(self, folder: Path, stamp: folders.Stamp, lock: IO[bytes]) -> None:
        self.folder, self.versions, self._build = folder, stamp["versions"], stamp["build"]
        weakref.finalize(self, lock.close)

    def list_added(self) -> list[str]:
        """The packages that came from an index. The others are the worker's own."""
        found = self.folder.glob("lib/*/site-packages/*.dist-info")
        return sorted(self.versions.keys() & {normalize_name(each.name.partition("-")[0]) for each in found})

    def start(self, factory: str, *arguments: Any) -> Remote:
        """Calls `factory`, written as `module:name`, in a new process of this environment. Raises what it raises."""
        return Remote(f"{self._build}:{self.folder}", *extend_watch(factory, arguments), keeps_alive=self)


def prepare(requirements: Iterable[str], versions: Mapping[str, str] | None = None) -> Environment:
    """The environment with these requirements. `versions` of an earlier environment are installed exactly.

    Raises UnusableRequirements, or a retryable OperatorError if the index is unreachable.
    """
    wanted = parse_requirements(requirements)
    # The worker that trained a model has its versions already, under the requirements alone.
    environment = _open(wanted, {}, may_build=not versions)
    if environment is None or (versions and environment.versions != versions):
        environment = _open(wanted, dict(versions or {}), may_build=True)
    assert environment is not None
    return environment


def _open(requirements: list[str], versions: dict[str, str], *, may_build: bool) -> Environment | None:
    key = json.dumps([requirements, versions, _describe_worker()], sort_keys=True)
    folder = folders.find_root() / hashlib.sha256(key.encode()).hexdigest()[:32]
    with contextlib.ExitStack() as cleanup:
        try:
            lock = cleanup.enter_context(folders.mark_in_use(folder))
        except OSError as problem:
            raise OperatorError(
                f"environments cannot be stored in {folder.parent} ({problem.strerror}); "
                "set CELERIAC_ENVIRONMENTS_DIR on the worker to a writable folder"
            ) from problem
        stamp = folders.read_stamp(folder)
        if stamp is None and not may_build:
            return None
        stamp = stamp or build.build_once(folder, requirements, versions)
        cleanup.pop_all()
        return Environment(folder, stamp, lock)


@functools.cache
def _describe_worker() -> list[Any]:
    """An environment builds on the worker's packages, so an upgrade of those needs a new one."""
    installed = {
        folder: sorted(name for name in os.listdir(folder) if name.endswith("-info"))  # noqa: PTH208
        for folder in build.list_worker_folders()
    }
    return [sys.version, sys.prefix, build.SOURCES, __version__, installed]
