"""Evaluates the views that Spark's operators commit (ADR 0037). Their steps become part of the reader's query."""

from __future__ import annotations

import operator
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from ..artifacts.tables import TABLE_FILE, TableArtifact
from ..artifacts.views import Apply, Filter, Select, Step
from ..storage import storage, uris
from . import transforms
from .columns import column, select
from .lazy import F

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

COMPARISONS = {
    "=": operator.eq,
    "!=": operator.ne,
    "<": operator.lt,
    "<=": operator.le,
    ">": operator.gt,
    ">=": operator.ge,
}
TEXT_TESTS = {"contains": "contains", "starts_with": "startswith", "ends_with": "endswith"}


def read_artifact(table: TableArtifact, read_files: Callable[[list[str]], DataFrame]) -> DataFrame:
    """A view of a local operator is materialized instead, because its masks go by the numbers of rows."""
    if not table.is_spark_view or storage.exists(uris.join(table.uri, TABLE_FILE)):
        return read_files(table.parts)
    frame = read_files(table.stored_files)
    for step in table.steps:
        frame = _apply_step(step, frame)
    return frame


def keep_rows(frame: DataFrame, met: list[Column], match: str) -> DataFrame:
    """The rows that meet `all` or `any` of the conditions."""
    known = [each.eqNullSafe(True) for each in met]
    return frame.where(F.least(F.lit(True), *known) if match == "all" else F.greatest(F.lit(False), *known))


def compare(cell: Column, op: str, value: Any, constant: Callable[[Any], Column]) -> Column:
    """One condition of a filter. `constant` turns a value into a literal."""
    if op in ("missing", "present"):
        return cell.isNull() if op == "missing" else cell.isNotNull()
    if op in ("in", "not_in"):
        is_listed = cell.isin([constant(each) for each in value])
        return is_listed if op == "in" else ~is_listed
    if op in COMPARISONS:
        return COMPARISONS[op](cell, constant(value))
    return getattr(cell, TEXT_TESTS[op])(constant(value))


def _apply_step(step: Step, frame: DataFrame) -> DataFrame:
    if isinstance(step, Select):
        return select(frame, step.sources.values()).toDF(*step.sources)
    if isinstance(step, Filter):
        met = [compare(column(each["column"]), each["op"], each.get("value"), F.lit) for each in step.conditions]
        return keep_rows(frame, met, step.match)
    assert isinstance(step, Apply)
    if step.transform.kind == "cast":  # A view holds only casts of numbers to floats.
        return frame.withColumns({name: column(name).cast("double") for name in step.transform.columns})
    return transforms.apply(step.transform, frame)
