"""Compiles each file in a fork of one warm interpreter, so that no file sees what another has imported or changed."""

from __future__ import annotations

import contextlib
import dis
import importlib
import inspect
import json
import multiprocessing
import re
import sys
from collections import Counter
from collections.abc import Iterator, Sequence
from multiprocessing.connection import Connection
from pathlib import Path
from types import FunctionType
from typing import Any

from ...runtime.system import may_fork
from ..algorithms import load_manifests
from ..capture.sources import name_place
from ..dags import Dag, on_creation
from ..errors import DagError, Json, legible
from ..projects import compiled_script
from ..script_files import describe_dag, describe_failure, import_script
from ..transport import OfflineRequest
from .finding import Source, find_dag_sources

TIME_LIMIT_S = 300
_SDK_MODULES = ("operators", "flow", "capture.bundle", "differences.report", "secrets.check", "secrets.pieces")
# These take long to import, and the workers fork after importing them too.
_LIBRARIES = ("numpy", "pandas", "pyarrow", "scipy", "sklearn")


def compile_files(request: Json) -> Iterator[Json]:
    """`files` are compiled if they create DAGs. `helpers` are only searched for factories."""
    wanted = set(map(Path, request["files"]))
    sources = [Source(Path(name)) for name in [*request["files"], *request["helpers"]]]
    found = [source for source in find_dag_sources(sources) if source.path in wanted]
    yield from ({"skipped": str(source.path)} for source in found if source.is_test())
    found = [source for source in found if not source.is_test()]
    _warm_up(found)
    for source in found:
        yield {"started": str(source.path), "total": len(found)}
        for result in _compile_apart(source.path):
            yield {"file": str(source.path), **result}


def _warm_up(sources: Sequence[Source]) -> None:
    uses = Counter(name for source in sources for name in source.list_libraries())
    shared = [name for name in _LIBRARIES if uses[name] > 1]
    # A failure shows again, with its place, in each file that it concerns.
    with contextlib.suppress(Exception):
        load_manifests()
        for name in ["yaml", *(f"celeriac.sdk.{each}" for each in _SDK_MODULES), *shared]:
            importlib.import_module(name)


def _compile_apart(script: Path) -> list[Json]:
    forks = may_fork() and "fork" in multiprocessing.get_all_start_methods()
    context: Any = multiprocessing.get_context("fork" if forks else "spawn")
    reader, writer = context.Pipe(duplex=False)
    child = context.Process(target=_serve, args=(script, writer))
    child.start()
    writer.close()
    try:
        if reader.poll(TIME_LIMIT_S):
            return list(json.loads(reader.recv_bytes()))
        return [{"error": f"importing it takes more than {TIME_LIMIT_S} s; move the slow work into an operator"}]
    except EOFError:
        child.join(1)
        return [{"error": f"Python exited with code {child.exitcode} while it imported this file"}]
    finally:
        reader.close()
        child.kill()
        child.join()


def _serve(script: Path, writer: Connection) -> None:
    sys.dont_write_bytecode = True
    compiled_script.set(script)
    results: list[Json] = []

    @contextlib.contextmanager
    def reporting() -> Iterator[None]:
        try:
            yield
        except (Exception, SystemExit, OfflineRequest) as error:
            message = legible(describe_failure(error, script))
            if place := re.match(r"(.+?\.py), line (\d+): ", message):
                results.append(
                    {"error": message[place.end() :], "at": str(Path(place[1]).absolute()), "line": int(place[2])}
                )
            else:
                results.append({"error": message})

    with reporting():
        for each in _collect_dags(script):
            with reporting():
                results.append(describe_dag(each, script))
    sys.stdout.flush()
    writer.send_bytes(json.dumps(results).encode())


def _collect_dags(script: Path) -> list[Dag]:
    """The DAGs that the script creates, itself or through a factory. Those that it imports belong to their own file."""
    created: list[tuple[Dag, Json]] = []

    def note(dag: Dag) -> None:
        frame: Any = sys._getframe()
        while frame is not None and frame.f_code.co_name != "<module>":
            frame = frame.f_back
        if frame is not None and frame.f_code.co_filename == str(script) and not str(dag.name).startswith("_"):
            created.append((dag, _read_outer_names(dag.function)))

    on_creation.set(note)
    _, was_stopped = import_script(script)
    on_creation.set(None)
    if was_stopped:
        raise DagError('the file calls the server when it is imported; move that under if __name__ == "__main__"')
    uses = Counter(each.function.__code__ for each, _ in created)
    for each, before in created:
        code, now = each.function.__code__, _read_outer_names(each.function)
        if uses[code] > 1 and (changed := [name for name in before if now.get(name) is not before[name]]):
            raise DagError(
                f"every DAG of this loop would get the last value of {changed[0]}; "
                f"create the DAG in a function that takes {changed[0]} as an argument",
                name_place(code.co_filename, code.co_firstlineno),
            )
    return [each for each, _ in created]


def _read_outer_names(function: FunctionType) -> Json:
    """The current values of the globals and enclosing variables that the function reads."""
    values: Json = {}
    codes = [function.__code__]
    for code in codes:
        codes += filter(inspect.iscode, code.co_consts)
        names = {each.argval for each in dis.get_instructions(code) if each.opname == "LOAD_GLOBAL"}
        values |= {name: function.__globals__[name] for name in names & function.__globals__.keys()}
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):
            values[name] = cell.cell_contents
    return values
