"""Loads a YAML DAG for a test. The command line reads it, so that the format has only one parser."""

from __future__ import annotations

import importlib.util
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .dags import Testable
from .display import notify
from .documents import Document, dump_yaml
from .errors import CeleriacError, DagError, Json, needs_full_wheel
from .expressions import omit_none
from .graph import Node, Port
from .projects import find_project
from .testing.references import REFERENCE

if TYPE_CHECKING:
    from .capture.bundle import Bundle


class DagFile(Testable):
    """A DAG document with its variables filled in and the files of its operators packed."""

    def __init__(self, path: Path, target: str | None) -> None:
        self._path = path
        self._compiled = _compile_file(path, target)
        self.name: str = self._compiled["name"] or path.stem
        for message in self._compiled.get("left_out", ()):
            notify(f"warning: {path}: {message}")

    def to_yaml(self) -> str:
        return str(self._compiled["source"])

    def pack(self) -> Document:
        """The document as a server gets it."""
        packed, left_behind = self._compiled["bundles"], self._compiled.get("left_behind", {})
        return Document(self.to_yaml(), packed=packed, project=find_project(self._path), left_behind=left_behind)

    def compile(self) -> Document:
        """The document in the one spelling that `@dag` writes, which is all that a test reads."""
        outline = json.loads(self._compiled["outline"])
        operators = outline.pop("operators")
        nodes = {each["id"]: self._create_node(each) for each in operators}
        for each in operators:
            nodes[each["id"]].sources = {port: (nodes[source], index) for port, source, index in each["inputs"]}
        details = {name: node.details for name, node in nodes.items()}
        return Document(dump_yaml({"name": self.name, **outline, "dag": {"operator_details": details}}), nodes)

    def _create_node(self, operator: Json) -> Node:
        details = omit_none(operator["details"])
        if not operator["has_references"]:
            holder = details["params"] if details.get("algo_name") == "algo_local_python" else details
            holder |= {key: _escape(holder[key]) for key in ("params", "args", "kwargs") if key in holder}
        outputs = [Port(name, (kind,)) for name, kind in operator["outputs"]]
        return Node(details, None, outputs, self._find_bundle(details.get("params", {})), operator["id"])

    def _find_bundle(self, params: Json) -> Bundle | None:
        from .capture.bundle import Bundle

        if (files := self._compiled["bundles"].get(str(params.get("bundle")))) is None or "file" not in params:
            return None
        paths = self._compiled["origins"][params["bundle"]]
        origins = {name: os.path.normpath(self._path.absolute().parent / path) for name, path in paths.items()}
        return Bundle(params["bundle"], files, params["file"], "", {}, origins, frozenset(), frozenset(), None, {})

    def __repr__(self) -> str:
        return f"<dag {self.name}>"


@needs_full_wheel("load_dag")
def load_dag(path: str | os.PathLike[str], *, target: str | None = None) -> DagFile:
    """Reads a YAML or JSON document, as in `load_dag("dags/orders.yaml").test()`. It needs the `celeriac` command."""
    return DagFile(Path(path), target)


def _escape(value: Any) -> Any:
    """In a document without references, a run leaves braces as they are written."""
    if isinstance(value, dict):
        return {key: _escape(each) for key, each in value.items()}
    if isinstance(value, list):
        return [*map(_escape, value)]
    return REFERENCE.sub(r"$\g<0>", value) if isinstance(value, str) else value


def _compile_file(path: Path, target: str | None) -> Json:
    command = [*_find_command(path), "compile", "--json", *(["--target", target] if target else []), "--", str(path)]
    done = subprocess.run(command, capture_output=True, encoding="utf-8", stdin=subprocess.DEVNULL, check=False)
    if done.returncode == 0:
        return dict(json.loads(done.stdout))
    try:
        error = json.loads(done.stderr.splitlines()[-1])["error"]
    except (ValueError, LookupError):
        raise CeleriacError(f"`celeriac compile {path}` failed: {done.stderr.strip()}") from None
    problems = [f"{each.get('file', path)}, line {each['line']}: {each['message']}" for each in error["problems"]]
    raise DagError("; ".join(problems) or error["message"])


def _find_command(path: Path) -> list[str]:
    """The command that this package came with, else the project's, else the one on PATH."""
    if importlib.util.find_spec("celeriac_platform") is not None:
        return [sys.executable, "-P", "-m", "celeriac_platform"]
    own = Path(os.path.normpath(Path(__file__, "../../../../../../apps/cli/bin/celeriac.cjs")))
    if own.is_file() and (node := shutil.which("node")):
        return [node, str(own)]
    project = find_project(path)
    folders = [Path.cwd(), *([project.root] if project else [])]
    searched = [*(str(each / "node_modules" / ".bin") for each in folders), *os.get_exec_path()]
    if (found := shutil.which("celeriac", path=os.pathsep.join(searched))) is None:
        raise CeleriacError(f"reading {path} needs the celeriac command; install it with npm, and put it on PATH")
    return [found]
