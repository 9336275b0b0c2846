"""Loads a step's code in this process, or in a process of its environment if it has requirements."""

from __future__ import annotations

import json
import logging
import os
import sys
from collections.abc import Callable, Mapping
from typing import Any, NamedTuple, Union

from ..errors import OperatorError
from ..steps.libraries import Seal, describe_change, drop_build, find_any_build
from ..steps.source import Source
from . import Environment, Remote, UnusableRequirements, prepare
from .requirements import ALWAYS, find_versions, list_unpinned, parse_requirements


class LocalProgram:
    """A Program with the interface of a Remote."""

    def __init__(self, source: Source, state: bytes | None, program: object = None) -> None:
        from ..steps.program import Program

        self._program: Any = program or Program(source, state)

    def call(self, method: str, *arguments: Any) -> Any:
        return getattr(self._program, method)(*arguments)

    def close(self) -> None:
        self._program.close()


AnyProgram = Union[LocalProgram, Remote]


class OwnEnvironment(NamedTuple):
    """The environment of this process, in which a compute platform has installed the requirements."""

    versions: dict[str, str]

    def list_added(self) -> list[str]:
        return list(self.versions)


def prepare_step(requirements: list[str], versions: Mapping[str, str] | None = None) -> Environment | OwnEnvironment:
    """As `environments.prepare`, but builds nothing in a job that was started with these requirements."""
    wanted, installed = parse_requirements(requirements), os.environ.get("CELERIAC_JOB_REQUIREMENTS")
    if installed and wanted == parse_requirements(json.loads(installed)):
        found = find_versions([*wanted, *ALWAYS], sys.path)
        if not versions or found == versions:
            return OwnEnvironment(found)
    if sys.version_info < (3, 11):
        raise UnusableRequirements(
            f"requirements need Python 3.11 or newer, and {sys.executable} is older; "
            "install the packages on the cluster and remove requirements"
        )
    return prepare(requirements, versions)


def restore_libraries(
    environment: Environment | OwnEnvironment | None, requirements: list[str], seal: Seal
) -> tuple[Environment | OwnEnvironment | None, list[str]]:
    """Adds the sealed versions to the environment of `requirements`. Also describes those that it could not install."""
    recorded, versions = seal["dependencies"] | seal["libraries"], environment.versions if environment else {}

    def compare(own: dict[str, str]) -> dict[str, str | None]:
        found = {name: drop_build(own[name]) if name in own else find_any_build(name) for name in sorted(recorded)}
        return {n: v for n, v in found.items() if v != recorded[n] and (v or n in seal["libraries"])}

    differing = compare(versions)
    # A private package that only the training imports must not keep the others from being installed.
    for names in filter(None, dict.fromkeys([tuple(differing), tuple(filter(differing.get, differing))])):
        pins = [f"{name}=={recorded[name]}" for name in names]
        try:
            environment = prepare_step([*requirements, *pins], versions | recorded)
        except OperatorError as error:
            print(f"warning: {', '.join(pins)} cannot be installed: {error.message}")
        else:
            differing = compare(environment.versions)
            break
    return environment, [describe_change(name, recorded[name], found) for name, found in differing.items()]


def report_versions(
    environment: Environment | OwnEnvironment, requirements: list[str], warn: Callable[[str, str], None]
) -> None:
    """Each host resolves requirements by itself, so every attempt records what it ran with."""
    pins = {name: f"{name}=={environment.versions[name]}" for name in environment.list_added()}
    if pins:
        logging.getLogger("requirements").info(", ".join(pins.values()))
    if unpinned := [pins[name] for name in list_unpinned(requirements) if name in pins]:
        warn(
            "unpinned_requirements",
            f"requirements without an exact version resolved to {', '.join(unpinned)} on this host, and another host "
            "may get other versions; write these versions in requirements",
        )


def start_program(
    environment: Environment | OwnEnvironment | None, kind: type, source: Source, *arguments: Any
) -> AnyProgram:
    """As `open_program`, for a subclass of Program."""
    if environment is None or isinstance(environment, OwnEnvironment):
        return LocalProgram(source, None, kind(source, *arguments))
    return environment.start(f"{kind.__module__}:{kind.__name__}", source, *arguments)


def open_program(
    environment: Environment | OwnEnvironment | None, source: Source, state: bytes | None = None
) -> AnyProgram:
    if environment is None or isinstance(environment, OwnEnvironment):
        return LocalProgram(source, state)
    return environment.start("celeriac.steps.program:Program", source, state)
