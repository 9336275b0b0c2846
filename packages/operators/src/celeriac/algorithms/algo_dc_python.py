"""Runs a user's Python file, which defines `run(spark, inputs, params)` and returns DataFrames."""

from __future__ import annotations

import contextlib
import sys
import traceback
from collections.abc import Iterator
from types import ModuleType

from ..artifacts import storage
from ..context import Context
from ..errors import OperatorError
from ..permissions import require_language, runnable
from ..spark.failures import failure, is_from_spark
from ..spark.lazy import LazyModule, sql
from ..spark.session import session
from ..spark.tables import read_wired, write_table
from ..steps.step_context import PARAMETER, StepContext, takes_context
from .algo_local_read_file import read_content

MODULE = "celeriac_user_code"
ROW_METRICS = ("rows", "second_rows")

_cloudpickle = LazyModule("pyspark.cloudpickle")


def run(ctx: Context) -> None:
    param, name, source = source_of(ctx)
    try:
        program = compile(source, name, "exec", dont_inherit=True)
    except SyntaxError as problem:
        raise ctx.invalid(param, f"line {problem.lineno}: {problem.msg}") from problem
    spark, wired = session(ctx), read_wired(ctx)
    inputs = [wired.get(port) for port in range(max(wired, default=-1) + 1)]
    module = ctx.hold(empty_module)
    with located(name):
        exec(program, module.__dict__)
        if not callable(getattr(module, "run", None)):
            raise ctx.invalid(param, "must define run(spark, inputs, params)")
        step = StepContext()
        offered = {PARAMETER: step} if takes_context(module.run, skipped=3) else {}
        returned = module.run(spark, inputs, dict(ctx.params["params"]), **offered)
    for value_name, value in step.values.items():
        ctx.value(value_name, value)
    frames = list(returned) if isinstance(returned, (list, tuple)) else [] if returned is None else [returned]
    if len(frames) > len(ROW_METRICS) or not all(isinstance(frame, sql.DataFrame) for frame in frames):
        got = ", ".join(f"{type(each).__module__}.{type(each).__name__}" for each in frames[:3])
        raise ctx.invalid(param, f"run must return one or two Spark DataFrames, or None; got {got}")
    for port, metric in enumerate(ROW_METRICS):
        if port < len(frames):
            # Serving cannot repeat this code, so a model downstream takes the columns as they leave it.
            ctx.metric(metric, write_table(ctx, port, frames[port], facts={"transforms": []}).rows)
        else:
            ctx.pass_on(port, None)
    if not frames:
        # Only an attempt that wrote something is committed, and without a commit a redelivery would run it again.
        storage.write_bytes(ctx.outputs.place("ran"), b"")


def source_of(ctx: Context) -> tuple[str, str, str | bytes]:
    """The parameter that gives the code, its name in messages, and the code."""
    if ctx.params["file"] is None:
        require_language(ctx, "code", "python")
        return "code", "<code>", ctx.params["code"]
    return "file", ctx.params["file"], read_content(runnable(ctx, ctx.params["file"]))


@contextlib.contextmanager
def empty_module(_: Context) -> Iterator[ModuleType]:
    """A module for one attempt. Executors cannot import it, so its functions travel to them by value."""
    module = sys.modules[MODULE] = ModuleType(MODULE)
    _cloudpickle.register_pickle_by_value(module)
    try:
        yield module
    finally:
        _cloudpickle.unregister_pickle_by_value(module)
        del sys.modules[MODULE]


@contextlib.contextmanager
def located(name: str) -> Iterator[None]:
    """Puts the line of the user's file in front of what it raises."""
    try:
        yield
    except (OperatorError, MemoryError):
        raise
    except Exception as error:
        lines = [frame.lineno for frame in traceback.extract_tb(error.__traceback__) if frame.filename == name]
        place = f"{name}, line {lines[-1]}" if lines else name
        found = failure(str(error)) if is_from_spark(error) else OperatorError(f"{type(error).__name__}: {error}")
        raise type(found)(f"{place}: {found.message}") from error
