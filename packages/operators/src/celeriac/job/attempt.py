"""Runs the operator task of a job once, and leaves its outcome in the job's folder.

Before the claim, only the standard library and the client of an object store are imported, so that any other missing
package is an outcome too.
"""

from __future__ import annotations

import faulthandler
import json
import math
import os
import socket
import sys
from pathlib import Path
from typing import Any

from ..connections.known_secrets import create_process_masker
from ..errors import Cancelled, NotYet, describe
from ..masking import Masker
from ..masking.attempts import MaskedStream, mask_failure, mask_result
from ..runtime.limits import TaskSignals
from ..storage import outages, uris
from .folder import STORE_ERRORS, JobFolder, prepare_object_store
from .watch import Watch

# Packages that are installed under another name than they are imported by.
DISTRIBUTIONS = {"sklearn": "scikit-learn", "yaml": "PyYAML", "grpc": "grpcio"}
# A store that the job has never reached may be misconfigured, so the first request does not wait for ever.
CLAIM_PATIENCE_S = 120


def run(code: Path) -> int:
    """Runs the job that is unpacked in `code` and returns the exit code."""
    order = json.loads((code / "job.json").read_bytes())
    if "stage" not in order:
        folder = _claim(order)
        return _work(order, folder, code) if folder else 0
    from .launcher import Launcher
    from .stage import Stage

    # The launcher forks, so it must exist before the client of an object store starts its threads.
    with Launcher(_work_in_stage) as launcher:
        folder = _claim(order)
        return Stage(folder, launcher, code).serve() if folder else 0


def _claim(order: dict[str, Any]) -> JobFolder | None:
    try:
        if uris.is_s3(order["folder"]):
            prepare_object_store(order["store"])
        folder = JobFolder(order["folder"])
        with outages.waiting(CLAIM_PATIENCE_S):
            is_first = folder.claim()
    except STORE_ERRORS as problem:
        sys.exit(_explain_no_claim(order["folder"], problem))
    if not is_first:
        print("celeriac: another job has this attempt, so this one ends")
    return folder if is_first else None


def _work_in_stage(code: Path) -> int:
    from ..spark import application

    order = json.loads((code / "job.json").read_bytes())
    if uris.is_s3(order["folder"]):
        prepare_object_store(order["store"])
    os.environ["CELERIAC_ALGORITHMS_DIR"] = str(code / "algorithms")
    application.join(code.parent, order["task"])
    return _work(order, JobFolder(order["folder"]), code)


def _work(order: dict[str, Any], folder: JobFolder, code: Path) -> int:
    """Runs an attempt that has been claimed, and returns the exit code."""
    for name, value in order["env"].items():
        if value is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value
    faulthandler.enable()
    # The cluster has credentials of its own, which the worker cannot mask.
    masker = create_process_masker()
    sys.stdout, sys.stderr = MaskedStream(sys.stdout, masker), MaskedStream(sys.stderr, masker)
    try:
        with Watch(folder, order["time_limit_s"], code) as watch:
            if folder.stop_reason() is not None:
                raise Cancelled
            result = _execute(order, watch, masker)
    except Cancelled:
        sys.exit(f"celeriac: the job was stopped: {folder.stop_reason() or 'it got SIGTERM'}")
    except NotYet as waiting:
        _write_outcome(folder, {"error": mask_failure(describe(waiting), masker)})
        return 0
    except BaseException as error:
        failure = mask_failure(_failure(error), masker)
        print(f"celeriac: the operator failed: {failure['message']}", file=sys.stderr)
        _write_outcome(folder, {"error": failure})
        return 1
    _write_outcome(folder, {"result": mask_result(result, masker) if isinstance(result, dict) else result})
    return 0


def _explain_no_claim(place: str, problem: Exception) -> str:
    """The worker reports only the last 500 characters of a job's output, so an S3 address is not repeated."""
    host, reason = socket.gethostname(), getattr(problem, "strerror", None) or problem
    if uris.is_s3(place):
        return f"celeriac: {reason}; jobs on {host} need the package obstore and AWS credentials of their own"
    return (
        f"celeriac: {host} cannot write to {place} ({reason}); the cluster needs the artifact store "
        "(CELERIAC_ARTIFACT_URL) under the same path as the workers, with write permission"
    )


def _write_outcome(folder: JobFolder, outcome: dict[str, Any]) -> None:
    with outages.waiting(math.inf):
        folder.write("outcome", outcome)


def _execute(order: dict[str, Any], watch: Watch, masker: Masker) -> dict[str, Any]:
    def report(current: float, total: float, message: str) -> None:
        watch.report(current, total, message and masker.mask_text(message))

    signals = TaskSignals()
    with signals.task(order["soft_time_limit_s"]):
        from ..runner.operator_task import execute

        try:
            return execute(order["task"], report, signals.shielded)
        except Exception:
            if signals.timeout is None:
                raise
            # Py4J swallows an exception that interrupts a call, and raises an error of its own.
            raise signals.timeout from None


def _failure(error: BaseException) -> dict[str, Any]:
    failure = describe(error)
    if isinstance(error, ModuleNotFoundError) and error.name and "." not in error.name:
        package = DISTRIBUTIONS.get(error.name, error.name)
        failure["retryable"] = False
        failure["message"] = (
            f"the package {package} is not installed for {sys.executable} on {socket.gethostname()}; "
            'install it on the machines of the cluster, or set "python" of the platform'
        )
    elif failure["code"] in ("TASK_FAILED", "EXECUTOR_UNAVAILABLE") and _has_driver_died():
        failure["code"] = "TASK_PROCESS_DIED"
        failure["message"] = f"Spark's driver died, and the operator then failed: {failure['message']}"
    return failure


def _has_driver_died() -> bool:
    """This process outlives the JVM of `spark-submit` for a moment, in which its calls fail in many ways."""
    try:
        socket.create_connection(("127.0.0.1", int(os.environ["PYSPARK_GATEWAY_PORT"])), timeout=1).close()
    except (KeyError, ValueError, OSError) as error:
        return isinstance(error, ConnectionRefusedError)
    return False
