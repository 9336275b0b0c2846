"""A child of the warm parent: runs operator tasks and predictions one after another until it is told to stop.

It also stops after a task that loaded a user's code.
"""

from __future__ import annotations

import contextlib
import gc
import os
import socket
import sys
import time
from typing import Any

from ..environments import close_remotes
from ..errors import InvalidParams, describe
from ..manifests import params, registry
from ..manifests.ports import PYTHON_STEP
from ..runtime import descendants, fork_state, limits, system, user_code
from ..runtime.frames import MAX_BYTES, MAX_RESULT_BYTES, Connection, FrameTooLong, ProtocolError, encode
from ..runtime.heap import release_free_memory, share_one_heap
from ..runtime.output import open_output, reset_warnings
from ..runtime.supervision import SupervisedSignals
from ..serving.loaded_deployments import LoadedDeployments
from ..steps.libraries import list_installed
from ..values.messages import encode_result
from . import tracing
from .host import Host
from .operator_task import execute

SENTINEL = "\x00celeriac-end {}\n"
COLLECT_AFTER_S = 0.05  # a task that ran longer may have left cycles worth collecting
MEASURE_AFTER_S = 0.005  # in a stream of tiny tasks, only one in this time pays for a look at the memory


def fill_caches() -> None:
    """Runs the parts of a Python operator's attempt that are slow the first time, so that its fork finds them done.

    Call it after all imports, because registering an abstract class clears the caches of `isinstance`.
    """
    params.prepare(PYTHON_STEP, registry.find(PYTHON_STEP).manifest["params"], {"code": "pass"})
    list_installed()
    encode_result({"metrics": {}})


def main(path: str, token: str, child_id: str, parent_pid: int, is_supervised: bool = False) -> int:
    """Runs the child; returns its exit code. Called in the new process, which must then `os._exit` with it."""
    os.setsid()
    system.die_with_parent(parent_pid)
    system.adopt_orphans()
    share_one_heap()
    fork_state.reseed()
    user_code.preset_fork()
    control = _connect(path, token, child_id)
    signals = SupervisedSignals(control) if is_supervised else limits.TaskSignals()
    child = Child(control, signals)
    try:
        return child.serve()
    except limits.Quit:
        return 0
    except (BrokenPipeError, ConnectionResetError):
        return 0  # Node is gone: nobody to report to
    except ProtocolError as problem:
        print(f"celeriac runner: {problem}", file=sys.stderr, flush=True)
        return 70


def _connect(path: str, token: str, child_id: str) -> Connection:
    """Opens the three connections; stdout and stderr replace descriptors 1 and 2, stdin is empty."""
    null = os.open(os.devnull, os.O_RDONLY)
    os.dup2(null, 0)
    os.close(null)
    for role, descriptor in (("stdout", 1), ("stderr", 2)):
        with socket.socket(socket.AF_UNIX, socket.SOCK_STREAM) as stream:
            stream.connect(path)
            stream.sendall(encode("hello", role=role, token=token, child_id=child_id, pid=os.getpid()))
            os.dup2(stream.fileno(), descriptor)
    open_output()
    control = Connection.open(path)
    control.send("hello", role="control", token=token, child_id=child_id, pid=os.getpid())
    return control


class Child:
    """Answers `run`, `predict`, `load`, `unload`, `cancel` and `stop` frames."""

    def __init__(self, control: Connection, signals: limits.TaskSignals) -> None:
        self._control = control
        self._signals = signals
        self._deployments = LoadedDeployments()
        self._measured_at = float("-inf")

    def serve(self) -> int:
        memory = {"held_bytes": system.read_held_bytes()}
        while True:
            self._control.send("ready", **memory)
            memory = {}
            with self._signals.idle():
                frame = self._control.receive()
            # A cancel is read only when its task is over, and a process that was interrupted is not used again.
            if frame is None or frame["type"] in ("stop", "cancel"):
                return 0
            if frame["type"] == "run":
                if not self._run(frame):
                    return 0
                memory = self._measure()
            elif frame["type"] in ("predict", "load", "unload"):
                self._serve_model(frame)
            else:
                raise ProtocolError(f"a child takes no {frame['type']} frame")

    def _run(self, frame: dict[str, Any]) -> bool:
        """Whether this process may run another task."""
        delivery_id, memory_limit = frame["delivery_id"], frame.get("memory_limit_bytes")
        started = time.monotonic()
        reset_warnings()
        host = Host(frame)

        def report(current: float, total: float, message: str) -> None:
            with self._signals.shielded_io():
                self._control.send(
                    "progress", delivery_id=delivery_id, current=current, total=total, message=message[:500]
                )

        def report_memory(**fields: Any) -> None:
            with self._signals.shielded_io():
                self._control.send("memory", delivery_id=delivery_id, **fields)

        answer: dict[str, Any]
        try:
            with (
                tracing.operator_span(frame["task"]),
                self._signals.task(frame.get("soft_time_limit_s")),
                limits.memory(memory_limit, report_memory),
            ):
                result = host.run(lambda: execute(frame["task"], report, self._signals.shielded))
            answer = {"status": "SUCCESS", "result": result}
        except limits.Quit:
            raise
        except BaseException as error:
            answer = {"status": "FAILURE", "error": describe(error)}
            error.__traceback__ = None  # frees what the operator's frames hold
        close_remotes()
        if user_code.was_loaded():
            fork_state.run_exit_handlers()
        # Libraries that keep processes for later, as joblib does, would find them gone: this one ends as well.
        left_processes = descendants.may_have_any() and descendants.end_all()
        is_last = left_processes or user_code.was_loaded() or host.spoils_process()
        if answer["status"] == "FAILURE" and system.ever_had_children():
            answer["had_processes"] = True
        self._answer(delivery_id, {**answer, "is_last": is_last, **tracing.take_spans()})
        if is_last:
            return False
        if time.monotonic() - started > COLLECT_AFTER_S:
            gc.collect()
            release_free_memory()
        return True

    def _measure(self) -> dict[str, int]:
        if time.monotonic() - self._measured_at < MEASURE_AFTER_S:
            return {}
        held = system.read_held_bytes()
        self._measured_at = time.monotonic()  # `ps` alone takes longer than the interval.
        return {"held_bytes": held}

    def _serve_model(self, frame: dict[str, Any]) -> None:
        deployments, result = self._deployments, {}
        try:
            if frame["type"] == "predict":
                explain = frame.get("explain", False)
                result = deployments.predict(frame["model_uri"], frame["rows"], frame.get("columns"), explain=explain)
            else:
                deployments.unload(frame["unload"])
                if frame["type"] == "load":
                    with user_code.refuse() if frame.get("is_shared") else contextlib.nullcontext():
                        result = deployments.load(frame["model_uri"], frame["warm_up"])
            answer = {"status": "SUCCESS", "result": result}
        except user_code.NeedsOwnProcess as error:
            answer = {"status": "FAILURE", "error": describe(error), "needs_own_process": True}
        except Exception as error:
            answer = {"status": "FAILURE", "error": describe(error)}
            error.__traceback__ = None  # frees what the frames hold: rows, or a model that is half loaded
        self._answer(frame["delivery_id"], answer, sentinel=False)
        if frame["type"] != "predict":
            gc.collect()  # what was unloaded

    def _answer(self, delivery_id: str, answer: dict[str, Any], *, sentinel: bool = True) -> None:
        if sentinel:
            _end_of_output(delivery_id)
        try:
            limit = MAX_RESULT_BYTES if sentinel and "values" in (answer.get("result") or ()) else MAX_BYTES
            content = encode("result", limit, delivery_id=delivery_id, **answer)
        except ValueError as problem:
            error = describe(InvalidParams(f"the answer cannot be sent: {problem}"))
            if isinstance(problem, FrameTooLong) and not sentinel:
                error["code"] = "BROKER_MESSAGE_TOO_LARGE"  # who asks for fewer rows gets an answer
            is_last = answer.get("is_last", False)
            content = encode("result", delivery_id=delivery_id, status="FAILURE", error=error, is_last=is_last)
        self._control.stream.sendall(content)


def _end_of_output(delivery_id: str) -> None:
    """Marks the end of a task's output on both streams, so that the reader knows it has all lines."""
    line = SENTINEL.format(delivery_id).encode()
    for stream, descriptor in ((sys.stdout, 1), (sys.stderr, 2)):
        with contextlib.suppress(OSError, ValueError):  # the operator may have closed them
            stream.flush()
            view = memoryview(line)
            while view:
                view = view[os.write(descriptor, view) :]
