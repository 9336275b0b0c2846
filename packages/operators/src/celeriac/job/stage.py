"""A job that runs several attempts of a stage in one Spark application (ADR 0038).

Workers put archives into the `inbox` of the job's folder. The job claims an attempt before it deletes the archive, and
claims nothing after its `door` says `closed`. A worker that sees either without a claim submits the attempt elsewhere.
The other side is `packages/executors/src/dc/stage.ts`.
"""

from __future__ import annotations

import contextlib
import io
import json
import shutil
import signal
import tempfile
import time
import zipfile
from pathlib import Path

from ..errors import StoreRefused
from ..spark import application
from .folder import STORE_ERRORS, JobFolder
from .launcher import Launcher, output_file
from .watch import LOOK_EVERY_S, REMOTE_LOOK_EVERY_S, STOP_GRACE_S

IDLE_S = 30
# Each attempt is a Python process in the driver's container.
MOST_ATTEMPTS = 4
INBOX_EVERY_S = 0.1
REMOTE_INBOX_EVERY_S = 1
CHUNK_BYTES = 1 << 20
OUTPUT_LIMIT_BYTES = 64 << 20
PACKAGE = "celeriac"


class Stage:
    """`folder` belongs to the attempt that the job was submitted for, which is claimed and unpacked in `code`."""

    def __init__(self, folder: JobFolder, launcher: Launcher, code: Path) -> None:
        self._folder = folder
        self._launcher = launcher
        self._code = code
        self._scratch = Path(tempfile.mkdtemp(dir=code))
        self._attempts: dict[Path, _Attempt] = {}
        self._tags: set[str] = set()
        self._started: set[str] = set()
        self._expected: set[str] = set()
        self._has_failure = False
        self._door = "open"

    def serve(self) -> int:
        """Returns the job's exit code."""
        self._start(_Attempt(self._copy_first()))
        busy_at = time.monotonic()
        while self._attempts or (self._expects_more() and time.monotonic() - busy_at < IDLE_S):
            if self._attempts:
                busy_at = time.monotonic()
            if ended := self._launcher.next_exit(REMOTE_INBOX_EVERY_S if self._folder.is_remote else INBOX_EVERY_S):
                self._note_exit(*ended)
            # The door is updated first, so that a retry is not offered to the application in which it failed.
            with contextlib.suppress(*STORE_ERRORS):
                self._update_door()
            for attempt in list(self._attempts.values()):
                self._follow(attempt)
            with contextlib.suppress(*STORE_ERRORS):
                self._take_offers()
        with contextlib.suppress(*STORE_ERRORS):  # Workers also see from the platform that the job has ended.
            self._folder.write_bytes("door", b"closed")
        # After exit code 0, the JVM waits for every call that an attempt has left running in it, such as a Spark job.
        if self._has_failure:
            return 1
        application.stop(self._scratch)
        return 0

    def _expects_more(self) -> bool:
        return not self._has_failure and not self._expected <= self._started

    def _count_running(self) -> int:
        return sum(attempt.exit_code is None for attempt in self._attempts.values())

    def _update_door(self) -> None:
        door = "closed" if self._has_failure else "open" if self._count_running() < MOST_ATTEMPTS else "full"
        if door != self._door:
            self._folder.write_bytes("door", door.encode())
            self._door = door

    def _copy_first(self) -> Path:
        def leave_out(parent: str, _names: list[str]) -> list[str]:
            return [PACKAGE, self._scratch.name] if Path(parent) == self._code else []

        return Path(shutil.copytree(self._code, self._scratch / "first", ignore=leave_out))

    def _take_offers(self) -> None:
        for name in self._folder.list_offers():
            if not self._has_failure and self._count_running() < MOST_ATTEMPTS:
                attempt = _Attempt(self._unpack(self._folder.read(name)))
                # A second delivery of an attempt offers it again.
                if attempt.tag not in self._tags and attempt.claim():
                    self._start(attempt)
                else:
                    attempt.remove()
            self._folder.delete(name)

    def _unpack(self, archive: bytes) -> Path:
        """Workers only offer to a job that has their version of the package."""
        code = Path(tempfile.mkdtemp(dir=self._scratch))
        with zipfile.ZipFile(io.BytesIO(archive)) as content:
            content.extractall(code, [name for name in content.namelist() if not name.startswith(f"{PACKAGE}/")])
        return code

    def _start(self, attempt: _Attempt) -> None:
        print(f"celeriac: starting {attempt.operator_id}; its output is in the operator's log")
        self._attempts[attempt.code] = attempt
        self._tags.add(attempt.tag)
        self._started.add(attempt.operator_id)
        self._expected.update(attempt.successors)
        self._launcher.start(attempt.code)

    def _note_exit(self, code: Path, exit_code: int) -> None:
        attempt = self._attempts[code]
        attempt.exit_code = exit_code
        if exit_code != 0:
            # The application itself may be broken, so later attempts get a new one.
            self._has_failure = True
            if self._count_running():
                self._launcher.cancel_spark_jobs(attempt.tag)

    def _follow(self, attempt: _Attempt) -> None:
        if attempt.exit_code is None:
            with contextlib.suppress(*STORE_ERRORS):  # The next look tries again.
                attempt.look()
            if attempt.ignores_stop():
                self._launcher.kill(attempt.code)
            return
        try:
            attempt.report_exit(attempt.exit_code)
        except FileNotFoundError:
            pass  # Its run was removed.
        except STORE_ERRORS:
            return
        self._attempts.pop(attempt.code).remove()


class _Attempt:
    """One attempt as the job sees it from outside its process."""

    def __init__(self, code: Path) -> None:
        order = json.loads((code / "job.json").read_bytes())
        self.code = code
        self.operator_id: str = order["task"]["operator_id"]
        self.tag: str = order["task"]["attempt_id"]
        self.successors: list[str] = order["stage"]["next"]
        self.exit_code: int | None = None
        self._folder = JobFolder(order["folder"])
        self._look_every_s = REMOTE_LOOK_EVERY_S if self._folder.is_remote else LOOK_EVERY_S
        self._looked_at = time.monotonic()
        self._stopped_at: float | None = None
        self._chunks = 0
        self._copied_bytes = 0
        output_file(code).touch()

    def claim(self) -> bool:
        try:
            return self._folder.claim()
        except (FileNotFoundError, StoreRefused):  # Its run was removed.
            return False

    def look(self) -> None:
        if time.monotonic() - self._looked_at < self._look_every_s:
            return
        self._looked_at = time.monotonic()
        if self._stopped_at is None and self._folder.stop_reason() is not None:
            self._stopped_at = self._looked_at
        self._copy_chunk()

    def ignores_stop(self) -> bool:
        """The attempt stops itself, unless it is frozen or native code holds its interpreter."""
        patience_s = self._look_every_s + STOP_GRACE_S
        return self._stopped_at is not None and time.monotonic() - self._stopped_at > patience_s

    def report_exit(self, exit_code: int) -> None:
        while self._copy_chunk():
            pass
        how = f"exited with code {exit_code}" if exit_code >= 0 else f"was killed by {_name_signal(-exit_code)}"
        self._folder.write_bytes("ended", f"its Python process {how}".encode())

    def remove(self) -> None:
        shutil.rmtree(self.code, ignore_errors=True)
        output_file(self.code).unlink()

    def _copy_chunk(self) -> bool:
        if self._copied_bytes >= OUTPUT_LIMIT_BYTES:
            return False
        with output_file(self.code).open("rb") as output:
            output.seek(self._copied_bytes)
            chunk = output.read(CHUNK_BYTES)
        if not chunk:
            return False
        copied_bytes = self._copied_bytes + len(chunk)
        if copied_bytes >= OUTPUT_LIMIT_BYTES:
            chunk += f"\nceleriac: output beyond {OUTPUT_LIMIT_BYTES >> 20} MiB is left out\n".encode()
        self._folder.write_bytes(f"output.{self._chunks}", chunk)
        self._chunks += 1
        self._copied_bytes = copied_bytes
        return True


def _name_signal(number: int) -> str:
    try:
        return signal.Signals(number).name
    except ValueError:
        return f"signal {number}"
