"""A child of the pool. It starts and ends as one of Celery's prefork children does."""

from __future__ import annotations

import contextlib
import logging
import os
import signal
import sys
from collections.abc import Callable
from itertools import count
from typing import Any

from billiard.common import reset_signals
from billiard.compat import mem_rss
from billiard.pool import EX_RECYCLE
from celery.concurrency.prefork import process_destructor, process_initializer
from celery.exceptions import SoftTimeLimitExceeded

from ..runtime.frames import Connection
from .link import receive
from .requests import Requests

logger = logging.getLogger("celery.worker")


def serve_calls(worker: Any, connect: Callable[[], Connection]) -> None:
    # A hard time limit then also ends the programs that the task has started.
    os.setpgid(0, 0)
    process_initializer(worker.app, worker.hostname)
    requests = Requests(worker)

    def on_soft_limit(*_: object) -> None:
        # The signal may arrive just after the task has returned.
        if requests.pool.is_running:
            raise SoftTimeLimitExceeded

    reset_signals(full=True)
    signal.signal(signal.SIGUSR1, on_soft_limit)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    exit_code = 1
    try:
        exit_code = _run_calls(worker, requests, connect())
    except SystemExit as stop:
        exit_code = stop.code if isinstance(stop.code, int) else int(stop.code is not None)
    except BaseException:
        logger.exception("A child of the pool failed")
    finally:
        with contextlib.suppress(BaseException):
            process_destructor(os.getpid(), exit_code)
            # Sentry sends its last events from a patch of billiard's loop, which does not run here.
            if "sentry_sdk" in sys.modules:
                sys.modules["sentry_sdk"].flush()
            sys.stdout.flush()
        os._exit(exit_code & 0xFF)


def _run_calls(worker: Any, requests: Requests, link: Connection) -> int:
    most_calls, most_kib = worker.max_tasks_per_child, worker.max_memory_per_child
    for calls in count(1):
        frame = receive(link)
        if frame is None:
            break
        end = requests.run(frame)
        is_too_large = bool(most_kib) and mem_rss() > most_kib
        if is_too_large:
            logger.warning("A child holds more than %s KiB after a task, and is replaced", most_kib)
        is_spent = is_too_large or calls == most_calls
        link.send("end", end=end, is_spent=is_spent)
        if is_spent:
            return int(EX_RECYCLE)
    return 0
