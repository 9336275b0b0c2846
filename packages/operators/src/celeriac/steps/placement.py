"""Loads a step's code in this process, or in a process of its environment if it has requirements."""

from __future__ import annotations

from typing import Any, Union

from ..environments import Environment, Remote
from .source import Source


class LocalProgram:
    """A Program with the interface of a Remote."""

    def __init__(self, source: Source, state: bytes | None) -> None:
        from .program import Program

        self._program = Program(source, state)

    def call(self, method: str, *arguments: Any) -> Any:
        return getattr(self._program, method)(*arguments)

    def close(self) -> None:
        self._program.close()


AnyProgram = Union[LocalProgram, Remote]


def open_program(environment: Environment | None, source: Source, state: bytes | None = None) -> AnyProgram:
    if environment is None:
        return LocalProgram(source, state)
    return environment.start(f"{__package__}.program:Program", source, state)
