"""Compiles the `@dag` of a script for the command line: `python -m celeriac.sdk RESULT SCRIPT NAME`.

NAME may be empty. The result is JSON. It goes to a file of its own, because the script may print.
"""

from __future__ import annotations

import json
import sys
import traceback
from pathlib import Path
from types import ModuleType

from .capture.sources import name_place
from .dags import Dag
from .errors import CeleriacError, DagError, Json, legible
from .transport import OfflineRequest, is_offline


def compile_script(script: Path, name: str) -> Json:
    document, differences = _choose_dag(script, name)._compile()
    bundles = {n.bundle.id: {"operator": n.id, "files": n.bundle.files} for n in document.nodes.values() if n.bundle}
    lines = document.map_lines() if document.filename == str(script) else []
    # The command line puts the script's name before each warning, so a line of another file goes into the message.
    warnings = [
        {"line": each.line, "message": legible(each.message)}
        if each.place == name_place(str(script), each.line)
        else {"line": None, "message": legible(f"{each.place}: {each.message}")}
        for each in differences
    ]
    return {"source": document.source, "bundles": bundles, "lines": lines, "warnings": warnings}


def _choose_dag(script: Path, name: str) -> Dag:
    module, was_stopped = _import_script(script)
    dags = {id(value): value for value in vars(module).values() if isinstance(value, Dag)}.values()
    own = [each for each in dags if each.function.__globals__ is vars(module)] or list(dags)
    found = own if not name else [each for each in dags if name in (each.name, each.function.__name__)]
    if len(found) == 1:
        return found[0]
    if was_stopped and not found:
        raise DagError('the script calls the server before its DAG exists; move that under if __name__ == "__main__"')
    if not dags:
        raise DagError(f"{script.name} has no function with @dag")
    names = [each.function.__name__ for each in own]
    raise DagError(f"choose one of {', '.join(names)}, as in {script.name}:{names[0]}")


def _import_script(script: Path) -> tuple[ModuleType, bool]:
    """Runs the script as an imported module, until it ends or sends its first request."""
    packages: list[str] = []
    folder = script.parent
    while (folder / "__init__.py").is_file() and folder.name.isidentifier():
        packages.insert(0, folder.name)
        folder = folder.parent
    sys.path[:0] = dict.fromkeys([str(script.parent), str(folder)])
    sys.argv[:] = [str(script)]
    name = ".".join([*packages, script.stem])
    module = ModuleType(f"{name}_script" if name in sys.modules else name)
    module.__file__, module.__package__ = str(script), ".".join(packages)
    sys.modules[module.__name__] = module
    is_offline.set(True)
    try:
        exec(compile(script.read_bytes(), script, "exec", dont_inherit=True), vars(module))
    except OfflineRequest:
        return module, True
    return module, False


def _describe_failure(error: BaseException, script: Path) -> str:
    """The line is the last one of the script that was involved."""
    lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == str(script)]
    message = f"{type(error).__name__}: {error}"
    if isinstance(error, SyntaxError) and error.filename == str(script):
        lines, message = [error.lineno], f"{type(error).__name__}: {error.msg}"
    elif isinstance(error, OfflineRequest):
        message = "a @dag function cannot call the server while the command line compiles it"
    elif isinstance(error, ModuleNotFoundError):
        message += f"; install it for {sys.executable}, set CELERIAC_PYTHON, or import it inside the operator"
    elif isinstance(error, CeleriacError):
        message, lines = str(error), [] if getattr(error, "place", None) else lines
    return f"{name_place(str(script), lines[-1])}: {message}" if lines and lines[-1] else message


def main(result: str, script: str, name: str) -> None:
    path = Path(script).absolute()
    try:
        answer = compile_script(path, name)
    except (Exception, SystemExit, OfflineRequest) as error:
        answer = {"error": legible(_describe_failure(error, path))}
    Path(result).write_text(json.dumps(answer), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
