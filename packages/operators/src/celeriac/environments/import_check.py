"""Runs in a new environment, and prints the modules that its warm parent can import before it forks.

The arguments are names of packages. Nothing is printed if the environment cannot exchange tables.
"""

from __future__ import annotations

import importlib
import importlib.metadata
import os
import random
import sys

from ..runtime import system
from ..runtime.library_defaults import set_library_defaults

# Some packages ship these by accident.
_NOT_LIBRARIES = {"test", "tests", "testing", "docs", "examples", "benchmarks", "scripts", "setup", "conftest"}


def main() -> None:
    set_library_defaults()
    found = os.fdopen(os.dup(1), "w", buffering=1)
    os.dup2(2, 1)
    import pyarrow as pa

    from ..dataframes import frames
    from ..steps import program

    frames.to_table(frames.to_frame(pa.table({"number": [1, None], "text": ["a", None]})), "table", {})
    print(program.__name__, file=found)
    threads, generators = system.count_threads(), _find_generators()
    for module in (module for package in sys.argv[1:] for module in _list_modules(package)):
        try:
            importlib.import_module(module)
        except Exception:
            module = ""  # A step that imports it gets the error, with its own line.
        # Threads do not survive a fork, so a library that starts them is imported again by each step.
        # So is one with its own random generator, such as Faker, or every fork would draw the same numbers.
        if system.count_threads() > threads or _find_generators() - generators:
            return
        print(module, file=found)


def _find_generators() -> set[int]:
    """The identities of the random generators that modules hold as globals."""
    import numpy as np

    kinds = (random.Random, np.random.RandomState, np.random.Generator)
    values = [value for module in list(sys.modules.values()) for value in getattr(module, "__dict__", {}).values()]
    return {id(value) for value in values if issubclass(type(value), kinds) and type(value) is not random.SystemRandom}


def _list_modules(package: str) -> list[str]:
    files = importlib.metadata.files(package) or []
    tops = {file.parts[0].partition(".")[0] for file in files if file.suffix in (".py", ".so")}
    return sorted(name for name in tops - _NOT_LIBRARIES if name.isidentifier() and not name.startswith("_"))


if __name__ == "__main__":
    main()
    os._exit(0)  # A library's threads must not keep the process alive.
