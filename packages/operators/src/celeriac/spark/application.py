"""The SparkContext that the attempts of a stage share.

It lives in the JVM of `spark-submit`. Each attempt is a Python process with its own connection to that JVM, and gets a
session of its own, so temporary views and settings do not carry over.
"""

from __future__ import annotations

import contextlib
import fcntl
from pathlib import Path
from typing import Any, NamedTuple

from .lazy import LazyModule, sql

_pyspark = LazyModule("pyspark")

LOCK_FILE = "context.lock"


class _Member(NamedTuple):
    lock: Path
    tag: str
    title: str


_member: _Member | None = None


def join(stage_folder: Path, task: dict[str, Any]) -> None:
    """Marks this process as an attempt of a stage. Spark starts only when it is needed, so not for a cache hit."""
    global _member
    _member = _Member(stage_folder / LOCK_FILE, task["attempt_id"], task["operator_id"])


def attach() -> None:
    """In a stage, makes a new session of the shared context the active one. Elsewhere it does nothing."""
    if _member is None:
        return
    with _member.lock.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # A JVM can have only one context.
        jvm, running = _find_context()
        if running is not None:
            conf = _pyspark.SparkConf(_jconf=running.getConf())
            context = _pyspark.SparkContext(conf=conf, jsc=jvm.JavaSparkContext(running))
            # New sessions share the catalog of the default one. An embedded metastore allows no second client.
            default = _scala_object(jvm.org.apache.spark.sql, "SparkSession").getDefaultSession()
            spark = sql.SparkSession(context, default.get().newSession() if default.isDefined() else None)
        else:
            spark = sql.SparkSession.builder.getOrCreate()
    spark.sparkContext.addJobTag(_member.tag)
    spark.sparkContext.setInterruptOnCancel(True)
    spark.sparkContext.setJobDescription(_member.title)


def cancel_jobs(tag: str) -> None:
    """Cancels the Spark jobs that an attempt has left behind."""
    _, running = _find_context()
    if running is not None:
        running.cancelJobsWithTag(tag)


def stop(stage_folder: Path) -> None:
    """Stops the context if an attempt has started one, and with it the jobs of threads that an operator left behind."""
    if (stage_folder / LOCK_FILE).exists():
        with contextlib.suppress(Exception):  # All outcomes are written by now.
            _find_context()[1].stop()


def _find_context() -> tuple[Any, Any]:
    context = _pyspark.SparkContext
    context._ensure_initialized()
    active = _scala_object(context._jvm.org.apache.spark, "SparkContext").getActive()
    return context._jvm, active.get() if active.isDefined() else None


def _scala_object(package: Any, name: str) -> Any:
    return getattr(getattr(package, f"{name}$"), "MODULE$")
