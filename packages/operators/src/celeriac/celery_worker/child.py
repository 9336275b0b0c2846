"""A child of the pool. It starts and ends as one of Celery's prefork children does."""

import contextlib
import logging
import os
import signal
import sys
from collections.abc import Iterator
from typing import Any

from billiard.common import reset_signals
from billiard.compat import mem_rss
from celery.concurrency.prefork import process_destructor, process_initializer
from celery.exceptions import SoftTimeLimitExceeded

from ..runtime.frames import Connection
from . import Frame, connect
from .endings import encode_end
from .requests import Requests

logger = logging.getLogger("celery.worker")


def serve_calls(worker: Any, setup: Frame, child_id: str) -> None:
    # A time limit or a revocation then also ends the programs that the task has started.
    os.setpgid(0, 0)
    process_initializer(worker.app, worker.hostname)
    requests = Requests(worker)

    def on_soft_limit(*_: object) -> None:
        # The signal may arrive just after the task has returned.
        if requests.is_tracing:
            raise SoftTimeLimitExceeded

    reset_signals(full=True)
    signal.signal(signal.SIGUSR1, on_soft_limit)
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    with exit_afterwards():
        ticket_pipe = f"{setup['socket']}.{os.getpid()}"
        os.mkfifo(ticket_pipe, 0o600)
        tickets = os.open(ticket_pipe, os.O_RDONLY | os.O_NONBLOCK)
        os.set_blocking(tickets, True)
        link = connect(setup, role="control", child_id=child_id)
        for frame in _take_calls(link, tickets):
            end = requests.run(frame)
            link.stream.sendall(encode_end(end, rss=mem_rss() * 1_024 if worker.max_memory_per_child else 0))


@contextlib.contextmanager
def exit_afterwards() -> Iterator[None]:
    exit_code = 1
    try:
        yield
        exit_code = 0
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


def _take_calls(link: Connection, tickets: int) -> Iterator[Frame]:
    """Skips the calls whose tickets Node.js has taken back. `child-inbox.ts` has the reasons."""
    # Until Node.js has opened the pipe, reading it would look like its end.
    if not link.fill():
        return
    while ticket := os.read(tickets, 4):
        wanted = int.from_bytes(ticket)
        while (frame := link.receive()) is not None and frame["ticket"] != wanted:
            pass
        if frame is None:
            return
        yield frame
