"""The `data_hash` of a table that Spark writes. It covers every cell, and ignores partitions and the order of rows."""

from __future__ import annotations

import contextlib
import hashlib
import threading
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from .columns import quoted, unused_name
from .lazy import F, sql

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

# Spark delivers observed values as an event, which a busy driver may drop.
OBSERVATION_WAIT_S = 30


class DataHash:
    """Write `observed` in place of the frame. The rows are then hashed during the write, in the same pass."""

    def __init__(self, frame: DataFrame) -> None:
        self._observation, self._name = sql.Observation(), unused_name(frame.columns, "row_hash")
        hashed = frame.selectExpr("*", f"{_hash_row(frame.columns)} AS {self._name}")
        self.observed: DataFrame = hashed.observe(self._observation, *_sums(self._name)).drop(self._name)

    def finish(self, schema: pa.Schema, rows: int, read_written: Callable[[], DataFrame]) -> str:
        """If Spark has not reported exactly the rows that the files hold, they are read again."""
        sums = self._await_sums() if rows else {"rows": 0, "checksum": 0}
        if sums.get("rows") != rows:
            hashes = read_written().selectExpr(f"{_hash_row(schema.names)} AS row_hash")
            sums = hashes.agg(*_sums("row_hash")).collect()[0].asDict()
        content = [schema.names, list(map(str, schema.types)), rows, int(sums["checksum"])]
        return "spark:" + hashlib.sha256(repr(content).encode()).hexdigest()

    def _await_sums(self) -> dict[str, Any]:
        sums: dict[str, Any] = {}

        def wait() -> None:
            with contextlib.suppress(Exception):  # The caller then computes them.
                sums.update(self._observation.get)

        waiting = threading.Thread(target=wait, daemon=True)
        waiting.start()
        waiting.join(OBSERVATION_WAIT_S)
        return dict(sums)


def _hash_row(names: list[str]) -> str:
    # Spark's hash skips nulls, so that (1, null) and (null, 1) would be equal.
    return f"xxhash64({', '.join(f'isnull({name}), {name}' for name in map(quoted, names))})"


def _sums(name: str) -> list[Column]:
    return [F.expr("count(1) AS rows"), F.expr(f"string(sum(CAST({name} AS DECIMAL(20, 0)))) AS checksum")]
