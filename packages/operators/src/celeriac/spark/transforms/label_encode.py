"""Values to indexes of an ordered template.

The dictionary of a column is built once, here, and broadcast. Each executor holds one hash table of it, the rows stay
where they are, and no Python runs for them. A short dictionary is part of the query instead, which saves a job.
"""

from __future__ import annotations

import contextlib
from typing import TYPE_CHECKING, Any

import pyarrow as pa

from ...errors import InvalidInput
from ...tabular.columns import is_text, logical_type
from ...transforms.label_encode import LabelEncode, comparable
from ..arrow import from_arrow, to_arrow
from ..columns import column, find_index, shape, spark_type, unused_name
from ..lazy import F, T

if TYPE_CHECKING:
    from pyspark.sql import Column, DataFrame

MOST_VALUES = 1_000_000
LISTED_UP_TO = 32
_ORDERS = {
    "lexical": [("value", "ascending")],
    "frequency": [("times", "descending"), ("value", "ascending")],
    "appearance": [("place", "ascending")],
}


def learn(frame: DataFrame, name: str, order: str) -> list[Any]:
    """The template of a column. Only its distinct values leave the cluster."""
    counted = to_arrow(
        frame.select(column(name).alias("value"), F.monotonically_increasing_id().alias("place"))
        .dropna()
        .groupBy("value")
        .agg(F.count("*").alias("times"), F.min("place").alias("place"))
        .limit(MOST_VALUES + 1)
    )
    if counted.num_rows > MOST_VALUES:
        raise InvalidInput(
            f'column "{name}" has more than {MOST_VALUES} distinct values; leave it out of columns, or give a template',
            column=name,
        )
    values = counted.sort_by(_ORDERS[order]).column("value")
    return (values.cast(pa.string()) if logical_type(values.type) == "datetime" else values).to_pylist()


def apply(transform: LabelEncode, frame: DataFrame) -> DataFrame:
    state, empty = transform.state, shape(frame)
    made, working = {}, []
    for position, spec in enumerate(state["columns"]):
        name, target = spec["name"], spec["name"] + (state["suffix"] or "")
        key, found = (unused_name(empty.column_names, f"_{role}{position}") for role in ("key", "found"))
        if state["inverse"]:
            keys = pa.array(range(len(spec["values"])), pa.int64())
            answers = transform.apply(pa.table({name: keys}), serving=True).column(target)
            made[target] = F.col(found)
        else:
            keys, answers = _codes(empty.column(name), spec["values"])
            is_listed = 0 < len(keys) <= LISTED_UP_TO and not keys.null_count and _has_exact_text(keys.type)
            code = _look_up(column(name), keys, answers) if is_listed else F.col(found)
            made[target] = F.coalesce(code, _unknown(state, name))
            if is_listed:
                continue
        sent = from_arrow(frame.sparkSession, pa.table({key: keys, found: answers}))
        frame = frame.join(F.broadcast(sent), column(name) == F.col(key), "left")
        working += [key, found]
    return frame.withColumns(made).drop(*working)


def _has_exact_text(kind: pa.DataType) -> bool:
    return bool(is_text(kind) or pa.types.is_integer(kind) or pa.types.is_boolean(kind))


def _look_up(value: Column, keys: pa.Array, codes: pa.Array) -> Column:
    listed = F.lit(keys.cast(pa.string()).to_pylist()).cast(T.ArrayType(spark_type(keys.type)))
    return F.get(F.lit(codes.to_pylist()), find_index(listed, value)).cast("long")


def _codes(empty: pa.ChunkedArray, values: list[Any]) -> tuple[pa.Array, pa.Array]:
    """The template in the column's type, and the indexes. A value occurs once, or the join would repeat rows."""
    _, template = comparable(empty, values)
    keys = template.to_pylist() if template.type == empty.type else [_written_as(t, empty.type) for t in template]
    codes: dict[Any, int] = {}
    for index, key in enumerate(keys):
        codes.setdefault(key, index)
    return pa.array(list(codes), empty.type), pa.array(list(codes.values()), pa.int64())


def _written_as(text: pa.Scalar, kind: pa.DataType) -> Any:
    """The value that Arrow writes as this text, or None. Spark's own way to write numbers is another."""
    with contextlib.suppress(pa.ArrowInvalid, pa.ArrowNotImplementedError):
        if (value := text.cast(kind)).cast(pa.string()) == text:
            return value.as_py()
    return None


def _unknown(state: dict[str, Any], name: str) -> Column:
    if state["unknown"] == "code":
        return F.lit(state["unknown_code"])
    shown = F.coalesce(column(name).cast("string"), F.lit("a missing one"))
    return F.raise_error(F.concat(F.lit(f'column "{name}" has a value that the template does not know: '), shown))
