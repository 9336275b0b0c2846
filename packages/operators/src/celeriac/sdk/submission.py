"""Sends a DAG to the scheduler with its code and its origin, and reports what that changed."""

from __future__ import annotations

import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from .bundle_changes import compare_bundles
from .dags import Dag
from .display import notify
from .documents import Document, read_document
from .errors import ApiError, Json, describe_problem, needs_full_wheel
from .expressions import omit_none
from .projects import find_project, load_yaml
from .transport import Transport

DagSource = Dag | str | os.PathLike[str]
# The parameter that packing fills in, by algorithm.
_PACKED = {
    **dict.fromkeys(["python", "spark_python", "algo_dc_python", "command"], "bundle"),
    **{"execute_sql": "sql", "check_sql": "query"},
}


def send_document(transport: Transport, path: str, document: Document, query: Json, key: str | None = None) -> Json:
    """Posts the document after its bundles. Problems and warnings name the user's lines."""
    with _locating_problems(document):
        body = _send_code(document, transport, query)
        view = transport.send("POST", path, body, query=query, key=key, origin=_describe_origin(document))
    report_answer(view, document)
    return view


def _send_code(document: Document, transport: Transport, query: Json) -> Json:
    """Uploads the bundles, and returns the request body for the document."""
    if document.project is not None:
        document.project.require_server(transport.target.server)
    if document.bundles and not (query.get("draft") or query.get("dry_run")):
        compare_bundles(transport, document, query.get("name"))
    for files in document.bundles.values():
        transport.send("POST", "bundles", {"files": files}, is_repeatable=True)
    return {"source": document.source}


@needs_full_wheel("sending a DAG", "the name of a registered DAG")
def load_document(dag: DagSource) -> Document | None:
    if isinstance(dag, Dag):
        return dag.compile()
    document = read_document(dag)
    if document and document.filename and (find_project(document.filename) or _names_files(document.source)):
        from .dag_files import load_dag

        return load_dag(document.filename).pack()
    return document


def _names_files(source: str) -> bool:
    """Whether an operator's file or folder has yet to be packed. Other documents do not need the command line."""
    import yaml

    # The server explains a document of another shape.
    with suppress(yaml.YAMLError, AttributeError, LookupError, TypeError, ValueError):
        for details in load_yaml(source)["dag"]["operator_details"].values():
            params = details.get("command") or details.get("params") or {}
            name = "command" if "command" in details else details.get("algo_name", "").removeprefix("algo_local_")
            path = params.get("folder" if name == "command" else "file") or "/"
            is_local = name in _PACKED and not path.startswith("/") and ":" not in path
            if is_local and not params.get(_PACKED[name]):
                return True
    return False


def _describe_origin(document: Document) -> Json:
    # The file name of a notebook's cell is made up.
    is_file = document.filename is not None and os.access(document.filename, os.F_OK)
    project = document.project.describe() if document.project else {}
    file = Path(str(document.filename)) if is_file else None
    return omit_none({"kind": "sdk", **project, "file": file and file.name, "commit": _read_commit(file)})


def _read_commit(file: Path | None) -> str | None:
    """The commit of the file, or of a notebook's folder. It ends in `-dirty` unless it holds the code as it is."""
    git = ["git", "--no-optional-locks", "-c", "core.fsmonitor=false", "-C", str(file.parent if file else ".")]

    def ask(*arguments: str) -> bytes:
        return subprocess.run([*git, *arguments], capture_output=True, check=True, timeout=10).stdout.strip()

    try:
        commit = ask("rev-parse", "--verify", "HEAD").decode()
        # The DAG may import any tracked module, and git knows nothing of a notebook's unsaved cells.
        is_clean = file and ask("ls-files", "--", file.name) and not ask("status", "--porcelain", "-uno")
    except (OSError, subprocess.SubprocessError):
        return None
    return commit if is_clean else f"{commit}-dirty"


@contextmanager
def _locating_problems(document: Document) -> Iterator[None]:
    try:
        yield
    except ApiError as error:
        error.locate(document.find_place)
        raise


def report_answer(answer: Json, document: Document | None) -> None:
    for warning in answer.get("warnings", []):
        notify(f"warning: {describe_problem({**warning, 'place': document and document.find_place(warning)})}")
    if replaced := answer.get("replaced"):
        name, version = answer.get("dag_name") or answer["name"], answer.get("dag_version") or answer["version"]
        author = f" by {replaced['author']}" if "author" in replaced else ""
        source = f" ({origin.get('file', origin['kind'])})" if (origin := replaced.get("origin")) else ""
        notify(f"{name} is now v{version}, was v{replaced['version']}{author}{source}")
    schedule = answer.get("schedule")
    if schedule and schedule["change"] != "unchanged":
        is_due = schedule["change"] != "removed" and schedule["enabled"]
        # A schedule that starts on events has no next time.
        due_at = is_due and schedule["next_due_at"]
        notify(f"schedule {schedule['name']} {schedule['change']}" + (f"; next at {due_at}" if due_at else ""))
    for name in answer.get("changed_schedules", []):
        # The answer is a run or a published DAG, and only a run can be a draft.
        advice = "; draft=True would not change it" if "dag_version" in answer else ""
        notify(f"schedule {name} runs version {answer.get('dag_version') or answer['version']} from now on{advice}")
