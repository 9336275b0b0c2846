"""Finds the keys that only Python can: those that are functions, and those in a body that Node.js cannot read.

It is a new interpreter, so it shares no connection with a pool, and waits for no task.
`key-process.ts` has the protocol.
"""

import asyncio
import hashlib
import inspect
import json
import os
import pickle
import signal
import socket
import sys
import threading
import traceback
from collections.abc import Callable, Iterator, Mapping
from typing import Any

from kombu.message import Message
from kombu.serialization import prepare_accept_content
from kombu.utils.json import JSONEncoder

from ..runtime.frames import MAX_RESULT_BYTES, Connection, encode
from ..runtime.signatures import read_signature
from ..runtime.system import die_with_parent
from . import Frame
from .beat_process import load_app
from .shared_outcomes import close_databases, seal_failure


class KeyFunctionError(Exception):
    """Its cause is what the function has raised. Another try may succeed."""


def main() -> None:
    setup = json.loads(os.environ.pop("CELERIAC_CELERY_SETUP"))
    die_with_parent(setup["worker_pid"])
    # A service manager signals every process, but Node.js decides when this one ends.
    for number in (signal.SIGTERM, signal.SIGINT, signal.SIGHUP):
        signal.signal(number, lambda *_: None)
    stream = socket.socket(fileno=3)
    stream.set_inheritable(False)
    sys.argv[:] = ["celery", "-A", setup["app"], "worker"]
    app, link, sending = load_app(setup), Connection(stream), threading.Lock()
    stream.setblocking(True)
    close_databases()

    def answer(frame: Frame) -> None:
        data = _answer(app, frame)
        with sending:
            stream.sendall(data)

    link.send("ready")
    while (frame := link.receive()) is not None:
        threading.Thread(target=answer, args=(frame,), daemon=True).start()


def _answer(app: Any, frame: Frame) -> bytes:
    task = app.tasks[frame["task"]]
    try:
        return encode("found", MAX_RESULT_BYTES, id=frame["id"], values=dict(_find_values(task, frame)))
    except Exception as error:
        cause = error.__cause__ if isinstance(error, KeyFunctionError) and error.__cause__ else error
        failure = seal_failure(task, cause, "".join(traceback.format_exception(cause)))
        return encode("failed", MAX_RESULT_BYTES, id=frame["id"], failure=failure, is_final=cause is error)
    finally:
        close_databases()


def _find_values(task: Any, frame: Frame) -> Iterator[tuple[str, str]]:
    """Gives the values of each key as a JSON list. Without a key, those are the call's `args` and `kwargs`."""
    accept = prepare_accept_content(task.app.conf.accept_content)  # type: ignore[no-untyped-call]
    payload = Message(frame["raw"], **frame["message"], accept=accept).payload  # type: ignore[no-untyped-call]
    args, kwargs = (payload.get("args", ()), payload.get("kwargs", {})) if isinstance(payload, dict) else payload[:2]
    named = _name_arguments(task, args, kwargs)
    for path in frame["paths"]:
        kind, _, index = path.partition(".")
        limits = task.celeriac[kind]
        key = (limits if isinstance(limits, Mapping) else limits[int(index)]).get("key")
        if not key:
            yield path, _to_json([args, kwargs], _hash_object)
        elif callable(key):
            found = _call_key(key, named)
            yield path, _to_json(list(found) if isinstance(found, (list, tuple)) else [found], _name_row)
        else:
            yield path, _to_json([named[name] for name in ([key] if isinstance(key, str) else key)], _name_row)


def _name_arguments(task: Any, args: Any, kwargs: Frame) -> Frame:
    """A call that does not fit the parameters still gets a key, so that the task can raise its own TypeError."""
    all_kinds = read_signature(task.run).parameters.values()
    parameters = [each for each in all_kinds if each.kind not in (each.VAR_POSITIONAL, each.VAR_KEYWORD)]
    defaults = {each.name: None if each.default is each.empty else each.default for each in parameters}
    positional = (each.name for each in parameters if each.kind != each.KEYWORD_ONLY)
    return {**defaults, **kwargs, **dict(zip(positional, args, strict=False))}


def _call_key(key: Callable[..., Any], named: Frame) -> object:
    """The function gets the arguments that it names."""
    parameters = read_signature(key).parameters
    takes_all = any(each.kind == each.VAR_KEYWORD for each in parameters.values())
    try:
        found = key(**{name: value for name, value in named.items() if takes_all or name in parameters})
        return asyncio.run(found) if inspect.iscoroutine(found) else found
    except BaseException as error:
        raise KeyFunctionError from error


def _to_json(values: list[Any], describe_other: Callable[[Any], object]) -> str:
    def describe(value: object) -> object:
        try:
            return JSONEncoder().default(value)  # type: ignore[no-untyped-call]
        except TypeError:
            return describe_other(value)

    return json.dumps(values, default=describe)


def _hash_object(value: object) -> str:
    """Equal objects can have different pickles, which only costs an extra run."""
    return hashlib.sha256(pickle.dumps(value)).hexdigest()


def _name_row(value: Any) -> object:
    if getattr(value, "pk", None) is None:
        raise TypeError(f"a key must be a JSON value or a Django row, not {type(value).__name__}; use its id")
    return value.pk
