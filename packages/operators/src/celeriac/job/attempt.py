"""Runs the operator task of a job once, and leaves its outcome in the job's folder.

Nothing beyond the standard library is imported before the claim, so that a missing package is an outcome too.
"""

from __future__ import annotations

import faulthandler
import json
import os
import socket
import sys
from pathlib import Path
from typing import Any

from ..errors import Cancelled, describe
from ..runner.limits import TaskSignals
from .folder import JobFolder
from .watch import Watch

# Packages that are installed under another name than they are imported by.
DISTRIBUTIONS = {"sklearn": "scikit-learn", "yaml": "PyYAML", "grpc": "grpcio"}


def run(code: Path) -> int:
    """Runs the job that is unpacked in `code` and returns the exit code."""
    order = json.loads((code / "job.json").read_bytes())
    folder = JobFolder(order["folder"])
    try:
        if not folder.claim():
            print("celeriac: another job has this attempt, so this one ends")
            return 0
    except OSError as problem:
        sys.exit(
            f"celeriac: {socket.gethostname()} cannot write to {folder.path} ({problem.strerror}); the cluster "
            "needs the artifact store (CELERIAC_ARTIFACT_URL) under the same path as the workers, with write "
            "permission"
        )
    for name, value in order["env"].items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value
    faulthandler.enable()
    try:
        with Watch(folder, order["time_limit_s"], code) as watch:
            if folder.stop_reason() is not None:
                raise Cancelled
            result = _execute(order, watch)
    except Cancelled:
        sys.exit(f"celeriac: the job was stopped: {folder.stop_reason() or 'it got SIGTERM'}")
    except BaseException as error:
        failure = _failure(error)
        print(f"celeriac: the operator failed: {failure['message']}", file=sys.stderr)
        folder.write("outcome", {"error": failure})
        return 1
    folder.write("outcome", {"result": result})
    return 0


def _execute(order: dict[str, Any], watch: Watch) -> dict[str, Any]:
    signals = TaskSignals()
    with signals.task(order["soft_time_limit_s"]):
        from ..operator_task import execute

        return execute(order["task"], watch.report, signals.shielded)


def _failure(error: BaseException) -> dict[str, Any]:
    failure = describe(error)
    if isinstance(error, ModuleNotFoundError) and error.name and "." not in error.name:
        package = DISTRIBUTIONS.get(error.name, error.name)
        failure["retryable"] = False
        failure["message"] = (
            f"the package {package} is not installed for {sys.executable} on {socket.gethostname()}; "
            'install it on the machines of the cluster, or set "python" of the platform'
        )
    return failure
