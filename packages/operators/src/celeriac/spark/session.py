"""The Spark session of an attempt.

A task with the key `spark: {remote, session_id, tag}` works through Spark Connect. Any other task is a job that
`spark-submit` started, and gets a classic session.
"""

from __future__ import annotations

import contextlib
import importlib.util
import logging
import os
import stat
import warnings
from collections.abc import Iterator
from typing import TYPE_CHECKING

from ..storage import uris
from . import application, s3a
from .failures import explained
from .lazy import LazyModule, sql
from .operator_conf import apply_conf

if TYPE_CHECKING:
    from pyspark.sql import SparkSession

    from ..context import Context

# Results must not depend on how the cluster is configured.
SETTINGS = {
    "spark.sql.ansi.enabled": "true",
    "spark.sql.caseSensitive": "true",
    "spark.sql.session.timeZone": "UTC",
    "spark.sql.variable.substitute": "false",
    "spark.sql.parquet.outputTimestampType": "TIMESTAMP_MICROS",
    "spark.sql.legacy.parquet.nanosAsLong": "true",
    "spark.sql.files.ignoreMissingFiles": "false",
    "spark.sql.files.ignoreCorruptFiles": "false",
    "spark.sql.pyspark.jvmStacktrace.enabled": "true",  # A classic session names the causes of an error only there.
}
# These wait about six seconds in all. PySpark's own policy waits ten minutes in silence.
RETRIES = {"max_retries": 6, "initial_backoff": 100, "backoff_multiplier": 2.0}
USER = "celeriac"
# They repeat each error with its Java stack.
NOISY_LOGGERS = ("SQLQueryContextLogger", "DataFrameQueryContextLogger")

_connect = LazyModule("pyspark.sql.connect.session")
_retries = LazyModule("pyspark.sql.connect.client.retries")


def session(ctx: Context) -> SparkSession:
    """The attempt's session. It ends with `run`, and what Spark raises until then becomes an OperatorError."""
    return ctx.hold(_attempt_session)


def connect(remote: str, session_id: str) -> SparkSession:
    """A client of the Connect session of this id. Another process that calls this can interrupt the session's work."""
    # PySpark chooses the implementation of its functions and estimators by this variable.
    os.environ["SPARK_CONNECT_MODE_ENABLED"] = "1"
    spark = _connect.SparkSession.builder.remote(session_address(remote, session_id)).create()
    spark.client.set_retry_policies([_retries.DefaultPolicy(**RETRIES)])
    return spark


def session_address(remote: str, session_id: str) -> str:
    """`sc://host:port/;…` with the session's id and a user, since the server finds a session by both."""
    server, *pairs = remote.split(";")
    given = dict(pair.partition("=")[::2] for pair in pairs if pair)
    options = {"user_id": USER, **given, "session_id": session_id}
    return server.rstrip("/") + "/" + "".join(f";{key}={value}" for key, value in options.items())


def prepare_store(spark: SparkSession, place: str) -> None:
    """Lets the session write below `place` in the artifact store, so that workers can read and delete the files."""
    s3a.configure(spark, place)
    if not uris.is_local(place):
        return
    path = uris.to_path(place)
    mode = next(folder for folder in (path, *path.parents) if folder.exists()).stat().st_mode
    if mode & stat.S_IWGRP:
        # Hadoop ignores the umask of its process, and a cached file system ignores the settings of a session.
        spark.conf.set("fs.permissions.umask-mode", f"{~mode & 0o007:03o}")
        spark.conf.set("fs.file.impl.disable.cache", "true")


@contextlib.contextmanager
def _attempt_session(ctx: Context) -> Iterator[SparkSession]:
    warnings.filterwarnings("ignore", category=FutureWarning, module="pyspark")
    warnings.filterwarnings("ignore", message=r"\[RETRIES_EXCEEDED\]")
    opened = _connected(ctx.spark_connect) if ctx.spark_connect else _classic()
    with contextlib.ExitStack() as stack, explained():  # A Java error can only be read while the session lives.
        spark = stack.enter_context(opened)
        _silence_loggers()
        for key, value in SETTINGS.items():
            spark.conf.set(key, value)
        apply_conf(spark, ctx, SETTINGS)
        prepare_store(spark, ctx.outputs.prefix)
        yield spark


def _silence_loggers() -> None:
    if importlib.util.find_spec("pyspark.logger") is None:  # Spark 3.5 has none of them.
        return
    for name in NOISY_LOGGERS:
        LazyModule("pyspark.logger").PySparkLogger.getLogger(name).setLevel(logging.CRITICAL)


@contextlib.contextmanager
def _connected(target: dict[str, str]) -> Iterator[SparkSession]:
    spark = connect(target["remote"], target["session_id"])
    try:
        spark.addTag(target["tag"])
        yield spark
    finally:
        # Releasing the session also interrupts what still runs in it. A server that is gone is not waited for again.
        spark.client.set_retry_policies([])
        spark.stop()


@contextlib.contextmanager
def _classic() -> Iterator[SparkSession]:
    application.attach()
    is_own = sql.SparkSession.getActiveSession() is None
    spark = sql.SparkSession.builder.getOrCreate()
    try:
        yield spark
    finally:
        if is_own:
            with contextlib.suppress(Exception):  # The operator's own outcome matters more.
                spark.stop()
