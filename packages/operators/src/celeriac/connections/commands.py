"""Runs the program of a command connection, without a shell and in a process group of its own."""

from __future__ import annotations

import contextlib
import os
import selectors
import shutil
import signal
import subprocess
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path

from ..errors import InvalidParams
from . import Connection

# The worker's other variables may hold its secrets, such as the keys of its object store.
INHERITED = ("PATH", "HOME", "USER", "LANG", "LC_ALL", "TZ", "TMPDIR", "CUDA_VISIBLE_DEVICES")
LONGEST_LINE_BYTES = 256 << 10
CHUNK_BYTES = 64 << 10
LOOK_EVERY_S = 0.1
DRAIN_S = 1.0

# Gets the name of the stream and some whole lines.
OnLines = Callable[[str, list[str]], None]


def build_environment(connection: Connection) -> dict[str, str]:
    return {name: os.environ[name] for name in INHERITED if name in os.environ} | dict(connection.env)


def find_program(connection: Connection) -> str:
    """The program's absolute path. Raises InvalidParams if it or its working directory is missing."""
    where, program = f'connection "{connection.name}"', connection.command[0]
    if connection.cwd is not None and not (Path(connection.cwd).is_dir() and os.access(connection.cwd, os.X_OK)):
        raise InvalidParams(f"{where}: its cwd {connection.cwd} is no directory that this worker can enter")
    if "/" in program:
        found = shutil.which(Path(connection.cwd or "/", program))
    else:
        found = shutil.which(program, path=build_environment(connection).get("PATH", os.defpath))
    if found is not None:
        return str(Path(found).absolute())
    first, *others = program.split()
    if others:  # The rest may be a password.
        raise InvalidParams(f'{where}: no shell splits the command; write it as a list, as in ["{first}", "…"]')
    problem = "is no executable file on this worker" if "/" in program else "is not in this worker's PATH"
    raise InvalidParams(f"{where}: {program} {problem}; install it, or correct the connection")


def run_program(
    arguments: Sequence[str], cwd: str, env: Mapping[str, str], on_lines: OnLines, stop_signal: str, stop_grace_s: float
) -> int:
    """Returns the exit code, or minus the number of a signal. The whole group is killed however this ends."""
    pipe = subprocess.PIPE
    with subprocess.Popen(
        arguments, cwd=cwd, env=env, stdin=subprocess.DEVNULL, stdout=pipe, stderr=pipe, start_new_session=True
    ) as process:
        try:
            _relay_output(process, on_lines)
            return process.wait()
        except BaseException:
            _signal_group(process, signal.Signals[stop_signal])
            deadline = time.monotonic() + stop_grace_s
            # A program that reports its clean-up must not block on a full pipe. The log itself may be what failed.
            with contextlib.suppress(Exception):
                _relay_output(process, on_lines, deadline)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(max(0, deadline - time.monotonic()))
            raise
        finally:
            _signal_group(process, signal.SIGKILL)


def _signal_group(process: subprocess.Popen[bytes], number: int) -> None:
    with contextlib.suppress(ProcessLookupError, PermissionError):
        os.killpg(process.pid, number)


def _relay_output(process: subprocess.Popen[bytes], on_lines: OnLines, deadline: float | None = None) -> None:
    """Returns when both streams have ended, or at the deadline.

    Without one, a background process that keeps them open after the program has ended gets only a moment.
    """
    assert process.stdout is not None
    assert process.stderr is not None
    partial = {"stdout": b"", "stderr": b""}

    def relay(name: str, lines: list[bytes]) -> None:
        texts = (line[:LONGEST_LINE_BYTES].decode(errors="replace").removesuffix("\r") for line in lines)
        on_lines(name, [text.replace("\0", "\ufffd") for text in texts])

    with selectors.DefaultSelector() as selector:
        selector.register(process.stdout, selectors.EVENT_READ, "stdout")
        selector.register(process.stderr, selectors.EVENT_READ, "stderr")
        while selector.get_map():
            if deadline is None and process.poll() is not None:
                deadline = time.monotonic() + DRAIN_S
            # The last round reads what is left in the pipes, however long the log took to accept earlier lines.
            is_last = deadline is not None and time.monotonic() > deadline
            for key, _ in selector.select(LOOK_EVERY_S):
                if not (chunk := os.read(key.fd, CHUNK_BYTES)):
                    selector.unregister(key.fileobj)
                *lines, rest = (partial[key.data] + chunk).split(b"\n")
                partial[key.data] = rest[:LONGEST_LINE_BYTES]
                if lines:
                    relay(key.data, lines)
            if is_last:
                break
    for name, rest in partial.items():
        if rest:
            relay(name, [rest])
