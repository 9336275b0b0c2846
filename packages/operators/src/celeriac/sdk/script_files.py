"""Imports a script for the command line, and describes its DAGs or its failure."""

from __future__ import annotations

import sys
import traceback
from pathlib import Path
from types import ModuleType

from .capture.sources import name_place
from .dags import Dag
from .errors import CeleriacError, Json, legible
from .projects import find_project
from .transport import OfflineRequest, is_offline


def describe_dag(dag: Dag, script: Path) -> Json:
    document, differences = dag._compile()
    bundles = {
        each.id: {"operator": node.id, "files": each.files, "imports": each.imports}
        | ({"left_behind": each.left_behind, "path_variables": node.bundle.path_variables} if node.bundle else {})
        for node in document.nodes.values()
        if (each := node.bundle or node.folder)
    }
    lines = document.map_lines() if document.filename == str(script) else []
    # The command line puts the script's name before each warning, so a line of another file goes into the message.
    warnings = [
        {"line": each.line, "message": legible(each.message)}
        if each.place == name_place(str(script), each.line)
        else {"line": None, "message": legible(f"{each.place}: {each.message}")}
        for each in differences
    ]
    return {"source": document.source, "bundles": bundles, "lines": lines, "warnings": warnings}


def import_script(script: Path) -> tuple[ModuleType, bool]:
    """Runs the script as an imported module, until it ends or sends its first request."""
    packages: list[str] = []
    folder = script.parent
    project = find_project(script)
    # The name of a project's own folder differs between checkouts, so it is no package.
    while (folder / "__init__.py").is_file() and folder.name.isidentifier() and folder != (project and project.root):
        packages.insert(0, folder.name)
        folder = folder.parent
    sys.path[:0] = dict.fromkeys([str(script.parent), str(folder), *([str(project.root)] if project else [])])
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


def describe_failure(error: BaseException, script: Path) -> str:
    """The line is the last one of the script that was involved."""
    lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == str(script)]
    message = f"{type(error).__name__}: {error}"
    if isinstance(error, SyntaxError) and error.filename == str(script):
        lines, message = [error.lineno], f"{type(error).__name__}: {error.msg}"
    elif isinstance(error, SyntaxError) and error.lineno and str(error.filename).endswith(".py"):
        return f"{name_place(str(error.filename), error.lineno)}: {type(error).__name__}: {error.msg}"
    elif isinstance(error, OfflineRequest):
        message = "a @dag function cannot call the server while the command line compiles it"
    elif isinstance(error, ModuleNotFoundError):
        message += f"; install it for {sys.executable}, set CELERIAC_PYTHON, or import it inside the operator"
    elif isinstance(error, CeleriacError):
        message, lines = str(error), [] if getattr(error, "place", None) else lines
    return f"{name_place(str(script), lines[-1])}: {message}" if lines and lines[-1] else message
