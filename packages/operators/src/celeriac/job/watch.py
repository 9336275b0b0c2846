"""The thread beside the operator. It gives signs of life, and ends the job without the help of worker or platform."""

from __future__ import annotations

import contextlib
import math
import os
import shutil
import signal
import threading
import time
from pathlib import Path
from typing import Any

from ..errors import SoftTimeLimitExceeded, describe
from ..runtime import descendants
from .folder import STORE_ERRORS, JobFolder

LOOK_EVERY_S = 0.5
# Each look at an object store costs up to three requests.
REMOTE_LOOK_EVERY_S = 3
PULSE_EVERY_S = 5
STOP_GRACE_S = 3
OUTCOME_GRACE_S = 10


class Watch(threading.Thread):
    """Watches during a `with` block. `code` is the unpacked archive, which a hard end must not leave behind."""

    def __init__(self, folder: JobFolder, time_limit_s: float | None, code: Path) -> None:
        super().__init__(name="celeriac-watch", daemon=True)
        self._folder = folder
        self._time_limit_s = time_limit_s or None
        self._code = code
        self._began = time.monotonic()
        self._over = threading.Event()
        self._progress: dict[str, Any] | None = None
        self._written: dict[str, Any] | None = None

    def __enter__(self) -> Watch:
        self._pulse()
        self.start()
        threading.Thread(target=self._enforce_time_limit, name="celeriac-time-limit", daemon=True).start()
        return self

    def __exit__(self, *_error: object) -> None:
        self._over.set()
        self.join()
        self._pulse()

    def report(self, current: float, total: float, message: str) -> None:
        if math.isfinite(current) and math.isfinite(total):
            self._progress = {"current": float(current), "total": float(total), "message": message[:500]}

    def run(self) -> None:
        while not self._over.wait(REMOTE_LOOK_EVERY_S if self._folder.is_remote else LOOK_EVERY_S):
            self._pulse()
            with contextlib.suppress(*STORE_ERRORS):  # A store that is unreachable is no reason to end.
                if self._folder.stop_reason() is not None:
                    signal.pthread_kill(threading.main_thread().ident, signal.SIGTERM)
                    if not self._over.wait(STOP_GRACE_S):
                        self._kill()

    def _enforce_time_limit(self) -> None:
        """Has a thread of its own, because the watch may be waiting for the store."""
        if self._time_limit_s is None or self._over.wait(self._time_limit_s):
            return
        error = SoftTimeLimitExceeded(f"ran longer than its time limit and was killed after {self._time_limit_s:g} s")
        threading.Timer(OUTCOME_GRACE_S, self._kill).start()
        with contextlib.suppress(*STORE_ERRORS):
            self._folder.write("outcome", {"error": describe(error)})
        self._kill()

    def _pulse(self) -> None:
        pulse = {"beat": (time.monotonic() - self._began) // PULSE_EVERY_S, "progress": self._progress}
        if pulse != self._written:
            with contextlib.suppress(*STORE_ERRORS):  # The next look tries again.
                self._folder.write("pulse", pulse)
                self._written = pulse

    def _kill(self) -> None:
        try:
            descendants.end_all()
            shutil.rmtree(self._code, ignore_errors=True)
        finally:
            os._exit(1)
