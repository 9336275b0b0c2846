"""Runs the application's scheduler class as `celery beat` does, while the worker holds the lease.

`beat-process.ts` has the protocol.
"""

import json
import logging
import os
import select
import signal
import socket
import sys
import time
from datetime import UTC, datetime
from typing import Any

from celery.app.utils import find_app
from celery.beat import Service
from celery.signals import before_task_publish

from ..runtime.frames import MAX_RESULT_BYTES, Connection
from ..runtime.system import die_with_parent
from . import Frame
from .beat import ConfiguredEntries, SpecialEntries, find_scheduler
from .beat_state import choose_state

logger = logging.getLogger("celery.beat")

# After a longer wait this process may have been frozen, and the lease may have passed on since the answer.
_FRESH_S = 5


class Lease:
    """The connection to Node.js, which kills this process when the lease is lost."""

    def __init__(self, link: Connection) -> None:
        self._link = link
        self._is_stopping = False

    def confirm(self) -> None:
        while True:
            asked_at = time.time()
            self._ask("confirm")
            if time.time() - asked_at < _FRESH_S:
                return

    def load(self) -> dict[str, float]:
        return dict(json.loads(self._ask("load")["raw"]))

    def save(self, times: dict[str, float]) -> None:
        self._ask("save", times=json.dumps(times, separators=(",", ":")))

    def sleep(self, seconds: float) -> None:
        """Raises SystemExit if the worker stops, which ends Celery's service between two ticks."""
        if seconds > 0 and not self._is_stopping:
            self._link.send("sleep", seconds=seconds)
            if self._link.has_more() or select.select([self._link], [], [], seconds)[0]:
                self._receive()
        if self._is_stopping:
            raise SystemExit

    def _ask(self, kind: str, **fields: object) -> Frame:
        self._link.send(kind, limit=MAX_RESULT_BYTES, **fields)
        while (frame := self._receive())["type"] != "answer":
            pass
        return frame

    def _receive(self) -> Frame:
        frame = self._link.receive()
        if frame is None:
            os._exit(1)
        self._is_stopping |= frame["type"] == "stop"
        return frame


def guard(scheduler: Any, lease: Lease) -> None:
    """Makes the scheduler confirm the lease before each tick and each call, and record each call at once."""
    tick, apply_async = scheduler.tick, scheduler.apply_async
    state = choose_state(scheduler, lease)
    pause = 0.0

    def guarded_tick(*args: Any, **kwargs: Any) -> float:
        nonlocal pause
        # The service would sleep by itself, and then write its state without a look at the lease.
        lease.sleep(pause)
        lease.confirm()
        state.before_tick()
        pause = tick(*args, **kwargs) or 0
        state.after_tick(is_idle=pause > 0)
        return min(pause, 0.001)

    def guarded_apply_async(entry: Any, *args: Any, **kwargs: Any) -> Any:
        lease.confirm()
        result = apply_async(entry, *args, **kwargs)
        state.after_call(entry)
        return result

    scheduler.tick, scheduler.apply_async = guarded_tick, guarded_apply_async


def shorten_redbeat_lock(scheduler: Any) -> None:
    """RedBeat's lock keeps out a `celery beat` that still runs. By default it outlives a kill by 25 minutes."""
    redbeat = sys.modules.get("redbeat.schedulers")
    if redbeat is not None and isinstance(scheduler, redbeat.RedBeatScheduler):
        scheduler.max_interval = min(scheduler.max_interval, 5)
        scheduler.lock_timeout = 30


def load_app(setup: Frame) -> Any:
    options = setup["options"]
    app = find_app(setup["app"])
    app.set_default()
    app.loader.init_worker()
    for module in options.get("include", ()):
        app.loader.import_task_module(module)
    app.finalize()
    app.set_current()
    app.log.setup(
        options.get("loglevel", "WARNING").upper(),
        options.get("logfile"),
        app.conf.worker_redirect_stdouts,
        app.conf.worker_redirect_stdouts_level,
        colorize=False if options.get("no_color") else None,
        hostname=setup["hostname"],
    )
    return app


def main() -> None:
    setup = json.loads(os.environ.pop("CELERIAC_CELERY_SETUP"))
    die_with_parent(setup["worker_pid"])
    # A service manager signals every process, but Node.js decides when this one ends.
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: None)
    stream = socket.socket(fileno=3)
    stream.set_inheritable(False)
    stream.setblocking(True)
    # Applications read this to learn that they run in beat.
    sys.argv[:] = ["celery", "-A", setup["app"], "beat"]
    app, options = load_app(setup), setup["options"]
    # This is the default of `celery beat`.
    socket.setdefaulttimeout(30)
    try:
        scheduler_class = find_scheduler(app, options.get("scheduler"))
        if scheduler_class is None:
            scheduler_class = SpecialEntries if setup["skips_plain_entries"] else ConfiguredEntries
        service = Service(app, schedule_filename=options.get("schedule"), scheduler_cls=scheduler_class)
        scheduler = service.scheduler
        shorten_redbeat_lock(scheduler)
        # A call is recorded as sent, so RabbitMQ must have it. Redis ignores the option.
        scheduler.connection.transport_options = {"confirm_publish": True, **scheduler.connection.transport_options}
        before_task_publish.connect(add_due_header)
        guard(scheduler, Lease(Connection(stream)))
        service.start(embedded_process=True)
    except Exception as error:
        logger.critical("beat raised exception %r", error, exc_info=True)
        sys.exit(1)


def add_due_header(headers: Frame, **_: object) -> None:
    """Marks the call as scheduled. A scheduler class does not tell when it was due, so this is the time of sending."""
    headers.setdefault("celeriac_due", datetime.now(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z"))
