"""Runs an operator task in a new interpreter, for a worker that cannot replace its own process."""

from __future__ import annotations

import codecs
import contextlib
import json
import os
import selectors
import signal
import subprocess
import sys
import tempfile
from typing import IO, Any

from ..context import Reporter
from ..environments.remote import ProcessDied, describe_end

GRACE_S = 5
POLL_S = 0.5


def run_in_own_process(task: dict[str, Any], report: Reporter | None) -> dict[str, Any]:
    """Returns the `result` event of `run-operator`. Its output is copied to `sys.stdout` and `sys.stderr`."""
    reader, writer = os.pipe()
    with open(reader, "rb") as events:
        try:
            process = _start(task, writer)
        finally:
            os.close(writer)
        with process:
            try:
                result = _follow(process, events, report)
            finally:
                _stop(process)
    if result is None:
        raise ProcessDied(f"the process that ran the attempt {describe_end(process.returncode)}")
    return result


def _start(task: dict[str, Any], events: int) -> subprocess.Popen[bytes]:
    with tempfile.TemporaryFile("w+") as file:
        json.dump(task, file)
        file.seek(0)
        return subprocess.Popen(
            [sys.executable, "-uP", "-m", "celeriac", "run-operator", "-", "--events-fd", str(events)],
            stdin=file,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            env=os.environ | {"PYTHONPATH": os.pathsep.join(sys.path), "PYTHONIOENCODING": "utf-8"},
            pass_fds=[events],
            start_new_session=True,
        )


def _follow(process: subprocess.Popen[bytes], events: IO[bytes], report: Reporter | None) -> dict[str, Any] | None:
    """Reads all three pipes in the caller's thread, by which the attempt's log is found."""
    assert process.stdout and process.stderr
    result, pending = None, b""
    with selectors.DefaultSelector() as selector:
        for pipe, target in ((process.stdout, sys.stdout), (process.stderr, sys.stderr), (events, None)):
            selector.register(pipe, selectors.EVENT_READ, (target, codecs.getincrementaldecoder("utf-8")("replace")))
        while selector.get_map():
            # After a crash, a process that the operator started may keep the pipes open.
            if has_ended := process.poll() is not None:
                _stop(process)
            ready = selector.select(POLL_S)
            if has_ended and not ready:
                break
            for key, _ in ready:
                (target, decoder), chunk = key.data, os.read(key.fd, 1 << 16)
                if not chunk:
                    selector.unregister(key.fileobj)
                elif target is not None:
                    target.write(decoder.decode(chunk))
                else:
                    *lines, pending = (pending + chunk).split(b"\n")
                    for event in map(json.loads, lines):
                        if event["type"] == "result":
                            result = event
                        elif report:
                            report(event["current"], event["total"], event["message"])
    return result


def _stop(process: subprocess.Popen[bytes]) -> None:
    """SIGTERM cancels an operator that still runs, so that it can clean up."""
    process.terminate()
    with contextlib.suppress(subprocess.TimeoutExpired):
        process.wait(GRACE_S)
    with contextlib.suppress(OSError):
        os.killpg(process.pid, signal.SIGKILL)
