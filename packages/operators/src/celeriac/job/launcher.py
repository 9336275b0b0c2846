"""Starts each attempt of a stage as a process of its own, forked from one that has imported the libraries.

An attempt can then be killed alone, has its own output, and leaves no module, thread or variable to the next one.
"""

from __future__ import annotations

import contextlib
import importlib
import multiprocessing
import os
import sys
from collections.abc import Callable
from multiprocessing.connection import Connection, wait
from multiprocessing.process import BaseProcess
from pathlib import Path
from typing import Any

from ..runtime import descendants, fork_state, system
from ..spark import application

PRELOADED = (
    "pandas",
    "pyarrow.compute",
    "pyarrow.parquet",
    "pyspark.sql.functions",
    "pyspark.ml",
    "celeriac.runner.operator_task",
    "celeriac.spark.tables",
)

Work = Callable[[Path], int]


def output_file(code: Path) -> Path:
    """Beside the attempt's code, which the attempt removes when it kills itself."""
    return code.with_suffix(".out")


class Launcher:
    """Runs `work(code)` for each directory that it is given. Leaving its `with` block kills whatever still runs."""

    def __init__(self, work: Work) -> None:
        self._pipe, theirs = multiprocessing.Pipe()
        self._process = _fork(_serve, theirs, work)
        theirs.close()

    def __enter__(self) -> Launcher:
        return self

    def __exit__(self, *_error: object) -> None:
        self._process.kill()
        self._process.join()

    def start(self, code: Path) -> None:
        self._pipe.send(("start", code))

    def kill(self, code: Path) -> None:
        self._pipe.send(("kill", code))

    def cancel_spark_jobs(self, tag: str) -> None:
        self._pipe.send(("cancel", tag))

    def next_exit(self, timeout_s: float) -> tuple[Path, int] | None:
        """The next attempt to end, with its exit code. A negative code is the signal that killed it."""
        try:
            return self._pipe.recv() if self._pipe.poll(timeout_s) else None
        except (EOFError, ConnectionError):
            sys.exit("celeriac: the process that starts the stage's operators has died")


def _fork(target: Callable[..., None], *args: Any) -> BaseProcess:
    parent = os.getpid()

    def run() -> None:
        system.die_with_parent(parent)
        target(*args)

    process = multiprocessing.get_context("fork").Process(target=run)
    process.start()
    return process


def _serve(pipe: Connection, work: Work) -> None:
    for name in PRELOADED:
        with contextlib.suppress(Exception):  # The attempt that needs the module reports the error.
            importlib.import_module(name)
    running: dict[Path, BaseProcess] = {}
    while True:
        # A process that an attempt forked keeps its sentinel open, so the wait has a limit.
        if pipe in wait([pipe, *(process.sentinel for process in running.values())], timeout=1):
            action, subject = pipe.recv()
            if action == "start":
                running[subject] = _fork(_run_attempt, pipe, work, subject)
            elif action == "cancel":
                _fork(application.cancel_jobs, subject)
            elif subject in running:
                running[subject].kill()
        for code in [code for code, process in running.items() if process.exitcode is not None]:
            pipe.send((code, running.pop(code).exitcode))


def _run_attempt(pipe: Connection, work: Work, code: Path) -> None:
    pipe.close()
    with output_file(code).open("ab") as output:
        os.dup2(output.fileno(), 1)
        os.dup2(output.fileno(), 2)
    fork_state.reseed()
    system.adopt_orphans()
    try:
        status = work(code)
    except SystemExit as stopped:
        print(stopped.code, file=sys.stderr)
        status = 1
    descendants.end_all()
    sys.stdout.flush()
    sys.stderr.flush()
    os._exit(status)  # A usual exit would wait for the threads that the operator left behind.
