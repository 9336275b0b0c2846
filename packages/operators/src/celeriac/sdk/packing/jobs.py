"""Answers the command line, whose side is `apps/cli/src/steps/run-packer.ts`."""

from __future__ import annotations

import ast
import difflib
import posixpath
from collections.abc import Iterator
from pathlib import Path

from ..errors import Json
from .packer import Code, Packer, pack_folder
from .project_files import Git, Place, ProjectFiles, run_git
from .selection import Packed, Selection, Wish


def run_jobs(jobs: list[Json], git: Git = run_git) -> Iterator[Json]:
    project = ProjectFiles(git)
    for job in jobs:
        yield _merge(job["excerpts"]) if "excerpts" in job else _pack(job, project)


def _merge(excerpts: list[str]) -> Json:
    try:
        return {"merged": merge_excerpts(excerpts)}
    except (SyntaxError, ValueError) as fault:
        return {"merged": None, "fault": f"this machine's Python cannot parse it ({fault})"}


def _pack(job: Json, project: ProjectFiles) -> Json:
    home, path = project.open_home(Path(job["home"])), job["path"]
    packed, path = (pack_folder(project, home, path), path) if job["is_folder"] else _pack_file(job, project, home)
    notes = [
        {"message": f"{source}, line {line}: {message}" if line else message, "is_error": is_error}
        for source, line, message, is_error in packed.notes
    ]
    modules = {} if job["is_folder"] else packed.modules
    origins = {name: posixpath.relpath(file.as_posix(), home.location.as_posix()) for name, file in modules.items()}
    bundle = {"files": packed.files, "imports": packed.imports, "origins": origins, "left_behind": packed.left_behind}
    return {"id": packed.id, "path": path, "notes": notes, "bundle": bundle}


def _pack_file(job: Json, project: ProjectFiles, home: Place) -> tuple[Packed, str]:
    path = job["path"]
    entry = project.find(home, path)
    if entry and path.startswith("../") and entry.location.is_relative_to(home.bound):
        # A file from outside the document's folder runs as if it were started at the top of the project.
        path = entry.location.relative_to(home.bound).as_posix()
        home, entry = Place(home.bound, ".", home.bound), entry._replace(path=path)
    selection = Selection(project, home)
    if path.startswith("/") or (entry and path.startswith("../")):
        fault = f"{path} must be a relative path inside the project; move the file or the document"
    elif entry is None:
        folder = project.find(home, posixpath.dirname(path))
        names = [each.path for each in project.list_children(folder)] if folder else []
        hint = "".join(f"; did you mean {each}?" for each in difflib.get_close_matches(path, names, 1, 0.8))
        fault = f"there is no file {path} in the document's folder{hint}"
    elif entry.location.is_dir() or not path.endswith(".py"):
        fault = f"{path} is not a .py file"
    else:
        return Packer(selection, Code(entry, arguments=job["arguments"], ports=job["ports"])).pack(), path
    selection.report(Wish(is_required=True), fault)
    return selection.finish(""), path


def merge_excerpts(excerpts: list[str]) -> str | None:
    """Joins the parts of one file that the SDK has sent with several operators. None if they disagree about a name."""
    imports, others, meanings = dict[str, None](), dict[str, None](), dict[str, str]()
    for excerpt in excerpts:
        for node in ast.parse(excerpt).body:
            text = ast.get_source_segment(excerpt, node) or ""
            if isinstance(node, ast.Import | ast.ImportFrom):
                names = [alias.asname or alias.name for alias in node.names]
            elif isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef | ast.ClassDef):
                first = min(each.lineno for each in [node, *node.decorator_list])
                names, text = [node.name], "\n".join(excerpt.split("\n")[first - 1 : node.end_lineno])
            elif isinstance(node, ast.Assign):
                names = [*map(ast.unparse, node.targets)]
            else:
                return None
            if any(meanings.setdefault(name, text) != text for name in names):
                return None
            (imports if isinstance(node, ast.Import | ast.ImportFrom) else others)[text] = None
    head = "\n".join(sorted(imports, key=lambda text: "__future__" not in text))
    return "\n\n\n".join([head, *others]).lstrip() + "\n"
