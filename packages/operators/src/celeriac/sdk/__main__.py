"""Compiles the `@dag` of a script for the command line: `python -m celeriac.sdk RESULT SCRIPT NAME`.

NAME may be empty. The result is JSON. It goes to a file of its own, because the script may print.
"""

from __future__ import annotations

import json
import sys
from pathlib import Path

from .dags import Dag
from .errors import DagError, Json, legible
from .projects import compiled_script
from .script_files import describe_dag, describe_failure, import_script
from .transport import OfflineRequest


def compile_script(script: Path, name: str) -> Json:
    return describe_dag(_choose_dag(script, name), script)


def _choose_dag(script: Path, name: str) -> Dag:
    module, was_stopped = import_script(script)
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


def main(result: str, script: str, name: str) -> None:
    path = Path(script).absolute()
    compiled_script.set(path)
    try:
        answer = compile_script(path, name)
    except (Exception, SystemExit, OfflineRequest) as error:
        answer = {"error": legible(describe_failure(error, path))}
    Path(result).write_text(json.dumps(answer), encoding="utf-8")


if __name__ == "__main__":
    main(*sys.argv[1:])
