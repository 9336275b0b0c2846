"""Starts a script's interpreter, copies its output to the log, and turns a failure into one message."""

from __future__ import annotations

import codecs
import contextlib
import json
import os
import pickle
import selectors
import signal
import subprocess
import sys
import time
from pathlib import Path

from ...errors import InvalidParams, OperatorError
from .main import Job

GRACE_S, POLL_S = 2, 0.2
TAIL_LENGTH, LONGEST_LINE = 16_384, 1_000
USAGE_EXIT_CODE = 2  # argparse and click use it for wrong arguments.
# The path is not passed in PYTHONPATH, which would also reach other interpreters that the script starts.
_START = (
    "import sys; sys.path[:] = sys.argv[2:]; import json, pathlib; "
    f"from {__package__}.main import run_main; run_main(json.loads(pathlib.Path(sys.argv[1]).read_bytes()))"
)


def run_script(job: Job, import_path: list[str], variables: dict[str, str]) -> None:
    # Arguments may be sensitive, and every user can read a command line.
    job_file = Path(job["failure"]).with_suffix(".json")
    job_file.write_text(json.dumps(job), encoding="ascii")
    programs = os.pathsep.join([str(Path(sys.executable).parent), os.environ.get("PATH", os.defpath)])
    with subprocess.Popen(
        [sys.executable, "-c", _START, str(job_file), *import_path],
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        env={**os.environ, "PATH": programs, "PYTHONUNBUFFERED": "1", "PYTHONIOENCODING": "utf-8", **variables},
    ) as process:
        try:
            errors = _copy_output(process)
            process.wait()
        finally:
            process.terminate()
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(GRACE_S)
            process.kill()
    if process.returncode != 0:
        failure = Path(job["failure"])
        raise pickle.loads(failure.read_bytes()) if failure.exists() else _explain(job, process.returncode, errors)


def _copy_output(process: subprocess.Popen[bytes]) -> str:
    """Returns the end of stderr."""
    assert process.stdout and process.stderr
    tail, deadline = "", None
    with selectors.DefaultSelector() as selector:
        for pipe in (process.stdout, process.stderr):
            selector.register(pipe, selectors.EVENT_READ, codecs.getincrementaldecoder("utf-8")("replace"))
        # A program that the script has left running may keep the pipes open.
        while selector.get_map() and (deadline is None or time.monotonic() < deadline):
            if deadline is None and process.poll() is not None:
                deadline = time.monotonic() + GRACE_S
            for key, _ in selector.select(POLL_S):
                if not (chunk := os.read(key.fd, 1 << 20)):
                    selector.unregister(key.fileobj)
                text, is_error = key.data.decode(chunk, not chunk), key.fileobj is process.stderr
                print(text, end="", file=sys.stderr if is_error else sys.stdout, flush=True)
                tail = (tail + text)[-TAIL_LENGTH:] if is_error else tail
    return tail


def _explain(job: Job, code: int, errors: str) -> OperatorError:
    last = errors.strip().rpartition("\n")[2]
    # A line is never cut, because half a secret would not be masked.
    said = f": {last}" if 0 < len(last) <= LONGEST_LINE else ""
    if code < 0:
        hint = ", perhaps for lack of memory" if -code == signal.SIGKILL else ""
        error = OperatorError(f"{job['name']} was ended by signal {-code} ({signal.strsignal(-code)}){hint}")
    elif code == USAGE_EXIT_CODE and "usage:" in errors.lower():
        error = InvalidParams(f"{job['name']} rejected its arguments{said.removesuffix('.')}; change args")
    else:
        error = OperatorError(f"{job['name']} exited with code {code}{said}", exit_code=code)
    error.user_traceback = ""
    return error
