"""Work in forked processes that stay within the limits of the operator task.

Forks start with the libraries loaded and, unlike threads, can be killed in the middle of a fit. The pools of the
standard library do not serve: one hangs when a process is killed, and the other cannot stop work that has begun.
"""

from __future__ import annotations

import multiprocessing
import os
import signal
import traceback
from collections.abc import Callable, Sequence
from multiprocessing.connection import Connection, wait
from typing import Any, TypeVar

from threadpoolctl import threadpool_limits

from ..errors import OperatorError
from ..runtime import system
from ..runtime.supervision import STOP_SIGNALS

Item = TypeVar("Item")
Result = TypeVar("Result")


def parallel_map(
    work: Callable[[Item], Result], items: Sequence[Item], jobs: int, on_result: Callable[[Result], None]
) -> list[Result]:
    """The results in the order of the items. Whatever is raised, here or in `work`, no process outlives the call."""
    results: dict[int, Result] = {}

    def take(index: int, result: Result) -> None:
        results[index] = result
        on_result(result)

    jobs = min(jobs, len(items))
    # The pool processes of a stock Celery worker are daemons, which may not have children.
    if jobs > 1 and system.may_fork() and not multiprocessing.current_process().daemon:
        _in_forks(lambda index: work(items[index]), len(items), jobs, take)
    else:
        for index, item in enumerate(items):
            take(index, work(item))
    return [results[index] for index in range(len(items))]


def _in_forks(work: Callable[[int], Any], count: int, jobs: int, take: Callable[[int, Any], None]) -> None:
    forking = multiprocessing.get_context("fork")
    processes, busy, waiting = {}, {}, iter(range(count))

    def give_next(pipe: Connection) -> None:
        if (index := next(waiting, None)) is not None:
            busy[pipe] = index
            pipe.send(index)

    try:
        for _ in range(jobs):
            pipe, theirs = forking.Pipe()
            processes[pipe] = forking.Process(target=_serve, args=(theirs, work, os.getpid()))
            processes[pipe].start()
            theirs.close()
            give_next(pipe)
        while busy:
            for pipe in wait(list(busy)):
                take(busy.pop(pipe), _receive(pipe, jobs))
                give_next(pipe)
    finally:
        for pipe, process in processes.items():
            if process.pid is not None:
                process.kill()
                process.join()
            pipe.close()


def _receive(pipe: Connection, jobs: int) -> Any:
    try:
        result, error = pipe.recv()
    except (EOFError, ConnectionError):
        raise OperatorError("a process of the trials died, perhaps for lack of memory; lower n_jobs") from None
    if isinstance(error, MemoryError):
        raise MemoryError(f"{jobs} trials share it, so a lower n_jobs may help")
    if error is not None:
        raise error
    return result


def _serve(pipe: Connection, work: Callable[[int], Any], parent_pid: int) -> None:
    system.die_with_parent(parent_pid)
    for number in STOP_SIGNALS:
        signal.signal(number, signal.SIG_IGN)  # A cancel is for the parent, which must not take it for a crash.
    with threadpool_limits(1):
        while True:
            index = pipe.recv()
            try:
                pipe.send((work(index), None))
            except MemoryError:
                pipe.send((None, MemoryError()))
            except (OperatorError, OSError) as error:
                pipe.send((None, error))
            except Exception as error:  # Not every exception survives pickling.
                traceback.print_exc()
                pipe.send((None, OperatorError(f"{type(error).__name__}: {error}")))
